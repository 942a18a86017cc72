// CommandRunner runs the commands that change data. Each command reads the current state of some
// keys, decides what to write, and writes it atomically.
//
// Thread-safety: safe.
#pragma once

#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/latches.h"

namespace tinykv::txn {

class CommandRunner {
 public:
  // Reads what it needs, and returns the writes of the command. It runs once at most.
  using Decide = absl::FunctionRef<absl::StatusOr<WriteSet>(const MvccReader& reader)>;

  // `storage` and `latches` must outlive the runner.
  CommandRunner(Storage& storage, Latches& latches) : storage_(storage), latches_(latches) {}

  // Runs `decide` and applies its writes, as if no other command for `keys` ran at the same time.
  // This holds even if another store becomes the leader between the read and the write. `decide`
  // may read and write only `keys`. These are user keys, but a region contains their encodings
  // (EncodeBytes()).
  // Errors: "key not in region" if the region lacks one of `keys`; those of `decide`, the storage
  // and the latches. Nothing is written then, except after errors for which Storage::Write() says
  // otherwise.
  asio::awaitable<absl::Status> Run(const kvrpcpb::Context& context, std::vector<std::string> keys,
                                    Decide decide);

 private:
  Storage& storage_;
  Latches& latches_;
};

}  // namespace tinykv::txn
