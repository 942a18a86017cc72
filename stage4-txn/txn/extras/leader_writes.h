// LeaderWrites is a storage that knows which write records a leader has written in its term. So a
// change stream need not read its whole range, and the database saves the seeks of prewrites and
// the searches of the garbage collection (database/txn/large_data/).
//
// A region gets a timestamp `since` in each term. All its records above `since` have passed through
// here before a reader could see them:
//   1. Earlier leaders have accepted theirs before this one was elected. `since` is a new timestamp
//      of this term, plus the time that such a record can be in the future (timestamp_limit.h). A
//      restart begins a new term, and only a follower installs a snapshot.
//   2. A split or a merge gives other keys only to a new region, for which nothing is known.
//   3. A restore is the exception, because it ingests its tables. It is a break in the history
//      (database/history/history_guard.h), which each caller must allow for.
//
// This assumes that timestamps do not go back, and that no record is far in the future. Stores
// refuse such timestamps, but those of the release 30b629e did not.
//
// Thread-safety: safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/base/mutex.h"
#include "common/storage/storage.h"

namespace tinykv::txn {

class LeaderWrites final : public Storage {
 public:
  using StorageKeys = std::set<std::string, std::less<>>;

  struct Region {
    uint64_t term = 0;
    uint64_t since = 0;
    uint64_t newest = 0;  // No record of the region has a later timestamp.
    uint64_t state = 0;   // gets a number that it never had after each write and in each term
  };

  // `storage` must outlive this object. A record can be `future_ms` ahead of the scheduler.
  LeaderWrites(Storage& storage, uint64_t future_ms, size_t recent_bytes_max = 16 << 20)
      : storage_(storage), future_ms_(future_ms), recent_bytes_max_(recent_bytes_max) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    return WriteTo(storage_, context, std::move(writes));
  }
  // Does the same for a caller that must skip some of the storages below.
  asio::awaitable<absl::Status> WriteTo(Storage& lower, const kvrpcpb::Context& context,
                                        WriteSet writes);
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return storage_.Reader(context);
  }

  // Learns a timestamp that was requested after a reader with the context `leader` was opened.
  void NoteNewTimestamp(const kvrpcpb::Context& leader, uint64_t timestamp);
  // Returns nothing unless such a timestamp was noted in the region and the term of `leader`.
  std::optional<Region> RegionOf(const kvrpcpb::Context& leader) const;

  // Returns a timestamp that no record of the key exceeds, of those that have passed through here.
  uint64_t NewestOf(std::string_view encoded_key);
  // Returns storage keys within `bounds`, among them those of all records above `after` that an
  // open reader with the context `leader` sees. Returns nothing if some of them may be unknown.
  std::optional<StorageKeys> FindRecent(const kvrpcpb::Context& leader,
                                        const IterateOptions& bounds, uint64_t after);

 private:
  void NoteRecords(uint64_t region_id, const WriteSet& writes);
  uint64_t& BucketOf(std::string_view encoded_key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Storage& storage_;
  const uint64_t future_ms_;
  const size_t recent_bytes_max_;
  mutable Mutex mutex_;
  absl::flat_hash_map<uint64_t, Region> regions_ ABSL_GUARDED_BY(mutex_);
  uint64_t states_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t newest_ ABSL_GUARDED_BY(mutex_) = 0;  // of all records that have passed through here
  // Many stores never need the two indexes below. So each begins with its first use, and newest_
  // then stands for the earlier records. The first has the newest timestamp by the hash of the key.
  std::vector<uint64_t> buckets_ ABSL_GUARDED_BY(mutex_);
  // The second has the timestamps and the storage keys of all records above recent_after_.
  std::set<std::pair<uint64_t, std::string>> recent_ ABSL_GUARDED_BY(mutex_);
  std::optional<uint64_t> recent_after_ ABSL_GUARDED_BY(mutex_);
  size_t recent_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace tinykv::txn
