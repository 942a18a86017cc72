// Task cost-scheduler measures how much data the scheduler copies while a cluster is repaired and
// extended, and how well the data is spread meanwhile.
#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "graders/stage3/placement_checks.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/cost.h"

namespace tinykv::grading {
namespace scheduler_cost {

using scheduler::FakeCluster;
using Usages = std::map<StoreId, FakeCluster::Usage>;

constexpr size_t kRegionsPerStore = 20;
// A round takes 10 s, and a silent store is dead after 180 rounds. Some come back before that.
constexpr int kComeBackRound = 120;
constexpr int kMeasuredRounds = 300;

// Share is the data of a cluster, and the part of each store in service if all had the same.
struct Share {
  uint64_t total_bytes = 0;
  uint64_t even_bytes = 0;
};

Share ShareOf(const FakeCluster& cluster, const Usages& usages) {
  uint64_t bytes = 0;
  uint64_t in_service = 0;
  for (const auto& [id, store] : cluster.stores()) {
    bytes += usages.at(id).bytes;
    in_service += IsInService(store) ? 1 : 0;
  }
  return {.total_bytes = bytes, .even_bytes = bytes / in_service};
}

// Returns the bytes that stores in service have beyond their even share. Copies that are under way
// count at both stores, but do not raise the share.
uint64_t ExcessOf(const FakeCluster& cluster, const Usages& before) {
  const uint64_t even = ShareOf(cluster, before).even_bytes;
  uint64_t excess = 0;
  for (const auto& [id, usage] : cluster.MeasureStores()) {
    if (IsInService(cluster.stores().at(id))) excess += std::max(usage.bytes, even) - even;
  }
  return excess;
}

// Returns the bytes that any scheduler must copy to pass CheckRegions() and CheckBalance(). The
// fullest store has at least the even share, and the emptiest one may not have much less.
uint64_t NeededBytes(const FakeCluster& cluster, const Usages& before) {
  const uint64_t even = ShareOf(cluster, before).even_bytes;
  const uint64_t least = even - std::min(even, 2 * kRegionBytesMax + even / 20);
  uint64_t must_arrive = 0;
  uint64_t must_leave = 0;
  for (const auto& [id, usage] : before) {
    if (IsInService(cluster.stores().at(id))) {
      must_arrive += least - std::min(least, usage.bytes);
    } else {
      must_leave += usage.bytes;
    }
  }
  return std::max(must_arrive, must_leave);
}

Result Measure(FakeCluster& cluster, uint64_t seed, CostSheet& sheet) {
  Random random(seed);
  std::vector<StoreId> old_stores(random.Between(7, 10));
  for (StoreId& id : old_stores) id = cluster.AddStore(kDiskBytes);
  cluster.CreateRegions(old_stores.size() * kRegionsPerStore, kRegionBytesMax);
  for (uint64_t count = random.Between(2, 4); count > 0; --count) cluster.AddStore(kDiskBytes);
  cluster.SetAlive(old_stores[0], false);
  const bool comes_back = seed % 4 == 0;
  if (seed % 3 == 0) {
    const absl::Status drained = cluster.SetState(old_stores[1], metapb::Offline);
    if (!drained.ok()) return FailedCall("a store cannot leave", drained);
  }
  const Usages before = cluster.MeasureStores();
  const uint64_t total = ShareOf(cluster, before).total_bytes;

  for (int round = 0; round < kMeasuredRounds; ++round) {
    if (round == kComeBackRound && comes_back) cluster.SetAlive(old_stores[0], true);
    if (Result found = RunRounds(cluster, 1)) return found;
    sheet["excess"].amount += 100 * ExcessOf(cluster, before);
    sheet["excess"].units += total;
  }
  Result found = Settle(cluster);
  if (!found) found = CheckRegions(cluster, 3);
  if (!found) found = CheckBalance(cluster);
  if (!found) found = CheckLeaders(cluster);
  sheet["moved"] = {.amount = 100 * cluster.cost().moved_bytes,
                    .units = total,
                    .bound = 100 * NeededBytes(cluster, before)};
  sheet["imbalance"] = {.amount = 100 * ExcessOf(cluster, before), .units = total};
  return found;
}

Result RunSeed(uint64_t seed, CostSheet& sheet) {
  FakeCluster cluster({.seed = seed});
  return WithChanges(cluster, Guarded([&] { return Measure(cluster, seed, sheet); }));
}

}  // namespace scheduler_cost

Task SchedulerCost() { return CostTaskOf("scheduler", scheduler_cost::RunSeed); }

}  // namespace tinykv::grading
