// These functions scatter a region: they move its peers to random stores.
//
// Tools ask for this after they have split a table in advance, before they load its data. All of
// the new regions are on the same stores then, and are empty, so balancing would move them slowly.
#pragma once

#include <optional>
#include <vector>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// Returns one store for each peer of the region. The first one should lead the region. The stores
// are random, but as far from each other as possible. They depend only on the id of the region and
// on the stores that can take it, so a request that is repeated usually has no further effect.
// Returns fewer stores if there are not enough, for example because a peer is on an unknown store.
std::vector<StoreId> ChooseRandomStores(const RegionReport& region, const StoreTable& stores);

// Returns the next operator that brings the peers of the region to the stores `chosen`. Returns
// nothing if they are there, or if a store cannot take its peer any more.
// REQUIRES: the region is healthy.
std::optional<Operator> MoveTowards(const std::vector<StoreId>& chosen, const RegionReport& region,
                                    const StoreTable& stores);

}  // namespace tinykv::scheduler
