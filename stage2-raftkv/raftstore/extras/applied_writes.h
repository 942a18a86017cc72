// AppliedWrites remembers the ids of the raw writes that a store has applied lately, as a leader or
// as a follower. So the next leader can answer a retry without applying it again (ticket_gate.h).
//
// A store has not seen the writes from before its start, nor those in a snapshot, and it forgets
// old ids. It keeps the times of these losses, and never takes such a write for a new one.
//
// Thread-safety: safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "common/base/limit.h"
#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/env/clock.h"
#include "proto/raft_cmdpb.pb.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {

class AppliedWrites {
 public:
  // `clock` must outlive this object.
  explicit AppliedWrites(const Clock& clock) : clock_(clock) {}

  void Add(uint64_t id) {
    MutexLock lock(mutex_);
    if (newer_.size() >= ids_max_) {
      complete_after_ = std::max(complete_after_, std::exchange(older_end_, clock_.Now()));
      older_ = std::exchange(newer_, {});
    }
    newer_.insert(id);
  }

  void NoteSnapshot(const metapb::Region& region) {
    MutexLock lock(mutex_);
    snapshots_.emplace_back(clock_.Now(), region);
    if (snapshots_.size() <= kSnapshotsMax) return;
    complete_after_ = std::max(complete_after_, snapshots_.front().first);
    snapshots_.pop_front();
  }

  // Returns whether an earlier attempt of `retry` is applied.
  // REQUIRES: its ticket has passed the gate of this store.
  // Errors: kFailedPrecondition if this store cannot tell.
  absl::StatusOr<bool> Contains(const raft_cmdpb::RaftCmdRequest& retry) const {
    const errorpb::WriteTicket& ticket = retry.header().ticket();
    const Duration first_sent(ticket.issued_ns() - ticket.retry_age_ns());
    const auto may_hide = [&](const auto& snapshot) {
      return snapshot.first >= first_sent && CheckKeys(retry, snapshot.second).ok();
    };
    MutexLock lock(mutex_);
    if (newer_.contains(ticket.write_id()) || older_.contains(ticket.write_id())) return true;
    if (first_sent > complete_after_ && std::ranges::none_of(snapshots_, may_hide)) return false;
    return FailedPrecondition("an answer was lost, and this store has no record of that time");
  }

 private:
  // Each of the two sets then takes 4.5 MiB.
  static constexpr Limit<size_t> kIdsMax = {"ids of raw writes", 450'000};
  static constexpr size_t kSnapshotsMax = 256;

  const Clock& clock_;
  const size_t ids_max_ = kIdsMax;
  mutable Mutex mutex_;
  absl::flat_hash_set<uint64_t> newer_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_set<uint64_t> older_ ABSL_GUARDED_BY(mutex_);
  Duration older_end_ ABSL_GUARDED_BY(mutex_) = Duration::min();
  Duration complete_after_ ABSL_GUARDED_BY(mutex_) = clock_.Now();
  std::deque<std::pair<Duration, metapb::Region>> snapshots_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::raftstore
