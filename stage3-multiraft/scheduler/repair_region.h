// This function decides how to give a region the right number of peers in the right places.
#pragma once

#include <cstddef>
#include <optional>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// Returns the next plan that improves the peers of a region, or nothing if there is none.
//
// Each plan is safe. A peer "works" if it has its data and its store is connected.
//   - A new peer goes to a store that can take it. The leadership goes to a peer that works, or to
//     the new one. If the leader is removed and another peer works, the plan names a successor.
//   - A peer is only added if there are fewer than `replicas`, and only moved if all peers work.
//   - A peer is only removed without a move if there are too many, or if it is useless and another
//     store can take one. It is useless if its store is dead, or if it has no data and its store is
//     busy. No peer that works is removed while another one does not work.
//   - While the store of a peer is dead, no peer is added. Three of four members would have to
//     answer, but one is dead and one has no data yet.
//
// If each plan is executed, and new peers get their data, the plans end. Then:
//   - The leader's store is not busy, unless all followers that work are on busy stores. A busy
//     store, for example one with a full disk, refuses writes and sends no data to new peers.
//   - There are at most `replicas` peers.
//   - If another store can take a peer, there are exactly `replicas`, and none is on a dead store.
//     If only one peer does not work, it is not useless.
//   - If in addition all peers work, none is on a store that leaves the cluster (Offline). No two
//     share a zone if a store in an unused zone can take one. The same holds for racks, if only
//     one zone has several peers.
// Copies are expensive. If all peers work and stay, none is copied to a store that it leaves again.
// A region that has all this, and whose peers are as far apart as possible, gets no plan.
std::optional<Operator> RepairRegion(const RegionReport& region, size_t replicas,
                                     const StoreTable& stores);

}  // namespace tinykv::scheduler
