// A store sends the entries of all its regions to another store in one batch, and syncs all that it
// has received at once. If each store shared regions with each other one, these batches would
// shrink as the cluster grows. So the stores form groups, and a region with many writes has all its
// replicas in one group.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "stage3-multiraft/scheduler/store_table.h"

namespace tinykv::placement {

using Stores = std::vector<StoreId>;

// Returns how close some stores are to each other, in the sense of scheduler::Closeness().
uint64_t ClosenessOf(const Stores& stores, const scheduler::StoreTable& table);

// Divides `members` into as many groups as possible, of which each can keep `replicas` copies as
// far apart as the whole cluster can. For example, seven stores form groups of three and four.
//
// `writes` has the work of the busy regions, by their sorted stores. The groups follow these
// regions. So a new scheduler finds the same groups, and a new store does not break up the others.
std::vector<Stores> GroupStores(const Stores& members, size_t replicas,
                                const std::map<Stores, double>& writes,
                                const scheduler::StoreTable& table);

}  // namespace tinykv::placement
