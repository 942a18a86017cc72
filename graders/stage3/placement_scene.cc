#include "graders/stage3/placement_scene.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "common/base/strings.h"
#include "graders/stage3/scheduler_promises.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/step_parts.h"
#include "graders/task/values.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr size_t kStoresMax = 40;

// Draft contains the numbers from which a scene is drawn. They can shrink.
struct Draft {
  uint64_t seed = 0;
  uint64_t stores = 1;
  uint64_t origin = 0;
  uint64_t size_unit = 1;  // All sizes are multiples of this many MiB.
  uint64_t load_unit = 1;
};

// Draws a number up to `high`, in half of the scenes close to `level`, where margins matter.
uint64_t DrawNear(Random& random, uint64_t level, uint64_t high) {
  if (level > high) return random.Between(0, high);
  return level - random.Between(0, level / 5);
}

void DrawState(Random& random, const scheduler::StoreLimits& limits, PlacedStore& store) {
  enum Trouble { kSilent, kDown, kStopping, kLost, kTombstone, kNoTrouble };
  const Trouble trouble = DrawWeighted<Trouble>(
      random,
      {{kSilent, 2}, {kDown, 3}, {kStopping, 1}, {kLost, 1}, {kTombstone, 1}, {kNoTrouble, 16}});
  const Duration beyond = milliseconds(random.Uniform(2));
  if (trouble == kSilent) store.silence = limits.silence_max + beyond;
  if (trouble == kDown) store.silence = limits.down_time_max + beyond;
  if (trouble == kStopping) store.is_stopping = true;
  if (trouble == kLost) store.is_lost = true;
  if (random.OneIn(6)) store.state = metapb::Offline;
  if (trouble == kTombstone) store.state = metapb::Tombstone;
  store.is_busy = random.OneIn(6);
}

std::vector<PlacedStore> DrawStores(Random& random, const Draft& draft,
                                    const scheduler::StoreLimits& limits) {
  const bool has_troubles = !random.OneIn(4);
  const bool has_equal_disks = random.OneIn(2);
  const uint64_t zones = random.OneIn(3) ? 0 : Draw(random, {.low = 1, .high = 12, .usual = 4});
  const uint64_t hosts = random.Between(1, 2);
  const uint64_t fill_level = random.Between(0, 2000);
  const uint64_t load_level = random.Between(0, 4000);
  std::vector<PlacedStore> stores(draft.stores);
  for (PlacedStore& store : stores) {
    if (has_troubles) {
      DrawState(random, limits, store);
      if (!KeepsPart(random)) store = {};
    }
    const uint64_t disk = has_equal_disks ? 1 : Draw(random, {.low = 1, .high = 16, .usual = 2});
    store.disk_mib = 1000 * disk * draft.size_unit;
    store.others_mib = DrawNear(random, fill_level, 1000) * disk * draft.size_unit;
    store.others_leaders = random.Uniform(4);
    const uint64_t requests = DrawNear(random, load_level, 2000) * draft.load_unit;
    store.hot_requests = requests < 100 || (load_level > 3000 && random.OneIn(2)) ? 0 : requests;
    if (zones == 0) continue;
    store.zone = random.Between(1, zones);
    store.rack = random.Between(1, 2);
    store.host = random.Between(1, hosts);
  }
  return stores;
}

PlacementScene DrawScene(const Draft& draft, bool is_healthy) {
  Random random(draft.seed);
  PlacementScene scene = {.origin = draft.origin, .order = random.Next()};
  if (random.OneIn(3)) {
    scene.limits.silence_max = seconds(Draw(random, {.low = 1, .high = 3600, .usual = 60}));
    scene.limits.down_time_max = scene.limits.silence_max * random.Between(2, 100);
    scene.limits.fill_max = static_cast<double>(random.Between(50, 99)) / 100;
  }
  scene.replicas = random.OneIn(2) ? 3 : Draw(random, {.low = 1, .high = 9, .usual = 5});
  scene.size_mib = Draw(random, {.high = 500, .usual = 96}) * draft.size_unit;
  scene.requests = Draw(random, {.high = 2000, .usual = 300, .limits = {100}}) * draft.load_unit;
  const uint64_t difference = random.OneIn(2) ? 0 : Draw(random, {.low = 1, .high = 4, .usual = 1});
  const uint64_t peers = random.OneIn(2)
                             ? scene.replicas + difference
                             : scene.replicas - std::min(difference, scene.replicas - 1);
  scene.stores = DrawStores(random, draft, scene.limits);
  scene.lacks_data.resize(draft.stores);
  while (scene.peers.size() < std::min(peers, draft.stores)) {
    scene.leader = random.Between(1, draft.stores);
    scene.peers.insert(scene.leader);
  }
  for (const StoreId id : scene.peers) {
    PlacedStore& store = scene.stores[id - 1];
    scene.lacks_data[id - 1] =
        !is_healthy && id != scene.leader && random.OneIn(7) && KeepsPart(random);
    if (!is_healthy && id != scene.leader) continue;
    store.silence = std::min(store.silence, scene.limits.silence_max);
    store.is_stopping = store.is_lost = false;
    if (store.state == metapb::Tombstone) store.state = metapb::Offline;
  }
  return scene;
}

}  // namespace

rc::Gen<PlacementScene> AnyPlacementScene(bool is_healthy) {
  const Values units = {.low = 1, .high = 1 << 24, .usual = 1, .rare = 3};
  const auto drafts =
      Build<Draft>(Set(&Draft::seed, rc::gen::noShrink(InRange<uint64_t>(0, uint64_t{1} << 32))),
                   Set(&Draft::stores, Any({.low = 2, .high = kStoresMax, .usual = 8, .rare = 8})),
                   Set(&Draft::origin, AnyOrigin(/*span=*/8, uint64_t{1} << 63)),
                   Set(&Draft::size_unit, Any(units)), Set(&Draft::load_unit, Any(units)));
  return rc::gen::map(drafts,
                      [is_healthy](const Draft& draft) { return DrawScene(draft, is_healthy); });
}

bool PlacementScene::IsConnected(StoreId id) const {
  return !IsDead(id) && !At(id).is_stopping && At(id).silence <= limits.silence_max;
}

bool PlacementScene::IsDead(StoreId id) const {
  const PlacedStore& store = At(id);
  return store.silence > limits.down_time_max || store.is_lost || store.state == metapb::Tombstone;
}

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

std::array<int, 3> PlacementScene::Closeness(StoreId id, StoreId except) const {
  std::array<int, 3> close = {};
  for (const StoreId other : peers) {
    const bool counts = other != id && other != except && At(id).zone != 0;
    if (!counts || At(other).zone != At(id).zone) continue;
    ++close[0];
    if (At(other).rack != At(id).rack) continue;
    ++close[1];
    if (At(other).host == At(id).host) ++close[2];
  }
  return close;
}

std::set<StoreId> PlacementScene::Targets() const {
  std::set<StoreId> targets;
  for (StoreId id = 1; id <= stores.size(); ++id) {
    if (peers.contains(id)) continue;
    const bool is_in_service = At(id).state == metapb::Up && IsConnected(id) && !At(id).is_busy;
    if (is_in_service && FillOf(id, /*with_peer=*/true) <= limits.fill_max) targets.insert(id);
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
      << " requests/s, and should have " << Counted(scene.replicas, "peer") << '\n'
      << "a store is connected for " << scene.limits.silence_max / seconds(1) << " s, dead after "
      << scene.limits.down_time_max / seconds(1) << " s, and may be filled up to "
      << scene.limits.fill_max * 100 << " %\n";
  if (scene.origin > 0) out << "all ids and conf_ver are higher by " << scene.origin << '\n';
  for (StoreId id = 1; id <= scene.stores.size(); ++id) {
    const PlacedStore& store = scene.At(id);
    out << "store " << id;
    if (scene.peers.contains(id))
      out << (id == scene.leader ? ", with the leader" : ", with a peer");
    if (scene.LacksData(id)) out << " that has no data yet";
    if (store.zone != 0) {
      out << ", in zone " << store.zone << " on rack " << store.rack << " and host " << store.host;
    }
    out << ": other regions use " << store.others_mib << " of " << store.disk_mib << " MiB";
    if (store.others_leaders > 0) {
      out << "; leads " << Counted(store.others_leaders, "idle region");
    }
    if (store.hot_requests > 0) {
      out << "; leads a region with " << store.hot_requests << " requests/s";
    }
    if (store.state != metapb::Up) out << "; " << metapb::StoreState_Name(store.state);
    if (store.is_stopping) out << "; stopping";
    if (store.is_lost) out << "; lost";
    if (store.is_busy) out << "; busy";
    const auto silence = std::chrono::duration_cast<milliseconds>(store.silence);
    if (silence > seconds(0)) out << "; silent for " << silence.count() << " ms";
    out << '\n';
  }
  return out;
}

scheduler::RegionReport ReportOf(const PlacementScene& scene) {
  scheduler::ReportOptions options{.conf_ver = scene.origin + 5,
                                   .stores = {},
                                   .leader = scene.origin + scene.leader,
                                   .bytes = scene.size_mib * scheduler::kMiB,
                                   .requests = scene.requests};
  for (const StoreId id : scene.peers) {
    options.stores.push_back(scene.origin + id);
    if (scene.LacksData(id)) options.pending.push_back(scene.origin + id);
  }
  Random(scene.order).Shuffle(options.stores);
  return scheduler::ReportOf(options);
}

scheduler::StoreTable TableOf(const PlacementScene& scene) {
  scheduler::StoreTable table(scene.limits);
  std::vector<StoreId> by_silence;
  for (StoreId id = 1; id <= scene.stores.size(); ++id) {
    const PlacedStore& store = scene.At(id);
    const std::string location =
        store.zone == 0 ? ""
                        : Concat("zone ", store.zone, "/rack ", store.rack, "/host ", store.host);
    table.SetRecord(scheduler::RecordOf(scene.origin + id, location, store.state));
    table.SetHealth(scene.origin + id, {.is_lost = store.is_lost});
    by_silence.push_back(id);
  }
  std::sort(by_silence.begin(), by_silence.end(),
            [&](StoreId a, StoreId b) { return scene.At(a).silence > scene.At(b).silence; });
  const Duration now = 2 * scene.limits.down_time_max;
  scheduler::RegionId others = 100;
  for (const StoreId number : by_silence) {
    const PlacedStore& store = scene.At(number);
    const StoreId id = scene.origin + number;
    table.AdvanceTo(now - store.silence);
    // The report is out of date, and other programs use a part of the disk.
    const uint64_t usable = store.disk_mib * scheduler::kMiB;
    const uint64_t used = Random(scene.order + number).Uniform(usable);
    schedulerpb::StoreStats stats = scheduler::StatsOf(id, usable - used);
    stats.set_used_size(used);
    stats.set_capacity(usable + used / 2);
    stats.set_is_stopping(store.is_stopping);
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
                                     .leader = scene.origin + kStoresMax + 1,
                                     .bytes = store.others_mib * scheduler::kMiB}),
                nullptr);
  }
  table.AdvanceTo(now);
  table.Count(ReportOf(scene), nullptr);
  return table;
}

PlannedChange ChangeOf(const std::optional<scheduler::Operator>& plan,
                       const PlacementScene& scene) {
  if (!plan) return {};
  const auto number = [&scene](StoreId id) { return id == 0 ? 0 : id - scene.origin; };
  return {.add = number(plan->add.store_id()),
          .leader = number(plan->leader),
          .remove = number(plan->remove.store_id())};
}

Result FlawOf(const std::string& function, const scheduler::Operator& plan,
              const PlacementScene& scene) {
  const scheduler::RegionReport report = ReportOf(scene);
  if (plan.conf_ver != report.region().region_epoch().conf_ver()) {
    return Wrong(promise::kOtherChange, function +
                                            " returns a plan with another conf_ver than that of "
                                            "the region, so it is obsolete at once");
  }
  const metapb::Peer* removed = scheduler::FindPeerOn(report, plan.remove.store_id());
  if (plan.remove.id() != (removed == nullptr ? 0 : removed->id())) {
    return Wrong(promise::kOperator, function, " plans to remove peer ", plan.remove.id(),
                 ", but the region has no such peer on store ", plan.remove.store_id());
  }
  return std::nullopt;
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
