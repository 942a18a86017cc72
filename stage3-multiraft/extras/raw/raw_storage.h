// RawStorage is the storage of raw keys, with two additions: values can expire, and a write can
// depend on a read.
//
// As a Storage, it has only the values that have not expired, and its writes never expire. The
// other methods work with stored values (stored_value.h).
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/functional/function_ref.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/storage/storage.h"
#include "stage3-multiraft/extras/raw/date_range.h"
#include "stage3-multiraft/extras/raw/write_gate.h"

namespace tinykv {

class RawStorage final : public Storage {
 public:
  // Reads stored values, and returns those to write.
  using Decide = absl::FunctionRef<absl::StatusOr<WriteSet>(StorageReader& stored)>;

  // All writes to `stored` must use this object. Those that had to wait continue on `executor`. All
  // arguments must outlive this object.
  RawStorage(Storage& stored, DateSource date, Executor& executor)
      : stored_(stored), date_(std::move(date)), gate_(executor) {}
  RawStorage(Storage& stored, const Clock& clock, Executor& executor)
      : RawStorage(
            stored, [&clock] { return DateRange::Of(clock); }, executor) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

  // Returns the stored form of a value that expires after `ttl_seconds`, or never if that is 0.
  // Errors: kInvalidArgument if the time is too long.
  absl::StatusOr<std::string> Encode(std::string_view value, uint64_t ttl_seconds);

  asio::awaitable<absl::Status> WriteStored(const kvrpcpb::Context& context, WriteSet writes);
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> StoredReader(
      const kvrpcpb::Context& context) {
    return stored_.Reader(context);
  }

  // Runs `decide` and applies its writes. No other write of `keys` comes in between, even if the
  // leader changes. Errors: those of `decide` and of the storage.
  asio::awaitable<absl::Status> Update(kvrpcpb::Context context, std::vector<std::string> keys,
                                       Decide decide);

  // Returns the date by which values expire.
  int64_t now_ms() const { return date_().earliest_ms; }
  // Returns whether a value that expires was encoded since the last call.
  bool TakeHasEncodedTtl() { return has_encoded_ttl_.exchange(false); }

 private:
  Storage& stored_;
  const DateSource date_;
  WriteGate gate_;
  std::atomic<bool> has_encoded_ttl_ = false;
};

}  // namespace tinykv
