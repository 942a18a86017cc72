// These are the points where the finished database adds to the servers of the course. StoreHooks
// and SchedulerHooks protect a cluster from operators' mistakes and from failing machines.
//
// The classes here do nothing, which is enough for the course. database/server/ has those of the
// database, and its main() functions pass them in.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "common/base/metrics.h"
#include "common/config/server_config.h"
#include "common/server/server.h"
#include "common/server/status_server.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage3-multiraft/extras/raw/date_range.h"
#include "stage3-multiraft/scheduler/scheduler_core.h"

namespace tinykv {

class CallRunner;
class GrpcTransport;
class RawCommands;
class RegionChanges;
class Storage;
namespace raftstore {
class RequestSample;
}  // namespace raftstore
namespace scheduler {
class Leadership;
class Scheduler;
}  // namespace scheduler

// Thread-safety: the const methods are safe.
class StoreHooks {
 public:
  virtual ~StoreHooks() = default;

  // Runs before the store opens. Errors: why it must not.
  virtual absl::Status Admit(raftstore::Engines, const raft_serverpb::StoreIdent&) {
    return absl::OkStatus();
  }
  // Begins to watch the open store. It and its transport must live until Close().
  virtual void Start(raftstore::Store&, GrpcTransport&, Server&, Metrics&) {}
  // Watches whether an actor takes its tasks, until the result is destroyed. REQUIRES: started.
  virtual std::shared_ptr<void> Watch(const char* /*name*/, Executor&) { return nullptr; }
  // See StoreServerOptions::prepare_stop.
  virtual std::map<StoreId, int> PrepareStop() { return {}; }
  // Runs before the engines close. It may close the store. A second call does nothing.
  virtual void Close() {}

  // See StageParts::Health().
  virtual absl::Status Health() const { return absl::OkStatus(); }
  // See StageParts::IsReady().
  virtual bool IsReady() const { return true; }
  // Returns whether the store should get no peers and no leaders.
  virtual bool IsBusy() const { return false; }
  virtual bool HasSlowDisk() const { return false; }
  // Makes `propose` take the place of Store::Propose() for the tables of a restore.
  // REQUIRES: the server is not started.
  using Proposer = std::function<void(raft_cmdpb::RaftCmdRequest, raftstore::CommandDone)>;
  virtual void IngestWith(const Proposer& /*propose*/) {}
  // Returns the number of requests to ingest tables so far.
  virtual uint64_t ingestions() const { return 0; }
  // Adds the processors and their utilization since the last call. Only the reporter calls this.
  virtual void MeasureUtilization(schedulerpb::StoreStats&) {}
  // See Extensions::is_suspended.
  virtual bool IsSuspended() const { return false; }
  // Returns whether the store may delete data because of its date.
  virtual bool TrustsClock() const { return true; }
  // Returns the date by which raw keys expire.
  virtual DateRange Date() const { return DateRange::Of(SystemClock()); }
  // Returns false if most stores keep old versions for longer than this one.
  virtual bool MayRaiseSafePoint() const { return true; }
  // Return the format level of the cluster, and the highest one that this program supports.
  virtual uint32_t format_level() const { return 1; }
  virtual uint32_t format_level_max() const { return 0; }
  // Returns OK if the store may write the records of a level. Data in memory needs no level.
  // Errors: "server is busy" until the store has learned the level; kFailedPrecondition, naming
  // the feature.
  virtual absl::Status CheckFormatLevel(uint32_t /*level*/, std::string_view /*feature*/) const {
    return absl::OkStatus();
  }
};

// Thread-safety: the const methods are safe. After Start(), the scheduler's actor owns the rest.
class SchedulerHooks {
 public:
  struct Parts {
    scheduler::Scheduler& scheduler;
    CallRunner& runner;
    Server& server;
    Metrics& metrics;
    raftstore::Store& store;  // of the scheduler's Raft group
    GrpcTransport& transport;
    uint64_t group_id = 0;  // the cluster id of the scheduler's Raft group
    // Returns the members of this group, with their addresses. It is called on any thread.
    std::function<std::map<StoreId, std::string>()> members = {};
    bool serves_pd = false;
  };

  virtual ~SchedulerHooks() = default;

  // See StoreServerOptions::choose_start.
  virtual absl::StatusOr<raftstore::StoreStart> ChooseStart(const ServerConfig::Cluster& cluster,
                                                            const Server&) {
    if (cluster.join) return raftstore::StoreStart::kNew;
    return absl::UnimplementedError("hand-outs lack cluster.bootstrap; use cluster.new");
  }
  virtual void Start(Parts) {}
  // See StoreHooks.
  virtual std::shared_ptr<void> Watch(const char* /*name*/, Executor&) { return nullptr; }
  // Returns the clock whose date the timestamps get.
  virtual Clock& clock() { return SystemClock(); }
  // See StageParts::IsReady().
  virtual bool IsReady() const { return true; }
  // See StoreServerOptions::prepare_stop.
  virtual std::map<StoreId, int> PrepareStop() { return {}; }
  // Runs before the parts and the actor end. A second call does nothing.
  virtual void Close() {}
  virtual uint32_t format_level() const { return 1; }
  // See StoreHooks.
  virtual absl::Status CheckFormatLevel(uint32_t /*level*/, std::string_view /*feature*/) const {
    return absl::OkStatus();
  }
  // Returns a function for Range() of etcd_calls.h, or null.
  virtual std::function<asio::awaitable<absl::StatusOr<uint64_t>>()> safe_point_of_leader() {
    return nullptr;
  }
  // Returns more routes for the dashboard. REQUIRES: started.
  virtual std::vector<StatusPage> Pages() { return {}; }
  virtual scheduler::MergePolicy merge_policy() { return {}; }
  virtual scheduler::LoadPolicy load_policy() { return {}; }
  // See Leadership::Environment::check_records.
  virtual absl::Status CheckRecords(scheduler::Leadership&, bool /*for_ids*/) {
    return absl::OkStatus();
  }
};

// A LoadReporter tells the dashboard what a store does, until it is destroyed.
//
// Thread-safety: safe.
class LoadReporter {
 public:
  // All references must outlive the reporter. `config` names a scheduler.
  struct Parts {
    const ServerConfig& config;
    const Server& server;
    const Metrics& metrics;
    raftstore::RequestSample& requests;
    raftstore::RequestSample& contention;  // has a key for each conflict and each wait for a lock
    StoreId store_id = 0;
    bool has_transactions = false;
  };

  virtual ~LoadReporter() = default;
};

// RegionParts are what a store offers to further calls. All references outlive the requests.
struct RegionParts {
  raftstore::Store& store;
  Storage& storage;
  RegionChanges& changes;
  const StoreHooks& hooks;
  Executor& timers;
  bool has_transactions;
};

// ServerAdditions create the hooks of a program.
//
// Thread-safety: safe.
class ServerAdditions {
 public:
  // Returns an object that adds nothing.
  static const ServerAdditions& None();
  virtual ~ServerAdditions() = default;

  // The configuration names a scheduler. All arguments must outlive the result.
  virtual std::unique_ptr<StoreHooks> MakeStoreHooks(const ServerConfig&, const Server&,
                                                     const Clock&,
                                                     bool /*has_transactions*/) const {
    return std::make_unique<StoreHooks>();
  }
  // `seed` must differ from that of all earlier processes. A standalone server has no stores.
  virtual std::unique_ptr<SchedulerHooks> MakeSchedulerHooks(const ServerConfig&,
                                                             Executor& /*actor*/, const Clock&,
                                                             uint64_t /*seed*/,
                                                             bool /*has_stores*/) const {
    return std::make_unique<SchedulerHooks>();
  }
  virtual std::unique_ptr<LoadReporter> StartLoadReporter(const LoadReporter::Parts&) const {
    return nullptr;
  }
  // Reports the processor time and the memory of this process.
  virtual void CollectProcessMetrics(MetricSink&) const {}
  // See StoreServerOptions::tune_engine.
  virtual void TuneEngine(lsm::Options&) const {}
  // Adds the commands of higher format levels. `format_level` returns the cluster's, on any thread.
  virtual void ExtendStore(raftstore::Extensions&, const ServerConfig&,
                           const std::function<uint32_t()>& /*format_level*/) const {}
  // Lets a store without transactions serve TiKV's clients, too.
  virtual void ServeTikvRaw(Server&, RawCommands&, const RegionParts&) const {}
};

inline const ServerAdditions& ServerAdditions::None() {
  static const ServerAdditions kNone;
  return kNone;
}

}  // namespace tinykv
