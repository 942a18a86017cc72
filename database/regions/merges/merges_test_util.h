// In MergesWorld, the scheduler merges all regions without delay. Without a scheduler, random
// neighbours are merged. In addition to the faults of the plan, stores fail during merges.
//
// Thread-safety: none.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <set>

#include "database/regions/learners/learners.h"
#include "database/regions/merges/merge_command.h"
#include "database/regions/merges/merge_policy.h"
#include "database/regions/merges/merges.h"
#include "graders/cluster/regions_world.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {

class MergesWorld final : public RegionsWorld {
 public:
  explicit MergesWorld(const RegionsPlan& plan, const MakeClients& clients = MakeRegionClients)
      : RegionsWorld(plan, /*keep_trace=*/false, clients) {
    if (!schedulers_) return;
    schedulers_->SetMergePolicy(
        control::MakeMergePolicy({.bytes_max = 1 << 20, .is_allowed = [] { return true; }}));
  }
  // Closing stores apply their last entries, and so use the members of this class.
  ~MergesWorld() override {
    strikes_ = false;
    world_.SetObserver(nullptr);
    for (const auto& [store, process] : processes_) {
      if (world_.IsUp(store)) world_.Crash(store, sim::CrashKind::kProcess);
    }
  }

  // Return for how many merges a region was seen frozen, and how many of them have succeeded.
  size_t begun() const { return begun_.size(); }
  size_t merged() const { return merged_.size(); }

  // Orders a merge just after a follower's store is cut off. Returns whether the regions were
  // frozen, and then served clients again without that store.
  bool GivesUpWithoutAStore() {
    const Led led = StartTwoRegions();
    world_.network().Isolate(led.store->id() % 3 + 1);
    Merge(led, Leaders().rbegin()->second);
    world_.RunFor(std::chrono::seconds(1));
    EXPECT_EQ(FrozenLeaders(), 2U);
    world_.RunFor(std::chrono::seconds(2));
    EXPECT_EQ(FrozenLeaders(), 0U);
    EXPECT_EQ(Leaders().size(), 2U);
    clients_->Start();
    return world_.RunUntil([this] { return clients_->HaveAllProgressed(); },
                           std::chrono::seconds(30));
  }

  // Orders a merge, and suspends a follower's store as soon as both of its peers are frozen.
  void MergeWithASuspendedStore() {
    const Led led = StartTwoRegions();
    suspends_ = led.store->id() % 3 + 1;
    Merge(led, Leaders().rbegin()->second);
    world_.RunFor(std::chrono::seconds(5));
  }

 private:
  static constexpr size_t kMergesMin = 2;  // in each run

  // Returns the leader of the left region.
  Led StartTwoRegions() {
    for (const auto& [store, process] : processes_) world_.Start(store);
    world_.RunFor(std::chrono::seconds(3));
    const Led led = Leaders().at(raftstore::kFirstRegion);
    Ask(led, SplitOf(led.peer->region(), RegionKey(4)));
    world_.RunFor(std::chrono::seconds(3));
    return led;
  }

  std::unique_ptr<sim::Process> StartStore(sim::Machine& machine,
                                           const StoreSetup& setup) override {
    StoreSetup extended = setup;
    control::AddLearners(extended.extensions, [] { return true; });
    control::AddMerges(extended.extensions);
    const uint64_t store = machine.id();
    extended.extensions.is_suspended = [this, store] {
      return store == suspends_ && freezes_[store] >= 2;
    };
    auto& apply = extended.extensions.handlers.at(raft_cmdpb::Merge).apply;
    apply = [this, store, apply](const raft::EntryId& id, const raft_cmdpb::AdminRequest& request,
                                 raftstore::AppliedRegion& region, raftstore::Effect& effect) {
      absl::Status status = apply(id, request, region, effect);
      if (status.ok()) OnStep(store, request.merge());
      return status;
    };
    return RegionsWorld::StartStore(machine, extended);
  }

  void OnStep(uint64_t applier, const raft_cmdpb::MergeRequest& request) {
    if (request.step() == raft_cmdpb::MergeRequest::Freeze) ++freezes_[applier];
    const metapb::Region& merged = request.plan().merged();
    begun_.insert(merged.id());
    if (request.step() == raft_cmdpb::MergeRequest::Commit) merged_.insert(merged.id());
    if (request.step() == raft_cmdpb::MergeRequest::Abort) aborted_.insert(merged.id());
    if (merged_.contains(merged.id()) && aborted_.contains(merged.id()))
      finding_ = Wrong(Concat("the merge into region ", merged.id(), " has two decisions"));
    if (!strikes_ || !random_.OneIn(16)) return;
    const auto victim = static_cast<int>(random_.Uniform(merged.peers_size()));
    world_.After(std::chrono::microseconds(random_.Uniform(uint64_t{5000} * plan_.sync_ms)),
                 [this, store = merged.peers(victim).store_id()] { Strike(store); });
  }

  void Strike(uint64_t store) {
    if (is_repaired_ || Working(store) == nullptr || world_.IsPaused(store)) return;
    const Duration time = std::chrono::milliseconds(random_.Between(1, 3000));
    const uint64_t drawn = random_.Uniform(4);
    if (drawn == 0) {
      Working(store)->Hold(StoreActor::kApply, time);
    } else if (drawn == 1) {
      world_.network().Isolate(store);
      world_.After(time, [this] { world_.network().RepairAll(); });
    } else {
      world_.Crash(store, sim::CrashKind::kPower);
      world_.Start(store);
    }
  }

  Result RunFaultyTime() override {
    strikes_ = true;
    if (!schedulers_) ScheduleMerges();
    if (Result found = RegionsWorld::RunFaultyTime()) return found;
    // Some plans are too harsh for merges. They go on with better links, and with Strike().
    const auto has_merged = [this] { return IsOver() || merged() >= kMergesMin; };
    if (has_merged()) return Found();
    faults_.RepairAll();
    world_.network().SetLinks({.delay_max = std::chrono::milliseconds(5)});
    return world_.RunUntil(has_merged, std::chrono::seconds(300)) ? Found()
                                                                  : Stuck("too few regions merge");
  }

  void ScheduleMerges() {
    if (is_repaired_) return;
    world_.After(std::chrono::milliseconds(random_.Between(1, 300)), [this] { ScheduleMerges(); });
    const std::map<uint64_t, Led> leaders = Leaders();
    if (leaders.empty()) return;
    const Led left =
        std::next(leaders.begin(), static_cast<int64_t>(random_.Uniform(leaders.size())))->second;
    const metapb::Region& region = left.peer->region();
    if (region.end_key().empty()) return Ask(left, SplitOf(region, clients_->AnyBound(random_)));
    for (const auto& [id, right] : leaders) {
      if (right.peer->region().start_key() == region.end_key()) return Merge(left, right);
    }
  }

  // Orders the merge, or the next change that brings both regions to the same stores.
  void Merge(const Led& left, const Led& right) {
    for (uint64_t store = 1; store <= plan_.stores; ++store) {
      if ((raftstore::FindPeerOnStore(left.peer->region(), store) == nullptr) ==
          (raftstore::FindPeerOnStore(right.peer->region(), store) == nullptr))
        continue;
      const Led& moved = random_.OneIn(2) ? left : right;
      return Ask(moved, MoveOf(moved.peer->region(), moved.peer->self().id(), store));
    }
    metapb::Merge plan = control::PlanMerge(left.peer->region(), right.peer->region());
    plan.mutable_merged()->set_id(NewId());
    for (metapb::Peer& peer : *plan.mutable_merged()->mutable_peers()) peer.set_id(NewId());
    Ask(left,
        control::MergeCommand(plan.left(), raft_cmdpb::MergeRequest::Freeze, plan).admin_request());
  }

  size_t FrozenLeaders() {
    return std::ranges::count_if(
        Leaders(), [](const auto& led) { return led.second.peer->region().has_merge(); });
  }

  Result CheckClients() override {
    // An idle cluster must end with one region, although a lost order delays this.
    const auto is_done = [this] {
      return FrozenLeaders() == 0 && (!schedulers_ || Leaders().size() == 1);
    };
    if (!world_.RunUntil(is_done, std::chrono::seconds(300))) return Stuck("the merges do not end");
    return RegionsWorld::CheckClients();
  }

  bool strikes_ = false;
  uint64_t suspends_ = 0;            // a store
  std::map<uint64_t, int> freezes_;  // how many each store has applied
  // These have the ids of the new regions.
  std::set<uint64_t> begun_;
  std::set<uint64_t> merged_;
  std::set<uint64_t> aborted_;
};

}  // namespace tinykv::grading
