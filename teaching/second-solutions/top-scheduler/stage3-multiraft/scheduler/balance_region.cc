#include "stage3-multiraft/scheduler/balance_region.h"

#include "common/base/your_code_here.h"

namespace tinykv::scheduler {
namespace {

// Returns how full the stores that stay will be when they have all data, or 0 if they have it now.
double ComingFill(const StoreTable& stores) {
  uint64_t bytes = 0;
  uint64_t leaving_bytes = 0;
  uint64_t disk_bytes = 0;
  for (const auto& [id, store] : stores.stores()) {
    bytes += store.bytes;
    if (store.record.state() == metapb::Up && stores.IsConnected(store)) {
      disk_bytes += store.stats.used_size() + store.stats.available();
    } else {
      leaving_bytes += store.bytes;
    }
  }
  if (leaving_bytes == 0 || disk_bytes == 0) return 0;
  return static_cast<double>(bytes) / static_cast<double>(disk_bytes);
}

}  // namespace

std::optional<Operator> BalanceRegion(const RegionReport& region, const StoreTable& stores) {
  constexpr double kTolerance = 0.05;
  const uint64_t bytes = WeightOf(region);
  const std::vector<const StoreInfo*> candidates = FindTargets(region, stores);
  const double coming_fill = ComingFill(stores);
  std::optional<Operator> best;
  double best_difference = 0;
  for (const metapb::Peer& peer : region.region().peers()) {
    const StoreInfo& from = stores.Get(peer.store_id());
    const double fill_after = FillWith(from, from.bytes - bytes);
    // A repair would soon copy as much to this store as it gives up now.
    if (fill_after < coming_fill) continue;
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
}

}  // namespace tinykv::scheduler
