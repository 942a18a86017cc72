#include "database/placement/load_policy.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "common/base/log.h"
#include "database/placement/load_plan.h"
#include "stage3-multiraft/scheduler/full_stores.h"
#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::placement {
namespace {

using scheduler::Operator;
using scheduler::Placement;
using scheduler::RegionId;
using scheduler::RegionReport;
using scheduler::SchedulerCore;
using scheduler::StoreTable;
using std::chrono::minutes;
using std::chrono::seconds;

// A region becomes busy if its leader's store has this utilization, and the region needs this part
// of the store's capacity. Less work than kBusyWorkMin does not explain any utilization.
constexpr double kBusyUtilization = 0.1;
constexpr double kBusyPart = 0.002;
constexpr double kBusyWorkMin = 1000;
// It stays busy until one of these has been below a fifth for some time.
constexpr double kStaysBusy = 0.2;
constexpr Duration kBusyMemory = minutes(1);

// Busy regions report at this interval.
constexpr Duration kLookInterval = seconds(2);
constexpr int kLooksAveraged = 30;
// After a move, the new leader measures for 10 s.
constexpr Duration kMeasureTime = seconds(12);
constexpr Duration kRoundPauseMax = minutes(3);
constexpr Duration kSplitTimeMax = seconds(6);
constexpr Duration kMoveTimeMax = minutes(10);

Stores StoresOf(const RegionReport& region) {
  Stores stores = {region.leader().store_id()};
  for (const metapb::Peer& peer : region.region().peers()) {
    if (peer.id() != region.leader().id()) stores.push_back(peer.store_id());
  }
  return stores;
}

double LeaderWorkOf(const RegionReport& region) {
  return static_cast<double>(region.work().reads()) + static_cast<double>(region.work().writes());
}

void AddWork(const RegionReport& region, std::map<StoreId, double>& work) {
  work[region.leader().store_id()] += static_cast<double>(region.work().reads());
  for (const metapb::Peer& peer : region.region().peers())
    work[peer.store_id()] += static_cast<double>(region.work().writes());
}

// Returns the next operator that brings a region to the stores of `goal`, of which the first should
// lead. Returns nothing if the region is there, or cannot go on. The leader moves first, so that a
// loaded store sends only one copy of the region, and the new leader the others.
std::optional<Operator> StepTowards(const Stores& goal, const RegionReport& region,
                                    const StoreTable& stores) {
  const auto can_lead = [&](StoreId id) {
    return stores.CanTake(stores.Get(id), 0) && !stores.IsBanned(stores.Get(id));
  };
  const Stores present = StoresOf(region);
  const StoreId leader = goal.front();
  if (leader != present.front() && std::ranges::contains(present, leader) && can_lead(leader))
    return scheduler::PlanTransfer(region, leader);
  for (const StoreId to : goal) {
    if (scheduler::WouldBecomeFull(stores.Get(to), region)) continue;
    for (const StoreId from : present | std::views::reverse) {
      if (std::ranges::contains(goal, from) || (from == present.front() && !can_lead(to))) continue;
      if (auto plan = scheduler::PlanRequestedMove({from, to}, region, stores)) return plan;
    }
  }
  return std::nullopt;
}

// Returns whether a region must not be copied now, because this would take too much time from the
// clients of a saturated store. Such a store sends one copy at a time, and then rests for twice as
// long. The move of an idle region relieves no store, so it also waits for the other replicas.
bool NeedsRest(const SchedulerCore& core, const RegionReport& region, Duration now) {
  constexpr double kSaturated = 0.7;
  const bool is_idle = LeaderWorkOf(region) < kBusyWorkMin;
  const auto is_saturated = [&](StoreId id) {
    return core.stores().Get(id).stats.utilization() >= kSaturated;
  };
  const auto tires = [&](const Operator& plan, StoreId sender) {
    const StoreId from = plan.remove.store_id();
    if (is_idle && scheduler::FindPeerOn(region, from) != nullptr && is_saturated(from))
      return true;
    return plan.add.store_id() != 0 && sender == region.leader().store_id() && is_saturated(sender);
  };
  for (const auto& [id, running] : core.operators()) {
    if (tires(running.plan, running.leader)) return true;
  }
  return std::ranges::any_of(core.ended_operators().last(), [&](const auto& past) {
    const Duration rest =
        std::clamp<Duration>(2 * (past.ended - past.began), seconds(is_idle ? 3 : 0), minutes(1));
    return now - past.ended < rest && tires(past.plan, past.leader);
  });
}

class LoadPlanner {
 public:
  std::optional<Placement> operator()(const SchedulerCore& core, const RegionReport& region,
                                      Duration now) {
    now_ = now;
    if (now_ >= next_look_) Look(core);
    const RegionId id = region.region().id();
    if (ShouldSplit(region)) return Placement{.split = OrderSplit(region)};
    if (const auto goal = plan_.moves.find(id); goal != plan_.moves.end()) {
      const std::optional<Operator> move = StepTowards(goal->second, region, core.stores());
      const bool waits = move && move->add.store_id() != 0 && NeedsRest(core, region, now);
      return waits ? Placement{} : Placement{.move = move};
    }
    // During a round, the other regions wait. They would take the few places for operators.
    if (busy_.contains(id) || IsInRound()) return Placement{};
    if (LeaderWorkOf(region) < kBusyWorkMin && NeedsRest(core, region, now)) return Placement{};
    return std::nullopt;
  }

 private:
  struct Busy {
    double reads = 0;  // These two are averages.
    double writes = 0;
    Duration until{0};
  };
  using Reports = std::vector<const RegionReport*>;

  bool IsInRound() const { return !plan_.moves.empty() || !plan_.split_above.empty(); }

  bool ShouldSplit(const RegionReport& region) const {
    const auto limit = plan_.split_above.find(region.leader().store_id());
    return limit != plan_.split_above.end() && region.work().is_divisible() &&
           LeaderWorkOf(region) > limit->second && !region.region().has_merge();
  }

  static scheduler::Order OrderSplit(const RegionReport& region) {
    scheduler::Order order = scheduler::EmptyOrderFor(region);
    order.set_divide_work(true);
    return order;
  }

  void Look(const SchedulerCore& core) {
    next_look_ = now_ + kLookInterval;
    if (!ReadStores(core)) {
      busy_.clear();
      plan_ = {};
      return;
    }
    Reports working = core.regions().Scan("", "", core.regions().size());
    std::erase_if(working, [this](const RegionReport* region) {
      return LeaderWorkOf(*region) == 0 && !busy_.contains(region->region().id());
    });
    const bool has_split = !plan_.split_above.empty();
    if (IsInRound()) ContinueRound(core, working);
    FindBusy(core, working);
    if (IsInRound() || now_ < next_round_ || busy_.empty()) return;
    if (groups_.empty()) FindGroups(core);
    plan_ = PlanLoad(SceneOf(core, working), /*may_split=*/!has_split);
    if (!has_split) round_start_ = now_;
    if (has_split && !IsInRound()) Pause();
    if (!IsInRound()) return;
    round_end_ = now_ + (plan_.moves.empty() ? kSplitTimeMax : kMoveTimeMax);
    log::Info("relieves the busiest store",
              {{"stores_that_split", plan_.split_above.size()}, {"moves", plan_.moves.size()}});
  }

  // Notes which stores belong to the cluster. Returns whether the policy has anything to do.
  bool ReadStores(const SchedulerCore& core) {
    Stores members;
    bool is_needed = !busy_.empty();
    for (const auto& [id, store] : core.stores().stores()) {
      if (store.record.state() != metapb::Up || core.stores().IsDead(store)) continue;
      if (store.stats.store_id() == 0) continue;  // It has not reported yet.
      if (store.stats.milliprocessors() == 0) return false;
      is_needed = is_needed || store.stats.utilization() >= kBusyUtilization;
      members.push_back(id);
    }
    if (members != members_ || core.replicas() != replicas_) {
      members_ = std::move(members);
      replicas_ = core.replicas();
      groups_.clear();
      if (IsInRound()) Pause();
      pause_ = {};
      // Stores are often added together.
      next_round_ = std::max(measured_at_, now_ + kLookInterval);
    }
    return is_needed && !members_.empty();
  }

  void ContinueRound(const SchedulerCore& core, const Reports& working) {
    if (!plan_.split_above.empty()) {
      const auto should_split = [this](const RegionReport* region) { return ShouldSplit(*region); };
      const bool is_done =
          std::ranges::none_of(working, should_split) && core.regions().IsComplete();
      if (is_done || now_ >= round_end_) plan_ = {};
      looks_ = 0;
      return;
    }
    std::erase_if(plan_.moves, [&](const auto& move) {
      const RegionReport* region = core.regions().Find(move.first);
      if (region == nullptr) return true;
      return core.FindOperator(move.first) == nullptr &&
             !(scheduler::IsHealthy(*region, core.stores()) &&
               StepTowards(move.second, *region, core.stores()));
    });
    if (plan_.moves.empty() || now_ >= round_end_) Pause();
  }

  // Ends a round.
  void Pause() {
    const bool was_partial = std::exchange(plan_, {}).is_partial;
    const bool follows_closely = !was_partial && round_start_ - next_round_ < minutes(1) + pause_;
    pause_ = follows_closely ? std::clamp(2 * pause_, kMeasureTime, kRoundPauseMax) : kMeasureTime;
    measured_at_ = now_ + kMeasureTime;
    next_round_ = now_ + pause_;
  }

  void FindBusy(const SchedulerCore& core, const Reports& working) {
    looks_ = now_ <= measured_at_ ? 1 : std::min(looks_ + 1, kLooksAveraged);
    std::map<StoreId, double> store_work;
    for (const RegionReport* region : working) AddWork(*region, store_work);
    std::map<RegionId, Busy> found;
    for (const RegionReport* region : working) {
      const StoreId leader = region->leader().store_id();
      const double utilization = core.stores().Get(leader).stats.utilization();
      const double work = LeaderWorkOf(*region);
      const double part = utilization * work / std::max(store_work[leader], 1.0);
      const double level =
          std::min({utilization / kBusyUtilization, part / kBusyPart, work / kBusyWorkMin});
      const auto known = busy_.find(region->region().id());
      const bool is_new = known == busy_.end();
      if (is_new && level < 1) continue;
      Busy busy = is_new ? Busy() : known->second;
      if (level >= kStaysBusy) busy.until = now_ + kBusyMemory;
      const double weight = is_new ? 1 : 1.0 / looks_;
      busy.reads += weight * (static_cast<double>(region->work().reads()) - busy.reads);
      busy.writes += weight * (static_cast<double>(region->work().writes()) - busy.writes);
      if (now_ < busy.until) found[region->region().id()] = busy;
    }
    busy_ = std::move(found);
  }

  void FindGroups(const SchedulerCore& core) {
    std::map<Stores, double> writes;
    for (const auto& [id, busy] : busy_) {
      Stores stores = StoresOf(*core.regions().Find(id));
      std::ranges::sort(stores);
      if (busy.writes > 0) writes[stores] += busy.writes;
    }
    groups_ = GroupStores(members_, replicas_, writes, core.stores());
  }

  LoadScene SceneOf(const SchedulerCore& core, const Reports& working) const {
    LoadScene scene = {.stores = core.stores(), .groups = groups_};
    const auto is_member = [this](StoreId id) { return std::ranges::binary_search(members_, id); };
    for (const RegionReport* region : working) {
      const RegionId id = region->region().id();
      const auto busy = busy_.find(id);
      const bool may_move = busy != busy_.end() && core.FindOperator(id) == nullptr &&
                            !region->region().has_merge() &&
                            scheduler::IsHealthy(*region, core.stores()) &&
                            std::ranges::all_of(StoresOf(*region), is_member);
      if (!may_move) {
        AddWork(*region, scene.other_work);
        continue;
      }
      scene.regions.push_back({.id = id,
                               .stores = StoresOf(*region),
                               .reads = busy->second.reads,
                               .writes = busy->second.writes,
                               .bytes = scheduler::WeightOf(*region),
                               .is_divisible = region->work().is_divisible()});
    }
    return scene;
  }

  Duration now_{0};
  Duration next_look_{0};
  Stores members_;  // sorted
  size_t replicas_ = 0;
  std::vector<Stores> groups_;  // empty if they must be found again
  std::map<RegionId, Busy> busy_;
  int looks_ = 0;  // The averages have this many values.

  LoadPlan plan_;  // This is what the current round still has to do.
  Duration round_start_{0};
  Duration round_end_{0};
  Duration pause_{0};
  Duration measured_at_{0};  // From this time on, the reports show the effect of the last round.
  Duration next_round_{0};
};

}  // namespace

scheduler::LoadPolicy MakeLoadPolicy() { return LoadPlanner(); }

}  // namespace tinykv::placement
