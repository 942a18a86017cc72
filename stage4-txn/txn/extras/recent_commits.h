// RecentCommits is a storage that remembers which write records were written last. With it, a store
// finds the latest changes of a range without reading all its keys.
//
// It remembers nothing before the first call of Start(), because most clusters never need it.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/container/flat_hash_map.h"
#include "common/base/mutex.h"
#include "common/storage/storage.h"
#include "stage4-txn/txn/extras/one_phase.h"

namespace tinykv::txn {

class RecentCommits final : public Storage {
 public:
  using StorageKeys = std::set<std::string, std::less<>>;

  // `storage` must outlive this object. It remembers keys of about `bytes_max` in total.
  explicit RecentCommits(Storage& storage, size_t bytes_max = 16 << 20)
      : storage_(storage), bytes_max_(bytes_max) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return storage_.Reader(context);
  }

  // Begins to remember the commits of a leader, unless this was done before. `leader` is the
  // context of a reader. Does nothing if `new_timestamp` is null or fails.
  asio::awaitable<void> Start(kvrpcpb::Context leader, const TimestampSource& new_timestamp);

  // Returns the storage keys of write records within `bounds`. They include all records with a
  // timestamp above `after` that a reader with the context `leader` sees. Returns nothing if some
  // of them may be unknown. REQUIRES: the reader is open.
  std::optional<StorageKeys> Find(const kvrpcpb::Context& leader, const IterateOptions& bounds,
                                  uint64_t after) const;

 private:
  // In `term`, this store has written all records of a region whose timestamps are above `since`.
  struct Leadership {
    uint64_t term = 0;
    uint64_t since = 0;
  };

  void Remember(const WriteSet& writes);

  Storage& storage_;
  const size_t bytes_max_;
  std::atomic<bool> is_started_ = false;
  mutable Mutex mutex_;
  absl::flat_hash_map<uint64_t, Leadership> regions_ ABSL_GUARDED_BY(mutex_);
  std::set<std::pair<uint64_t, std::string>> records_ ABSL_GUARDED_BY(mutex_);  // timestamp and key
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t forgotten_ ABSL_GUARDED_BY(mutex_) = 0;  // the highest timestamp that was dropped
};

}  // namespace tinykv::txn
