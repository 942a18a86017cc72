// These tasks of part 3c run the scheduler in a FakeCluster. Each seed determines a plan.
#include <algorithm>
#include <iterator>
#include <ostream>
#include <string>
#include <vector>

#include "common/base/check.h"
#include "common/base/strings.h"
#include "graders/stage3/placement_checks.h"
#include "graders/stage3/scheduler_promises.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace placement {

namespace gen = rc::gen;
using scheduler::FakeCluster;

// Returns a seed for a cluster. Another seed does not make the plan any smaller.
rc::Gen<uint64_t> AnySeed() { return gen::noShrink(InRange<uint64_t>(0, uint64_t{1} << 32)); }

// ---- 3c-moves: data moves to new stores and away from a drained one, at a low price. ----

struct MovesPlan {
  uint64_t seed = 0;
  size_t stores = 3;
  size_t new_stores = 1;
  size_t regions_per_store = 1;
  bool drains = false;  // The first store leaves the cluster.
};

rc::Gen<MovesPlan> AnyMovesPlan() {
  return Build<MovesPlan>(Set(&MovesPlan::seed, AnySeed()),
                          Set(&MovesPlan::stores, InRange<size_t>(3, 21)),
                          Set(&MovesPlan::new_stores, InRange<size_t>(1, 5)),
                          Set(&MovesPlan::regions_per_store, InRange<size_t>(1, 11)),
                          Set(&MovesPlan::drains, gen::arbitrary<bool>()));
}

std::ostream& operator<<(std::ostream& out, const MovesPlan& plan) {
  return out << plan.stores << " stores with " << plan.stores * plan.regions_per_store
             << " regions of up to 96 MiB; seed " << plan.seed << '\n'
             << Counted(plan.new_stores, "store") << " join" << (plan.new_stores == 1 ? "s" : "")
             << " the cluster\n"
             << (plan.drains ? "the first store leaves it (Offline)\n" : "");
}

Result CheckCost(const FakeCluster& cluster, const std::map<StoreId, FakeCluster::Usage>& before) {
  uint64_t needed = 0;  // A store that has more than before had to get at least the difference.
  for (const auto& [id, usage] : cluster.MeasureStores()) {
    needed += usage.bytes - std::min(usage.bytes, before.at(id).bytes);
  }
  const uint64_t moved = cluster.cost().moved_bytes;
  if (moved <= needed + needed / 2) return std::nullopt;
  return Wrong(promise::kMovesEnd, "the scheduler has moved ", moved >> 20, " MiB, although ",
               needed >> 20, " MiB would have been enough for the same result");
}

Result RunMoves(const MovesPlan& plan) {
  FakeCluster cluster({.seed = plan.seed});
  for (size_t i = 0; i < plan.stores; ++i) cluster.AddStore(kDiskBytes);
  cluster.CreateRegions(plan.stores * plan.regions_per_store, kRegionBytesMax);
  for (size_t i = 0; i < plan.new_stores; ++i) cluster.AddStore(kDiskBytes);
  const StoreId first = cluster.stores().begin()->first;
  TKV_CHECK(!plan.drains || cluster.SetState(first, metapb::Offline).ok());
  const auto before = cluster.MeasureStores();

  Result found = Settle(cluster);
  if (!found) found = CheckRegions(cluster, 3);
  if (!found) found = CheckBalance(cluster);
  if (!found) found = CheckLeaders(cluster);
  if (!found) found = CheckCost(cluster, before);
  return WithChanges(cluster, std::move(found));
}

// ---- 3c-recovery: whatever happens to the stores, all regions are well in the end. ----

struct Event {
  enum class Kind { kWait, kWrite, kAdd, kKill, kRevive, kDrain, kKeep, kReplaceScheduler };
  Kind kind = Kind::kWait;
  size_t store = 0;  // selects one of the stores
};

struct RecoveryPlan {
  uint64_t seed = 0;
  size_t stores = 3;
  size_t zones = 1;
  size_t replicas = 3;
  uint32_t fault_percent = 0;
  std::vector<Event> events = {};
};

rc::Gen<RecoveryPlan> AnyRecoveryPlan() {
  const auto event = Build<Event>(
      Set(&Event::kind, gen::map(InRange(0, 8), [](int kind) { return Event::Kind{kind}; })),
      Set(&Event::store, InRange<size_t>(0, 100)));
  return Build<RecoveryPlan>(
      Set(&RecoveryPlan::seed, AnySeed()), Set(&RecoveryPlan::stores, InRange<size_t>(3, 16)),
      Set(&RecoveryPlan::zones, InRange<size_t>(1, 6)),
      Set(&RecoveryPlan::replicas, gen::element<size_t>(3, 3, 1, 5)),
      Set(&RecoveryPlan::fault_percent, gen::element<uint32_t>(0, 0, 5, 20)),
      Set(&RecoveryPlan::events, gen::resize(20, gen::container<std::vector<Event>>(event))));
}

std::ostream& operator<<(std::ostream& out, const RecoveryPlan& plan) {
  static const char* const kNames[] = {
      "nothing happens",           "clients write 2 GiB",         "a new store joins",
      "a store dies: number ",     "a store comes back: number ", "a store must leave: number ",
      "a store may stay: number ", "another scheduler takes over"};
  out << plan.stores << " stores in " << Counted(plan.zones, "zone") << ", "
      << Counted(plan.replicas, "peer") << " for each region; " << plan.fault_percent
      << " % of all messages are lost or late; seed " << plan.seed << '\n';
  for (const Event& event : plan.events) {
    const bool concerns_store =
        event.kind >= Event::Kind::kKill && event.kind <= Event::Kind::kKeep;
    out << "for 10 rounds: " << kNames[static_cast<int>(event.kind)]
        << (concerns_store ? std::to_string(event.store) : "") << '\n';
  }
  return out
         << "then the cluster gets the stores that it needs, and 100 quiet rounds must follow\n";
}

class Recovery {
 public:
  explicit Recovery(const RecoveryPlan& plan)
      : plan_(plan),
        cluster_({.seed = plan.seed,
                  .scheduler = {.replicas = plan.replicas,
                                .stores = {.down_time_max = std::chrono::minutes(3)}},
                  .fault_percent = plan.fault_percent}) {
    for (size_t i = 0; i < plan.stores; ++i) AddStore();
    cluster_.CreateRegions(4 * plan.stores, kRegionBytesMax);
  }

  Result Run() {
    for (const Event& event : plan_.events) {
      Handle(event);
      if (Result found = RunRounds(cluster_, 10)) return found;
    }
    size_t in_service = 0;
    for (const auto& [id, store] : cluster_.stores()) in_service += IsInService(store) ? 1 : 0;
    for (; in_service < plan_.replicas; ++in_service) AddStore();
    if (Result found = Settle(cluster_)) return found;
    if (Result found = CheckRegions(cluster_, plan_.replicas)) return found;
    return CheckBalance(cluster_);
  }

  const FakeCluster& cluster() const { return cluster_; }

 private:
  void Handle(const Event& event) {
    const StoreId store =
        std::next(cluster_.stores().begin(), event.store % cluster_.stores().size())->first;
    using Kind = Event::Kind;
    if (event.kind == Kind::kWrite) cluster_.Write(2ULL << 30);
    if (event.kind == Kind::kAdd) AddStore();
    if (event.kind == Kind::kKill && MayKill(store)) cluster_.SetAlive(store, false);
    if (event.kind == Kind::kRevive) cluster_.SetAlive(store, true);
    // The scheduler refuses what would leave too few stores.
    if (event.kind == Kind::kDrain) (void)cluster_.SetState(store, metapb::Offline);
    if (event.kind == Kind::kKeep) (void)cluster_.SetState(store, metapb::Up);
    if (event.kind == Kind::kReplaceScheduler) cluster_.ReplaceScheduler();
  }

  void AddStore() {
    cluster_.AddStore(kDiskBytes, Concat("zone ", cluster_.stores().size() % plan_.zones));
  }

  // Only one store is dead at a time, because a second one could have the last data of a region.
  bool MayKill(StoreId killed) const {
    const auto& stores = cluster_.stores();
    const auto& regions = cluster_.regions();
    return std::all_of(stores.begin(), stores.end(),
                       [](const auto& entry) { return entry.second.is_alive; }) &&
           std::none_of(regions.begin(), regions.end(), [&](const auto& entry) {
             const scheduler::RegionReport& region = entry.second.now;
             const int others = region.region().peers_size() - region.pending_peers_size() - 1;
             return scheduler::FindPeerOn(region, killed) != nullptr && others < 2;
           });
  }

  const RecoveryPlan plan_;
  FakeCluster cluster_;
};

Result RunRecovery(const RecoveryPlan& plan) {
  Recovery recovery(plan);
  return WithChanges(recovery.cluster(), recovery.Run());
}

}  // namespace placement

Task SchedulerMoves() {
  return {.id = "3c-moves", .run = [](uint64_t seed) {
            return CheckProgram<placement::MovesPlan>(seed, placement::AnyMovesPlan(),
                                                      placement::RunMoves);
          }};
}

Task SchedulerRecovery() {
  return {.id = "3c-recovery", .run = [](uint64_t seed) {
            return CheckProgram<placement::RecoveryPlan>(seed, placement::AnyRecoveryPlan(),
                                                         placement::RunRecovery);
          }};
}

}  // namespace tinykv::grading
