#include "stage3-multiraft/scheduler/repair_region.h"

#include "common/base/your_code_here.h"

namespace tinykv::scheduler {

std::optional<Operator> RepairRegion(const RegionReport& region, size_t replicas,
                                     const StoreTable& stores) {
  // >>> SOLUTION 3C-repair: safe steps that end with the right peers
  if (stores.Get(region.leader().store_id()).stats.is_busy()) {
    const StoreId next_leader = BestFollower(region, stores);
    if (next_leader != 0 && !stores.Get(next_leader).stats.is_busy()) {
      return PlanTransfer(region, next_leader);
    }
  }
  const size_t count = region.region().peers_size();
  const metapb::Peer& worst = WorstPeer(region, stores);
  const StoreId from = worst.store_id();
  const StoreInfo& store = stores.Get(from);
  const bool is_full = store.stats.is_busy() && IsPending(region, worst.id());
  const bool is_useless = stores.IsDead(store) || is_full;
  if (count > replicas || (is_useless && BestTarget(region, from, stores) != 0)) {
    return PlanRemoval(region, worst, BestFollower(region, stores));
  }
  if (count < replicas) {
    const StoreId to = BestTarget(region, /*except=*/0, stores);
    if (to == 0) return std::nullopt;
    return PlanAddition(region, to);
  }

  const bool leaves = store.record.state() == metapb::Offline;
  const uint32_t closeness = Closeness(store, region, from, stores);
  if (!leaves && closeness == 0) return std::nullopt;  // This is the usual case.
  const StoreId to = BestTarget(region, from, stores);
  if (to == 0 || !IsHealthy(region, stores)) return std::nullopt;
  const bool gets_farther = Closeness(stores.Get(to), region, from, stores) < closeness;
  if (!leaves && !gets_farther) return std::nullopt;
  return PlanMove(region, worst, to);
  // <<< SOLUTION
}

}  // namespace tinykv::scheduler
