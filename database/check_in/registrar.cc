#include "database/check_in/registrar.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "common/base/log.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "database/check_in/orphans.h"
#include "database/health/symptoms.h"
#include "database/history/deleted_ranges.h"
#include "database/recovery/rebuild.h"
#include "database/upgrades/release.h"
#include "stage3-multiraft/scheduler/cluster_summary.h"

namespace tinykv::control {
namespace {

using scheduler::Answer;
using scheduler::Leadership;

constexpr Duration kJudgeInterval = std::chrono::milliseconds(500);
// A new process gives out no timestamps for this time, in which running stores check in. Those that
// start later do so before they serve. A longer wait would end TinySQL.
constexpr Duration kTimestampWait = std::chrono::milliseconds(1500);
// It gives out no ids until it has heard most stores, or after this time, any store. Timestamps
// wait as long if the servers that it has heard disagree about the date.
constexpr Duration kStartWait = std::chrono::seconds(10);
// A memento is about a second old. These margins cover what was given out since.
constexpr uint64_t kIdMargin = 10'000;
constexpr uint64_t kTimestampMarginMs = 5'000;

// Larger numbers in a request are nonsense.
constexpr uint64_t kIdMax = uint64_t{1} << 62;
constexpr size_t kStoresMax = 1000;
constexpr size_t kRequestBytesMax = 1 << 20;
constexpr uint32_t kNewIdsMax = 200'000;

absl::Status CheckRequest(const carepb::CheckInRequest& request, const Roster& roster) {
  const carepb::Memento& memento = request.record().memento();
  const auto unix_ms = static_cast<uint64_t>(request.unix_ms());
  if (request.store_id() == 0 || std::max(request.id_max(), memento.id_bound()) > kIdMax ||
      std::max(unix_ms, memento.timestamp_bound_ms()) > kUnixMillisMax ||
      request.ByteSizeLong() > kRequestBytesMax) {
    return InvalidArgument("the check-in of store ", request.store_id(), " is malformed");
  }
  const auto& known = roster.record().counts();
  const auto is_new = [&](const auto& count) { return !known.contains(count.first); };
  const size_t added = std::count_if(memento.counts().begin(), memento.counts().end(), is_new) +
                       (known.contains(request.store_id()) ? 0 : 1);
  if (known.size() + added <= kStoresMax) return absl::OkStatus();
  return ResourceExhausted("the cluster already has ", kStoresMax, " stores");
}

bool WasRemoved(Leadership& leadership, StoreId store) {
  return leadership.core().stores().Get(store).record.state() == metapb::Tombstone;
}

// Removes a store for good. The caller must save `writes`.
void RemoveStore(Leadership& leadership, StoreId store, WriteSet& writes) {
  if (store == 0) return;
  metapb::Store record = leadership.core().stores().Get(store).record;
  record.set_id(store);
  record.set_state(metapb::Tombstone);
  leadership.core().SetStore(record, leadership.now());
  scheduler::SaveStore(record, writes);
}

// Returns whether a region has a peer on the store `gone`, or lacks a voter that `heir` could be.
bool LacksCopies(const scheduler::SchedulerCore& core, StoreId gone, StoreId heir) {
  const scheduler::RegionTree& regions = core.regions();
  const auto lacks = [&](const scheduler::RegionReport* region) {
    size_t voters = 0;
    for (const metapb::Peer& peer : region->region().peers()) {
      if (peer.store_id() == gone) return true;
      if (peer.is_learner() || scheduler::IsPending(*region, peer.id())) continue;
      voters += peer.store_id() == heir ? core.replicas() : 1;
    }
    return voters < core.replicas();
  };
  return !regions.IsComplete() || std::ranges::any_of(regions.Scan("", "", regions.size()), lacks);
}

// Returns whether a store has the address of an older one, whose copies are not all replaced yet.
bool AwaitsCopies(Leadership& leadership, const carepb::CheckInRequest& heir) {
  return std::ranges::any_of(leadership.core().stores().stores(), [&](const auto& entry) {
    const StoreId id = entry.first;
    return id < heir.store_id() && entry.second.record.address() == heir.address() &&
           !WasRemoved(leadership, id) && LacksCopies(leadership.core(), id, heir.store_id());
  });
}

// Records a break in the history of `keys`, or of all keys if there are none. The caller must save
// `writes`.
void BreakHistory(Leadership& leadership,
                  const google::protobuf::RepeatedPtrField<metapb::Region>& keys,
                  rangepb::DeletedRange::Cause cause, uint64_t timestamp, WriteSet& writes) {
  scheduler::Records& records = leadership.records();
  const auto known = ranges::ParseDeletions(records.deleted_ranges);
  rangepb::DeletedRanges all = known.value_or(rangepb::DeletedRanges());
  const auto add = [&](rangepb::DeletedRange range) {
    range.set_cause(cause);
    range.set_timestamp(timestamp);
    ranges::AddDeletion(all, range, records.safe_point);
  };
  // A break of all keys also replaces a damaged record.
  if (keys.empty() || !known.ok()) add(ranges::RangeOf("", ""));
  for (const metapb::Region& one : keys) add(ranges::RangeOf(one.start_key(), one.end_key()));
  records.deleted_ranges = all.SerializeAsString();
  writes.Put(ColumnFamily::kDefault, scheduler::kDeletedRangesKey, records.deleted_ranges);
}

// Raises the records above what a store knows, saves them with `writes`, and ends the leadership.
asio::awaitable<absl::Status> RaiseRecords(Leadership& leadership,
                                           const carepb::CheckInRequest& request, WriteSet writes) {
  const carepb::Memento& memento = request.record().memento();
  const uint64_t ids =
      std::max({leadership.id_bound(), memento.id_bound(), request.id_max()}) + kIdMargin;
  const uint64_t unix_ms = std::max<uint64_t>(leadership.timestamp_bound_ms(),
                                              memento.timestamp_bound_ms() + kTimestampMarginMs);
  scheduler::SaveNumber(scheduler::kIdBoundKey, ids, writes);
  scheduler::SaveNumber(scheduler::kTimestampBoundKey, unix_ms, writes);
  // The stores do not remember the breaks, and the lost records may have had any.
  BreakHistory(leadership, {}, rangepb::DeletedRange::SchedulerLoss, unix_ms << kLogicalBits,
               writes);
  leadership.End();  // So no later write of it lowers the records again.
  kvrpcpb::Context context;
  context.set_term(leadership.term());
  TKV_CO_RETURN_IF_ERROR(co_await leadership.storage().Write(context, std::move(writes)));
  log::Warning(
      "the scheduler's data was an old copy, or new; it continues after what a store remembers",
      {{"store", request.store_id()}, {"next_id", ids}});
  co_return Unavailable("the scheduler has renewed its records; try again");
}

}  // namespace

void Registrar::Start(scheduler::Scheduler& scheduler) {
  scheduler_ = &scheduler;
  started_ = clock_.Now();
  StartCoroutine(AsioExecutor(actor_), Work(), [](const std::exception_ptr& error) {
    if (error != nullptr) std::rethrow_exception(error);
  });
}

absl::Status Registrar::CheckRecords(Leadership& leadership, bool for_ids) {
  const Roster& roster = RosterOf(leadership);
  if (NeedsRecovery(leadership)) {
    return Unavailable(
        "the scheduler is new, but the stores have data; run tinykv-ctl recover scheduler");
  }
  const bool is_young = clock_.Now() - started_ < kStartWait;
  const bool has_just_begun = is_young && clock_.Now() - leadership.began() < kTimestampWait;
  if (roster.record().counts().empty()) {
    // The scheduler is new, or its stores make no check-ins. A new one may replace a lost one.
    const bool is_new = options_.has_stores && leadership.records().first_store == 0;
    if (!is_new || !has_just_begun) return absl::OkStatus();
    return Unavailable("the scheduler is new, and waits for its stores");
  }
  const auto has_reported = [](const auto& entry) { return entry.second.stats.store_id() != 0; };
  has_heard_ =
      has_heard_ || roster.HasHeardMost() ||
      (!is_young && std::ranges::any_of(leadership.core().stores().stores(), has_reported));
  const bool doubts_date = is_young && clock_.IsDisputed();
  if (has_heard_ || (!for_ids && !has_just_begun && !doubts_date)) return absl::OkStatus();
  return Unavailable("the scheduler waits for its stores; start those that have data first");
}

Answer<carepb::CheckInResponse> Registrar::CheckIn(const carepb::CheckInRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto held, LeadershipFor(request.header()));
  Leadership& leadership = *held;
  Roster& roster = RosterOf(leadership);
  TKV_CO_RETURN_IF_ERROR(CheckRequest(request, roster));
  carepb::CheckInResponse response;
  if (const absl::Status old = CheckRelease(request); !old.ok()) {
    log::Warning("refused a store", {{"error", old}});
    response.set_refusal(std::string(MessageOf(old)));
    co_return response;
  }
  if (request.has_regions()) store_with_data_ = request.store_id();
  const carepb::Memento& memento = request.record().memento();
  const bool knows_more = KnowsMore(request, leadership);
  if (knows_more && !inherited_) inherited_.emplace();
  WriteSet writes;
  const bool inherits = Inherit(leadership, memento, writes);
  for (const StoreId removed : memento.removed_stores()) {
    if (!WasRemoved(leadership, removed)) RemoveStore(leadership, removed, writes);
    roster.Remove(removed);
  }
  if (knows_more) co_return co_await RaiseRecords(leadership, request, std::move(writes));
  if (inherits) inherited_ = memento;

  if (!WasRemoved(leadership, request.store_id())) {
    response = roster.CheckIn(request, clock_.Now(), clock_.UnixMillis());
    is_saved_ = false;
    knows_counts_ = knows_counts_ || roster.HasHeardMost() || clock_.Now() - started_ >= kStartWait;
    response.set_is_in_doubt(!knows_counts_);
    response.set_awaits_copies(AwaitsCopies(leadership, request));
    const metapb::Store& record = leadership.core().stores().Get(request.store_id()).record;
    response.set_is_offline(record.state() == metapb::Offline);
    for (const carepb::Orphan& orphan : request.orphans()) {
      if (const auto answer = AnswerOrphan(orphan, leadership.core().regions()))
        *response.add_orphans() = *answer;
    }
  } else if (request.has_regions()) {
    response.set_refusal(Concat("store ", request.store_id(),
                                " was removed from the cluster, so its data is out of date; "
                                "move its directory aside, and start it again as a new store"));
  } else {
    response.set_is_in_doubt(true);  // So it takes no peer. Its reporter says that it was removed.
  }
  if (CheckRecords(leadership, /*for_ids=*/false).ok())
    *response.mutable_memento() = MementoOf(leadership);
  if (!writes.empty()) TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(writes)));
  co_return response;
}

Answer<carepb::ExamineResponse> Registrar::Examine(const carepb::ExamineRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto held, LeadershipFor(request.header()));
  Leadership& leadership = *held;
  carepb::ExamineResponse response;
  for (auto& [id, problem] : Judge(leadership)) *response.add_problems() = std::move(problem);
  for (const carepb::CheckInRequest* present : RosterOf(leadership).Present(clock_.Now())) {
    metapb::Store& store = *response.add_stores();
    store.set_id(present->store_id());
    store.set_address(present->address());
  }
  response.set_needs_recovery(NeedsRecovery(leadership));
  response.set_newest_old_copy(RosterOf(leadership).NewestOldCopy());
  const scheduler::SchedulerCore& core = leadership.core();
  response.set_unavailable_regions(scheduler::Summarize(core, clock_.Now()).all.unavailable);
  for (const auto* report : core.regions().Scan("", "", core.regions().size())) {
    response.set_version_max(
        std::max(response.version_max(), report->region().region_epoch().version()));
  }
  *response.mutable_level() = RosterOf(leadership).record().level();
  if (response.level().active() >= kFormatLevelMax) co_return response;
  if (options_.format_level_max < kFormatLevelMax)
    response.add_level_waits_for("the setting scheduler.format_level_max");
  for (const auto& [name, level] : LevelsOf(leadership)) {
    if (level.supported < kFormatLevelMax) response.add_level_waits_for(name);
  }
  co_return response;
}

Answer<carepb::RecoverResponse> Registrar::Recover(const carepb::RecoverRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto held, LeadershipFor(request.header()));
  Leadership& leadership = *held;
  if (request.ids() > kNewIdsMax || std::cmp_greater(request.lost_stores_size(), kStoresMax) ||
      request.rebuilt_size() > kRebuiltRangesMax) {
    co_return InvalidArgument("a recovery can have at most ", kNewIdsMax, " ids, ", kStoresMax,
                              " stores and ", kRebuiltRangesMax, " ranges");
  }
  for (const carepb::CheckInRequest* present : RosterOf(leadership).Present(clock_.Now())) {
    if (std::ranges::count(request.lost_stores(), present->store_id()) == 0) continue;
    co_return FailedPrecondition("store ", present->store_id(),
                                 " has just checked in; stop it, and wait 5 s");
  }
  // An earlier request may have made the same changes without saving them yet. So save them anyway.
  WriteSet writes;
  StoreId& first_store = leadership.records().first_store;
  if (request.adopts_stores() && NeedsRecovery(leadership)) first_store = store_with_data_;
  scheduler::SaveNumber(scheduler::kFirstStoreKey, first_store, writes);
  for (const StoreId lost : request.lost_stores()) {
    RemoveStore(leadership, lost, writes);
    RosterOf(leadership).Remove(lost);  // The ids below must not wait for this store.
  }
  TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(writes)));
  carepb::RecoverResponse response;
  for (uint32_t i = 0; i < request.ids(); ++i) {
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t id, co_await leadership.NewId());
    response.add_ids(id);
  }
  if (request.ids() == 0) co_return response;
  // The new regions cannot begin without the ids, so their leaders will learn of this break.
  TKV_CO_ASSIGN_OR_RETURN(const auto now, co_await leadership.timestamps().Take(1));
  WriteSet breaks;
  BreakHistory(leadership, request.rebuilt(), rangepb::DeletedRange::Recovery, ToNumber(now),
               breaks);
  TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(breaks)));
  co_return response;
}

std::vector<carepb::Problem> Registrar::Problems() {
  std::vector<carepb::Problem> problems;
  if (scheduler_->leadership() == nullptr) return problems;
  problems.reserve(logged_.size());
  for (const auto& [store, problem] : logged_) problems.push_back(problem);
  return problems;
}

absl::StatusOr<std::shared_ptr<Leadership>> Registrar::LeadershipFor(
    const schedulerpb::RequestHeader& header) {
  TKV_RETURN_IF_ERROR(scheduler_->CheckCluster(header));
  const std::shared_ptr<Leadership>& leadership = scheduler_->leadership();
  if (leadership != nullptr && !leadership->is_over()) return leadership;
  return Unavailable("this scheduler is not the leader");
}

Roster& Registrar::RosterOf(Leadership& leadership) {
  if (!roster_ || roster_since_ != leadership.began()) {
    carepb::RosterRecord record;
    if (!record.ParseFromString(leadership.records().roster)) {
      log::Error("the scheduler's record of check-ins is damaged, and begins again");
      record.Clear();
    }
    roster_since_ = leadership.began();
    ++source_;
    roster_.emplace(std::move(record), clock_.Now());
    needs_first_level_ = options_.has_stores ? roster_->record().counts().empty()
                                             : leadership.records().timestamp_bound_ms == 0;
    // The process may be paused before its first judgement.
    for (const auto& [id, store] : leadership.core().stores().stores()) {
      leadership.core().SetHealth(id, {.may_be_alive = true});
    }
  }
  if (needs_first_level_ && options_.has_directory) ChooseFirstLevel(leadership);
  PublishLevel(leadership);
  return *roster_;
}

void Registrar::PublishLevel(Leadership& leadership) {
  const carepb::FormatLevel& level = roster_->record().level();
  uint32_t& needed = leadership.records().format_level;
  needed = std::max(needed, level.announced());
  announced_level_ = std::max(level.announced(), 1U);
  active_level_ = std::max(level.active(), 1U);
}

void Registrar::ChooseFirstLevel(Leadership& leadership) {
  if (options_.has_stores && leadership.records().first_store == 0) return;
  needs_first_level_ = false;
  if (store_with_data_ != 0) return;  // Only the scheduler is new, and the stores know the level.
  uint32_t number = std::min(options_.format_level_max, kFormatLevelMax);
  // A student's store supports no level, and neither does one of TinyKV in Go.
  for (const auto& [id, store] : leadership.core().stores().stores()) {
    number = std::min(number, store.record.format_level_max());
  }
  carepb::FormatLevel level;
  level.set_announced(number);
  level.set_active(number);
  roster_->SetLevel(level);
  is_saved_ = false;
}

bool Registrar::NeedsRecovery(Leadership& leadership) {
  return store_with_data_ != 0 && leadership.records().first_store == 0;
}

bool Registrar::KnowsMore(const carepb::CheckInRequest& request, Leadership& leadership) {
  if (request.id_max() >= std::max(leadership.id_bound(), scheduler::IdRange::kFirst)) return true;
  const carepb::Memento& memento = request.record().memento();
  const scheduler::Records& first = leadership.records();
  return memento.source() != source_ &&
         (memento.id_bound() > first.id_bound ||
          std::cmp_greater(memento.timestamp_bound_ms(), first.timestamp_bound_ms));
}

bool Registrar::Inherit(Leadership& leadership, const carepb::Memento& memento, WriteSet& writes) {
  const bool is_own = memento.source() >> 32 == source_ >> 32;
  if (!inherited_ || is_own || memento.timestamp_bound_ms() <= inherited_->timestamp_bound_ms())
    return false;
  if (memento.replicas() != inherited_->replicas() && memento.replicas() > 0) {
    leadership.core().SetReplicas(memento.replicas());
    scheduler::SaveNumber(scheduler::kReplicasKey, memento.replicas(), writes);
  }
  uint64_t& safe_point = leadership.records().safe_point;
  safe_point = std::max(safe_point, memento.safe_point());
  scheduler::SaveNumber(scheduler::kSafePointKey, safe_point, writes);
  return true;
}

carepb::Memento Registrar::MementoOf(Leadership& leadership) {
  const carepb::RosterRecord& roster = RosterOf(leadership).record();
  carepb::Memento memento;
  memento.set_source(source_);
  memento.set_id_bound(leadership.id_bound());
  memento.set_timestamp_bound_ms(leadership.timestamp_bound_ms());
  memento.set_safe_point(leadership.records().safe_point);
  memento.set_replicas(static_cast<uint32_t>(leadership.core().replicas()));
  for (const auto& [id, store] : leadership.core().stores().stores()) {
    if (WasRemoved(leadership, id)) memento.add_removed_stores(id);
  }
  *memento.mutable_level() = roster.level();
  *memento.mutable_counts() = roster.counts();
  return memento;
}

ServerLevels Registrar::LevelsOf(Leadership& leadership) {
  ServerLevels levels = members_;
  if (members_.empty()) levels["the members of the scheduler"] = {};
  // Until then, a rebuilt scheduler may not know all stores.
  if (options_.has_stores && leadership.core().regions().size() == 0) {
    levels["the first report of a region"] = {};
  }
  for (const auto& [id, store] : leadership.core().stores().stores()) {
    if (WasRemoved(leadership, id)) continue;
    levels[Concat("store ", id)] = RosterOf(leadership).LevelOf(id, clock_.Now());
  }
  return levels;
}

std::map<StoreId, carepb::Problem> Registrar::Judge(Leadership& leadership) {
  Roster& roster = RosterOf(leadership);
  std::map<StoreId, carepb::Problem> problems;
  const auto add = [&](const Finding& finding) {
    problems[finding.server.id] = ProblemOf(finding);
    if (logged_[finding.server.id].remedy() == finding.Advice()) return;
    log::Warning("a server has a problem", {{"problem", finding.problem},
                                            {"remedy", finding.Advice()},
                                            {"cause", finding.rule().name}});
  };
  if (NeedsRecovery(leadership))
    add(MakeFinding(Cause::kNewScheduler, {}, "the scheduler is new, but the stores have data"));
  const scheduler::StoreTable& stores = leadership.core().stores();
  roster.CountSilence(stores, clock_.Now());
  for (const auto& [id, store] : stores.stores()) {
    if (WasRemoved(leadership, id)) roster.Remove(id);
    auto [health, finding, heir] = roster.Judge(store, clock_.Now());
    health.may_be_alive = roster.SilenceOf(id) <= stores.limits().down_time_max;
    // The roster has no opinion of a store that makes no check-ins.
    if (roster.SilenceOf(id) > stores.limits().silence_max) health.is_stalled = true;
    leadership.core().SetHealth(id, health);
    if (!finding.problem.empty()) add(finding);
  }
  logged_ = problems;
  return problems;
}

asio::awaitable<void> Registrar::SaveRoster(Leadership& leadership) {
  carepb::RosterRecord record = RosterOf(leadership).record();
  const carepb::FormatLevel before = record.level();
  const carepb::FormatLevel level =
      NextLevel(before, LevelsOf(leadership), options_.format_level_max);
  const bool rises = level.announced() > before.announced() || level.active() > before.active();
  if (rises || !std::exchange(is_saved_, true)) {
    // Older stores are refused at once, but the others learn the level only when it is saved.
    leadership.records().format_level = level.announced();
    *record.mutable_level() = level;
    WriteSet writes;
    writes.Put(ColumnFamily::kDefault, scheduler::kRosterKey, record.SerializeAsString());
    const absl::Status status = co_await leadership.Save(std::move(writes));
    if (!status.ok() || leadership.is_over()) co_return;
    RosterOf(leadership).SetLevel(level);
    PublishLevel(leadership);
  }
  if (level.active() > std::max(before.active(), 1U))
    log::Info("the format level has risen", {{"level", level.active()}});
}

asio::awaitable<void> Registrar::RemoveObsoleteStores(Leadership& leadership) {
  WriteSet writes;
  for (const auto& [id, store] : leadership.core().stores().stores()) {
    if (!store.health.is_lost || WasRemoved(leadership, id)) continue;
    const StoreId heir = RosterOf(leadership).Judge(store, clock_.Now()).heir;
    if (heir == 0 || LacksCopies(leadership.core(), id, heir)) continue;
    log::Warning("removed a store, because another one has its address and its copies",
                 {{"store", id}, {"successor", heir}});
    RemoveStore(leadership, id, writes);
  }
  // An error ends the leadership, and the next leader finds the same stores.
  if (!writes.empty()) (co_await leadership.Save(std::move(writes))).IgnoreError();
}

asio::awaitable<void> Registrar::Work() {
  while (true) {
    co_await SleepFor(actor_, kJudgeInterval);
    const std::shared_ptr<Leadership> leadership = scheduler_->leadership();
    if (leadership == nullptr || leadership->is_over()) continue;
    Judge(*leadership);
    co_await RemoveObsoleteStores(*leadership);
    if (leadership->is_over()) continue;
    co_await SaveRoster(*leadership);
  }
}

}  // namespace tinykv::control
