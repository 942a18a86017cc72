// This function decides how to give a region the right number of peers in the right places.
#pragma once

#include <cstddef>
#include <optional>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// Returns a plan that improves the peers of a region, or nothing if there is nothing to improve or
// no store can take a peer. The first rule that applies decides:
//   1. If the leader's store is busy, for example because its disk is full, another store takes
//      over the leadership. A busy store refuses writes, and sends no data to new peers. This rule
//      does not apply if there is no best follower, or if its store is busy too.
//   2. If there are more than `replicas` peers, remove the worst one.
//   3. If the worst peer is useless and another store can replace it, remove it. It is useless if
//      its store is dead, or if it has no data and its store is too busy to accept any. The next
//      plan adds the new peer. The other order would stop the region: three of four members must
//      answer, but one is dead and one has no data yet.
//   4. If there are less than `replicas` peers, add one on the best target.
//   5. If the region is healthy, move the worst peer to the best target if its store leaves the
//      cluster (Offline), or if the peer gets farther from the other ones.
// The functions in targets.h select the worst peer, the best target and the best follower.
std::optional<Operator> RepairRegion(const RegionReport& region, size_t replicas,
                                     const StoreTable& stores);

}  // namespace tinykv::scheduler
