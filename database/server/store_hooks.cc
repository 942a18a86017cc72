// CheckIn is the StoreHooks of the database. It connects a StoreCheck to the scheduler, and runs
// a HealthWatch. It also takes the requests of `tinykv-ctl recover`, `restore` and `compact`.
#include <algorithm>
#include <atomic>
#include <map>
#include <optional>
#include <utility>

#include "common/base/log.h"
#include "common/server/rpc.h"
#include "common/storage/region_error.h"
#include "common/transport/grpc_transport.h"
#include "database/check_in/control_client.h"
#include "database/check_in/orphans.h"
#include "database/check_in/roster.h"
#include "database/check_in/scheduler_probe.h"
#include "database/check_in/store_check.h"
#include "database/compaction/tiered_planner.h"
#include "database/health/health_watch.h"
#include "database/placement/utilization_meter.h"
#include "database/recovery/rebuild.h"
#include "database/regions/ingestion/ingest.h"
#include "database/regions/learners/learners.h"
#include "database/regions/merges/merges.h"
#include "database/server/additions.h"
#include "database/tikv/raw_calls.h"
#include "database/tikv/store_calls.h"
#include "database/upgrades/format_level.h"
#include "database/upgrades/release.h"
#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/server/store_server.h"
#include "stage3-multiraft/raftstore/reporter.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv::control {
namespace {

using std::chrono::milliseconds;

// Before the start, each of three schedulers gets a chance.
constexpr int kFirstAttempts = 3;
// The schedulers usually elect a new leader in less than this time.
constexpr Duration kWithoutSchedulerMax = std::chrono::seconds(3);

void CompactLogOf(const raftstore::Peer& peer, raftstore::Store& store) {
  const raft::RaftCore& core = peer.core();
  // A compacted log still has one entry. Raft does not know which entries a learner needs.
  if (core.role() != raft::Role::kLeader || peer.applied().index <= core.log().first_index() ||
      raftstore::VotersIn(peer.region()) < peer.region().peers_size()) {
    return;
  }
  const auto last =
      raftstore::ChooseCompaction(core, peer.applied().index, /*is_far_too_long=*/false);
  if (!last) return;
  raft_cmdpb::RaftCmdRequest command;
  command.mutable_header()->set_region_id(peer.region_id());
  *command.mutable_admin_request() = raftstore::CompactLogRequest(*last);
  // After an error, the region compacts its log later by itself.
  store.Propose(std::move(command), [](const absl::Status&) {});
}

// Starts the requested work, and does not wait for it. Errors: see CompactRequest.
absl::StatusOr<carepb::CompactResponse> CompactStore(raftstore::Store& store,
                                                     raftstore::Engines engines,
                                                     const carepb::CompactRequest& request) {
  if (request.begins_logs()) {
    store.Inspect([&store](const raftstore::Peers& peers) {
      for (const auto& [region, peer] : peers) CompactLogOf(*peer, store);
    });
  }
  carepb::CompactResponse response;
  for (lsm::DB* engine : {&engines.raft, &engines.kv}) {
    if (!engine->FindDamage().empty()) {
      return FailedPrecondition("a table is damaged; see tinykv-ctl check");
    }
    if (request.begins_tables()) engine->Reclaim();
    const lsm::Statistics statistics = engine->GetStatistics();
    TKV_RETURN_IF_ERROR(statistics.write_error);
    uint64_t bytes = statistics.memtable_bytes;
    for (const auto& levels : statistics.levels) {
      for (const lsm::LevelStatistics& level : levels) bytes += level.bytes;
    }
    response.set_bytes(response.bytes() + bytes);
    if (statistics.is_reclaiming) response.set_is_running(true);
  }
  return response;
}

constexpr Monitor::Job kCheckInJob = {.name = "check_in",
                                      .trouble = "cannot check in with the scheduler",
                                      .remedy = "start the scheduler, or correct cluster.scheduler",
                                      .is_remote = true};
constexpr Monitor::Job kSaveCheckInJob = {
    .name = "save_check_in",
    .trouble = "cannot write its file CHECK-IN",
    .remedy = "check the disk and the permissions of the file"};

class CheckIn final : public StoreHooks {
 public:
  CheckIn(const ServerConfig& config, ClientOptions options, const Clock& clock,
          bool has_transactions)
      : config_(config),
        clock_(clock),
        options_(std::move(options)),
        check_(PosixFileSystem(), config.data, clock, AddressOf(config), has_transactions),
        has_transactions_(has_transactions) {}

  absl::Status Admit(raftstore::Engines engines, const raft_serverpb::StoreIdent& ident) override {
    engines_.emplace(engines);
    self_.set_cluster_id(ident.cluster_id());
    self_.set_store_id(ident.store_id());
    self_.set_format_level_max(kFormatLevelMax);
    TKV_RETURN_IF_ERROR(check_.Load(engines.kv, ident));
    for (int attempt = 0; attempt < kFirstAttempts; ++attempt) {
      if (Ask().ok()) break;
    }
    TKV_RETURN_IF_ERROR(verdict());
    // From the next check-in on, every copy from before this start is too old.
    file_.Save().IgnoreError();  // The watch repeats this, and reports its errors.
    return absl::OkStatus();
  }

  void Start(raftstore::Store& store, GrpcTransport& transport, Server& server,
             Metrics& metrics) override {
    store_ = &store;
    transport_ = &transport;
    server_ = &server;
    monitor_ = &server.monitor();
    if (has_transactions_) probe_.emplace(options_, clock_, *monitor_);
    watch_.emplace(HealthWatch::Parts{
        .check = {store, file_, kSaveCheckInJob, *monitor_, clock_, config_.data, &engines_->kv},
        .transport = transport,
        .server = server,
        .config = config_,
        .targets = [this] { return OtherServers(); },
        .complete = [this](carepb::Health& health) { AddContact(health); }});
    server.AddRpc({"/carepb.Care/Greet", Role::kStore, CallKind::kUrgent, [this](UnaryCall& call) {
                     watch_->AnswerGreeting(call, self_,
                                            std::bind_front(&CheckIn::CheckIdentity, this));
                   }});
    server.AddRpc(
        {"/carepb.Care/Rebuild", Role::kAdmin, CallKind::kUrgent, [this](UnaryCall& call) {
           carepb::RebuildRequest order;
           const absl::Status parsed = call.Parse(order);
           call.SetResponse(self_);
           call.Finish(parsed.ok() ? TakeOrder(order) : parsed);
         }});
    server.AddRpc({"/carepb.Care/Ingest", Role::kAdmin, CallKind::kUrgent,
                   [this](UnaryCall& call) { Ingest(call); }});
    server.AddRpc({"/carepb.Care/Compact", Role::kAdmin, CallKind::kUrgent,
                   [this](UnaryCall& call) { Compact(call); }});
    collector_ = metrics.AddCollector([this](MetricSink& sink) {
      sink.Gauge("tinykv_store_sync_seconds",
                 "The time of a sync, or for how long the disk has not answered.",
                 std::chrono::duration<double>(std::max(file_.sync_time(), StallTime())).count());
    });
    watched_ = Watch("check-in", *asking_);
    RepeatRounds(*asking_, Duration(0));
  }

  std::shared_ptr<void> Watch(const char* name, Executor& actor) override {
    return watch_->actors().Add(name, actor);
  }

  std::map<StoreId, int> PrepareStop() override { return watch_->PrepareStop(); }

  void Close() override {
    collector_.reset();
    watched_.reset();
    asking_.reset();
    if (watch_) watch_->Close();
    probe_.reset();
    MutexLock lock(mutex_);
    if (!order_) return;
    store_->Close();
    if (const absl::Status status = RebuildStore(*engines_, *std::exchange(order_, {}));
        !status.ok()) {
      log::Error("the recovery has failed, and has changed nothing here", {{"error", status}});
    }
  }

  absl::Status Health() const override {
    absl::Status status = verdict();
    if (absl::IsAborted(status)) return status;
    if (!status.ok()) return Internal(MessageOf(status));  // This code ends the process.
    if (IsSuspended())
      return FailedPrecondition("the store waits until the scheduler has checked its data's age");
    for (const Symptom& one : SymptomsOf(watch_->own())) {
      // The network may be the reason for a commit that waits, and a restart would not mend that.
      if (RuleOf(one.cause).state == State::kStalled && one.cause != Cause::kNotCommitting)
        return FailedPrecondition("the store ", one.text);
    }
    return absl::OkStatus();
  }

  bool IsReady() const override {
    if (!control::IsReady(watch_->own()) || check_.awaits_copies()) return false;
    // A scheduler that has lost its data accepts check-ins, but no reports.
    if (monitor_->KeepsFailing(raftstore::Reporter::kJob)) return false;
    MutexLock lock(mutex_);
    return checked_in_at_ != Duration();
  }

  bool IsBusy() const override {
    const carepb::Health health = watch_->own();
    const auto makes_busy = [&](const Symptom& one) {
      const State state = RuleOf(one.cause).state;
      // The scheduler hears of a missed check-in only when the store has reached it again.
      if (state == State::kWaiting) return health.cannot_begin_to_lead();
      // The scheduler would replace the replicas that lag on a busy store, even after a short cut
      // in the network. The roster keeps leaders away from a store that only lags.
      return state != State::kServing && state != State::kLagging;
    };
    return std::ranges::any_of(SymptomsOf(health), makes_busy) ||
           (!check_.is_reachable() && store_->views().size() == 0);
  }
  bool HasSlowDisk() const override { return control::HasSlowDisk(watch_->own()); }
  void IngestWith(const Proposer& propose) override { ingest_ = propose; }
  uint64_t ingestions() const override { return ingestions_; }
  void MeasureUtilization(schedulerpb::StoreStats& stats) override {
    utilization_.Measure(load::ReadProcessUsage(), server_->OverloadWait() > Duration(0),
                         clock_.Now(), stats);
  }
  bool IsSuspended() const override { return check_.is_suspended(); }
  bool TrustsClock() const override { return check_.TrustsClock(); }
  DateRange Date() const override { return check_.Date(); }
  bool MayRaiseSafePoint() const override { return watch_->MayRaiseSafePoint(); }
  uint32_t format_level() const override { return check_.format_level(); }
  absl::Status CheckFormatLevel(uint32_t level, std::string_view feature) const override {
    return check_.CheckFormatLevel(level, feature);
  }
  uint32_t format_level_max() const override { return kFormatLevelMax; }

 private:
  void RepeatRounds(Executor& thread, Duration pause) {
    thread.PostAfter(pause, [this, &thread] { RepeatRounds(thread, Round()); });
  }

  absl::Status CheckIdentity(const carepb::Identity& meant) {
    if (meant.cluster_id() == self_.cluster_id() && meant.store_id() == self_.store_id())
      return absl::OkStatus();
    return FailedPrecondition("this is store ", self_.store_id(), " of cluster ",
                              self_.cluster_id());
  }

  absl::Status TakeOrder(const carepb::RebuildRequest& order) {
    TKV_RETURN_IF_ERROR(CheckIdentity(order.store()));
    TKV_RETURN_IF_ERROR(CheckRebuild(engines_->kv, order));
    MutexLock lock(mutex_);
    TKV_RETURN_IF_ERROR(verdict_);
    order_ = order;
    verdict_ = absl::AbortedError("the store opens again for a recovery");
    return absl::OkStatus();
  }

  absl::StatusOr<raft_cmdpb::RaftCmdRequest> CommandOf(UnaryCall& call) {
    carepb::IngestRequest request;
    TKV_RETURN_IF_ERROR(call.Parse(request));
    if (format_level() < kLevelOfIngestion) {
      return FailedPrecondition("tables can be ingested from format level ", kLevelOfIngestion,
                                " on; tinykv-ctl doctor says what the level waits for");
    }
    return IngestCommand(std::move(request));
  }

  void Ingest(UnaryCall& call) {
    ++ingestions_;
    const auto answer = [&call](const absl::Status& status) {
      carepb::IngestResponse response;
      const auto error = RegionErrorOf(call.WithoutPaths(status));
      if (error) *response.mutable_region_error() = *error;
      call.SetResponse(response);
      call.Finish(error ? absl::OkStatus() : status);
    };
    absl::StatusOr<raft_cmdpb::RaftCmdRequest> command = CommandOf(call);
    if (!command.ok()) return answer(command.status());
    if (ingest_ != nullptr) return ingest_(*std::move(command), answer);
    store_->Propose(*std::move(command), answer);
  }

  void Compact(UnaryCall& call) {
    carepb::CompactRequest request;
    if (const absl::Status status = call.Parse(request); !status.ok()) return call.Finish(status);
    const auto response = CompactStore(*store_, *engines_, request);
    if (response.ok()) call.SetResponse(*response);
    call.Finish(call.WithoutPaths(response.status()));
  }

  absl::Status verdict() const {
    MutexLock lock(mutex_);
    return verdict_;
  }

  Duration StallTime() const { return milliseconds(watch_->own().stall_ms()); }

  std::map<ServerId, Neighbours::Target> OtherServers() const {
    std::map<ServerId, Neighbours::Target> servers;
    if (was_removed_) return servers;
    for (const auto& [id, address] : transport_->Addresses())
      servers[{.id = id}] = {address, self_.cluster_id()};
    MutexLock lock(mutex_);
    for (const schedulerpb::Member& member : members_.members()) {
      if (member.client_urls().empty()) continue;
      servers[{.is_scheduler = true, .id = member.member_id()}] = {
          AddressInUrl(member.client_urls(0)), self_.cluster_id() | ~kClusterNumberBits};
    }
    return servers;
  }

  // Adds whether the store has contact with the scheduler.
  void AddContact(carepb::Health& health) const {
    health.set_checks_in(true);
    health.set_is_offline(check_.is_offline());
    health.set_is_suspended(IsSuspended() &&
                            milliseconds(health.awake_ms()) > kWithoutSchedulerMax);
    health.set_cannot_begin_to_lead(probe_ &&
                                    probe_->LacksAnswers(milliseconds(health.awake_ms())));
    MutexLock lock(mutex_);
    const Duration without =
        std::min<Duration>(clock_.Now() - checked_in_at_, milliseconds(health.awake_ms()));
    if (without > kWithoutSchedulerMax) health.set_scheduler_error(SafeText(last_error_));
  }

  // Checks in, and returns the pause before the next round.
  Duration Round() {
    check_.Describe(*store_, watch_->own(), watch_->neighbours().Greetings());
    if (orphans_->AskToLook(clock_.Now()))
      store_->Inspect(std::bind_front(&OrphanFinder::Look, orphans_));
    const auto answer = Ask();
    monitor_->Report(kCheckInJob, answer.status());
    // Without a memento, the scheduler waits for its stores or for a recovery.
    if (probe_) probe_->ExpectAnswers(answer.ok() && answer->has_memento());
    {
      MutexLock lock(mutex_);
      last_error_ = answer.status();
      if (answer.ok()) checked_in_at_ = clock_.Now();
      if (scheduler_ != nullptr) members_ = scheduler_->LastAnswer();
    }
    if (!answer.ok()) return kHurriedInterval;
    LearnStores(*answer);
    for (const carepb::Orphan& orphan : answer->orphans())
      ResolveOrphan(orphan, *store_, *transport_);
    return check_.Pause();
  }

  void LearnStores(const carepb::CheckInResponse& answer) {
    for (const StoreId removed : answer.memento().removed_stores()) {
      transport_->Forget(removed);
      if (removed == self_.store_id()) was_removed_ = true;
    }
    // The order must be the same in each run of a simulation.
    std::map<StoreId, std::string> addresses;
    for (const auto& [id, address] : answer.addresses()) addresses[id] = address;
    for (const auto& [id, address] : addresses) transport_->SetAddress(id, address);
    watch_->GreetNewServers();
  }

  // Checks in once, and acts on the answer.
  absl::StatusOr<carepb::CheckInResponse> Ask() {
    TKV_RETURN_IF_ERROR(verdict());
    if (scheduler_ == nullptr) {
      TKV_ASSIGN_OR_RETURN(scheduler_, SchedulerConnection::Open(options_));
    }
    const auto send = [this] {
      carepb::CheckInRequest request = check_.NextRequest();
      for (carepb::Orphan& orphan : orphans_->Take()) *request.add_orphans() = std::move(orphan);
      return to_scheduler_.Ask(*scheduler_, &ControlClient::Stub::CheckIn, std::move(request));
    };
    auto answer = send();
    if (absl::IsUnimplemented(answer.status())) {
      check_.OnSchedulerWithoutCheckIns();
      return carepb::CheckInResponse();
    }
    // The connection stays with the cluster that it has met first, which may be the wrong one.
    if (absl::IsFailedPrecondition(answer.status())) scheduler_.reset();
    TKV_RETURN_IF_ERROR(answer.status());
    absl::Status why = CheckSchedulersRelease();
    if (why.ok()) why = check_.OnAnswer(*answer);
    if (why.ok()) return answer;
    if (absl::IsDataLoss(why)) send().IgnoreError();
    MutexLock lock(mutex_);
    verdict_ = why;
    return why;
  }

  // Refuses a scheduler that takes check-ins, but is too old. Asks until it has had one answer.
  absl::Status CheckSchedulersRelease() {
    if (knows_release_) return absl::OkStatus();
    const auto leader = WaitFor(InlineExecutor(), scheduler_->FindLeader());
    if (!leader.ok()) return absl::OkStatus();
    const auto report = to_scheduler_.Ask((*leader)->address, &ControlClient::Stub::GetHealth,
                                          carepb::HealthRequest());
    if (absl::IsUnimplemented(report.status())) return OldReleaseError("the scheduler");
    knows_release_ = report.ok();
    return report.ok() ? CheckRelease(report->own(), "the scheduler") : absl::OkStatus();
  }

  const ServerConfig& config_;
  const Clock& clock_;
  const ClientOptions options_;
  StoreCheck check_;  // After Start(), only asking_ changes it.
  RecordFile& file_ = check_.file();
  const bool has_transactions_;
  // Admit() and Start() set these.
  std::optional<raftstore::Engines> engines_;
  carepb::Identity self_;
  raftstore::Store* store_ = nullptr;
  GrpcTransport* transport_ = nullptr;
  const Server* server_ = nullptr;
  Monitor* monitor_ = nullptr;
  placement::UtilizationMeter utilization_;  // Only the reporter uses it.

  // After Start(), only asking_ uses these.
  std::unique_ptr<SchedulerConnection> scheduler_;
  ControlClient to_scheduler_{options_};
  bool knows_release_ = false;

  // The store's actor may use the finder when this object is gone.
  const std::shared_ptr<OrphanFinder> orphans_ = std::make_shared<OrphanFinder>();
  std::atomic<bool> was_removed_ = false;
  Proposer ingest_;  // may be null
  std::atomic<uint64_t> ingestions_ = 0;
  mutable Mutex mutex_;
  absl::Status verdict_ ABSL_GUARDED_BY(mutex_);
  std::optional<carepb::RebuildRequest> order_ ABSL_GUARDED_BY(mutex_);
  Duration checked_in_at_ ABSL_GUARDED_BY(mutex_){0};
  absl::Status last_error_ ABSL_GUARDED_BY(mutex_);
  schedulerpb::GetMembersResponse members_ ABSL_GUARDED_BY(mutex_);

  std::optional<SchedulerProbe> probe_;
  std::optional<HealthWatch> watch_;
  std::unique_ptr<Metrics::Registration> collector_;
  std::unique_ptr<Executor> asking_ = MakeThreadExecutor({.name = "check-in"});
  std::shared_ptr<void> watched_;
};

}  // namespace
}  // namespace tinykv::control

namespace tinykv {

const DatabaseAdditions& DatabaseAdditions::Get() {
  static const DatabaseAdditions kAdditions;
  return kAdditions;
}

void DatabaseAdditions::TuneEngine(lsm::Options& options) const { lsm::UseTieredPlanner(options); }

void DatabaseAdditions::ExtendStore(raftstore::Extensions& extensions, const ServerConfig& config,
                                    const std::function<uint32_t()>& format_level) const {
  control::AddLearners(extensions,
                       [level = format_level] { return level() >= control::kLevelOfLearners; });
  control::AddMerges(extensions);
  extensions.wants_stand_in = true;
  // Each start empties this folder.
  extensions.handlers[raft_cmdpb::Ingest] =
      control::IngestHandler(PosixFileSystem(), JoinPath(config.data, "snapshots"));
}

void DatabaseAdditions::ServeTikvRaw(Server& server, RawCommands& commands,
                                     const RegionParts& parts) const {
  InstallTikvRaw(server, commands,
                 [&parts](TikvService& service) { ranges::AddStoreCalls(service, parts); });
}

std::unique_ptr<StoreHooks> DatabaseAdditions::MakeStoreHooks(const ServerConfig& config,
                                                              const Server& server,
                                                              const Clock& clock,
                                                              bool has_transactions) const {
  const ClientOptions options = {.address = config.cluster.scheduler,
                                 .credentials = server.credentials(),
                                 .deadline = std::chrono::milliseconds(1500),
                                 .backoff_max = control::kHurriedInterval};
  return std::make_unique<control::CheckIn>(config, options, clock, has_transactions);
}

}  // namespace tinykv
