// This function decides when to hand over the leadership of a region.
#pragma once

#include <optional>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// Returns a plan to hand over the leadership, or nothing. Leaders serve all requests, so each store
// should have about the same load as a leader (StoreInfo::leader_load).
//
// The next leader is a follower whose store is not busy. With the region, this store has less load
// than the old one has now. There must be a plan if a store that stays in the cluster would have
// over 10 % less. Rates of requests vary by a few percent. This must not move leaders back and
// forth. REQUIRES: the region is healthy, and `stores` counts it.
std::optional<Operator> BalanceLeader(const RegionReport& region, const StoreTable& stores);

}  // namespace tinykv::scheduler
