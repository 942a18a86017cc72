// SearchSaver lets the garbage collection skip regions without garbage.
//
// A region has none if a whole search has found nothing, all its versions were older than the safe
// point of that search, and nothing was written since. Only the leader knows this
// (leader_writes.h), so a region is searched again after an election. The leader does not know
// restored tables, and a write may take effect after it has failed. So all regions are also
// searched once a day.
//
// Collections come often, so that the space of deleted data returns soon. For a region that keeps
// changing, this would cost too much. It is searched only once in the time for which versions are
// kept, unless a client asks to delete younger versions.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/base/mutex.h"
#include "common/server/server.h"
#include "stage4-txn/txn/extras/leader_writes.h"
#include "stage4-txn/txn/extras/one_phase.h"

namespace tinykv::txn {

class SearchSaver {
 public:
  using Search = Handler<kvrpcpb::GCRequest, kvrpcpb::GCResponse>;

  // `storage` and `writes` must outlive this object.
  SearchSaver(Storage& storage, LeaderWrites& writes, TimestampSource new_timestamp, Duration keep)
      : storage_(storage),
        writes_(writes),
        new_timestamp_(std::move(new_timestamp)),
        keep_ms_(keep / std::chrono::milliseconds(1)) {}

  // Runs `search`, unless the region can be skipped. It must write through the LeaderWrites.
  asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> Collect(Search search,
                                                               const kvrpcpb::GCRequest& request);

  // Returns how often a region was skipped.
  uint64_t skipped() const { return skipped_; }

 private:
  using Position = std::pair<std::string, uint64_t>;  // a key and a version

  // Searched is the result of the last searches of a region.
  struct Searched {
    uint64_t next_search_ms = 0;  // the safe point from which a changing region is searched again
    // The range from `start` to `next` has no garbage while the region has this state. 0 is none.
    uint64_t clean_state = 0;
    Position start = {};
    Position next = {};  // Its key is empty at the end of the region.
  };

  Searched LastSearchOf(uint64_t region_id, uint64_t safe_ms);

  Storage& storage_;
  LeaderWrites& writes_;
  const TimestampSource new_timestamp_;
  const uint64_t keep_ms_;
  std::atomic<uint64_t> skipped_ = 0;
  Mutex mutex_;
  uint64_t cleared_at_ms_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::flat_hash_map<uint64_t, Searched> regions_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::txn
