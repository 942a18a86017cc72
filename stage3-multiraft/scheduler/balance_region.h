// This function decides when to move a peer from a full store to an emptier one.
#pragma once

#include <optional>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// Returns the move of a peer that makes the disks more equal, or nothing. FillWith() says how full
// a store is with and without the peer.
//
// A move is allowed only if all of this holds:
//   - The new store can take the peer.
//   - The new store is not closer to the other peers than the old store is (Closeness()).
//   - After the move, the new store is not fuller than the old store is then.
//   - The leadership moves with the leader's peer, and otherwise stays.
//
// A plan is required if after some allowed move, the new store's fill would still be below 95 % of
// the old store's fill. No plan is required while a store that is not connected or not Up still has
// peers of any region. You may wait until then, but need not.
//
// After stores are added or one is drained, the moves must end, and copy at most 1.5 times the data
// that the result needs. Taking the first allowed move copies more, so choose among them with care.
// REQUIRES: the region is healthy, and the bytes in `stores` already include its peers.
std::optional<Operator> BalanceRegion(const RegionReport& region, const StoreTable& stores);

}  // namespace tinykv::scheduler
