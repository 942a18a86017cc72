// This function plans how to relieve the busiest store of a cluster.
//
// The load of a store is the work that it does, divided by its processors. A leader does the reads
// and the writes of its region, and a follower only the writes. The plan is made for all regions at
// once. A rule that looks at one region at a time would not see the effect of the other moves.
#pragma once

#include <map>
#include <vector>

#include "database/placement/store_groups.h"

namespace tinykv::placement {

struct BusyRegion {
  scheduler::RegionId id = 0;
  Stores stores = {};  // The first one leads.
  double reads = 0;    // See schedulerpb::RegionWork.
  double writes = 0;
  uint64_t bytes = 0;
  bool is_divisible = false;
};

struct LoadScene {
  const scheduler::StoreTable& stores;
  const std::vector<Stores>& groups;     // The plan uses only these stores.
  std::vector<BusyRegion> regions = {};  // These may move. Their stores are in the groups.
  std::map<StoreId, double> other_work = {};
};

// A plan has either splits or moves. The moves are planned when the new regions have reported.
struct LoadPlan {
  // These stores should split the regions that they lead, until none has more work than this.
  std::map<StoreId, double> split_above = {};
  std::map<scheduler::RegionId, Stores> moves = {};  // The first store should lead.
  bool is_partial = false;  // The number of moves is limited, and more are needed.
};

// Returns an empty plan if nothing would lower the highest load by a tenth, and no region of a
// strained store needs to join a group. A plan never brings the replicas of a region closer
// together.
LoadPlan PlanLoad(const LoadScene& scene, bool may_split);

}  // namespace tinykv::placement
