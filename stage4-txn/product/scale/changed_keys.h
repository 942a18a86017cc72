// ChangedKeys is a storage that knows which keys have certainly not changed lately. A prewrite of
// such a key needs no seek in the engine to find out that there is no conflict.
//
// Each key has a bucket, by its hash. The bucket has the highest timestamp of all write records
// that have passed through here for its keys. Other records are too old to matter:
//   1. Earlier leaders have written theirs before this one was elected. So only transactions that
//      begin after a new timestamp of this term get the shortcut. A restart begins a new term, and
//      only a follower installs a snapshot.
//   2. A split or a merge gives other keys only to a new region, for which nothing is known.
//   3. A restore ingests its tables as a break in the history (history_guard.h). Transactions that
//      began before the last break get no shortcut.
//
// This assumes that timestamps do not go back, and that no record is far in the future. Stores
// refuse such timestamps, but those of the release 30b629e did not.
//
// Thread-safety: safe.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "common/base/mutex.h"
#include "common/storage/storage.h"
#include "stage4-txn/product/ranges/history_guard.h"
#include "stage4-txn/txn/extras/history_extension.h"

namespace tinykv::txn {

class ChangedKeys final : public Storage, public HistoryExtension {
 public:
  // Both arguments must outlive this object.
  ChangedKeys(Storage& storage, const HistoryGuard& guard) : storage_(storage), guard_(guard) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return storage_.Reader(context);
  }

  std::unique_ptr<StorageReader> ViewSince(StorageReader& reader, const kvrpcpb::Context& leader,
                                           uint64_t start) override;
  void NoteNewTimestamp(const kvrpcpb::Context& leader, uint64_t timestamp) override;

  uint64_t saved_seeks() const { return saved_seeks_; }

 private:
  class View;

  // In `term`, all records of a region whose timestamps are above `since` have passed through here.
  struct Leadership {
    uint64_t term = 0;
    uint64_t since = 0;
  };

  std::atomic<uint64_t>& BucketOf(std::string_view encoded_key);

  Storage& storage_;
  const HistoryGuard& guard_;
  std::array<std::atomic<uint64_t>, 1 << 14> buckets_ = {};
  std::atomic<uint64_t> saved_seeks_ = 0;
  Mutex mutex_;
  absl::flat_hash_map<uint64_t, Leadership> regions_ ABSL_GUARDED_BY(mutex_);
};

// Is called for each seek that was saved, and does nothing. The simulation replaces it, and checks
// that `engine` has no write record of `key` from `start` on.
void OnSavedSeek(StorageReader& engine, const std::string& key, uint64_t start);

}  // namespace tinykv::txn
