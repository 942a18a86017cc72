// Task 3c-repair executes the plans of RepairRegion() in random clusters, until there are no more.
// It checks that each plan is safe, and that the result is good. repair_region.h has these
// promises.
#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "graders/stage3/placement_scene.h"
#include "graders/stage3/scheduler_promises.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/step_parts.h"
#include "stage3-multiraft/scheduler/repair_region.h"

namespace tinykv::grading {
namespace repair {

constexpr size_t kPlansMax = 40;

template <typename Predicate>
bool Any(const std::set<StoreId>& stores, Predicate holds) {
  return std::ranges::any_of(stores, holds);
}

bool IsUseless(const PlacementScene& scene, StoreId id) {
  return scene.IsDead(id) || (scene.LacksData(id) && scene.At(id).is_busy);
}

// The next functions return why a plan is not safe, or nothing.

Result DangerOfAddition(const PlacementScene& scene, const PlannedChange& plan) {
  if (!scene.Targets().contains(plan.add))
    return Wrong(promise::kPlaces, "that store cannot take a peer");
  if (Any(scene.peers, [&](StoreId id) { return scene.IsDead(id); })) {
    return Wrong(promise::kDeadPeer,
                 "with a dead peer and an empty one, the region could not commit anything");
  }
  if (plan.remove == 0 ? scene.peers.size() < scene.replicas : scene.IsHealthy()) return {};
  return Wrong(promise::kAddition,
               plan.remove == 0 ? "there are enough peers"
                                : "a peer has no data or does not answer, so none may be moved");
}

Result DangerOfRemoval(const PlacementScene& scene, const PlannedChange& plan) {
  if (!scene.peers.contains(plan.remove)) return Wrong(promise::kOperator, "there is no such peer");
  if (plan.leader == plan.remove) return Wrong(promise::kPlaces, "the removed peer would lead");
  const bool has_successor =
      plan.add != 0 || Any(scene.peers, [&](StoreId id) { return scene.CanLead(id); });
  if (plan.remove == scene.leader && plan.leader == 0 && has_successor) {
    return Wrong(promise::kPlaces, "a leader cannot be removed before another peer leads");
  }
  const auto wrong = [](const char* why) { return Wrong(promise::kRemoval, why); };
  if (scene.Works(plan.remove) && !scene.IsHealthy())
    return wrong("this peer works, and another does not");
  if (plan.add != 0 || scene.peers.size() > scene.replicas) return {};
  if (!IsUseless(scene, plan.remove))
    return wrong("the region needs this peer, or may get it back");
  return scene.Targets().empty() ? wrong("no other store can take its place") : Result();
}

Result DangerOf(const PlacementScene& scene, const PlannedChange& plan) {
  if (plan.leader != 0 && plan.leader != plan.add && plan.leader != scene.leader &&
      !scene.CanLead(plan.leader)) {
    return Wrong(promise::kPlaces, "the next leader must have its data, and answer");
  }
  const Result danger = plan.add != 0 ? DangerOfAddition(scene, plan) : Result();
  return !danger && plan.remove != 0 ? DangerOfRemoval(scene, plan) : danger;
}

// Returns which move would take a peer out of a shared zone, or off a shared rack, if any.
Result MoveApart(const PlacementScene& scene) {
  const auto sharing = std::ranges::count_if(
      scene.peers, [&](StoreId id) { return scene.Closeness(id, id)[0] > 0; });
  for (const StoreId peer : scene.peers) {
    const auto [in_zone, on_rack, on_host] = scene.Closeness(peer, peer);
    for (const StoreId target : scene.Targets()) {
      const std::array<int, 3> there = scene.Closeness(target, /*except=*/0);
      const bool is_same_zone = scene.At(target).zone == scene.At(peer).zone;
      const bool frees_zone = in_zone > 0 && there[0] == 0;
      const bool frees_rack =
          on_rack > 0 && sharing == in_zone + 1 && is_same_zone && there[1] == 0;
      if (!frees_zone && !frees_rack) continue;
      const char* const place = frees_zone ? "zone" : "rack";
      return Stuck(promise::kSpread, "the peer on store ", peer, " shares its ", place,
                   " with another peer, and could move to store ", target, ", whose ", place,
                   " has no peer");
    }
  }
  return {};
}

// Returns the first store with a peer for which `holds` is true, or 0.
template <typename Predicate>
StoreId FirstPeer(const PlacementScene& scene, Predicate holds) {
  const auto found = std::ranges::find_if(scene.peers, holds);
  return found == scene.peers.end() ? 0 : *found;
}

// Returns what the region still lacks and which change is possible, or nothing.
Result NeedOf(const PlacementScene& scene) {
  const StoreId idle =
      FirstPeer(scene, [&](StoreId id) { return scene.CanLead(id) && !scene.At(id).is_busy; });
  if (scene.At(scene.leader).is_busy && idle != 0) {
    return Stuck(promise::kNotBusy, "the leader's store is busy, and store ", idle,
                 " could take over");
  }
  const std::string count = Concat("the region has ", Counted(scene.peers.size(), "peer"),
                                   " instead of ", scene.replicas);
  if (scene.peers.size() > scene.replicas) return Stuck(promise::kReplicas, count);
  if (scene.Targets().empty()) return {};
  const std::string target = Concat(", and store ", *scene.Targets().begin(), " could take a peer");
  if (scene.peers.size() < scene.replicas) return Stuck(promise::kReplicas, count + target);
  const auto failing =
      std::ranges::count_if(scene.peers, [&](StoreId id) { return !scene.Works(id); });
  const StoreId useless = FirstPeer(
      scene, [&](StoreId id) { return failing == 1 ? IsUseless(scene, id) : scene.IsDead(id); });
  if (useless != 0)
    return Stuck(promise::kReplicas, "the peer on store ", useless, " is useless", target);
  if (failing > 0) return {};
  const StoreId leaving =
      FirstPeer(scene, [&](StoreId id) { return scene.At(id).state != metapb::Up; });
  if (leaving != 0)
    return Stuck(promise::kSpread, "a peer is on store ", leaving, ", which leaves the cluster",
                 target);
  return MoveApart(scene);
}

bool AllStay(const PlacementScene& scene) {
  return !Any(scene.peers, [&](StoreId id) { return scene.At(id).state != metapb::Up; });
}

// Returns whether no plan can be worth its cost.
bool IsPerfect(const PlacementScene& scene) {
  const auto could_be_farther = [&](StoreId peer) {
    return Any(scene.Targets(), [&](StoreId target) {
      return scene.Closeness(target, peer) < scene.Closeness(peer, peer);
    });
  };
  return scene.IsHealthy() && AllStay(scene) && scene.peers.size() == scene.replicas &&
         !NeedOf(scene) && !Any(scene.peers, could_be_farther);
}

Result Check(const PlacementScene& begin) {
  PlacementScene scene = begin;
  std::vector<std::string> executed;
  std::set<StoreId> copied;
  const auto found = [&](Result finding, const std::string& before = "") {
    if (!finding) return finding;
    finding->sentence.insert(0, before);
    finding->events = executed;
    return finding;
  };
  while (executed.size() < kPlansMax) {
    const auto returned = RepairRegion(ReportOf(scene), scene.replicas, TableOf(scene));
    if (!returned) return found(NeedOf(scene), "RepairRegion() does nothing, but ");
    const PlannedChange plan = ChangeOf(returned, scene);
    if (plan == PlannedChange{}) {
      return found(Wrong(promise::kOperator,
                         "RepairRegion() returns a plan that changes nothing, or names store 0"));
    }
    Result danger = DangerOf(scene, plan);
    if (IsPerfect(scene)) danger = Wrong(promise::kNoPlan, "there is nothing to improve");
    if (copied.contains(plan.remove) && begin.IsHealthy() && AllStay(begin)) {
      danger = Wrong(promise::kNoReturn, "an earlier plan has copied the region there");
    }
    if (danger) return found(danger, Concat("RepairRegion() plans to ", Describe(plan), ", but "));
    if (Result flaw = FlawOf("RepairRegion()", *returned, scene)) return found(flaw);
    // A leader that cannot hand over stays, and so does everything else.
    if (plan.remove == scene.leader && plan.leader == 0) return std::nullopt;
    CountWork("executed plans");
    executed.push_back(Describe(plan));
    if (plan.add != 0) copied.insert(plan.add);
    scene.Execute(plan);
  }
  return found(Stuck(promise::kPlansEnd, "the plans of RepairRegion() do not end"));
}

Result RunSeed(uint64_t seed) {
  return CheckProgramWithParts<PlacementScene>(seed, AnyPlacementScene(/*is_healthy=*/false),
                                               Check);
}

}  // namespace repair

Task SchedulerRepair() { return {.id = "3c-repair", .run = repair::RunSeed}; }

}  // namespace tinykv::grading
