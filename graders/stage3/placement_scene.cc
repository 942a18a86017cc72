#include "graders/stage3/placement_scene.h"

#include <algorithm>
#include <ostream>
#include <tuple>

#include "common/base/strings.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr size_t kStoresMax = 7;

rc::Gen<PlacedStore> AnyStore() {
  namespace gen = rc::gen;
  return Build<PlacedStore>(
      Set(&PlacedStore::silence,
          gen::weightedElement<Duration>({{12, seconds(0)},
                                          {1, seconds(30)},
                                          {1, seconds(30) + milliseconds(1)},
                                          {1, minutes(30)},
                                          {2, minutes(30) + milliseconds(1)}})),
      Set(&PlacedStore::state,
          gen::weightedElement<metapb::StoreState>({{8, metapb::Up}, {2, metapb::Offline}})),
      Set(&PlacedStore::is_busy, gen::weightedElement<bool>({{5, false}, {1, true}})),
      Set(&PlacedStore::disk_mib, gen::element<uint64_t>(1000, 1000, 2000)),
      Set(&PlacedStore::others_mib, InRange<uint64_t>(0, 900)),
      Set(&PlacedStore::others_leaders, InRange<uint64_t>(0, 5)),
      Set(&PlacedStore::hot_requests, gen::element<uint64_t>(0, 0, 0, 500, 1000, 1100)),
      Set(&PlacedStore::zone, InRange<uint64_t>(1, 4)),
      Set(&PlacedStore::rack, InRange<uint64_t>(1, 3)));
}

// Changes what cannot occur together.
PlacementScene Adjusted(PlacementScene scene, int peers_difference, bool has_places,
                        bool is_healthy) {
  const int peers = std::max(static_cast<int>(scene.replicas) + peers_difference, 1);
  // The peers are on neighbouring stores, from any one on.
  for (int i = 0; i < peers; ++i) scene.peers.insert(1 + (scene.leader + i) % scene.stores.size());
  scene.leader = *std::next(scene.peers.begin(), scene.leader / kStoresMax % scene.peers.size());
  scene.lacks_data.resize(scene.stores.size());
  scene.lacks_data[scene.leader - 1] = false;
  scene.stores[scene.leader - 1].silence = seconds(0);  // It has just reported.
  for (StoreId id = 1; id <= scene.stores.size(); ++id) {
    PlacedStore& store = scene.stores[id - 1];
    if (!has_places) store.zone = 0;
    if (!is_healthy || !scene.peers.contains(id)) continue;
    store.silence = std::min<Duration>(store.silence, seconds(30));
    scene.lacks_data[id - 1] = false;
  }
  return scene;
}

}  // namespace

rc::Gen<PlacementScene> AnyPlacementScene(bool is_healthy) {
  namespace gen = rc::gen;
  const auto scene = Build<PlacementScene>(
      Set(&PlacementScene::stores, gen::mapcat(InRange<size_t>(3, kStoresMax + 1),
                                               [](size_t count) {
                                                 return gen::container<std::vector<PlacedStore>>(
                                                     count, AnyStore());
                                               })),
      Set(&PlacementScene::replicas, gen::element<size_t>(3, 3, 3, 1, 5)),
      Set(&PlacementScene::leader, InRange<StoreId>(0, 5 * kStoresMax)),
      Set(&PlacementScene::lacks_data,
          gen::container<std::vector<bool>>(kStoresMax,
                                            gen::weightedElement<bool>({{6, false}, {1, true}}))),
      Set(&PlacementScene::size_mib, InRange<uint64_t>(0, 97)),
      Set(&PlacementScene::requests, gen::element<uint64_t>(0, 0, 50, 300, 1000)));
  return gen::map(
      gen::tuple(scene, gen::element(0, 0, 0, 0, -1, -1, -2, 1, 1, 2), gen::element(false, true)),
      [is_healthy](const std::tuple<PlacementScene, int, bool>& parts) {
        return Adjusted(std::get<0>(parts), std::get<1>(parts), std::get<2>(parts), is_healthy);
      });
}

bool PlacementScene::IsConnected(StoreId id) const { return At(id).silence <= seconds(30); }

bool PlacementScene::IsDead(StoreId id) const { return At(id).silence > minutes(30); }

bool PlacementScene::IsHealthy() const {
  return std::ranges::all_of(peers, [this](StoreId id) { return Works(id); });
}

uint64_t PlacementScene::LeaderLoadOf(StoreId id) const {
  return 100 * At(id).others_leaders + At(id).hot_requests + (id == leader ? LeaderLoad() : 0);
}

double PlacementScene::FillOf(StoreId id, bool with_peer) const {
  const uint64_t mib = At(id).others_mib + (with_peer ? std::max<uint64_t>(size_mib, 1) : 0);
  return static_cast<double>(mib) / static_cast<double>(At(id).disk_mib);
}

std::pair<int, int> PlacementScene::Closeness(StoreId id, StoreId except) const {
  std::pair<int, int> close;
  for (const StoreId other : peers) {
    const bool counts = other != id && other != except && At(id).zone != 0;
    if (!counts || At(other).zone != At(id).zone) continue;
    ++close.first;
    if (At(other).rack == At(id).rack) ++close.second;
  }
  return close;
}

std::set<StoreId> PlacementScene::Targets() const {
  std::set<StoreId> targets;
  for (StoreId id = 1; id <= stores.size(); ++id) {
    if (peers.contains(id)) continue;
    const bool is_in_service = At(id).state == metapb::Up && IsConnected(id) && !At(id).is_busy;
    if (is_in_service && FillOf(id, /*with_peer=*/true) <= 0.9) targets.insert(id);
  }
  return targets;
}

void PlacementScene::Execute(const PlannedChange& change) {
  if (change.add != 0) {
    peers.insert(change.add);
    lacks_data.at(change.add - 1) = false;
  }
  if (change.leader != 0) leader = change.leader;
  peers.erase(change.remove);
}

std::ostream& operator<<(std::ostream& out, const PlacementScene& scene) {
  out << "a region has " << scene.size_mib << " MiB of data, gets " << scene.requests
      << " requests/s, and should have " << Counted(scene.replicas, "peer") << '\n';
  for (StoreId id = 1; id <= scene.stores.size(); ++id) {
    const PlacedStore& store = scene.At(id);
    out << "store " << id;
    if (scene.peers.contains(id))
      out << (id == scene.leader ? ", with the leader" : ", with a peer");
    if (scene.LacksData(id)) out << " that has no data yet";
    if (store.zone != 0) out << ", in zone " << store.zone << " on rack " << store.rack;
    out << ": other regions use " << store.others_mib << " of " << store.disk_mib << " MiB";
    if (store.others_leaders > 0) {
      out << "; leads " << Counted(store.others_leaders, "idle region");
    }
    if (store.hot_requests > 0) {
      out << "; leads a region with " << store.hot_requests << " requests/s";
    }
    if (store.state == metapb::Offline) out << "; Offline";
    if (store.is_busy) out << "; busy";
    const auto silence = std::chrono::duration_cast<milliseconds>(store.silence);
    if (silence > seconds(0)) out << "; silent for " << silence.count() << " ms";
    out << '\n';
  }
  return out;
}

scheduler::RegionReport ReportOf(const PlacementScene& scene) {
  scheduler::ReportOptions options{.stores = {},
                                   .leader = scene.leader,
                                   .bytes = scene.size_mib * scheduler::kMiB,
                                   .requests = scene.requests};
  for (const StoreId id : scene.peers) {
    options.stores.push_back(id);
    if (scene.LacksData(id)) options.pending.push_back(id);
  }
  return scheduler::ReportOf(options);
}

scheduler::StoreTable TableOf(const PlacementScene& scene) {
  scheduler::StoreTable table({});
  std::vector<StoreId> by_silence;
  for (StoreId id = 1; id <= scene.stores.size(); ++id) {
    const PlacedStore& store = scene.At(id);
    const std::string location =
        store.zone == 0 ? "" : Concat("zone ", store.zone, "/rack ", store.rack);
    table.SetRecord(scheduler::RecordOf(id, location, store.state));
    by_silence.push_back(id);
  }
  std::sort(by_silence.begin(), by_silence.end(),
            [&](StoreId a, StoreId b) { return scene.At(a).silence > scene.At(b).silence; });
  const Duration now = std::chrono::hours(1);
  scheduler::RegionId others = 100;
  for (const StoreId id : by_silence) {
    const PlacedStore& store = scene.At(id);
    table.AdvanceTo(now - store.silence);
    schedulerpb::StoreStats stats = scheduler::StatsOf(id, store.disk_mib * scheduler::kMiB);
    stats.set_is_busy(store.is_busy);
    table.SetStats(stats);
    // Regions without peers change only the leaders. A region that an unknown store leads changes
    // only the data.
    const auto lead = [&](uint64_t requests) {
      table.Count(
          scheduler::ReportOf({.id = ++others, .stores = {}, .leader = id, .requests = requests}),
          nullptr);
    };
    for (uint64_t i = 0; i < store.others_leaders; ++i) lead(0);
    if (store.hot_requests > 0) lead(store.hot_requests);
    if (store.others_mib == 0) continue;
    table.Count(scheduler::ReportOf({.id = ++others,
                                     .stores = {id},
                                     .leader = kStoresMax + 1,
                                     .bytes = store.others_mib * scheduler::kMiB}),
                nullptr);
  }
  table.AdvanceTo(now);
  table.Count(ReportOf(scene), nullptr);
  return table;
}

PlannedChange ChangeOf(const std::optional<scheduler::Operator>& plan) {
  if (!plan) return {};
  return {.add = plan->add.store_id(), .leader = plan->leader, .remove = plan->remove.store_id()};
}

std::string Describe(const PlannedChange& change) {
  std::string text;
  const auto append = [&](const std::string& part) { text += (text.empty() ? "" : ", ") + part; };
  if (change.add != 0) append(Concat("add a peer on store ", change.add));
  if (change.leader != 0) append(Concat("make store ", change.leader, " the leader"));
  if (change.remove != 0) append(Concat("remove the peer on store ", change.remove));
  return text.empty() ? "do nothing" : text;
}

}  // namespace tinykv::grading
