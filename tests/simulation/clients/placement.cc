// An admin splits, scatters and moves regions, and transfers their leaders. So short transactions
// span regions and meet all these changes, and the scheduler merges regions while clients use them.
#include <chrono>
#include <set>

#include "common/base/key_codec.h"
#include "graders/task/weighted.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/clients/tikv_regions.h"

namespace tinykv::simulation {
namespace {

using Leader = ranges::ClusterCaller::Leader;

class Placement {
 public:
  explicit Placement(Shift& shift) : shift_(shift) {}

  // Each request may be refused.
  void Step() {
    Rest(cluster_, std::chrono::milliseconds(1500));
    enum Action { kSplitAtScheduler, kSplitAtStore, kChangePeers, kChangeLeader };
    const Action action = grading::DrawWeighted<Action>(
        random_,
        {{kSplitAtScheduler, 1}, {kSplitAtStore, 1}, {kChangePeers, 2}, {kChangeLeader, 4}});
    if (action == kSplitAtScheduler) return SplitAtScheduler();
    if (action == kSplitAtStore) return SplitAtStore();
    ChangeRegionOf(AnyKey(), /*changes_peers=*/action == kChangePeers);
  }

  // Changes the peers, or else the leader.
  void ChangeRegionOf(const std::string& key, bool changes_peers) {
    const auto change = [&](const Leader& leader) {
      changes_peers ? ChangePeers(leader) : TransferLeader(leader);
      return absl::OkStatus();
    };
    caller_.AtLeaderOf(EncodeBytes(key), change).IgnoreError();
  }

 private:
  std::string AnyKey() {
    enum Area { kTable, kExpiring, kShared };
    const Area area =
        grading::DrawWeighted<Area>(random_, {{kTable, 2}, {kExpiring, 1}, {kShared, 5}});
    if (area == kTable) return Concat(shift_.prefix(), "table/", random_.Uniform(10));
    if (area == kExpiring) {
      return Concat(shift_.prefix(), "expiring/", 1000 + random_.Uniform(4), "/m");
    }
    return shift_.AnySharedKey() + std::string(random_.OneIn(4) ? 1 : 0, '\0');
  }

  template <typename Request>
  bool AskScheduler(const char* path, Request& request, google::protobuf::Message& response) {
    return WaitFor(InlineExecutor(), caller_.AskScheduler(path, request, response)).ok();
  }

  void SplitAtScheduler() {
    rangepb::SplitRegionsRequest request;
    for (uint64_t keys = random_.Between(1, 2); keys > 0; --keys) {
      request.add_split_keys(EncodeBytes(AnyKey()));
    }
    rangepb::SplitRegionsResponse response;  // The other response begins like this, too.
    const char* const path =
        random_.OneIn(2) ? "/pdpb.PD/SplitAndScatterRegions" : "/pdpb.PD/SplitRegions";
    const Duration began = cluster_.Now();
    if (AskScheduler(path, request, response) && response.finished_percentage() == 100) {
      cluster_.Note(Feature::kPlacement, began);
    }
  }

  // The new regions must cover the old one, and begin at the keys.
  void SplitAtStore() {
    const std::string first = AnyKey();
    const auto route = regions_.Find(first);
    if (!route.ok()) return;
    rangepb::SplitRegionRequest request;
    std::set<std::string> starts = {route->start};
    for (const std::string& key : {first, AnyKey()}) {
      if (key < route->start || (!route->end.empty() && key >= route->end)) continue;
      request.add_split_keys(key);
      starts.insert(key);
    }
    const auto split = regions_.Send<rangepb::SplitRegionResponse>(*route, "SplitRegion", request);
    if (!split.ok()) return;
    const auto bound_at = [](const std::string& key) {
      return key.empty() ? key : EncodeBytes(key);
    };
    std::vector<std::string> expected;
    for (auto start = starts.begin(); start != starts.end();) {
      expected.push_back(bound_at(*start));
      expected.push_back(bound_at(++start == starts.end() ? route->end : *start));
    }
    std::vector<std::string> bounds;
    for (const metapb::Region& region : split->regions()) {
      bounds.insert(bounds.end(), {region.start_key(), region.end_key()});
    }
    if (bounds == expected) return;
    Found("SplitRegion {", request.ShortDebugString(), "} has returned ",
          split->ShortDebugString());
  }

  uint64_t AnyStoreOf(const metapb::Region& region) {
    return region.peers(static_cast<int>(random_.Uniform(region.peers_size()))).store_id();
  }

  bool ChangeRegion(const Leader& leader, kvrpcpb::ChangeRegionRequest request) {
    const TikvRegions::Route route = {"", "", leader.context, leader.address};
    const auto changed = regions_.Send<kvrpcpb::ChangeRegionResponse>(
        route, "/tinykvpb.TinyKv/ChangeRegion", std::move(request));
    return changed.ok() && changed->error().empty();
  }

  void TransferLeader(const Leader& leader) {
    kvrpcpb::ChangeRegionRequest request;
    request.set_transfer_to(AnyStoreOf(leader.region));
    if (request.transfer_to() == leader.context.peer().store_id()) return;
    if (ChangeRegion(leader, request)) cluster_.Note(Feature::kLeaderTransfer);
  }

  // The scheduler restores the number of peers.
  void ChangePeers(const Leader& leader) {
    schedulerpb::GetAllStoresRequest question;
    schedulerpb::GetAllStoresResponse all;
    if (!AskScheduler("/schedulerpb.Scheduler/GetAllStores", question, all)) return;
    if (all.stores().empty()) return;  // The scheduler has lost its data.
    const auto any_store = [&] {
      return all.stores(static_cast<int>(random_.Uniform(all.stores_size()))).id();
    };
    const auto has_peer = [&](uint64_t id) {
      return std::ranges::count(leader.region.peers(), id, &metapb::Peer::store_id) > 0;
    };
    // Most stores have a peer already, so draw again to get enough moves.
    uint64_t store = any_store();
    for (int draws = 1; draws < 3 && has_peer(store); ++draws) store = any_store();
    enum Way { kScatter, kAddAtStore, kMove };
    const Way way =
        grading::DrawWeighted<Way>(random_, {{kScatter, 1}, {kAddAtStore, 1}, {kMove, 3}});
    schedulerpb::ScatterRegionResponse response;  // The others begin like this, too.
    if (way == kScatter) {
      rangepb::ScatterRegionRequest request;
      request.set_region_id(leader.region.id());
      AskScheduler(
          random_.OneIn(2) ? "/pdpb.PD/ScatterRegion" : "/schedulerpb.Scheduler/ScatterRegion",
          request, response);
      return;
    }
    // Two peers do not survive the loss of a store, and full disks take no third one.
    const Plan& plan = cluster_.plan();
    const bool may_remove = !plan.Has(Feature::kLostStore) && !plan.Has(Feature::kFullDisk) &&
                            plan.mistakes.empty() && leader.region.peers_size() >= 3;
    kvrpcpb::ChangeRegionRequest change;
    if (has_peer(store)) {
      change.set_remove_peer_from(store);
      if (may_remove) ChangeRegion(leader, change);
      return;
    }
    change.set_add_peer_on(store);
    if (way == kAddAtStore && ChangeRegion(leader, change)) return;
    schedulerpb::MoveRegionRequest request;
    request.set_region_id(leader.region.id());
    request.set_from_store_id(AnyStoreOf(leader.region));
    request.set_to_store_id(store);
    AskScheduler("/schedulerpb.Scheduler/MoveRegion", request, response);
  }

  Shift& shift_;
  Cluster& cluster_ = shift_.cluster();
  Random& random_ = cluster_.random();
  ranges::ClusterCaller caller_{cluster_.OptionsOfClient()};
  TikvRegions regions_{cluster_};
};

}  // namespace

void StartPlacement(Shift& shift) {
  shift.AddClient("placement", [&]() -> Shift::Step {
    return [placement = std::make_shared<Placement>(shift)] { placement->Step(); };
  });
}

MoveLeader NewLeaderMover(Shift& shift) {
  return [placement = std::make_shared<Placement>(shift)](const std::string& key) {
    placement->ChangeRegionOf(key, /*changes_peers=*/false);
  };
}

}  // namespace tinykv::simulation
