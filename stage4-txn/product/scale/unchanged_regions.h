// UnchangedRegions is a storage that lets the garbage collection skip regions without garbage.
//
// A region has none if a whole search has found nothing, all its versions were older than the safe
// point of that search, and nothing was written since. Only the leader knows this, so a region is
// searched again after an election or a split. Restored tables do not pass through here, and a
// write may take effect after it has failed. So all regions are also searched once a day.
//
// Collections come often, so that the space of deleted data returns soon. For a region that keeps
// changing, this would cost too much. It is searched only once in the time for which versions are
// kept, unless a client asks to delete younger versions.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/base/mutex.h"
#include "common/server/server.h"
#include "common/storage/storage.h"
#include "stage4-txn/txn/extras/one_phase.h"

namespace tinykv::txn {

class UnchangedRegions final : public Storage {
 public:
  using Search = Handler<kvrpcpb::GCRequest, kvrpcpb::GCResponse>;

  // `storage` must outlive this object.
  UnchangedRegions(Storage& storage, TimestampSource new_timestamp, Duration keep)
      : storage_(storage),
        new_timestamp_(std::move(new_timestamp)),
        keep_ms_(keep / std::chrono::milliseconds(1)) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return storage_.Reader(context);
  }

  // Runs `search`, unless the region can be skipped. It must write through this storage.
  asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> Collect(Search search,
                                                               const kvrpcpb::GCRequest& request);

  // Returns how often a region was skipped.
  uint64_t skipped() const { return skipped_; }

 private:
  using Position = std::pair<std::string, uint64_t>;  // a key and a version

  // Clean is a range without garbage.
  struct Clean {
    Position start = {};
    Position next = {};  // Its key is empty at the end of the region.
  };

  // Region is what its leader knows. The mutex guards it.
  struct Region {
    uint64_t term = 0;
    uint64_t version = 0;
    bool is_dated = false;  // whether `newest` covers the records from before this entry
    uint64_t newest = 0;    // No record has a later timestamp.
    uint64_t writes = 0;
    uint64_t next_search_ms = 0;  // the safe point from which a changing region is searched again
    std::optional<Clean> clean = std::nullopt;
  };

  std::shared_ptr<Region> Find(const kvrpcpb::Context& leader, uint64_t safe_point);

  Storage& storage_;
  const TimestampSource new_timestamp_;
  const uint64_t keep_ms_;
  std::atomic<uint64_t> skipped_ = 0;
  Mutex mutex_;
  uint64_t cleared_at_ms_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::flat_hash_map<uint64_t, std::shared_ptr<Region>> regions_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::txn
