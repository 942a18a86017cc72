// MemoryLocks is a storage that shows pessimistic locks which are only in the leader's memory. A
// transaction gets its lock like this, without a round through Raft.
//
// It is safe to lose a pessimistic lock (txn_handlers.h). But a lost lock must not come back,
// because another transaction may have changed the key meanwhile. These invariants hold:
//   1. A lock counts only in the region and the term in which it was taken.
//   2. A stored lock hides the one in memory.
//   3. A successful write of a key's lock removes the one in memory.
//
// The deletion of a lock that was never stored does not reach the storage below.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/mutex.h"
#include "common/storage/storage.h"

namespace tinykv::txn {

class MemoryLocks final : public Storage {
 public:
  static constexpr size_t kLocksMax = 2048;

  struct Entry {
    std::string key;  // in the storage
    std::string record;
    uint64_t region = 0;
    uint64_t term = 0;
    uint64_t group = 0;
    mutable std::atomic<bool> may_be_stored =
        false;  // A write may take effect after it has failed.
  };
  using Table = std::vector<std::shared_ptr<const Entry>>;  // sorted by key

  // `storage` must outlive this object.
  explicit MemoryLocks(Storage& storage) : storage_(storage) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

  // Keeps `locks` in memory, and returns the id of this group. Returns 0 if there are too many,
  // or after RefuseMore().
  // REQUIRES: `locks` has only pessimistic locks. The caller holds the latches of their keys, and
  // has found them free with a reader whose context is `read`.
  uint64_t Hold(const kvrpcpb::Context& read, const WriteSet& locks);
  // Makes all later calls of Hold() fail.
  void RefuseMore();
  // Returns whether a lock of the group is still only in memory.
  bool Has(uint64_t group) const;
  // Removes the locks of the group that are still in memory, and returns their storage keys.
  std::vector<std::string> Drop(uint64_t group);

  size_t size() const { return size_; }
  // Returns the number of the groups so far.
  uint64_t groups() const { return groups_; }

 private:
  std::shared_ptr<const Table> Current() const;
  void Erase(const std::vector<std::string>& keys);
  void Publish(Table table) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  asio::awaitable<absl::Status> WriteAndErase(const kvrpcpb::Context& context, WriteSet writes,
                                              std::vector<std::string> keys);
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> ReaderWithLocks(
      const kvrpcpb::Context& context);

  Storage& storage_;
  std::atomic<size_t> size_ = 0;
  std::atomic<uint64_t> groups_ = 0;
  mutable Mutex mutex_;
  bool refuses_ ABSL_GUARDED_BY(mutex_) = false;
  // Each change makes a copy, so readers need no lock.
  std::shared_ptr<const Table> table_ ABSL_GUARDED_BY(mutex_) = std::make_shared<Table>();
};

}  // namespace tinykv::txn
