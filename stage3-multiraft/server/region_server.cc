#include "stage3-multiraft/server/region_server.h"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <random>
#include <system_error>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/env/memory_file_system.h"
#include "common/env/wait_for.h"
#include "common/server/rpc.h"
#include "stage3-multiraft/raftstore/begin_store.h"
#include "stage3-multiraft/raftstore/region_extensions.h"
#include "stage3-multiraft/server/sampled_storage.h"

namespace tinykv {
namespace {

// The store looks for large and hot regions at this interval. It also greets the other stores then,
// so that they learn the address of a store without regions.
constexpr Duration kUpkeepInterval = std::chrono::seconds(5);

constexpr Monitor::Job kMergeJob = {.name = "merge",
                                    .trouble = "cannot finish a merge",
                                    .remedy = "start all stores that have this region",
                                    .tolerance = std::chrono::seconds(30),
                                    .is_remote = true};

// RequestRate measures how many requests a server answers per second.
class RequestRate {
 public:
  // `metrics` must outlive this object.
  explicit RequestRate(const Metrics& metrics) : metrics_(&metrics) {}

  // Returns the rate since the last call, which should be at least a second ago.
  uint64_t Measure() {
    const uint64_t count = metrics_->Sum("tinykv_requests_total");
    const Duration now = SystemClock().Now();
    const std::chrono::duration<double> time = now - std::exchange(last_time_, now);
    return static_cast<uint64_t>(static_cast<double>(count - std::exchange(last_count_, count)) /
                                 std::max(time.count(), 1.0));
  }

 private:
  const Metrics* metrics_;
  uint64_t last_count_ = 0;
  Duration last_time_ = SystemClock().Now();
};

// Returns the size and the free space of the disk, or 0 if they are unknown.
schedulerpb::StoreStats MeasureDisk(const ServerConfig& config) {
  schedulerpb::StoreStats stats;
  if (config.memory != nullptr) {
    stats.set_capacity(config.memory->capacity_bytes());
    stats.set_available(config.memory->free_bytes());
    return stats;
  }
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(config.data, error);
  if (error) return stats;
  stats.set_capacity(space.capacity);
  stats.set_available(space.available);
  return stats;
}

// Returns the record of this store, without its id.
metapb::Store RecordOf(const ServerConfig& config, const StoreHooks& hooks) {
  metapb::Store store;
  store.set_address(AddressOf(config));
  store.set_location(config.cluster.location);
  store.set_format_level_max(hooks.format_level_max());
  return store;
}

// Begins the store. A new store waits for the scheduler, because servers may start in any order.
absl::StatusOr<raft_serverpb::StoreIdent> BeginWithScheduler(raftstore::Engines engines,
                                                             SchedulerClient& scheduler,
                                                             const metapb::Store& record,
                                                             const Server& server) {
  while (true) {
    auto ident = WaitFor(InlineExecutor(), raftstore::BeginStore(engines, scheduler, record));
    const absl::Status& status = ident.status();
    if (!absl::IsUnavailable(status) && !absl::IsDeadlineExceeded(status)) return ident;
    TKV_RETURN_IF_ERROR(WaitForOthers(server, "a new store waits for the scheduler", status));
  }
}

// Returns the only call of the scheduler that a store serves. With it, clients find the scheduler
// at the address of any store. `scheduler` must outlive the rpc.
Rpc SchedulerFinder(const SchedulerConnection& scheduler) {
  const Rpc::Unary serve = [&scheduler](UnaryCall& call) {
    schedulerpb::GetMembersRequest request;
    const absl::Status parsed = call.Parse(request);
    call.SetResponse(scheduler.LastAnswer());
    call.Finish(parsed);
  };
  return {"/schedulerpb.Scheduler/GetMembers", Role::kRead, CallKind::kUrgent, serve};
}

}  // namespace

// Observations are what a store learns about its regions while it serves them.
struct RegionServer::Observations {
  raftstore::LedRegions regions;
  raftstore::RequestSample requests{SystemClock(), std::random_device()()};
  raftstore::RequestSample contention{SystemClock(), std::random_device()()};
  std::unique_ptr<StoreHooks> hooks = std::make_unique<StoreHooks>();
  const Server* server = nullptr;  // null before Start()
  std::shared_ptr<void> watched_reporter;
  std::shared_ptr<void> watched_reads;
};

absl::StatusOr<std::unique_ptr<GrpcSchedulerClient>> RegionServer::ConnectScheduler(
    const ServerConfig& config, const Server& server) {
  if (!config.cluster.scheduler.empty()) {
    // The connection keeps this alive, and all later ones of this store find it.
    const auto members = SchedulerMembers::Share(config.cluster.scheduler);
    return GrpcSchedulerClient::Open(
        {.address = config.cluster.scheduler, .credentials = server.credentials()});
  }
  if (config.cluster.store_id < IdSource::kStoresMax) return nullptr;
  return InvalidArgument("cluster.store_id is ", config.cluster.store_id,
                         "; it must be smaller than ", IdSource::kStoresMax);
}

RegionServer::RegionServer(const ServerConfig& config,
                           std::unique_ptr<GrpcSchedulerClient> scheduler,
                           const RegionServerOptions& options)
    : RegionServer(config, std::move(scheduler), options, std::make_shared<Observations>()) {}

RegionServer::RegionServer(const ServerConfig& config,
                           std::unique_ptr<GrpcSchedulerClient> scheduler,
                           const RegionServerOptions& options,
                           std::shared_ptr<Observations> observed)
    : StoreServer(config, OptionsFor(config, options, scheduler.get(), observed)),
      config_(config),
      additions_(options.additions),
      split_key_(options.split_key),
      has_transactions_(options.has_transactions),
      observed_(std::move(observed)),
      scheduler_(std::move(scheduler)) {}

StoreServerOptions RegionServer::OptionsFor(const ServerConfig& config,
                                            const RegionServerOptions& options,
                                            SchedulerClient* scheduler,
                                            const std::shared_ptr<Observations>& observed) {
  StoreServerOptions result{.stores_are_fixed = false,
                            .has_transactions = options.has_transactions,
                            .extensions = raftstore::RegionExtensions()};
  result.extensions.observe = [observed](const raftstore::Peer& peer) {
    observed->regions.Update(peer);
  };
  result.wrap_storage = [observed, rule = options.split_key](Storage& storage) {
    return WithSample(storage, observed->requests, rule);
  };
  result.tune_engine = std::bind_front(&ServerAdditions::TuneEngine, &options.additions);
  if (scheduler == nullptr) return result;
  options.additions.ExtendStore(result.extensions, config,
                                [observed] { return observed->hooks->format_level(); });
  result.extensions.is_suspended = [observed] { return observed->hooks->IsSuspended(); };
  result.prepare_stop = [observed] { return observed->hooks->PrepareStop(); };
  result.begin = [scheduler, observed, &config](
                     raftstore::Engines engines) -> absl::StatusOr<raft_serverpb::StoreIdent> {
    const metapb::Store record = RecordOf(config, *observed->hooks);
    TKV_ASSIGN_OR_RETURN(auto ident,
                         BeginWithScheduler(engines, *scheduler, record, *observed->server));
    if ((ident.cluster_id() & ~kClusterNumberBits) != 0) {
      return FailedPrecondition(
          "it belongs to a scheduler or to a standalone server, and not to a store with a "
          "scheduler; start it with its own flags, or choose another with --data");
    }
    TKV_RETURN_IF_ERROR(observed->hooks->Admit(engines, ident));
    return ident;
  };
  return result;
}

// If the start has failed, Close() is not called.
RegionServer::~RegionServer() {
  observed_->watched_reporter.reset();
  observed_->watched_reads.reset();
  observed_->hooks->Close();
}

absl::Status RegionServer::Start(Server& server, Metrics& metrics) {
  if (scheduler_ != nullptr && config_.memory == nullptr) {
    observed_->hooks = additions_.MakeStoreHooks(config_, server, SystemClock(), has_transactions_);
  }
  observed_->server = &server;
  credentials_ = server.credentials();
  if (scheduler_ != nullptr) members_file_.emplace(config_);
  TKV_RETURN_IF_ERROR(Open(server, metrics));
  if (members_file_) members_file_->Start(cluster_id(), server.monitor());
  observed_->hooks->Start(store(), transport(), server, metrics);
  changes_.emplace(
      store(), engines(), [this] { return Addresses(); }, scheduler_.get(), split_key_,
      server.monitor());
  server.handlers().change_region = [this](const kvrpcpb::ChangeRegionRequest& request) {
    return changes_->ChangeRegion(request);
  };
  if (scheduler_ != nullptr) {
    StartReporter(metrics, server.monitor());
    server.AddRpc(SchedulerFinder(scheduler_->connection()));
    load_reporter_ = additions_.StartLoadReporter({.config = config_,
                                                   .server = server,
                                                   .metrics = metrics,
                                                   .requests = observed_->requests,
                                                   .contention = observed_->contention,
                                                   .store_id = store().id(),
                                                   .has_transactions = has_transactions_});
  }
  process_metrics_ =
      metrics.AddCollector(std::bind_front(&ServerAdditions::CollectProcessMetrics, &additions_));
  upkeep_ = MakeThreadExecutor({.threads = 1, .name = "upkeep"});
  upkeep_->Post(
      [this, &upkeep = *upkeep_, &monitor = server.monitor()] { DoUpkeep(upkeep, monitor); });
  return absl::OkStatus();
}

absl::Status RegionServer::Health() {
  absl::Status health = hooks().Health();
  health.Update(StoreServer::Health());
  const bool was_removed = reporter_ != nullptr && reporter_->was_removed();
  // A removed store may be suspended, too.
  if (!was_removed || !(health.ok() || absl::IsFailedPrecondition(health))) return health;
  return FailedPrecondition("the store was removed from the cluster");
}

nlohmann::json RegionServer::Status() {
  nlohmann::json status = StoreServer::Status();
  status["store"]["removed"] = reporter_ != nullptr && reporter_->was_removed();
  return status;
}

absl::Status RegionServer::Close() {
  upkeep_.reset();
  load_reporter_.reset();
  reporter_.reset();
  members_file_.reset();
  scheduler_.reset();  // The store gets no more orders.
  observed_->hooks->Close();
  return StoreServer::Close();
}

const raftstore::LedRegions& RegionServer::led_regions() const { return observed_->regions; }

const StoreHooks& RegionServer::hooks() const { return *observed_->hooks; }
StoreHooks& RegionServer::hooks() { return *observed_->hooks; }

void RegionServer::NoteContention(std::string_view key) { observed_->contention.Note(key); }

RegionParts RegionServer::region_parts() {
  return {.store = store(),
          .storage = client_storage(),
          .changes = *changes_,
          .hooks = hooks(),
          .timers = *upkeep_,
          .has_transactions = has_transactions_};
}

void RegionServer::StartReporter(const Metrics& metrics, Monitor& monitor) {
  metapb::Store record = RecordOf(config_, hooks());
  record.set_id(store().id());
  reporting_ = MakeThreadExecutor({.threads = 1, .name = "reporter"});
  observed_->watched_reporter = hooks().Watch("reporter", *reporting_);
  observed_->watched_reads = hooks().Watch("reads", read_threads());
  std::function<asio::awaitable<void>(raftstore::RegionId)> divide_work;
  if (config_.cluster.region_requests > 0) {
    divide_work = [this](auto region) { return changes_->DivideWork(region, observed_->requests); };
  }
  reporter_ = std::make_unique<raftstore::Reporter>(
      raftstore::Reporter::Parts{.store = store(),
                                 .kv = engines().kv,
                                 .regions = observed_->regions,
                                 .requests = observed_->requests,
                                 .scheduler = *scheduler_,
                                 .executor = *reporting_,
                                 .clock = SystemClock(),
                                 .cluster_id = cluster_id(),
                                 .record = std::move(record),
                                 .measure_disk =
                                     [this, rate = RequestRate(metrics)]() mutable {
                                       schedulerpb::StoreStats stats = MeasureDisk(config_);
                                       stats.set_requests_per_second(rate.Measure());
                                       stats.set_region_bytes(config_.cluster.region_bytes);
                                       stats.set_region_requests(config_.cluster.region_requests);
                                       stats.set_ingestions(hooks().ingestions());
                                       hooks().MeasureUtilization(stats);
                                       return stats;
                                     },
                                 .learn =
                                     [this](const metapb::Store& other) {
                                       transport().SetAddress(other.id(), other.address());
                                     },
                                 .is_busy = [this] { return hooks().IsBusy(); },
                                 .monitor = &monitor,
                                 .divide_work = std::move(divide_work)});
}

void RegionServer::DoUpkeep(Executor& upkeep, Monitor& monitor) {
  transport().Greet();
  const raftstore::LedRegions& regions = observed_->regions;
  raftstore::RequestSample& requests = observed_->requests;
  const ServerConfig::Cluster& limits = config_.cluster;
  // The monitor knows the errors already, and the next check tries again.
  WaitFor(InlineExecutor(), changes_->SplitLargeRegions(regions, limits.region_bytes))
      .IgnoreError();
  if (limits.region_requests > 0) {
    WaitFor(InlineExecutor(), changes_->SplitHotRegions(regions, requests, limits.region_requests))
        .IgnoreError();
  }
  for (auto region = regions.After(0); region; region = regions.After(region->id())) {
    const uint64_t id = region->id();
    monitor.Report(
        kMergeJob,
        region->has_merge() ? Unavailable("region ", id, " is frozen") : absl::OkStatus(), id);
  }
  upkeep.PostAfter(kUpkeepInterval, [this, &upkeep, &monitor] { DoUpkeep(upkeep, monitor); });
}

}  // namespace tinykv
