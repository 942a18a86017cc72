#include "stage3-multiraft/scheduler/scatter_region.h"

#include <algorithm>

#include "common/base/random.h"

namespace tinykv::scheduler {

std::vector<StoreId> ChooseRandomStores(const RegionReport& region, const StoreTable& stores) {
  std::vector<StoreId> candidates;
  for (const auto& [id, store] : stores.stores()) {
    const bool has_peer = FindPeerOn(region, id) != nullptr;
    if (has_peer || stores.CanTake(store, WeightOf(region))) candidates.push_back(id);
  }
  Random(region.region().id()).Shuffle(candidates);

  std::vector<StoreId> chosen;
  RegionReport scattered;  // the region with a peer on each chosen store
  while (!candidates.empty() && scattered.region().peers_size() < region.region().peers_size()) {
    const auto closeness = [&](StoreId store) {
      return Closeness(stores.Get(store), scattered, /*except=*/0, stores);
    };
    const auto best =
        std::min_element(candidates.begin(), candidates.end(),
                         [&](StoreId a, StoreId b) { return closeness(a) < closeness(b); });
    chosen.push_back(*best);
    scattered.mutable_region()->add_peers()->set_store_id(chosen.back());
    candidates.erase(best);
  }
  return chosen;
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
  return PlanTransfer(region, chosen.front());
}

}  // namespace tinykv::scheduler
