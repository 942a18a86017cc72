// These functions decide which stores may get a peer of a region.
#pragma once

#include <cstdint>
#include <vector>

#include "stage3-multiraft/scheduler/store_table.h"

namespace tinykv::scheduler {

// Returns how close a store is to the peers of the region on other stores; lower is better. A
// location has up to four parts, such as "zone/rack". First it counts how many of these peers are
// in the same zone, then how many are on the same rack.
//
// The peer on the store `except` does not count, because it will be removed.
uint32_t Closeness(const StoreInfo& store, const RegionReport& region, StoreId except,
                   const StoreTable& stores);

// Returns the stores that have no peer of the region and can take one.
std::vector<const StoreInfo*> FindTargets(const RegionReport& region, const StoreTable& stores);

// Returns the best store for a new peer, or 0 if no store can take one. The best one is the
// farthest from the other peers, and the emptiest of those. The peer on the store `except` does not
// count.
StoreId BestTarget(const RegionReport& region, StoreId except, const StoreTable& stores);

// Returns up to `count` of the candidates that are far from each other. Of equally distant ones, it
// takes the earlier one. So the result begins with the first candidate.
std::vector<StoreId> ChooseApart(std::vector<StoreId> candidates, size_t count,
                                 const StoreTable& stores);

// Returns the best store to take over the leadership, or 0 if no follower has its data and answers.
// It prefers one that is not busy, then one that stays, and then the lowest load as a leader.
StoreId BestFollower(const RegionReport& region, const StoreTable& stores);

// Returns the peer to remove first. It is on a dead store, or else does not answer, or has no data,
// or is on a store that leaves the cluster, or is the closest to other peers, or is on the fullest
// store.
const metapb::Peer& WorstPeer(const RegionReport& region, const StoreTable& stores);

// Returns whether all peers have their data and are on connected stores. Only then may a healthy
// peer be moved. The region might otherwise lose its quorum during the move.
bool IsHealthy(const RegionReport& region, const StoreTable& stores);

}  // namespace tinykv::scheduler
