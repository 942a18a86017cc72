// This function decides when to move a peer from a full store to an emptier one.
#pragma once

#include <optional>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// Returns the move of a peer that makes the disks more equal, or nothing. FillWith() says how full
// a store is with and without the peer.
//
// The new store can take the peer, and is not closer to the other peers than the old one
// (Closeness()). After the move, it is not fuller than the old one. The leadership moves with the
// leader's peer, and otherwise stays. There must be a plan if after some such move, the old store
// would still be fuller than the new one by more than 5 % of its own new fill. But while
// a store that is not connected or not Up still has peers, every plan is optional.
//
// A cluster to which stores are added, or from which one is drained, becomes quiet after it has
// copied at most 1.5 times the data that is necessary for the result.
// REQUIRES: the region is healthy, and `stores` counts it.
std::optional<Operator> BalanceRegion(const RegionReport& region, const StoreTable& stores);

}  // namespace tinykv::scheduler
