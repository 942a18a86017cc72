#include "database/placement/store_groups.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::placement {
namespace {

// Returns the work of the regions that `store` shares with the stores of `group`.
double SharedWrites(StoreId store, const Stores& group, const std::map<Stores, double>& writes) {
  double shared = 0;
  for (const auto& [stores, work] : writes) {
    if (!std::ranges::binary_search(stores, store)) continue;
    for (const StoreId other : group)
      shared += std::ranges::binary_search(stores, other) ? work : 0;
  }
  return shared;
}

}  // namespace

uint64_t ClosenessOf(const Stores& stores, const scheduler::StoreTable& table) {
  scheduler::RegionReport region;
  uint64_t closeness = 0;
  for (const StoreId store : stores) {
    closeness += scheduler::Closeness(table.Get(store), region, /*except=*/0, table);
    region.mutable_region()->add_peers()->set_store_id(store);
  }
  return closeness;
}

std::vector<Stores> GroupStores(const Stores& members, size_t replicas,
                                const std::map<Stores, double>& writes,
                                const scheduler::StoreTable& table) {
  const uint64_t best = ClosenessOf(scheduler::ChooseApart(members, replicas, table), table);
  std::vector<Stores> groups;
  Stores rest = members;
  const auto form = [&](const Stores& group) {
    const auto is_free = [&](StoreId store) { return std::ranges::count(rest, store) > 0; };
    if (group.size() != replicas || !std::ranges::all_of(group, is_free)) return false;
    if (ClosenessOf(group, table) > best) return false;
    for (const StoreId store : group) std::erase(rest, store);
    groups.push_back(group);
    return true;
  };
  std::multimap<double, Stores, std::greater<>> by_work;
  for (const auto& [stores, work] : writes) by_work.emplace(work, stores);
  for (const auto& [work, stores] : by_work) form(stores);
  while (!rest.empty() && form(scheduler::ChooseApart(rest, replicas, table))) {
  }
  if (groups.empty()) return {members};
  for (const StoreId store : rest) {
    const auto rank = [&](const Stores& group) {
      return std::pair(-SharedWrites(store, group, writes), group.size());
    };
    std::ranges::min_element(groups, {}, rank)->push_back(store);
  }
  return groups;
}

}  // namespace tinykv::placement
