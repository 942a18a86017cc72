// RegionWatch checks what must hold for the regions of a cluster at every moment.
//
//   1. No two peers have a lease for the same key.
//   2. Only a leader has a lease, and only for the region as it is now. It has none while its log
//      has a split that it has not applied.
//   3. A region that is frozen for a merge has no lease, and allows no read.
//   4. A region has at most one leader in each term.
//   5. The regions of one store have no key in common.
//   6. An epoch of a region stands for one range and one list of peers, on all stores.
//   7. Along the log of a region, its epoch only grows, and its range never does.
//   8. Two regions that have a key in common differ in their versions.
//
// The watch remembers regions, not stores. So stores may restart, lose their disks or return to an
// older state without notice. A cluster that is restored from a backup uses its ids again, and
// needs a new watch.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "graders/task/finding.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::grading {

// Describes a region for a message. Long keys are shortened.
std::string ToString(const metapb::Region& region);

class RegionWatch {
 public:
  struct Running {
    raftstore::Store* store = nullptr;  // never null
    Duration now = {};                  // on the clock of this store
  };

  // Looks at the stores that work now, and returns the first broken rule. The more often it is
  // called, the more it sees. It changes nothing, except that it asks the leader of a frozen region
  // for one read. REQUIRES: no store is in the middle of a turn.
  Result Check(const std::vector<Running>& stores);

 private:
  // Period is the part of a region's log in which the region has one epoch.
  struct Period {
    metapb::Region region = {};
    raft::Index first = 0;  // the lowest and the highest applied index that was seen with it
    raft::Index last = 0;
    bool is_probed = false;  // whether its leader was asked for a read
  };
  struct History {
    std::map<std::pair<uint64_t, uint64_t>, Period> periods = {};  // by version and conf_ver
    std::map<raft::Term, raft::PeerId> leaders = {};
    raft::EntryId searched = {};  // No split waits in a leader's log up to this entry.
  };

  Result CheckPeer(raftstore::Store& store, const raftstore::Peer& peer);
  // Compares a description that was never seen before with those of the other regions.
  Result CheckVersion(const metapb::Region& region) const;
  Result CheckLease(const raftstore::Peer& peer, const raftstore::RegionView& view);
  void AskFrozenLeader(raftstore::Store& store, const metapb::Region& region) const;

  std::map<raftstore::RegionId, History> regions_;
  // A store may answer a read after the watch is destroyed.
  std::shared_ptr<Result> served_read_ = std::make_shared<Result>();
};

}  // namespace tinykv::grading
