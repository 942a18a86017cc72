#include "stage3-multiraft/scheduler/requested_move.h"

#include "common/base/status.h"

namespace tinykv::scheduler {

absl::Status CheckMove(const RequestedMove& move, const RegionReport& region,
                       const StoreTable& stores) {
  const auto [from, to] = move;
  const RegionId id = region.region().id();
  if (FindPeerOn(region, from) == nullptr) {
    return FailedPrecondition("region ", id, " has no peer on store ", from);
  }
  if (FindPeerOn(region, to) != nullptr) {
    return FailedPrecondition("region ", id, " already has a peer on store ", to);
  }
  if (!stores.CanTake(stores.Get(to), WeightOf(region))) {
    return FailedPrecondition("store ", to, " cannot take region ", id,
                              "; choose a store that is up, answers, and has enough free space");
  }
  if (!IsHealthy(region, stores)) {
    return FailedPrecondition("a peer of region ", id, " lacks its data or does not answer; ",
                              "try again when the region is repaired");
  }
  if (Closeness(stores.Get(to), region, from, stores) >
      Closeness(stores.Get(from), region, from, stores)) {
    return FailedPrecondition("store ", to, " is too close to the other peers of region ", id,
                              "; choose a store at another location");
  }
  return absl::OkStatus();
}

std::optional<Operator> PlanRequestedMove(const RequestedMove& move, const RegionReport& region,
                                          const StoreTable& stores) {
  if (!CheckMove(move, region, stores).ok()) return std::nullopt;
  return PlanMove(region, *FindPeerOn(region, move.from), move.to);
}

}  // namespace tinykv::scheduler
