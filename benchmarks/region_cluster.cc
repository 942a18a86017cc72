#include "benchmarks/region_cluster.h"

#include <algorithm>
#include <future>
#include <utility>

#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/raw_status.h"
#include "common/client/region_change.h"
#include "common/storage/region_error.h"

namespace tinykv::bench {
namespace {

constexpr Duration kWaitMax = std::chrono::seconds(60);
// Each poll connects to all stores, which slows the measured puts down. So polls become rare during
// a long wait. A measured time can be too long by one pause.
constexpr Duration kFirstPause = std::chrono::milliseconds(20);
constexpr Duration kPauseMax = std::chrono::milliseconds(250);

// Returns the peer of a region on a store, or null.
const kvrpcpb::PeerStatus* PeerIn(const StoreCondition& store, uint64_t region) {
  for (const kvrpcpb::PeerStatus& peer : store.status.peers()) {
    if (peer.region().id() == region) return &peer;
  }
  return nullptr;
}

// Returns whether the peer on `store` has applied all entries of the region.
bool HasCaughtUp(const ClusterStatus& cluster, uint64_t store, uint64_t region) {
  const RegionLeader* leader = cluster.LeaderOf(region);
  for (const StoreCondition& condition : cluster.stores) {
    const kvrpcpb::PeerStatus* peer = PeerIn(condition, region);
    if (condition.store_id != store || peer == nullptr || leader == nullptr) continue;
    return leader->store_id != 0 && peer->applied() >= leader->committed;
  }
  return false;
}

// A leader answers a change a moment before it accepts the new epoch. So this function repeats a
// request whose epoch is refused.
absl::Status ChangeWithNewEpoch(Connection& connection,
                                const kvrpcpb::ChangeRegionRequest& request) {
  const Duration end = SystemClock().Now() + kWaitMax;
  while (true) {
    absl::Status status = RawStatusOf(connection.Call(&Connection::Rpcs::ChangeRegion, request));
    const auto error = RegionErrorOf(status);
    if (!error || !error->has_epoch_not_match() || SystemClock().Now() > end) return status;
  }
}

}  // namespace

RegionCluster::RegionCluster(const std::string& addresses)
    : options_{.address = addresses, .deadline = std::chrono::seconds(30)},
      timer_(MakeThreadExecutor({.name = "timer"})) {}

absl::StatusOr<RegionLeader> RegionCluster::Find(std::string_view key) const {
  RegionLeader found;
  TKV_RETURN_IF_ERROR(WaitUntil("a region has a leader", [&](const ClusterStatus& cluster) {
    const RegionLeader* region = cluster.FindKey(key);
    if (region != nullptr) found = *region;
    return found.store_id != 0;
  }));
  return found;
}

absl::Status RegionCluster::WaitForPeers(std::string_view key, size_t count) const {
  return WaitUntil("the region has all its peers", [&](const ClusterStatus& cluster) {
    const RegionLeader* region = cluster.FindKey(key);
    if (region == nullptr) return false;
    size_t complete = 0;
    for (const StoreCondition& store : cluster.stores) {
      complete += HasCaughtUp(cluster, store.store_id, region->region_id) ? 1 : 0;
    }
    return complete == count;
  });
}

absl::Status RegionCluster::Split(const std::string& key) const {
  TKV_ASSIGN_OR_RETURN(const RegionLeader region, Find(key));
  kvrpcpb::ChangeRegionRequest split;
  split.set_split_at(key);
  TKV_RETURN_IF_ERROR(Change(region.region, std::move(split)));
  return WaitUntil("the new region has a leader", [&](const ClusterStatus& cluster) {
    const RegionLeader* half = cluster.FindKey(key);
    return half != nullptr && half->region.start_key() == key && half->store_id != 0;
  });
}

absl::Status RegionCluster::SplitInto(uint32_t count) const {
  TKV_ASSIGN_OR_RETURN(const RegionLeader first, Find(""));
  TKV_ASSIGN_OR_RETURN(const auto connection, Connection::Open(options_));
  kvrpcpb::ChangeRegionRequest split;
  split.mutable_context()->set_region_id(first.region_id);
  metapb::RegionEpoch& epoch = *split.mutable_context()->mutable_region_epoch();
  epoch = first.region.region_epoch();
  // The region keeps its first half, so the keys descend. All have the same number of digits.
  for (uint64_t number = count - 1; number > 0; --number) {
    split.set_split_at(Concat("key-", 10'000'000'000 + number));
    TKV_RETURN_IF_ERROR(ChangeWithNewEpoch(*connection, split));
    epoch.set_version(epoch.version() + 1);
  }
  return absl::OkStatus();
}

absl::Status RegionCluster::Transfer(std::string_view key, uint64_t store) const {
  TKV_ASSIGN_OR_RETURN(const RegionLeader region, Find(key));
  if (region.store_id == store) return absl::OkStatus();
  kvrpcpb::ChangeRegionRequest transfer;
  transfer.set_transfer_to(store);
  TKV_RETURN_IF_ERROR(Change(region.region, std::move(transfer)));
  return WaitUntil("the leader has changed", [&](const ClusterStatus& cluster) {
    const RegionLeader* changed = cluster.FindKey(key);
    return changed != nullptr && changed->store_id == store;
  });
}

absl::StatusOr<uint64_t> RegionCluster::FindFreeStore(std::string_view key) const {
  TKV_ASSIGN_OR_RETURN(const RegionLeader region, Find(key));
  uint64_t free = 0;
  TKV_RETURN_IF_ERROR(WaitUntil("a store has no peer", [&](const ClusterStatus& cluster) {
    for (const StoreCondition& store : cluster.stores) {
      if (store.error.ok() && PeerIn(store, region.region_id) == nullptr) free = store.store_id;
    }
    return free != 0;
  }));
  return free;
}

absl::Status RegionCluster::Move(std::string_view key, uint64_t to) const {
  TKV_ASSIGN_OR_RETURN(const RegionLeader old, Find(key));
  kvrpcpb::ChangeRegionRequest add;
  add.set_add_peer_on(to);
  TKV_RETURN_IF_ERROR(Change(old.region, std::move(add)));
  TKV_RETURN_IF_ERROR(WaitUntil("the new peer has all data", [&](const ClusterStatus& cluster) {
    return HasCaughtUp(cluster, to, old.region_id);
  }));
  TKV_RETURN_IF_ERROR(Transfer(key, to));
  TKV_ASSIGN_OR_RETURN(const RegionLeader moved, Find(key));
  kvrpcpb::ChangeRegionRequest remove;
  remove.set_remove_peer_from(old.store_id);
  return Change(moved.region, std::move(remove));
}

absl::StatusOr<RegionCluster::Routes> RegionCluster::GatherLeaders() const {
  TKV_ASSIGN_OR_RETURN(const RegionLeader first, Find(""));
  TKV_ASSIGN_OR_RETURN(const ClusterStatus cluster, ReadClusterStatus(options_));
  Routes routes;
  for (const RegionLeader& region : cluster.regions) {
    TKV_RETURN_IF_ERROR(Transfer(region.region.start_key(), first.store_id));
    routes.regions.Learn(region.region, PeerOnStore(region.region, first.store_id));
  }
  for (const StoreCondition& store : cluster.stores) {
    if (store.store_id == first.store_id) routes.address = store.address;
  }
  return routes;
}

absl::Status RegionCluster::Change(const metapb::Region& region,
                                   kvrpcpb::ChangeRegionRequest change) const {
  change.mutable_context()->set_region_id(region.id());
  *change.mutable_context()->mutable_region_epoch() = region.region_epoch();
  return ChangeRegion(options_, std::move(change));
}

absl::Status RegionCluster::WaitUntil(
    std::string_view what, const std::function<bool(const ClusterStatus&)>& holds) const {
  const Duration end = SystemClock().Now() + kWaitMax;
  for (Duration pause = kFirstPause;; pause = std::min(2 * pause, kPauseMax)) {
    TKV_ASSIGN_OR_RETURN(const ClusterStatus cluster, ReadClusterStatus(options_));
    if (holds(cluster)) return absl::OkStatus();
    if (SystemClock().Now() > end) {
      return DeadlineExceeded("waited for a minute, but not until ", what);
    }
    std::promise<void> alarm;
    const std::future<void> is_over = alarm.get_future();
    timer_->PostAfter(pause, [alarm = std::move(alarm)]() mutable { alarm.set_value(); });
    is_over.wait();
  }
}

}  // namespace tinykv::bench
