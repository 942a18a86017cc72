#include "stage3-multiraft/scheduler/full_stores.h"

#include <cstdint>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

bool WouldBecomeFull(const StoreInfo& store, const RegionReport& region) {
  const uint64_t reserve = store.health.reserve_bytes;
  return reserve != 0 && store.stats.available() < reserve + region.approximate_size();
}

std::optional<Operator> LeaveFullStore(const RegionReport& region, const StoreTable& stores) {
  for (const metapb::Peer& peer : region.region().peers()) {
    const StoreInfo& from = stores.Get(peer.store_id());
    if (!from.health.is_full) continue;
    const uint32_t closeness = Closeness(from, region, peer.store_id(), stores);
    const StoreInfo* best = nullptr;
    for (const StoreInfo* to : FindTargets(region, stores)) {
      if (WouldBecomeFull(*to, region)) continue;
      if (Closeness(*to, region, peer.store_id(), stores) > closeness) continue;
      if (best == nullptr || FillWith(*to, to->bytes) < FillWith(*best, best->bytes)) best = to;
    }
    if (best != nullptr) return PlanMove(region, peer, best->record.id());
  }
  return std::nullopt;
}

}  // namespace tinykv::scheduler
