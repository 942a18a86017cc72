// StoreServer is a server with one store of a cluster. It creates the parts of the store and
// connects them: engines, transport, raftstore and request handlers. The programs of stages 2 and 3
// share it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/metrics.h"
#include "common/config/server_config.h"
#include "common/env/executor.h"
#include "common/env/file_system.h"
#include "common/server/server_main.h"
#include "common/storage/region_error.h"
#include "common/transport/grpc_transport.h"
#include "lsm/db.h"
#include "stage1-standalone/raw_handlers.h"
#include "stage1-standalone/server_engine.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/extras/backup.h"
#include "stage2-raftkv/raftstore/raft_storage.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage2-raftkv/server/backup_handler.h"
#include "stage2-raftkv/server/check_handler.h"
#include "stage2-raftkv/server/region_report.h"

namespace tinykv {

// A data directory has this empty file if it has begun with the data of cluster.restore.
inline constexpr char kRestoredFile[] = "RESTORED";

struct StoreServerOptions {
  // If true, the cluster always consists of the stores in config.cluster.stores. Otherwise, stores
  // may join it, regions may move to them, and idle regions sleep.
  bool stores_are_fixed = true;
  // If true, clients may read and write all data with the raw API.
  bool serves_raw_requests = true;
  // If true, the data belongs to transactions (stage 4), which keep several versions of each key.
  bool has_transactions = false;
  raftstore::Extensions extensions = {};
  // Makes the engines those of a store in a cluster, and returns its identity. If this function is
  // empty, the configuration names the store and the cluster.
  std::function<absl::StatusOr<raft_serverpb::StoreIdent>(raftstore::Engines)> begin = {};
  // Returns the storage for the requests of clients. It forwards to the given one, which outlives
  // it. If this function is empty, the requests use the given one.
  std::function<std::unique_ptr<Storage>(Storage&)> wrap_storage = {};
  // Runs before an orderly stop, and returns HandoverParts::ranks. It may be empty.
  std::function<std::map<StoreId, int>()> prepare_stop = {};
  // Decides how a store without data starts if cluster.bootstrap is set. With cluster.join, it
  // only says whether the store may start. It may be empty.
  std::function<absl::StatusOr<raftstore::StoreStart>(const ServerConfig::Cluster&, const Server&)>
      choose_start = {};
  // Changes the options of both engines. It may be empty.
  std::function<void(lsm::Options&)> tune_engine = {};
};

class StoreServer : public StageParts {
 public:
  StoreServer(const ServerConfig& config, StoreServerOptions options);

  // Opens the store in config.data, and installs its handlers in `server`. Call this once, before
  // all other methods. Errors: the reason why the store cannot start, with what to do.
  absl::Status Open(Server& server, Metrics& metrics);

  absl::Status Health() override { return store_->status(); }
  // Returns whether a region had a leader at the last call, or the store waits for its first
  // region. Each call asks the actor again, which also renews the finding about a rejoin.
  bool IsReady() override;
  void HandOver(Duration timeout) override;
  void GiveUp() override;
  absl::Status Close() override;
  nlohmann::json Status() override;

  uint64_t cluster_id() const { return config_.cluster.id; }
  raftstore::Store& store() { return *store_; }
  Storage& storage() { return *storage_; }
  // Returns the storage for the requests of clients. Its errors tell them where the leader is.
  Storage& client_storage() { return *addressing_; }
  // Returns the threads on which reads of clients continue after a round of heartbeats.
  Executor& read_threads() { return *read_threads_; }
  raftstore::Engines engines() const { return {*raft_, *kv_}; }
  GrpcTransport& transport() { return *transport_; }
  // Returns the addresses of all stores that this store knows, including its own.
  std::map<StoreId, std::string> Addresses() const;

 private:
  using Stores = std::map<StoreId, std::string>;

  lsm::Options KvOptions() const;
  // Restores the backup, if the configuration names one. Only a new store does this: if either
  // engine exists, the directory stays as it is.
  absl::Status MaybeRestore() const;
  absl::Status OpenEngines();
  // Makes sure that the engines belong to this store. Returns the known addresses of stores,
  // including its own.
  absl::StatusOr<Stores> Begin(const Server& server);
  // If the configuration has no cluster.id, takes it from the data, or chooses a random one for a
  // new cluster. Several stores cannot agree on a random one, so they refuse to start.
  absl::Status CompleteClusterId(const Stores& stores);
  // Checks that the engines belong to this store. If no store has started with them yet,
  // initializes them for a new, joining or rejoining store, if the configuration allows this.
  absl::Status CheckOrBegin(const Stores& stores, const Server& server) const;
  // Initializes the engines for a store that has no region yet.
  absl::Status Join(const Server& server) const;
  // Says what to do when the data of this store is lost.
  std::string Advice() const;
  // Adds the solution to an error about damaged data. Returns other errors unchanged.
  absl::Status WithAdvice(const absl::Status& status) const;
  absl::StatusOr<std::unique_ptr<lsm::DB>> OpenEngine(const lsm::Options& options,
                                                      std::string_view name) const;
  // Returns an error if the engines have data from a backup but the configuration names no backup,
  // or if the configuration names a backup but the engines have no data from one.
  absl::Status CheckRestored() const;
  absl::Status OpenStore(Monitor& monitor);
  // Returns OK if the configured stores are the members of the region. A member without an address
  // would never receive anything, and a store that is not a member would wait forever.
  absl::Status CheckMembers(const Stores& stores) const;
  void InstallHandlers(Server& server);
  bool WaitsForDiskSpace() const;
  // Returns the troubles of the engines and the disk that no request may have met yet.
  std::vector<Monitor::Finding> Examine() const;
  void Collect(MetricSink& sink);

  // Each member uses only earlier ones, which outlive it.
  ServerConfig config_;
  const StoreServerOptions options_;
  std::atomic<bool> is_ready_ = false;
  std::atomic<bool> is_rejoining_ = false;
  std::atomic<int> unanswered_looks_ = 0;  // calls of IsReady() since the actor has answered
  std::unique_ptr<FileSystem> disk_;
  const std::unique_ptr<Executor> background_;
  const std::unique_ptr<Executor> raft_actor_;
  const std::unique_ptr<Executor> stand_in_;  // for raft_actor_; it may be null
  const std::unique_ptr<Executor> apply_actor_;
  const std::unique_ptr<Executor> snapshot_actor_;
  const std::unique_ptr<Executor> bulk_;  // for the transport
  const EngineNames raft_names_;
  const EngineNames kv_names_;
  raftstore::RateLimit rate_;
  std::string own_address_;
  std::unique_ptr<lsm::DB> raft_;
  std::unique_ptr<lsm::DB> kv_;
  std::unique_ptr<raftstore::Snapshots> snapshots_;
  std::unique_ptr<raftstore::Backups> backups_;
  std::unique_ptr<GrpcTransport> transport_;
  std::unique_ptr<raftstore::Store> store_;
  std::unique_ptr<RaftStorage> storage_;
  std::unique_ptr<Storage> wrapped_storage_;  // null without StoreServerOptions::wrap_storage
  std::unique_ptr<Storage> off_raft_;
  std::unique_ptr<Storage> addressing_;
  std::unique_ptr<RawHandlers> handlers_;
  std::unique_ptr<RegionReportHandler> reporter_;
  std::unique_ptr<BackupHandler> backup_handler_;
  std::unique_ptr<Executor> check_thread_;
  std::unique_ptr<TableCheckHandler> check_handler_;
  std::unique_ptr<Metrics::Registration> collector_;
  // This comes last, because its tasks use the other members.
  const std::unique_ptr<Executor> read_threads_ =
      MakeThreadExecutor({.threads = 4, .name = "reads"});
};

}  // namespace tinykv
