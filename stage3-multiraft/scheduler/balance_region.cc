#include "stage3-multiraft/scheduler/balance_region.h"

#include "common/base/your_code_here.h"

namespace tinykv::scheduler {

std::optional<Operator> BalanceRegion(const RegionReport& region, const StoreTable& stores) {
  // >>> SOLUTION 3C-balance-region: a move that is worth its cost
  constexpr double kTolerance = 0.05;
  const uint64_t bytes = WeightOf(region);
  const std::vector<const StoreInfo*> candidates = FindTargets(region, stores);
  std::optional<Operator> best;
  double best_difference = 0;
  for (const metapb::Peer& peer : region.region().peers()) {
    const StoreInfo& from = stores.Get(peer.store_id());
    const double fill_after = FillWith(from, from.bytes - bytes);
    const uint32_t closeness = Closeness(from, region, peer.store_id(), stores);
    for (const StoreInfo* to : candidates) {
      const double difference = fill_after - FillWith(*to, to->bytes + bytes);
      if (difference <= fill_after * kTolerance || difference <= best_difference) continue;
      if (Closeness(*to, region, peer.store_id(), stores) > closeness) continue;
      best = PlanMove(region, peer, to->record.id());
      best_difference = difference;
    }
  }
  return best;
  // <<< SOLUTION
}

}  // namespace tinykv::scheduler
