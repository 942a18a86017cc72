// ServedRegistrar is the SchedulerHooks of the database. It connects a Registrar to the network,
// runs a HealthWatch, and asks the members of the scheduler for their format levels.
#include <algorithm>
#include <functional>
#include <utility>

#include "common/server/handler_runner.h"
#include "common/storage/timestamp.h"
#include "database/check_in/control_client.h"
#include "database/check_in/first_start.h"
#include "database/check_in/registrar.h"
#include "database/health/agreed_clock.h"
#include "database/health/findings_board.h"
#include "database/health/health_watch.h"
#include "database/history/backup_marks.h"
#include "database/placement/load_policy.h"
#include "database/placement/load_service.h"
#include "database/raw/raw_port.h"
#include "database/regions/merges/merge_policy.h"
#include "database/server/additions.h"
#include "database/server/scheduler_services.h"
#include "database/txn/deadlocks/deadlock_service.h"
#include "stage2-raftkv/server/store_server.h"
#include "stage3-multiraft/scheduler/service/etcd_calls.h"
#include "stage3-multiraft/server/call_runner.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv::control {
namespace {

constexpr Duration kMemberInterval = std::chrono::milliseconds(500);

constexpr Monitor::Job kRaiseLevelJob = {
    .name = "raise_level",
    .trouble = "cannot raise the format level of its directory",
    .remedy = "check the disk and the permissions of the directory"};
constexpr Monitor::Job kProbeDiskJob = {
    .name = "probe_disk",
    .trouble = "cannot write to its disk",
    .remedy = "check the disk and the permissions of the directory"};

class ServedRegistrar final : public SchedulerHooks {
 public:
  ServedRegistrar(const ServerConfig& config, Executor& actor, const Clock& clock,
                  const Registrar::Options& options)
      : config_(config),
        actor_(actor),
        has_stores_(options.has_stores),
        probe_file_(PosixFileSystem(), config.data, clock, "DISK-PROBE"),
        clock_(clock),
        registrar_(actor, clock_, options) {}

  absl::StatusOr<raftstore::StoreStart> ChooseStart(const ServerConfig::Cluster& cluster,
                                                    const Server& server) override {
    return AgreeOnStart(cluster, server);
  }

  bool IsReady() const override {
    return !needs_recovery_ && (!watch_ || control::IsReady(watch_->own()));
  }

  void Start(Parts parts) override {
    Server& server = parts.server;
    const auto check_in = [this](const carepb::CheckInRequest& request) {
      clock_.Hear({.id = request.store_id()}, request.unix_ms());
      return registrar_.CheckIn(request);
    };
    server.AddRpc({"/carepb.Care/CheckIn", Role::kStore, CallKind::kUrgent,
                   parts.runner.Unary<carepb::CheckInRequest, carepb::CheckInResponse>(check_in)});
    server.AddRpc({"/carepb.Care/Examine", Role::kRead, CallKind::kUrgent,
                   Serving(parts, &Registrar::Examine)});
    server.AddRpc({"/carepb.Care/Recover", Role::kAdmin, CallKind::kUrgent,
                   Serving(parts, &Registrar::Recover)});
    ServeDeadlocks(server, SystemClock(), [this] { return scheduler_->IsActive(); });
    collector_ = parts.metrics.AddCollector([this](MetricSink& sink) {
      board_.Collect(sink);
      sink.Gauge("tinykv_scheduler_format_level",
                 "The format level of the cluster, as this member has last seen it while it led.",
                 registrar_.active_level());
    });
    if (const uint64_t offset = config_.scheduler.raw_port_offset; offset != 0 && parts.serves_pd) {
      AddRawPort(parts, offset);
    }
    AddRangeCalls(parts);
    load_.emplace(parts, config_, actor_, *caller_);
    self_.set_cluster_id(parts.group_id);
    self_.set_store_id(config_.cluster.store_id);
    // So the setting of each member holds the level back, and not only that of the leader.
    self_.set_format_level_max(
        std::min<uint64_t>(kFormatLevelMax, config_.scheduler.format_level_max));
    options_ = {.credentials = server.credentials(), .deadline = kMemberInterval};
    scheduler_ = &parts.scheduler;
    monitor_ = &server.monitor();
    members_ = std::move(parts.members);
    registrar_.Start(parts.scheduler);
    if (config_.memory == nullptr) StartWatch(parts);
    asking_->Post([this, &asking = *asking_] { AskMembers(asking); });
  }

  std::shared_ptr<void> Watch(const char* name, Executor& actor) override {
    return watch_ ? watch_->actors().Add(name, actor) : nullptr;
  }
  Clock& clock() override { return clock_; }

  std::map<StoreId, int> PrepareStop() override {
    return watch_ ? watch_->PrepareStop() : std::map<StoreId, int>();
  }

  void Close() override {
    asking_.reset();
    watched_.reset();
    if (watch_) watch_->Close();
  }

  absl::Status CheckRecords(scheduler::Leadership& leadership, bool for_ids) override {
    return registrar_.CheckRecords(leadership, for_ids);
  }
  uint32_t format_level() const override { return registrar_.active_level(); }
  absl::Status CheckFormatLevel(uint32_t level, std::string_view feature) const override {
    if (level <= format_level() || config_.memory != nullptr) return absl::OkStatus();
    // Only the leader knows the level. Another member must get as far as naming the leader.
    const bool leads = scheduler_->IsActive();
    if (level <= (leads ? format_level() : closed_level_.load())) return absl::OkStatus();
    return LevelError(level, feature, leads || level > self_.format_level_max());
  }
  scheduler::SafePointOfLeader safe_point_of_leader() override {
    return [this] { return ranges::AskLeaderForSafePoint(*scheduler_, actor_, *caller_); };
  }
  std::vector<StatusPage> Pages() override {
    std::vector<StatusPage> pages = load_->Pages();
    pages.push_back({"/findings", "application/json", [this] { return board_.Json(); }});
    return pages;
  }
  scheduler::MergePolicy merge_policy() override {
    return MakeMergePolicy({.bytes_max = config_.scheduler.merge_region_bytes,
                            .delay = config_.scheduler.merge_delay,
                            .is_allowed = [this] { return format_level() >= kLevelOfMerges; }});
  }
  scheduler::LoadPolicy load_policy() override { return placement::MakeLoadPolicy(); }

 private:
  template <typename Request, typename Response>
  Rpc::Unary Serving(const Parts& parts,
                     scheduler::Answer<Response> (Registrar::*call)(const Request&)) {
    return parts.runner.Unary<Request, Response>(std::bind_front(call, &registrar_));
  }

  void StartWatch(const Parts& parts) {
    const auto members = [this] {
      std::map<ServerId, Neighbours::Target> targets;
      for (const auto& [id, address] : members_())
        targets[{has_stores_, id}] = {address, self_.cluster_id()};
      return targets;
    };
    watch_.emplace(HealthWatch::Parts{
        .check = {parts.store, probe_file_, kProbeDiskJob, *monitor_, SystemClock(), config_.data},
        .transport = parts.transport,
        .server = parts.server,
        .config = config_,
        .is_scheduler = has_stores_,  // The members of a standalone server are its stores.
        .targets = members,
        .complete =
            [this](carepb::Health& health) {
              health.set_leads(scheduler_->IsActive() &&
                               std::cmp_less(health.stall_ms(), kStallMax.count()));
              health.set_clock_lead_ms(clock_.LeadMillis());
              if (health.leads()) health.set_timestamp_lead_ms(timestamp_lead_ms_);
            },
        .listener =
            [this](const carepb::Health& other) {
              clock_.Hear(ServerId::Of(other.server()), other.unix_ms());
            }});
    watched_ = Watch("scheduler", actor_);
    parts.server.AddRpc(
        {"/carepb.Care/Greet", Role::kStore, CallKind::kUrgent, [this](UnaryCall& call) {
           watch_->AnswerGreeting(call, self_, std::bind_front(&ServedRegistrar::OnGreeting, this));
         }});
  }

  void AddRangeCalls(const Parts& parts) {
    caller_.emplace(ClientOptions{.address = AddressOf(config_),
                                  .credentials = parts.server.credentials(),
                                  .deadline = std::chrono::seconds(10)},
                    std::bind_front(&HandlerRunner::CheckOpen, &parts.server.runner()));
    ranges::SchedulerParts::Copy copy;
    if (FileSystemOf(config_).Exists(JoinPath(config_.data, kRestoredFile))) {
      copy = {.cluster_id = parts.group_id,
              .started_at = static_cast<uint64_t>(SystemClock().UnixMillis()) << kLogicalBits};
    }
    const ranges::SchedulerParts all = {.server = parts.server,
                                        .scheduler = parts.scheduler,
                                        .runner = parts.runner,
                                        .actor = actor_,
                                        .hooks = *this,
                                        .caller = *caller_,
                                        .blocking = *splitting_,
                                        .copy = copy};
    ranges::InstallHistory(all, parts.serves_pd);
    if (parts.serves_pd) ranges::InstallPlacement(all);
  }

  absl::Status OnGreeting(const carepb::Identity& meant) {
    if (meant.cluster_id() != self_.cluster_id() || meant.store_id() != self_.store_id())
      return FailedPrecondition("this is member ", self_.store_id(), " of a scheduler");
    const uint32_t level = std::min(meant.announced_level(), kFormatLevelMax);
    if (level <= closed_level_) return absl::OkStatus();  // The lock may wait for a sick disk.
    MutexLock lock(mutex_);
    if (level <= closed_level_) return absl::OkStatus();
    const absl::Status raised =
        RaiseDataFormat(PosixFileSystem(), config_.data, static_cast<int>(level));
    monitor_->Report(kRaiseLevelJob, raised);
    TKV_RETURN_IF_ERROR(raised);
    closed_level_ = level;
    return absl::OkStatus();
  }

  ServerLevel Greet(StoreId member, const std::string& address) {
    carepb::Identity meant = self_;
    meant.set_store_id(member);
    meant.set_announced_level(registrar_.announced_level());
    absl::StatusOr<carepb::Identity> answer = self_;
    if (member != self_.store_id()) {
      ControlClient& client = clients_.try_emplace(member, options_).first->second;
      answer = client.Ask(address, &ControlClient::Stub::Greet, meant);
    } else if (!OnGreeting(meant).ok()) {
      return {};
    }
    if (!answer.ok()) return {};
    if (member == self_.store_id()) answer->set_format_level_max(kFormatLevelMax);
    return {.supported = answer->format_level_max(),
            .closed = std::min(answer->format_level_max(), meant.announced_level())};
  }

  // Does not use asking_, because Close() clears it before this has ended.
  void AskMembers(Executor& asking) {
    ServerLevels levels;
    // In memory, there is no directory to close, so the level stays 1.
    if (scheduler_->IsActive() && config_.memory == nullptr) {
      for (const auto& [member, address] : members_())
        levels[Concat("scheduler ", member)] = Greet(member, address);
    }
    actor_.Post([this, levels] {
      registrar_.SetMembers(levels);
      const std::vector<carepb::Problem> problems = registrar_.Problems();
      needs_recovery_ = std::ranges::any_of(problems, [](const carepb::Problem& one) {
        return FindingOf(one).cause == Cause::kNewScheduler;
      });
      const auto& leadership = scheduler_->leadership();
      const int64_t date_ms = SystemClock().UnixMillis() - clock_.LeadMillis();
      timestamp_lead_ms_ = leadership == nullptr ? 0 : leadership->timestamp_bound_ms() - date_ms;
      board_.SetProblems(problems);
      NoteBackups(leadership.get());
    });
    asking.PostAfter(kMemberInterval, [this, &asking] { AskMembers(asking); });
  }

  // Runs on the actor. `leadership` is null unless this member leads.
  void NoteBackups(scheduler::Leadership* leadership) {
    std::map<std::string, double> lags;
    if (leadership != nullptr) {
      for (const auto& [name, hold] : leadership->records().named_holds) {
        if (const auto mark = ranges::AsBackupMark(name, hold.timestamp)) {
          const absl::StatusOr<uint64_t> now_ms = leadership->NowMillis();
          if (!now_ms.ok()) break;  // The lag is unknown until the stores have confirmed the date.
          const auto reached_ms = static_cast<double>(MillisecondsOf(mark->reached));
          lags[Escape(mark->backup)] = (static_cast<double>(*now_ms) - reached_ms) / 1000;
        }
      }
    }
    board_.SetBackupLags(std::move(lags));
  }

  const ServerConfig& config_;
  Executor& actor_;
  const bool has_stores_;
  RecordFile probe_file_;
  AgreedClock clock_;
  Registrar registrar_;
  // Start() sets these.
  carepb::Identity self_;
  ClientOptions options_;
  scheduler::Scheduler* scheduler_ = nullptr;
  Monitor* monitor_ = nullptr;
  std::function<std::map<StoreId, std::string>()> members_;

  std::atomic<bool> needs_recovery_ = false;
  std::atomic<int64_t> timestamp_lead_ms_ = 0;
  Mutex mutex_;
  std::atomic<uint32_t> closed_level_ = 1;    // changes under the mutex
  std::map<StoreId, ControlClient> clients_;  // Only asking_ uses them.
  std::optional<HealthWatch> watch_;          // empty if the data is in memory
  std::shared_ptr<void> watched_;
  FindingsBoard board_{[this] { return watch_ ? watch_->Report() : carepb::HealthReport(); }};
  std::unique_ptr<Metrics::Registration> collector_;
  std::optional<ranges::ClusterCaller> caller_;
  std::optional<load::LoadService> load_;
  const std::unique_ptr<Executor> splitting_ = MakeThreadExecutor({.name = "splits"});
  std::unique_ptr<Executor> asking_ = MakeThreadExecutor({.name = "members"});
};

}  // namespace
}  // namespace tinykv::control

namespace tinykv {

std::unique_ptr<SchedulerHooks> DatabaseAdditions::MakeSchedulerHooks(const ServerConfig& config,
                                                                      Executor& actor,
                                                                      const Clock& clock,
                                                                      uint64_t seed,
                                                                      bool has_stores) const {
  const control::Registrar::Options options = {
      .seed = seed,
      .format_level_max = static_cast<uint32_t>(config.scheduler.format_level_max),
      .has_stores = has_stores && config.memory == nullptr,
      .has_directory = config.memory == nullptr};
  return std::make_unique<control::ServedRegistrar>(config, actor, clock, options);
}

}  // namespace tinykv
