#include "stage3-multiraft/scheduler/scatter_region.h"

#include <algorithm>
#include <utility>

#include "common/base/random.h"

namespace tinykv::scheduler {

std::vector<StoreId> ChooseRandomStores(const RegionReport& region, const StoreTable& stores) {
  std::vector<StoreId> candidates;
  for (const auto& [id, store] : stores.stores()) {
    const bool has_peer = FindPeerOn(region, id) != nullptr;
    if (has_peer || stores.CanTake(store, WeightOf(region))) candidates.push_back(id);
  }
  Random(region.region().id()).Shuffle(candidates);
  return ChooseApart(std::move(candidates), region.region().peers().size(), stores);
}

std::optional<Operator> MoveTowards(const std::vector<StoreId>& chosen, const RegionReport& region,
                                    const StoreTable& stores) {
  const auto is_empty = [&](StoreId store) { return FindPeerOn(region, store) == nullptr; };
  const auto is_elsewhere = [&](const metapb::Peer& peer) {
    return std::find(chosen.begin(), chosen.end(), peer.store_id()) == chosen.end();
  };
  const auto& peers = region.region().peers();
  const auto to = std::find_if(chosen.begin(), chosen.end(), is_empty);
  const auto from = std::find_if(peers.begin(), peers.end(), is_elsewhere);
  if (to != chosen.end()) {
    const bool can_move = from != peers.end() && stores.CanTake(stores.Get(*to), WeightOf(region));
    return can_move ? std::optional(PlanMove(region, *from, *to)) : std::nullopt;
  }
  if (region.leader().store_id() == chosen.front()) return std::nullopt;
  // A repair would take the leadership from a busy store again, and so on for ever.
  if (stores.Get(chosen.front()).stats.is_busy()) return std::nullopt;
  return PlanTransfer(region, chosen.front());
}

}  // namespace tinykv::scheduler
