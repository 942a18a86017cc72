// StepRunner is the CommandRunner for a request that still has steps to do between its decision and
// its write, such as getting a commit timestamp. These steps need the latches, which only
// CommandRunner::Run() holds. So Run() gets a storage whose Write() calls the handler.
//
// Thread-safety: none.
#pragma once

#include <utility>

#include <asio/awaitable.hpp>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/storage/storage.h"
#include "stage4-txn/txn/command_runner.h"
#include "stage4-txn/txn/extras/command_storage.h"

namespace tinykv::txn {

class StepRunner final : private CommandStorage {
 public:
  // Takes the place of Storage::Write(), and has its contract.
  using WriteStep =
      absl::FunctionRef<asio::awaitable<absl::Status>(const kvrpcpb::Context&, WriteSet)>;

  // The command reads from `storage`. All arguments must outlive this object.
  StepRunner(Storage& storage, Latches& latches, WriteStep write)
      : CommandStorage(storage, /*locks=*/nullptr, &reader_),
        write_(write),
        runner_(*this, latches) {}

  CommandRunner& runner() { return runner_; }
  // Returns the reader of the command. REQUIRES: the command is deciding.
  StorageReader& reader() { return *reader_; }

 private:
  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    return write_(context, std::move(writes));
  }

  const WriteStep write_;
  StorageReader* reader_ = nullptr;
  CommandRunner runner_;
};

}  // namespace tinykv::txn
