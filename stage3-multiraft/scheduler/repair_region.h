// This function decides how to give a region the right number of peers in the right places.
#pragma once

#include <cstddef>
#include <optional>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// Returns the next plan that improves the peers of a region, or nothing if there is none.
//
// A peer "works" if it has its data and its store is connected. A peer is "useless" if its store is
// dead, or if it has no data and its store is busy. A busy store, for example one with a full disk,
// refuses writes and sends no data to new peers.
//
// Each plan must be safe:
//   - A new peer goes to a store that can take it. The leadership goes to a peer that works, or to
//     the new one. If the leader is removed and another peer works, the plan names a successor.
//   - A peer is only added if there are fewer than `replicas`, and only moved if all peers work.
//   - A peer is only removed without a move if there are too many, or if it is useless and another
//     store can take a peer. No peer that works is removed while another one does not work.
//   - While the store of a peer is dead, no peer is added. Otherwise a region of three would need
//     answers from three of four members, although one is dead and one has no data yet.
//
// If each plan is executed, and new peers get their data, this function must return nothing after
// some plans. By then, the region must look like this:
//   - The leader's store is not busy, unless all followers that work are on busy stores.
//   - There are at most `replicas` peers.
//   - If another store can take a peer, there are exactly `replicas`, and none is on a dead store.
//     A peer without data on a busy store has been replaced, too, if all other peers work.
//   - If another store can take a peer and all peers work, none is on a store that leaves the
//     cluster (Offline). No two peers share a zone if a store in an unused zone can take one. If
//     only one zone has several peers, no two share a rack if a store on an unused rack of this
//     zone can take one.
//
// Copying a region is expensive, so two more rules avoid needless plans:
//   - Suppose that at first all peers work, and no peer's store is leaving. Then no plan may remove
//     a peer from a store to which an earlier plan has moved it.
//   - A region gets no plan if it has `replicas` peers that all work, none is on a store that is
//     leaving, its leader need not change, and no move would put a peer farther from the others.
std::optional<Operator> RepairRegion(const RegionReport& region, size_t replicas,
                                     const StoreTable& stores);

}  // namespace tinykv::scheduler
