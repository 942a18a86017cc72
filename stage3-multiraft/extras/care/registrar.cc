// Registrar is the SchedulerCare of the product. It answers check-ins with a Roster, and checks the
// scheduler's own records against the mementos of the stores.
//
// Each leadership begins at the bounds that all earlier ones have saved. So if a store remembers a
// higher bound of another leadership, the records are an old copy, or were lost. The registrar then
// raises them, and begins a new leadership. A new process waits for the mementos.
#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "common/base/log.h"
#include "stage3-multiraft/extras/care/roster.h"
#include "stage3-multiraft/scheduler/cluster_summary.h"
#include "stage3-multiraft/server/call_runner.h"
#include "stage3-multiraft/server/care.h"

namespace tinykv::care {
namespace {

using scheduler::Answer;
using scheduler::Leadership;

constexpr Duration kJudgeInterval = std::chrono::milliseconds(500);
// A new process gives out no timestamps for this time, in which running stores check in. Those that
// start later do so before they serve. A longer wait would end TinySQL.
constexpr Duration kTimestampWait = std::chrono::milliseconds(1500);
// It gives out no ids until it has heard most stores, or after this time, any store.
constexpr Duration kStartWait = std::chrono::seconds(10);
// A memento is about a second old. These margins cover what was given out since.
constexpr uint64_t kIdMargin = 10'000;
constexpr uint64_t kTimestampMarginMs = 5'000;

// Larger numbers in a request are nonsense.
constexpr uint64_t kIdMax = uint64_t{1} << 62;
constexpr uint64_t kUnixMillisMax = uint64_t{1} << 45;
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
  if (known.size() < kStoresMax || known.contains(request.store_id())) return absl::OkStatus();
  return ResourceExhausted("the cluster already has ", kStoresMax, " stores");
}

bool WasRemoved(Leadership& leadership, StoreId store) {
  return leadership.core().stores().Get(store).record.state() == metapb::Tombstone;
}

// Removes stores for good. The caller must save `writes`.
template <typename Ids>
void RemoveStores(Leadership& leadership, const Ids& stores, WriteSet& writes) {
  for (const StoreId id : stores) {
    if (id == 0 || WasRemoved(leadership, id)) continue;
    metapb::Store record = leadership.core().stores().Get(id).record;
    record.set_id(id);
    record.set_state(metapb::Tombstone);
    leadership.core().SetStore(record, leadership.now());
    scheduler::SaveStore(record, writes);
  }
}

// Raises the records above what a store knows, and ends the leadership.
asio::awaitable<absl::Status> RaiseRecords(Leadership& leadership,
                                           const carepb::CheckInRequest& request) {
  const carepb::Memento& memento = request.record().memento();
  const uint64_t ids =
      std::max({leadership.id_bound(), memento.id_bound(), request.id_max()}) + kIdMargin;
  const uint64_t unix_ms = std::max<uint64_t>(leadership.timestamp_bound_ms(),
                                              memento.timestamp_bound_ms() + kTimestampMarginMs);
  WriteSet writes;
  scheduler::SaveNumber(scheduler::kIdBoundKey, ids, writes);
  scheduler::SaveNumber(scheduler::kTimestampBoundKey, unix_ms, writes);
  leadership.End();  // So no later write of it lowers the records again.
  kvrpcpb::Context context;
  context.set_term(leadership.term());
  TKV_CO_RETURN_IF_ERROR(co_await leadership.storage().Write(context, std::move(writes)));
  log::Warning(
      "the scheduler's data was an old copy, or new; it continues after what a store remembers",
      {{"store", request.store_id()}, {"next_id", ids}});
  co_return Unavailable("the scheduler has renewed its records; try again");
}

class Registrar final : public SchedulerCare {
 public:
  Registrar(Executor& actor, const Clock& clock, uint64_t seed)
      : actor_(actor), clock_(clock), source_(seed << 32) {}

  void Start(scheduler::Scheduler& scheduler, CallRunner& runner, Server& server,
             Metrics& metrics) override {
    scheduler_ = &scheduler;
    server.AddRpc({"/carepb.Care/CheckIn", Role::kStore, AtLeader(runner, &Registrar::CheckIn)});
    server.AddRpc({"/carepb.Care/Examine", Role::kRead, AtLeader(runner, &Registrar::Examine)});
    server.AddRpc({"/carepb.Care/Recover", Role::kAdmin, AtLeader(runner, &Registrar::Recover)});
    collector_ = metrics.AddCollector([this](MetricSink& sink) {
      sink.Gauge(
          "tinykv_scheduler_problems",
          "Problems of servers that the leading scheduler knows; tinykv-ctl doctor names them.",
          static_cast<double>(problems_.load()));
    });
    asio::co_spawn(runner.actor(), Work(), asio::detached);
  }

  absl::Status CheckRecords(Leadership& leadership, bool for_ids) override {
    if (NeedsRecovery(leadership)) {
      return Unavailable(
          "the scheduler is new, but the stores have data; run tinykv-ctl recover scheduler");
    }
    const Roster& roster = RosterOf(leadership);
    const bool is_young = clock_.Now() - started_ < kStartWait;
    const auto has_reported = [](const auto& entry) { return entry.second.stats.store_id() != 0; };
    has_heard_ =
        has_heard_ || roster.HasHeardMost() ||
        (!is_young && std::ranges::any_of(leadership.core().stores().stores(), has_reported));
    const bool may_wait =
        for_ids || (is_young && clock_.Now() - leadership.began() < kTimestampWait);
    if (has_heard_ || !may_wait) return absl::OkStatus();
    return Unavailable("the scheduler waits for its stores; start those that have data first");
  }

 private:
  template <typename Request, typename Response>
  using Call = Answer<Response> (Registrar::*)(Leadership&, const Request&);

  template <typename Request, typename Response>
  Rpc::Unary AtLeader(CallRunner& runner, Call<Request, Response> call) {
    return runner.Unary<Request, Response>(
        [this, call](const Request& request) { return Serve(call, request); });
  }

  template <typename Request, typename Response>
  Answer<Response> Serve(Call<Request, Response> call, const Request& request) {
    TKV_CO_RETURN_IF_ERROR(scheduler_->CheckCluster(request.header()));
    const std::shared_ptr<Leadership> leadership = scheduler_->leadership();
    if (leadership == nullptr || leadership->is_over())
      co_return Unavailable("this scheduler is not the leader");
    co_return co_await (this->*call)(*leadership, request);
  }

  // The result is valid until the caller waits.
  Roster& RosterOf(Leadership& leadership) {
    if (roster_ && roster_since_ == leadership.began()) return *roster_;
    carepb::RosterRecord record;
    if (!record.ParseFromString(leadership.records().roster)) {
      log::Error("the scheduler's record of check-ins is damaged, and begins again");
      record.Clear();
    }
    roster_since_ = leadership.began();
    ++source_;
    return roster_.emplace(std::move(record), clock_.Now());
  }

  bool NeedsRecovery(Leadership& leadership) const {
    return store_with_data_ != 0 && leadership.records().first_store == 0;
  }

  bool KnowsMore(const carepb::CheckInRequest& request, Leadership& leadership) const {
    if (request.id_max() >= std::max(leadership.id_bound(), scheduler::IdRange::kFirst))
      return true;
    const carepb::Memento& memento = request.record().memento();
    const scheduler::Records& first = leadership.records();
    return memento.source() != source_ &&
           (memento.id_bound() > first.id_bound ||
            std::cmp_greater(memento.timestamp_bound_ms(), first.timestamp_bound_ms));
  }

  // Takes over the settings of a former scheduler. The caller must save `writes`.
  void Inherit(Leadership& leadership, const carepb::Memento& memento, WriteSet& writes) {
    const bool is_own = memento.source() >> 32 == source_ >> 32;
    if (!inherited_ || is_own || memento.timestamp_bound_ms() <= inherited_->timestamp_bound_ms())
      return;
    if (memento.replicas() != inherited_->replicas() && memento.replicas() > 0) {
      leadership.core().SetReplicas(memento.replicas());
      scheduler::SaveNumber(scheduler::kReplicasKey, memento.replicas(), writes);
    }
    uint64_t& safe_point = leadership.records().safe_point;
    safe_point = std::max(safe_point, memento.safe_point());
    scheduler::SaveNumber(scheduler::kSafePointKey, safe_point, writes);
    inherited_ = memento;
  }

  carepb::Memento MementoOf(Leadership& leadership) const {
    carepb::Memento memento;
    memento.set_source(source_);
    memento.set_id_bound(leadership.id_bound());
    memento.set_timestamp_bound_ms(leadership.timestamp_bound_ms());
    memento.set_safe_point(leadership.records().safe_point);
    memento.set_replicas(static_cast<uint32_t>(leadership.core().replicas()));
    for (const auto& [id, store] : leadership.core().stores().stores()) {
      if (WasRemoved(leadership, id)) memento.add_removed_stores(id);
    }
    return memento;
  }

  Answer<carepb::CheckInResponse> CheckIn(Leadership& leadership,
                                          const carepb::CheckInRequest& request) {
    Roster& roster = RosterOf(leadership);
    TKV_CO_RETURN_IF_ERROR(CheckRequest(request, roster));
    if (request.has_regions()) store_with_data_ = request.store_id();
    if (KnowsMore(request, leadership)) {
      if (!inherited_) inherited_.emplace();
      co_return co_await RaiseRecords(leadership, request);
    }
    WriteSet writes;
    Inherit(leadership, request.record().memento(), writes);
    RemoveStores(leadership, request.record().memento().removed_stores(), writes);
    carepb::CheckInResponse response;
    if (!WasRemoved(leadership, request.store_id())) {
      response = roster.CheckIn(request, clock_.Now(), clock_.UnixMillis());
      is_saved_ = false;
    } else if (request.has_regions()) {
      response.set_refusal(Concat("store ", request.store_id(),
                                  " was removed from the cluster, so its data is out of date; "
                                  "start it with an empty directory"));
    }
    if (CheckRecords(leadership, /*for_ids=*/false).ok())
      *response.mutable_memento() = MementoOf(leadership);
    if (!writes.empty()) TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(writes)));
    co_return response;
  }

  Answer<carepb::ExamineResponse> Examine(Leadership& leadership, const carepb::ExamineRequest&) {
    carepb::ExamineResponse response;
    for (auto& [id, problem] : Judge(leadership)) *response.add_problems() = std::move(problem);
    for (const carepb::CheckInRequest* present : RosterOf(leadership).Present(clock_.Now())) {
      metapb::Store& store = *response.add_stores();
      store.set_id(present->store_id());
      store.set_address(present->address());
    }
    response.set_needs_recovery(NeedsRecovery(leadership));
    const scheduler::SchedulerCore& core = leadership.core();
    response.set_unavailable_regions(scheduler::Summarize(core, clock_.Now()).all.unavailable);
    for (const auto* report : core.regions().Scan("", "", core.regions().size())) {
      response.set_version_max(
          std::max(response.version_max(), report->region().region_epoch().version()));
    }
    co_return response;
  }

  Answer<carepb::RecoverResponse> Recover(Leadership& leadership,
                                          const carepb::RecoverRequest& request) {
    if (request.ids() > kNewIdsMax || std::cmp_greater(request.lost_stores_size(), kStoresMax)) {
      co_return InvalidArgument("a recovery can have at most ", kNewIdsMax, " ids and ", kStoresMax,
                                " stores");
    }
    for (const carepb::CheckInRequest* present : RosterOf(leadership).Present(clock_.Now())) {
      if (std::ranges::count(request.lost_stores(), present->store_id()) == 0) continue;
      co_return FailedPrecondition("store ", present->store_id(),
                                   " has just checked in; stop it, and wait 5 s");
    }
    WriteSet writes;
    if (request.adopts_stores() && NeedsRecovery(leadership)) {
      leadership.records().first_store = store_with_data_;
      scheduler::SaveNumber(scheduler::kFirstStoreKey, store_with_data_, writes);
    }
    RemoveStores(leadership, request.lost_stores(), writes);
    if (!writes.empty()) TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(writes)));
    carepb::RecoverResponse response;
    for (uint32_t i = 0; i < request.ids(); ++i) {
      TKV_CO_ASSIGN_OR_RETURN(const uint64_t id, co_await leadership.NewId());
      response.add_ids(id);
    }
    co_return response;
  }

  // Tells the core how the stores are. Returns the problems by store, and logs new ones.
  std::map<StoreId, carepb::Problem> Judge(Leadership& leadership) {
    Roster& roster = RosterOf(leadership);
    std::map<StoreId, carepb::Problem> problems;
    const auto add = [&](StoreId store, const std::string& text, const std::string& remedy) {
      carepb::Problem& problem = problems[store];
      problem.set_store_id(store);
      problem.set_text(text);
      problem.set_remedy(remedy);
      if (logged_[store].remedy() != remedy)
        log::Warning("a server has a problem", {{"problem", text}, {"remedy", remedy}});
    };
    const std::string clock = ClockErrorText(-roster.UsualLeadMillis(clock_.Now()));
    if (NeedsRecovery(leadership)) {
      add(0, "the scheduler is new, but the stores have data", "run: tinykv-ctl recover scheduler");
    } else if (!clock.empty()) {
      add(0, "the clock of the leading scheduler " + clock,
          "run on its machine: timedatectl set-ntp true; then restart the scheduler");
    }
    for (const auto& [id, store] : leadership.core().stores().stores()) {
      if (WasRemoved(leadership, id)) roster.Remove(id);
      const auto [health, remedy] = roster.Judge(store, clock_.Now());
      leadership.core().SetHealth(id, health);
      if (!health.trouble.empty()) add(id, Concat("store ", id, " ", health.trouble), remedy);
    }
    logged_ = problems;
    return problems;
  }

  asio::awaitable<void> Work() {
    while (true) {
      co_await SleepFor(actor_, kJudgeInterval);
      const std::shared_ptr<Leadership> leadership = scheduler_->leadership();
      problems_ = leadership == nullptr ? 0 : Judge(*leadership).size();
      if (leadership == nullptr || std::exchange(is_saved_, true)) continue;
      WriteSet writes;
      writes.Put(ColumnFamily::kDefault, scheduler::kRosterKey,
                 RosterOf(*leadership).record().SerializeAsString());
      (co_await leadership->Save(std::move(writes))).IgnoreError();  // It ends the leadership.
    }
  }

  Executor& actor_;
  const Clock& clock_;
  const Duration started_ = clock_.Now();
  scheduler::Scheduler* scheduler_ = nullptr;  // null before Start()
  bool has_heard_ = false;                     // whether enough stores have shown their mementos
  // This is the latest memento of a former scheduler, if the records were behind.
  std::optional<carepb::Memento> inherited_;
  StoreId store_with_data_ = 0;  // any that has checked in

  // These belong to the current leadership.
  std::optional<Roster> roster_;
  Duration roster_since_{0};
  uint64_t source_;  // The upper half stands for the process.
  bool is_saved_ = true;

  std::map<StoreId, carepb::Problem> logged_;
  std::atomic<size_t> problems_ = 0;
  std::unique_ptr<Metrics::Registration> collector_;
};

}  // namespace
}  // namespace tinykv::care

namespace tinykv {

std::unique_ptr<SchedulerCare> MakeSchedulerCare(Executor& actor, const Clock& clock,
                                                 uint64_t seed) {
  return std::make_unique<care::Registrar>(actor, clock, seed);
}

}  // namespace tinykv
