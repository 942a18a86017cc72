#include "graders/stage3/placement_checks.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "common/base/strings.h"
#include "graders/stage3/scheduler_promises.h"

namespace tinykv::grading {
namespace {

using scheduler::FakeCluster;

uint64_t InMib(uint64_t bytes) { return bytes >> 20; }

// Returns the zones with stores in service.
std::set<std::string> ZonesOf(const FakeCluster& cluster) {
  std::set<std::string> zones;
  for (const auto& [id, store] : cluster.stores()) {
    if (IsInService(store)) zones.insert(store.record.location());
  }
  return zones;
}

Result CheckRegion(const FakeCluster& cluster, const scheduler::RegionReport& region,
                   size_t replicas, size_t zones_min) {
  const std::string name = Concat("the scheduler is quiet, but region ", region.region().id());
  std::set<std::string> zones;
  for (const metapb::Peer& peer : region.region().peers()) {
    const FakeCluster::Store& store = cluster.stores().at(peer.store_id());
    zones.insert(store.record.location());
    if (IsInService(store)) continue;
    return Stuck(store.is_alive ? promise::kSpread : promise::kReplicas, name,
                 " still has a peer on store ", peer.store_id(), ", which is ",
                 store.is_alive ? "Offline" : "dead");
  }
  const size_t peers = region.region().peers_size();
  if (peers != replicas) {
    return Stuck(promise::kReplicas, name, " has ", Counted(peers, "peer"), " instead of ",
                 replicas);
  }
  if (!region.pending_peers().empty())
    return Stuck(promise::kReplicas, name, " has a peer without data");
  if (zones.size() >= zones_min) return std::nullopt;
  return Stuck(promise::kSpread, name, " has peers in only ", Counted(zones.size(), "zone"),
               "; possible are ", zones_min);
}

// Checks what the scheduler believes about the stores. REQUIRES: no operator is running.
Result CheckLoads(const FakeCluster& cluster) {
  for (const auto& [id, usage] : cluster.MeasureStores()) {
    const scheduler::StoreInfo& store = cluster.scheduler().stores().Get(id);
    if (store.peers == usage.peers && store.leaders == usage.leaders &&
        store.bytes == usage.bytes) {
      continue;
    }
    return Wrong(promise::kStoreLoad, "store ", id, " has ", Counted(usage.peers, "peer"), ", ",
                 Counted(usage.leaders, "leader"), " and ", InMib(usage.bytes),
                 " MiB; but the scheduler counts ", store.peers, ", ", store.leaders, " and ",
                 InMib(store.bytes));
  }
  return std::nullopt;
}

}  // namespace

Result WithChanges(const FakeCluster& cluster, Result found) {
  if (found) found->events = cluster.changes();
  return found;
}

bool IsInService(const FakeCluster::Store& store) {
  return store.is_alive && store.record.state() == metapb::Up;
}

Result RunRounds(FakeCluster& cluster, int rounds) {
  for (int round = 0; round < rounds; ++round) {
    cluster.RunRound();
    if (!cluster.violation().empty()) return Wrong(promise::kHealthy, cluster.violation());
  }
  return std::nullopt;
}

Result Settle(FakeCluster& cluster) {
  constexpr int kRoundsMax = 1000;
  constexpr int kQuietRounds = 100;
  int quiet = 0;
  for (int round = 0; round < kRoundsMax; ++round) {
    const uint64_t orders = cluster.cost().orders;
    if (Result found = RunRounds(cluster, 1)) return found;
    quiet = cluster.cost().orders == orders ? quiet + 1 : 0;
    if (quiet == kQuietRounds) return std::nullopt;
  }
  return Stuck(promise::kOrdersEnd, "nothing else happens, but after ", kRoundsMax,
               " rounds the scheduler still gives orders");
}

Result CheckRegions(const FakeCluster& cluster, size_t replicas) {
  const size_t zones_min = std::min(replicas, ZonesOf(cluster).size());
  for (const auto& [id, region] : cluster.regions()) {
    if (Result found = CheckRegion(cluster, region.now, replicas, zones_min)) return found;
  }
  const scheduler::RegionTree& known = cluster.scheduler().regions();
  if (!known.IsComplete() || known.size() != cluster.regions().size()) {
    return Wrong(promise::kNewReport, "there are ", Counted(cluster.regions().size(), "region"),
                 ", and all have reported; but the scheduler knows ", known.size(),
                 known.IsComplete() ? "" : ", and lacks some keys");
  }
  CountWork("regions at rest", cluster.regions().size());
  CountWork("orders", cluster.cost().orders);
  return CheckLoads(cluster);
}

Result CheckBalance(const FakeCluster& cluster) {
  const auto usage = cluster.MeasureStores();
  for (const std::string& zone : ZonesOf(cluster)) {
    std::pair<uint64_t, StoreId> emptiest = {kDiskBytes, 0};
    std::pair<uint64_t, StoreId> fullest = {0, 0};
    for (const auto& [id, store] : cluster.stores()) {
      if (!IsInService(store) || store.record.location() != zone) continue;
      emptiest = std::min(emptiest, std::pair(usage.at(id).bytes, id));
      fullest = std::max(fullest, std::pair(usage.at(id).bytes, id));
    }
    if (fullest.first <= emptiest.first + 2 * kRegionBytesMax + fullest.first / 20) continue;
    return Stuck(promise::kMoveRequired, "the scheduler is quiet, but store ", fullest.second,
                 " has ", InMib(fullest.first), " MiB, and store ", emptiest.second, " only ",
                 InMib(emptiest.first));
  }
  return std::nullopt;
}

Result CheckLeaders(const FakeCluster& cluster) {
  const auto usage = cluster.MeasureStores();
  for (const auto& [id, region] : cluster.regions()) {
    const StoreId from = region.now.leader().store_id();
    const uint64_t load = usage.at(from).leader_load;
    for (const metapb::Peer& peer : region.now.region().peers()) {
      const StoreId to = peer.store_id();
      const uint64_t next_load = usage.at(to).leader_load + scheduler::LeaderLoadOf(region.now);
      // The scheduler accepts a difference of 10 %, and the rates have just changed.
      if (to == from || next_load * 10 > load * 8) continue;
      return Stuck(promise::kTransferRequired, "the scheduler is quiet, but as a leader, store ",
                   from, " has a load of ", load, "; with region ", id, ", store ", to,
                   " would have only ", next_load);
    }
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
