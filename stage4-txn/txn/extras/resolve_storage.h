// ResolveStorage is the storage that KvResolveLock() sees. Students write that method, and may run
// its commands in any way. So the rules of a store with a LockExtension are here:
//   1. Its readers show no pessimistic locks. They may vanish at any time, and never get a record.
//   2. Its writes commit no primary below its min_commit_ts, and they wake the waiting requests.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>

#include "stage4-txn/txn/extras/collected_storage.h"
#include "stage4-txn/txn/extras/command_storage.h"

namespace tinykv::txn {

class ResolveStorage final : public CommandStorage {
 public:
  using Edit = absl::StatusOr<WriteSet> (*)(const MvccReader& reader, WriteSet writes);

  // All arguments must outlive this object. If `locks` is not null, all writes pass `edit`.
  ResolveStorage(CollectedStorage& storage, LockExtension* locks, Edit edit)
      : CommandStorage(storage, locks),
        collected_(storage),
        has_locks_(locks != nullptr),
        edit_(edit) {}

  // Additional error: kAborted if a commit is too early. REQUIRES: the keys are latched.
  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

  // See CollectedStorage.
  uint64_t safe_point() const { return collected_.safe_point(); }
  absl::Status CheckReadAt(uint64_t timestamp) const { return collected_.CheckReadAt(timestamp); }
  asio::awaitable<absl::Status> LearnSafePoint(uint64_t minimum) {
    return collected_.LearnSafePoint(minimum);
  }

 private:
  CollectedStorage& collected_;
  const bool has_locks_;
  const Edit edit_;
};

}  // namespace tinykv::txn
