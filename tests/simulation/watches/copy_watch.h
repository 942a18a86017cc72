// CopyWatch checks that all copies of a region that have applied the same entry have the same
// bounds, members and records. It also looks at the copies that no client reads.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "tests/simulation/watches/running_stores.h"

namespace tinykv::simulation {

class CopyWatch {
 public:
  // Looks at the stores, unless it has done so a moment ago. REQUIRES: called between events.
  void Look(RunningStores& stores, Duration now);
  // See Cluster::ForgetSchedulerLog().
  void ForgetSchedulerLog() { copies_.erase(copies_.lower_bound({true, 0, 0}), copies_.end()); }

 private:
  // Copies are the copies of a region that have applied the same entry.
  struct Copies {
    std::string summary;
    std::set<const RunningStore*> seen;
    std::string first_store;
  };

  // Runs on the actor of the store.
  void Compare(const RunningStore& store, const raftstore::Peer& peer);

  Duration next_look_ = {};
  std::set<std::pair<const RunningStore*, uint64_t>> met_;  // the regions of each start of a store
  // The key says whether the region is the scheduler's, and has its id and the index.
  std::map<std::tuple<bool, uint64_t, uint64_t>, Copies> copies_;
};

}  // namespace tinykv::simulation
