#include "stage4-txn/server/stage4_program.h"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "common/client/txn/grpc_cluster.h"
#include "common/client/txn/timestamp_client.h"
#include "stage3-multiraft/server/region_server.h"
#include "stage3-multiraft/server/scheduler_server.h"
#include "stage4-txn/coprocessor/coprocessor.h"
#include "stage4-txn/server/call_table.h"
#include "stage4-txn/server/garbage_collector.h"
#include "stage4-txn/server/raw_access.h"
#include "stage4-txn/server/split_key.h"
#include "stage4-txn/server/verified_calls.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv {

namespace {

// While a store waits for a commit timestamp, readers of the same keys wait, too. After this time,
// it leaves the commit to the client.
constexpr Duration kCommitTimestampTimeout = std::chrono::milliseconds(500);
// The store has no fallback for its other timestamps, so it waits for a distant scheduler, too.
constexpr Duration kTimestampTimeout = std::chrono::milliseconds(1500);

constexpr Monitor::Job kSafePointJob = {
    .name = "get_safe_point",
    .trouble = "cannot get the safe point, which a new leader needs",
    .remedy = "check the network between it and the scheduler",
    .tolerance = std::chrono::seconds(3),
    .expiry = std::chrono::seconds(8),
    .is_remote = true};

// TxnParts are what a store needs for transactions. call_table.cc lists their calls.
class TxnParts {
 public:
  // Creates the parts, and installs the handlers in the server.
  static absl::StatusOr<std::unique_ptr<TxnParts>> Open(const txn::StoreParts& parts,
                                                        const RawAccess::Parts& raw,
                                                        const txn::TxnHooks::Make& make_hooks) {
    // The store is a client of its own cluster. It needs this to delete old versions.
    auto timers = MakeThreadExecutor({.threads = 1, .name = "client-timers"});
    auto limit = std::make_unique<TimeLimit>();
    TKV_ASSIGN_OR_RETURN(auto cluster, GrpcCluster::Open({.address = AddressOf(parts.config),
                                                          .credentials = parts.server.credentials(),
                                                          .deadline = kDeadline,
                                                          .clock = &SystemClock(),
                                                          .executor = timers.get(),
                                                          .time_limit = limit.get()}));
    return std::make_unique<TxnParts>(parts, raw, make_hooks, std::move(timers), std::move(limit),
                                      std::move(cluster));
  }

  TxnParts(const txn::StoreParts& parts, const RawAccess::Parts& raw,
           const txn::TxnHooks::Make& make_hooks, std::unique_ptr<Executor> timers,
           std::unique_ptr<TimeLimit> limit, std::unique_ptr<Cluster> cluster)
      : parts_(parts),
        timers_(std::move(timers)),
        limit_(std::move(limit)),
        cluster_(std::move(cluster)),
        database_(*cluster_, SystemClock(), *timers_, {}),
        hooks_(make_hooks({.store = parts_, .raw = raw, .cluster = *cluster_})),
        storage_(hooks_->MakeStorage(*commands_)),
        handlers_(*storage_, *commands_,
                  {.key_bytes_max = config_.limits.key_bytes,
                   .value_bytes_max = config_.limits.value_bytes,
                   .any_key_bytes_max = kKeyBytesMaxOfAnyServer},
                  {.new_timestamp = parts.new_timestamp,
                   .safe_point = [this] { return AskSafePoint(); },
                   .clock = &SystemClock(),
                   .commit_timestamp = parts.commit_timestamp},
                  hooks_->locks()),
        verified_(parts.storage, handlers_, *cluster_, hooks_->collector()),
        coprocessor_(handlers_, parts.server.runner().pool()),
        calls_(hooks_->Serve({handlers_, verified_, coprocessor_}, *commands_)),
        garbage_(std::make_unique<GarbageCollector>(
            database_, verified_, config_.txn.keep_versions,
            std::hash<std::string>()(AddressOf(config_)), config_.txn.manual_gc,
            parts.server.monitor(),
            [hooks = parts.hooks] { return hooks == nullptr || hooks->MayRaiseSafePoint(); })),
        collector_(parts.metrics.AddCollector([this](MetricSink& sink) { Collect(sink); })) {}

  // Stores what only a leader's memory has. Returns the rest of `timeout`, at least about half.
  Duration PrepareStop(Duration timeout) {
    const Duration deadline = SystemClock().Now() + timeout;
    // The store soon refuses its own calls, too. Their retries must not delay the stop.
    limit_->set_end(deadline + timeout);
    hooks_->PrepareStop(*timers_, timeout / 2);
    return deadline - SystemClock().Now();
  }

  // Stops the work in the background. The handlers remain.
  void Close() {
    garbage_.reset();
    hooks_->Close();
  }

 private:
  static constexpr Duration kDeadline = std::chrono::seconds(5);

  asio::awaitable<absl::StatusOr<uint64_t>> AskSafePoint() {
    absl::StatusOr<uint64_t> safe_point = co_await database_.OldestTimestamp();
    parts_.server.monitor().Report(kSafePointJob, safe_point.status());
    co_return safe_point;
  }

  void Collect(MetricSink& sink) {
    hooks_->Collect(sink);
    sink.Counter("tinykv_txn_commits_total",
                 "Transactions whose primary key this store has committed.",
                 static_cast<double>(handlers_.committed_transactions()));
    sink.Counter("tinykv_txn_conflicts_total",
                 "Prewrites and checks of reads that have met a lock or a later write.",
                 static_cast<double>(handlers_.conflicts()));
  }

  // Each member uses only earlier ones.
  const txn::StoreParts parts_;
  const ServerConfig& config_ = parts_.config;
  const std::unique_ptr<Executor> timers_;
  const std::unique_ptr<TimeLimit> limit_;
  const std::unique_ptr<Cluster> cluster_;
  Database database_;
  const std::unique_ptr<txn::TxnHooks> hooks_;
  const std::unique_ptr<Executor> commands_ = MakeThreadExecutor({.name = "commands"});
  const std::shared_ptr<Storage> storage_;
  txn::TxnHandlers handlers_;
  txn::VerifiedCalls verified_;
  sql::Coprocessor coprocessor_;
  const std::shared_ptr<void> calls_;
  std::unique_ptr<GarbageCollector> garbage_;
  const std::unique_ptr<Metrics::Registration> collector_;
  const std::shared_ptr<void> watched_commands_ = parts_.watch("commands", *commands_);
  const std::shared_ptr<void> watched_timers_ = parts_.watch("client-timers", *timers_);
};

// A store of a cluster.
class ClusterStore final : public RegionServer {
 public:
  ClusterStore(const ServerConfig& config, std::unique_ptr<GrpcSchedulerClient> scheduler,
               const ServerAdditions& additions)
      : RegionServer(
            config, std::move(scheduler),
            {.additions = additions, .split_key = txn::SplitKeyNear, .has_transactions = true}) {}

  absl::Status Begin(const ServerConfig& config, Server& server, Metrics& metrics,
                     const txn::TxnHooks::Make& make_hooks) {
    TKV_RETURN_IF_ERROR(Start(server, metrics));
    const auto connect = [&](Duration deadline) {
      return TimestampClient::Open({.address = config.cluster.scheduler,
                                    .credentials = server.credentials(),
                                    .deadline = deadline,
                                    .clock = &SystemClock(),
                                    .executor = timers_.get()});
    };
    TKV_ASSIGN_OR_RETURN(timestamps_, connect(kTimestampTimeout));
    TKV_ASSIGN_OR_RETURN(commit_timestamps_, connect(kCommitTimestampTimeout));
    timestamps_->MarkAsStore();
    commit_timestamps_->MarkAsStore();
    const txn::StoreParts parts = {
        .config = config,
        .server = server,
        .storage = client_storage(),
        .metrics = metrics,
        .new_timestamp = [this] { return timestamps_->Get(); },
        .check_level =
            [this](uint32_t level, std::string_view feature) {
              return hooks().CheckFormatLevel(level, feature);
            },
        .watch = [this](const char* name, Executor& actor) { return hooks().Watch(name, actor); },
        .store = &store(),
        .format_level = [this] { return hooks().format_level(); },
        .regions = region_parts(),
        .hooks = &hooks(),
        .commit_timestamp = [this] { return commit_timestamps_->Get(); },
        .note_contention = [this](std::string_view key) { NoteContention(key); }};
    const RawAccess::Parts raw = {
        .config = config,
        .store = *this,
        .check_level =
            [this](uint32_t level) { return hooks().CheckFormatLevel(level, "a raw key"); },
        .region_to_sweep = [this](uint64_t after) { return led_regions().After(after); },
        .trusts_clock = [this] { return hooks().TrustsClock(); },
        .date = [this] { return hooks().Date(); },
        .monitor = server.monitor(),
        .pool = server.runner().pool(),
        .watch = parts.watch};
    watched_ = hooks().Watch("timestamps", *timers_);
    TKV_ASSIGN_OR_RETURN(txn_, TxnParts::Open(parts, raw, make_hooks));
    return absl::OkStatus();
  }

  void HandOver(Duration timeout) override { RegionServer::HandOver(txn_->PrepareStop(timeout)); }

  absl::Status Close() override {
    txn_->Close();
    return RegionServer::Close();
  }

 private:
  // Each member uses only earlier ones.
  const std::unique_ptr<Executor> timers_ =
      MakeThreadExecutor({.threads = 1, .name = "timestamps"});
  std::shared_ptr<void> watched_;
  std::unique_ptr<TimestampClient> timestamps_;
  std::unique_ptr<TimestampClient> commit_timestamps_;
  std::unique_ptr<TxnParts> txn_;
};

// A whole database, which is its own scheduler.
class Standalone final : public SchedulerServer {
 public:
  Standalone(const ServerConfig& config, const ServerAdditions& additions)
      : SchedulerServer(
            config,
            {.additions = additions, .serves_raw_requests = true, .has_transactions = true}) {}

  absl::Status Begin(const ServerConfig& config, Server& server, Metrics& metrics,
                     const txn::TxnHooks::Make& make_hooks) {
    TKV_RETURN_IF_ERROR(SchedulerServer::Begin(server, metrics));
    const txn::StoreParts parts = {
        .config = config,
        .server = server,
        .storage = client_storage(),
        .metrics = metrics,
        .new_timestamp = [this] { return NewTimestamp(); },
        .check_level =
            [this](uint32_t level, std::string_view feature) {
              return hooks().CheckFormatLevel(level, feature);
            },
        .watch = [this](const char* name, Executor& actor) { return hooks().Watch(name, actor); }};
    const RawAccess::Parts raw = {
        .config = config,
        .store = group(),
        .check_level =
            [this](uint32_t level) { return hooks().CheckFormatLevel(level, "a raw key"); },
        .region_to_sweep =
            [this](uint64_t after) {
              const auto view = group().store().views().Find(0);
              return view != nullptr && after == 0 ? std::optional(view->description)
                                                   : std::nullopt;
            },
        .monitor = server.monitor(),
        .pool = server.runner().pool(),
        .watch = parts.watch};
    TKV_ASSIGN_OR_RETURN(txn_, TxnParts::Open(parts, raw, make_hooks));
    return absl::OkStatus();
  }

  void HandOver(Duration timeout) override {
    SchedulerServer::HandOver(txn_->PrepareStop(timeout));
  }

  absl::Status Close() override {
    txn_->Close();
    return SchedulerServer::Close();
  }

  // The dashboard shows the regions of a cluster, so there is nothing to see here.
  std::vector<StatusPage> Pages() override { return {}; }

 private:
  std::unique_ptr<TxnParts> txn_;
};

absl::StatusOr<std::unique_ptr<StageParts>> Open(const Stage4Additions& additions,
                                                 const ServerConfig& config, Server& server,
                                                 Metrics& metrics) {
  const auto begin = [&](auto parts) -> absl::StatusOr<std::unique_ptr<StageParts>> {
    TKV_RETURN_IF_ERROR(parts->Begin(config, server, metrics, additions.make_hooks));
    return parts;
  };
  if (config.cluster.scheduler.empty())
    return begin(std::make_unique<Standalone>(config, additions.server));
  TKV_ASSIGN_OR_RETURN(auto scheduler, RegionServer::ConnectScheduler(config, server));
  return begin(std::make_unique<ClusterStore>(config, std::move(scheduler), additions.server));
}

}  // namespace

ServerProgram Stage4Program(const Stage4Additions& additions) {
  return {.name = "stage4-server",
          .stage = 4,
          .purpose =
              "Serves transactions over TinyKV's protocol, as one store of a cluster or as a whole "
              "database.",
          .open = std::bind_front(Open, additions),
          .has_disk_space = HasDiskReserve};
}

}  // namespace tinykv
