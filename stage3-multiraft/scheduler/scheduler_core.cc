#include "stage3-multiraft/scheduler/scheduler_core.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "stage3-multiraft/scheduler/balance_leader.h"
#include "stage3-multiraft/scheduler/balance_region.h"
#include "stage3-multiraft/scheduler/check_report.h"
#include "stage3-multiraft/scheduler/full_stores.h"
#include "stage3-multiraft/scheduler/next_step.h"
#include "stage3-multiraft/scheduler/repair_region.h"
#include "stage3-multiraft/scheduler/scatter_region.h"

namespace tinykv::scheduler {
namespace {

// Returns whether a peer on a busy store is pending, but was not in the leader's `earlier` report,
// which may be null. A new leader reports before its slower followers have answered. If such a peer
// were removed as useless, the region could not lose another one until it has a new copy.
bool MayLookUseless(const RegionReport& report, const RegionReport* earlier,
                    const StoreTable& stores) {
  return std::ranges::any_of(report.pending_peers(), [&](const metapb::Peer& peer) {
    const StoreInfo& store = stores.Get(peer.store_id());
    if (!store.stats.is_busy() || stores.IsDead(store)) return false;
    return earlier == nullptr || earlier->term() != report.term() ||
           !IsPending(*earlier, peer.id());
  });
}

}  // namespace

SchedulerCore::SchedulerCore(const SchedulerOptions& options, IdRange& ids)
    : options_(options), ids_(ids), stores_(options.stores) {}

void SchedulerCore::AdvanceTo(Duration now) {
  stores_.AdvanceTo(now);
  EndLateOperators(now);
}

void SchedulerCore::SetStore(const metapb::Store& record, Duration now) {
  stores_.AdvanceTo(now);
  stores_.SetRecord(record);
}

absl::Status SchedulerCore::OnStoreReport(const schedulerpb::StoreStats& stats, Duration now) {
  AdvanceTo(now);
  const metapb::Store& record = stores_.Get(stats.store_id()).record;
  if (record.id() == 0) return NotFound("store ", stats.store_id(), " is not registered");
  if (record.state() == metapb::Tombstone) {
    return FailedPrecondition("store ", record.id(), " was removed from the cluster; stop it");
  }
  stores_.SetStats(stats);
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Order>> SchedulerCore::OnRegionReport(RegionReport report,
                                                                   Duration now) {
  const std::string& end = report.region().end_key();
  if (!end.empty() && end <= report.region().start_key()) {
    return InvalidArgument("region ", report.region().id(), " must end after its first key");
  }
  TKV_RETURN_IF_ERROR(CheckReport(report, regions_));
  stores_.AdvanceTo(now);
  const RegionReport* known = regions_.Find(report.region().id());
  if (!report.has_requests_per_second() && known != nullptr) {
    // A new leader does not know the rate yet. If the region seemed idle now, its store would get
    // too many others.
    report.set_requests_per_second(known->requests_per_second());
  }
  if (!report.has_work() && known != nullptr && known->has_work())
    *report.mutable_work() = known->work();
  if (known != nullptr) NoteNewLeader(*known, report);
  const bool awaits_next_report = MayLookUseless(report, known, stores_);
  for (const RegionId replaced : regions_.Set(report)) {
    End(replaced, /*is_finished=*/false, now);
    scattered_.erase(replaced);
    moves_.erase(replaced);
    stores_.Forget(replaced);
    reported_at_.erase(replaced);
  }
  reported_at_[report.region().id()] = now;
  std::optional<Order> order = Continue(report, now);
  const RegionId id = report.region().id();
  stores_.Count(report, FindOperator(id));
  if (operators_.contains(id) || !KnowsMostRegions() || awaits_next_report) return order;
  return Begin(report, now);
}

absl::Status SchedulerCore::Scatter(RegionId region) {
  const RegionReport* known = regions_.Find(region);
  if (known == nullptr) return NotFound("region ", region, " has not reported yet; try again");
  std::vector<StoreId> chosen = ChooseRandomStores(*known, stores_);
  if (std::ssize(chosen) < known->region().peers_size()) {
    return FailedPrecondition("region ", region, " has more peers than there are stores for them");
  }
  scattered_[region] = std::move(chosen);
  return absl::OkStatus();
}

absl::Status SchedulerCore::Move(RegionId region, const RequestedMove& move) {
  const RegionReport* known = regions_.Find(region);
  if (known == nullptr) return NotFound("region ", region, " does not exist, or has not reported");
  const auto earlier = moves_.find(region);
  if (earlier != moves_.end() && earlier->second == move) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(CheckMove(move, *known, stores_));
  const bool is_changing = earlier != moves_.end() || scattered_.contains(region) ||
                           operators_.contains(region) ||
                           std::cmp_not_equal(known->region().peers_size(), replicas());
  if (is_changing) {
    return FailedPrecondition("the scheduler is changing region ", region, "; try again later");
  }
  moves_[region] = move;
  return absl::OkStatus();
}

const Operator* SchedulerCore::FindOperator(RegionId region) const {
  const auto found = operators_.find(region);
  return found == operators_.end() ? nullptr : &found->second.plan;
}

// The cause may be a crash, a slow link, a sickness that only a leader shows, or an operator's
// wish. The store looks idle afterwards, so balancing would undo this at once.
void SchedulerCore::NoteNewLeader(const RegionReport& known, const RegionReport& report) {
  const StoreId former = known.leader().store_id();
  const schedulerpb::StoreStats& stats = stores_.Get(former).stats;
  if (report.leader().store_id() == former || stats.is_stopping()) return;
  const Operator* plan = FindOperator(known.region().id());
  if (plan == nullptr || plan->leader == 0 || stats.is_busy())
    stores_.BanLeaders(former, options_.leader_ban);
}

std::optional<Order> SchedulerCore::Continue(const RegionReport& region, Duration now) {
  const auto running = operators_.find(region.region().id());
  if (running == operators_.end()) return std::nullopt;
  const Operator& plan = running->second.plan;
  const Step step = NextStep(plan, region);
  const bool is_finished = step.kind == Step::Kind::kDone;
  const bool is_banned = running->second.can_wait && stores_.IsBanned(stores_.Get(plan.leader));
  if (is_finished || step.kind == Step::Kind::kObsolete || is_banned ||
      !CanContinue(region, plan)) {
    End(region.region().id(), is_finished, now);
    return std::nullopt;
  }
  if (step.kind == Step::Kind::kWait) return std::nullopt;
  return step.order;
}

bool SchedulerCore::CanContinue(const RegionReport& region, const Operator& plan) const {
  const auto answers = [&](const metapb::Peer& peer) {
    return stores_.IsConnected(stores_.Get(peer.store_id()));
  };
  // The next leader may have fallen sick. Each attempt to transfer the leadership holds up writes.
  const StoreInfo& next_leader = stores_.Get(plan.leader);
  if (next_leader.health.is_stalled || (plan.add.store_id() == 0 && next_leader.stats.is_busy()))
    return false;
  if (plan.add.store_id() != 0 && !answers(plan.add)) return false;
  // A dead store may have come back, and its peer may be needed now.
  if (plan.add.store_id() == 0 && plan.remove.store_id() != 0) return false;
  // If the peer that should be removed fails, the leader would refuse to add another one first.
  const auto& peers = region.region().peers();
  return std::all_of(peers.begin(), peers.end(), answers);
}

std::optional<Order> SchedulerCore::Begin(const RegionReport& region, Duration now) {
  size_t operators_max = options_.operators_per_store_max;
  std::optional<Operator> plan = RepairRegion(region, options_.replicas, stores_);
  bool can_wait = false;
  if (!plan && IsHealthy(region, stores_)) {
    operators_max /= 2;
    plan = ContinueToMove(region);
    if (!plan) plan = LeaveFullStore(region, stores_);
    if (!plan) plan = ContinueToScatter(region);
    can_wait = !plan;  // The other plans can wait until a ban ends.
    const auto unless_banned = [this](const std::optional<Operator>& wish) {
      return wish && stores_.IsBanned(stores_.Get(wish->leader)) ? std::nullopt : wish;
    };
    std::optional<MergeAdvice> merge;
    if (!plan && options_.merge_policy) merge = options_.merge_policy(*this, region, ids_, now);
    std::optional<Placement> placement;
    if (!plan && options_.load_policy) placement = options_.load_policy(*this, region, now);
    if (placement) {
      plan = unless_banned(placement->move);
      if (!plan) return placement->split;
    } else if (merge) {
      plan = unless_banned(merge->move);
      if (!plan) return merge->order;
    }
    if (!plan) {
      plan = unless_banned(BalanceRegion(region, stores_));
      // The region would have to leave that store again.
      if (plan && WouldBecomeFull(stores_.Get(plan->add.store_id()), region)) plan.reset();
    }
    if (!plan) plan = unless_banned(BalanceLeader(region, stores_));
  }
  if (plan && stores_.Get(plan->leader).health.is_stalled) return std::nullopt;
  if (!plan || !HasCapacity(region, *plan, operators_max)) return std::nullopt;
  if (plan->add.store_id() != 0) {
    const std::optional<uint64_t> id = ids_.Take();
    if (!id) return std::nullopt;
    plan->add.set_id(*id);
  }
  const Step first = NextStep(*plan, region);
  if (first.kind != Step::Kind::kOrder) return std::nullopt;
  operators_[region.region().id()] = {
      .plan = *plan, .leader = region.leader().store_id(), .began = now, .can_wait = can_wait};
  stores_.Count(region, &*plan);
  return first.order;
}

std::optional<Operator> SchedulerCore::ContinueToMove(const RegionReport& region) {
  const auto move = moves_.find(region.region().id());
  if (move == moves_.end()) return std::nullopt;
  std::optional<Operator> plan = PlanRequestedMove(move->second, region, stores_);
  if (!plan) moves_.erase(move);
  return plan;
}

std::optional<Operator> SchedulerCore::ContinueToScatter(const RegionReport& region) {
  const auto stores = scattered_.find(region.region().id());
  if (stores == scattered_.end()) return std::nullopt;
  std::optional<Operator> plan = MoveTowards(stores->second, region, stores_);
  if (!plan) scattered_.erase(stores);
  return plan;
}

bool SchedulerCore::HasCapacity(const RegionReport& region, const Operator& plan,
                                size_t operators_max) const {
  for (const StoreId store : {region.leader().store_id(), plan.add.store_id()}) {
    const auto involved = std::count_if(operators_.begin(), operators_.end(), [&](const auto& one) {
      return one.second.leader == store || one.second.plan.add.store_id() == store;
    });
    if (store != 0 && static_cast<size_t>(involved) >= operators_max) return false;
  }
  return true;
}

void SchedulerCore::End(RegionId region, bool is_finished, Duration now) {
  const auto running = operators_.find(region);
  if (running == operators_.end()) return;
  ended_operators_.Add({.region = region,
                        .plan = running->second.plan,
                        .leader = running->second.leader,
                        .began = running->second.began,
                        .ended = now,
                        .is_finished = is_finished});
  operators_.erase(running);
}

void SchedulerCore::EndLateOperators(Duration now) {
  for (auto next = operators_.begin(); next != operators_.end();) {
    const auto running = next++;
    if (now <= running->second.began + options_.operator_time_max) continue;
    const RegionReport& region = *regions_.Find(running->first);
    End(running->first, /*is_finished=*/false, now);
    stores_.Count(region, nullptr);
  }
}

bool SchedulerCore::KnowsMostRegions() {
  if (knows_most_regions_) return true;
  uint64_t peers = 0;
  uint64_t known = 0;
  for (const auto& [id, store] : stores_.stores()) {
    if (!stores_.IsConnected(store)) continue;
    if (store.stats.store_id() == 0) return false;  // It has not reported yet.
    peers += store.stats.region_count();
    known += store.peers;
  }
  knows_most_regions_ = known * 10 >= peers * 8;
  return knows_most_regions_;
}

}  // namespace tinykv::scheduler
