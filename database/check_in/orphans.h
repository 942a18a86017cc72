// An orphan is a peer that has long heard no leader. It asks the members that it knows whether it
// was removed, but after a long absence, all of these may have left the cluster. So its store also
// names it in a check-in, and the scheduler answers in one of two ways:
//
//   - The region has newer members. The peer then asks their leader, which decides as always.
//   - Later regions have all its keys. A region never gets a key back, so this one has ended, and
//     the peer is removed.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "proto/carepb.pb.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage3-multiraft/scheduler/region_tree.h"

namespace tinykv::control {

// OrphanFinder finds the orphans of a store. Thread-safety: safe.
class OrphanFinder {
 public:
  // Returns whether Look() is due. It then returns false until that has happened.
  bool AskToLook(Duration now);
  // Finds some of the peers that had no leader at the last look either. Call it on the store's
  // actor.
  void Look(const raftstore::Peers& peers);
  std::vector<carepb::Orphan> Take();

 private:
  Mutex mutex_;
  bool is_asked_ ABSL_GUARDED_BY(mutex_) = false;
  Duration next_look_ ABSL_GUARDED_BY(mutex_){0};
  std::vector<carepb::Orphan> found_ ABSL_GUARDED_BY(mutex_);
  // Only the actor uses these.
  std::set<raftstore::RegionId> without_leader_;
  raftstore::RegionId next_region_ = 0;  // If there are too many, they take turns.
};

// Returns the scheduler's answer, or nothing if it knows no more than the orphan.
std::optional<carepb::Orphan> AnswerOrphan(carepb::Orphan orphan,
                                           const scheduler::RegionTree& regions);

// Acts on the scheduler's answer.
void ResolveOrphan(const carepb::Orphan& answer, raftstore::Store& store, Transport& transport);

}  // namespace tinykv::control
