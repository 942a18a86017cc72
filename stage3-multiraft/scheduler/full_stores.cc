#include "stage3-multiraft/scheduler/full_stores.h"

#include <cstdint>

#include "stage3-multiraft/scheduler/requested_move.h"
#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

bool WouldBecomeFull(const StoreInfo& store, const RegionReport& region) {
  const uint64_t reserve = store.health.reserve_bytes;
  return reserve != 0 && store.stats.available() < reserve + region.approximate_size();
}

std::optional<Operator> LeaveFullStore(const RegionReport& region, const StoreTable& stores) {
  for (const auto& [from, store] : stores.stores()) {
    if (!store.health.is_full || FindPeerOn(region, from) == nullptr) continue;
    const StoreInfo* best = nullptr;
    for (const auto& [id, to] : stores.stores()) {
      if (WouldBecomeFull(to, region) || !CheckMove({from, id}, region, stores).ok()) continue;
      if (best == nullptr || FillWith(to, to.bytes) < FillWith(*best, best->bytes)) best = &to;
    }
    if (best != nullptr) return PlanRequestedMove({from, best->record.id()}, region, stores);
  }
  return std::nullopt;
}

}  // namespace tinykv::scheduler
