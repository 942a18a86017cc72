// This function decides when to hand over the leadership of a region.
#pragma once

#include <optional>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// Returns a plan to hand over the leadership, or nothing. Leaders serve all requests, so each store
// should have about the same load as a leader (StoreInfo::leader_load).
//
// A plan is allowed only if the next leader is a follower whose store is not busy, and if that
// store's load, with this region added, is less than the old store's load is now.
//
// A plan is required if there is such a follower on a store that stays in the cluster, and the load
// of this store, with the region added, is more than 10 % below the old store's load now.
//
// Between these two limits, the choice is yours. But rates of requests vary by a few percent, and
// that must not move leaders back and forth.
// REQUIRES: the region is healthy, and the loads in `stores` already include it.
std::optional<Operator> BalanceLeader(const RegionReport& region, const StoreTable& stores);

}  // namespace tinykv::scheduler
