// Task 3c-balance judges the plans of BalanceRegion() and BalanceLeader() by the cluster that they
// leave. If there is no plan, it tries each change by itself.
#include <cmath>
#include <optional>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "graders/stage3/placement_scene.h"
#include "graders/stage3/scheduler_promises.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/step_parts.h"
#include "stage3-multiraft/scheduler/balance_leader.h"
#include "stage3-multiraft/scheduler/balance_region.h"

namespace tinykv::grading {
namespace balance {

// Results that differ by less than this may be due to rounding.
constexpr double kRounding = 1e-9;

// Worth says what a change does to the balance.
struct Worth {
  std::string harm = {};    // why it must not be made
  bool is_needed = false;   // It is too good to be left out.
  std::string result = {};  // the state of both stores afterwards
};

std::string Percent(double fill) {
  const int64_t tenths = std::lround(fill * 1000);
  return Concat(tenths / 10, '.', tenths % 10, " %");
}

// Returns whether a store may lose all its peers. Moves may wait then.
bool HasLeavingPeers(const PlacementScene& scene) {
  for (StoreId id = 1; id <= scene.stores.size(); ++id) {
    const bool stays = scene.IsConnected(id) && scene.At(id).state == metapb::Up;
    if (!stays && (scene.peers.contains(id) || scene.At(id).others_mib > 0)) return true;
  }
  return false;
}

Worth WorthOfMove(const PlacementScene& scene, const PlannedChange& move) {
  if (!scene.peers.contains(move.remove) || !scene.Targets().contains(move.add)) {
    return {"it must move a peer to a store that can take one"};
  }
  if (move.leader != (move.remove == scene.leader ? move.add : 0)) {
    return {"the leadership moves if and only if the peer leads"};
  }
  if (scene.Closeness(move.add, move.remove) > scene.Closeness(move.remove, move.remove)) {
    return {"the peer would be closer to the other ones"};
  }
  const double left = scene.FillOf(move.remove, /*with_peer=*/false);
  const double entered = scene.FillOf(move.add, /*with_peer=*/true);
  return {entered > left + kRounding ? "the peer could soon move back" : "",
          entered < left * 0.95 - kRounding && !HasLeavingPeers(scene),
          Concat("; the stores would be ", Percent(left), " and ", Percent(entered), " full")};
}

Worth WorthOfTransfer(const PlacementScene& scene, const PlannedChange& transfer) {
  if (transfer.add != 0 || transfer.remove != 0 || !scene.CanLead(transfer.leader)) {
    return {"it must only hand the leadership to a follower"};
  }
  if (scene.At(transfer.leader).is_busy) return {"that store is busy"};
  PlacementScene after = scene;
  after.Execute(transfer);
  const uint64_t now = scene.LeaderLoadOf(scene.leader);
  const uint64_t then = after.LeaderLoadOf(after.leader);
  return {then >= now ? "the leadership could soon move back" : "",
          then * 10 < now * 9 && scene.At(after.leader).state == metapb::Up,
          Concat("; the load of the leader's store is ", now, " now, and would be ", then)};
}

// `worth` judges the plan of `function`. If there is no plan, it judges each possible change.
Result Judge(const std::string& function, const std::optional<scheduler::Operator>& returned,
             const PlacementScene& scene,
             Worth (*worth)(const PlacementScene&, const PlannedChange&)) {
  if (returned) {
    const PlannedChange plan = ChangeOf(returned, scene);
    const Worth made = worth(scene, plan);
    CountWork(plan.add != 0 ? "planned moves" : "planned transfers");
    if (made.harm.empty()) return FlawOf(function, *returned, scene);
    return Wrong(worth == WorthOfMove ? promise::kMoveAllowed : promise::kTransferAllowed, function,
                 " plans to ", Describe(plan), ", but ", made.harm, made.result);
  }
  std::vector<PlannedChange> changes;
  for (const StoreId peer : scene.peers) {
    changes.push_back({.leader = peer});
    for (const StoreId to : scene.Targets()) {
      changes.push_back({.add = to, .leader = peer == scene.leader ? to : 0, .remove = peer});
    }
  }
  for (const PlannedChange& change : changes) {
    const Worth missed = worth(scene, change);
    if (!missed.is_needed) continue;
    return Stuck(worth == WorthOfMove ? promise::kMoveRequired : promise::kTransferRequired,
                 function, " does nothing, but it could ", Describe(change), missed.result);
  }
  return std::nullopt;
}

Result Check(const PlacementScene& scene) {
  const auto move = BalanceRegion(ReportOf(scene), TableOf(scene));
  if (Result found = Judge("BalanceRegion()", move, scene, WorthOfMove)) return found;
  const auto transfer = BalanceLeader(ReportOf(scene), TableOf(scene));
  if (Result found = Judge("BalanceLeader()", transfer, scene, WorthOfTransfer)) return found;
  if (!HasLeavingPeers(scene)) return std::nullopt;
  // Most scenes require no move, so they would hardly test this promise.
  PlacementScene calm = scene;
  for (PlacedStore& store : calm.stores) {
    store.silence = {};
    store.state = metapb::Up;
    store.is_stopping = store.is_lost = false;
  }
  return Judge("if all stores are Up and none is silent, BalanceRegion()",
               BalanceRegion(ReportOf(calm), TableOf(calm)), calm, WorthOfMove);
}

Result RunSeed(uint64_t seed) {
  return CheckProgramWithParts<PlacementScene>(seed, AnyPlacementScene(/*is_healthy=*/true), Check);
}

}  // namespace balance

Task SchedulerBalance() { return {.id = "3c-balance", .run = balance::RunSeed}; }

}  // namespace tinykv::grading
