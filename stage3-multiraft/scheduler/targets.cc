#include "stage3-multiraft/scheduler/targets.h"

#include <algorithm>
#include <tuple>

namespace tinykv::scheduler {
namespace {

// Returns how many parts two locations share, counted from the largest.
size_t SharedParts(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  const auto end = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
  return static_cast<size_t>(end.first - a.begin());
}

}  // namespace

uint32_t Closeness(const StoreInfo& store, const RegionReport& region, StoreId except,
                   const StoreTable& stores) {
  constexpr size_t kParts = 4;
  uint32_t closeness = 0;  // The highest byte counts the peers in the same zone.
  for (const metapb::Peer& peer : region.region().peers()) {
    if (peer.store_id() == except || peer.store_id() == store.record.id()) continue;
    const size_t shared = SharedParts(store.location, stores.Get(peer.store_id()).location);
    for (size_t part = 0; part < std::min(shared, kParts); ++part) {
      closeness += 1U << (8 * (kParts - 1 - part));
    }
  }
  return closeness;
}

std::vector<const StoreInfo*> FindTargets(const RegionReport& region, const StoreTable& stores) {
  std::vector<const StoreInfo*> targets;
  for (const auto& [id, store] : stores.stores()) {
    if (FindPeerOn(region, id) != nullptr) continue;
    if (stores.CanTake(store, WeightOf(region))) targets.push_back(&store);
  }
  return targets;
}

StoreId BestTarget(const RegionReport& region, StoreId except, const StoreTable& stores) {
  const auto rank = [&](const StoreInfo* store) {
    return std::tuple(Closeness(*store, region, except, stores), FillWith(*store, store->bytes));
  };
  const std::vector<const StoreInfo*> targets = FindTargets(region, stores);
  const auto best =
      std::min_element(targets.begin(), targets.end(),
                       [&](const StoreInfo* a, const StoreInfo* b) { return rank(a) < rank(b); });
  return best == targets.end() ? 0 : (*best)->record.id();
}

std::vector<StoreId> ChooseApart(std::vector<StoreId> candidates, size_t count,
                                 const StoreTable& stores) {
  std::vector<StoreId> chosen;
  RegionReport region;  // It has a peer on each chosen store.
  while (!candidates.empty() && chosen.size() < count) {
    const auto best = std::ranges::min_element(candidates, {}, [&](StoreId store) {
      return Closeness(stores.Get(store), region, /*except=*/0, stores);
    });
    chosen.push_back(*best);
    region.mutable_region()->add_peers()->set_store_id(chosen.back());
    candidates.erase(best);
  }
  return chosen;
}

StoreId BestFollower(const RegionReport& region, const StoreTable& stores) {
  const auto rank = [&](const StoreInfo& store) {
    return std::tuple(store.health.is_stalled, store.stats.is_busy(),
                      store.record.state() != metapb::Up, stores.IsBanned(store),
                      store.leader_load);
  };
  StoreId best = 0;
  for (const metapb::Peer& peer : region.region().peers()) {
    const StoreInfo& store = stores.Get(peer.store_id());
    if (peer.id() == region.leader().id() || IsPending(region, peer.id())) continue;
    if (!stores.IsConnected(store)) continue;
    if (best == 0 || rank(store) < rank(stores.Get(best))) best = peer.store_id();
  }
  return best;
}

const metapb::Peer& WorstPeer(const RegionReport& region, const StoreTable& stores) {
  const auto rank = [&](const metapb::Peer& peer) {
    const StoreInfo& store = stores.Get(peer.store_id());
    // A learner goes before a silent voter, which has the data and may come back.
    return std::tuple(
        stores.IsDead(store), peer.is_learner(), !stores.IsConnected(store),
        IsPending(region, peer.id()), store.health.is_stalled, store.record.state() != metapb::Up,
        Closeness(store, region, peer.store_id(), stores), FillWith(store, store.bytes));
  };
  const auto& peers = region.region().peers();
  return *std::max_element(
      peers.begin(), peers.end(),
      [&](const metapb::Peer& a, const metapb::Peer& b) { return rank(a) < rank(b); });
}

bool IsHealthy(const RegionReport& region, const StoreTable& stores) {
  const auto& peers = region.region().peers();
  return region.pending_peers().empty() &&
         std::all_of(peers.begin(), peers.end(), [&](const metapb::Peer& peer) {
           const StoreInfo& store = stores.Get(peer.store_id());
           // A stalled store must still be able to leave the cluster.
           const bool stays_stalled = store.health.is_stalled && store.record.state() == metapb::Up;
           return stores.IsConnected(store) && !stays_stalled;
         });
}

}  // namespace tinykv::scheduler
