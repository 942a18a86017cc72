#include "stage2-raftkv/server/store_server.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/replaceable.h"
#include "common/base/status.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/env/file_system.h"
#include "common/env/memory_file_system.h"
#include "common/transport/grpc_transport.h"
#include "stage1-standalone/raw_handlers.h"
#include "stage1-standalone/server_engine.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/extras/backup.h"
#include "stage2-raftkv/raftstore/extras/record_purpose.h"
#include "stage2-raftkv/raftstore/raft_storage.h"
#include "stage2-raftkv/raftstore/read_counts.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/server/backup_handler.h"
#include "stage2-raftkv/server/kept_file.h"
#include "stage2-raftkv/server/leader_address.h"
#include "stage2-raftkv/server/region_report.h"
#include "stage2-raftkv/server/served_store.h"
#include "stage2-raftkv/server/waiting_readers.h"
#include "stage2-raftkv/server/watched_disk.h"

namespace tinykv {
namespace {

// This cache can be small, because a running store rarely reads the raft engine.
constexpr uint64_t kRaftBlockCacheBytesMax = 8 << 20;

// A Raft message with one command is larger than this command by at most this number of bytes. So
// the limit for a command is limits.message_bytes minus this number.
constexpr uint64_t kRaftMessageOverheadBytes = 512;

// On a store that is not the leader, requests wait at least this long before they time out.
constexpr uint64_t kRequestTimeoutMillis = 5000;

// This is StoreOptions::promise_max. The default settings of a store promise just as much. Never
// lower it, because a process must keep the promises of an earlier release.
constexpr Duration kPromiseMax = std::chrono::milliseconds(900);

// A leader that commits nothing steps down after this time. Its health checks try a handover first.
constexpr uint64_t kStuckMillisMax = 12'000;

// If stores may join a cluster, its first region has at most this many peers.
constexpr size_t kReplicas = 3;

// /status and /metrics wait at most this long for the store's actor, which may wait for its disk.
constexpr Duration kReportTimeout = std::chrono::seconds(1);

// A store is not ready if its actor has not answered for so many calls of IsReady().
constexpr int kSlowLooksMax = 5;

using Stores = std::map<StoreId, std::string>;

std::string NamesOf(const std::vector<StoreId>& stores) {
  std::string names;
  for (const StoreId store : stores) names += Concat(names.empty() ? "" : ", ", store);
  return names;
}

nlohmann::json RefusalStatus(const std::optional<raftstore::RefusedSnapshot>& refused) {
  if (!refused) return nullptr;
  return {{"region", refused->region},
          {"snapshot_bytes", refused->snapshot_bytes},
          {"free_bytes", refused->free_bytes},
          {"reserved_bytes", refused->reserved_bytes}};
}

raft_serverpb::StoreIdent IdentOf(const ServerConfig::Cluster& cluster) {
  raft_serverpb::StoreIdent ident;
  ident.set_cluster_id(cluster.id);
  ident.set_store_id(cluster.store_id);
  return ident;
}

raftstore::StoreOptions OptionsOf(const ServerConfig& config, bool has_many_regions) {
  raftstore::StoreOptions options = {.cluster_id = config.cluster.id,
                                     .store_id = config.cluster.store_id};
  options.tick_interval = std::chrono::milliseconds(config.raft.tick_ms);
  options.random_seed = std::random_device()();
  options.raft.election_ticks = static_cast<uint32_t>(config.raft.election_ticks);
  options.raft.heartbeat_ticks = static_cast<uint32_t>(config.raft.heartbeat_ticks);
  options.raft.lease = {.tick_interval = options.tick_interval, .trusts_clocks = config.raft.lease};
  // Allow time for an election, and at least kRequestTimeoutMillis even if the ticks are short.
  options.request_timeout_ticks = static_cast<uint32_t>(
      std::max(2 * config.raft.election_ticks, kRequestTimeoutMillis / config.raft.tick_ms));
  options.promise_max = kPromiseMax;
  options.stuck_ticks_max = static_cast<uint32_t>(
      std::max(2 * config.raft.election_ticks, kStuckMillisMax / config.raft.tick_ms));
  options.write_ticks_max = static_cast<uint32_t>(raftstore::kWriteTimeMax / options.tick_interval);
  // With cluster.bootstrap, all other members have said that the cluster is new.
  options.late_members_rejoin = config.cluster.is_new || !config.cluster.bootstrap;
  options.log.entries_max = config.raft.log_entries_max;
  options.command_bytes_max = config.limits.message_bytes - kRaftMessageOverheadBytes;
  options.idle_regions_sleep = has_many_regions;
  options.read_idle_ticks = options.raft.heartbeat_ticks + 1;
  const ServerConfig::Shares& shares = config.shares;
  options.log.store_bytes_max = std::min(options.log.store_bytes_max, shares.raft_log_bytes);
  options.apply_backlog_bytes_max = std::min(options.apply_backlog_bytes_max, shares.queue_bytes);
  options.unwritten_bytes_max = std::min(options.unwritten_bytes_max, shares.queue_bytes);
  options.waiting_bytes_max = std::min(options.waiting_bytes_max, shares.queue_bytes);
  return options;
}

std::vector<Monitor::Finding> FindFullDisk(const raftstore::DiskSpace& disk_space,
                                           const StoreServerOptions& options) {
  if (disk_space.MayPropose().ok()) return {};
  const std::string problem =
      Concat("has a full disk: ", disk_space.free_bytes(), " bytes are free, and the reserve is ",
             disk_space.reserve_bytes());
  const std::string_view or_delete =
      options.has_transactions
          ? ". Or delete keys that you do not need. If you need no old versions either, then run: "
            "tinykv-ctl gc run --before 1s"
          : (options.serves_raw_requests ? ". Or delete keys that you do not need" : "");
  return {{.problem = problem,
           .remedy = Concat(
               "free other space on its disk, or restart it with a lower --raft.disk-reserve",
               or_delete)}};
}

absl::StatusOr<uint64_t> FreeBytesOf(const ServerConfig& config) {
  return config.memory != nullptr ? config.memory->free_bytes() : FreeBytes(config.data);
}

// Returns a number for a new cluster. JavaScript and jq read it exactly, because it has 53 bits.
uint64_t RandomClusterId() {
  std::random_device device;
  return std::uniform_int_distribution<uint64_t>(1, (uint64_t{1} << 53) - 1)(device);
}

// Returns OK if a store without data may choose the number of its cluster, or needs none.
absl::Status CheckMayChooseId(const ServerConfig::Cluster& cluster, const Stores& stores) {
  if ((cluster.id & kClusterNumberBits) != 0) return absl::OkStatus();
  const bool begins_with_others = (cluster.is_new || cluster.bootstrap) && stores.size() > 1;
  if (!cluster.join && !cluster.rejoin && !begins_with_others) return absl::OkStatus();
  return FailedPrecondition(
      "the store has no data, so it needs the number of its cluster; set cluster.id to cluster_id "
      "in the /status of another store. If the whole cluster is new, give all its members the same "
      "random number, such as --cluster.id ",
      RandomClusterId());
}

GrpcTransportOptions TransportOptions(const ServerConfig& config, const Server& server,
                                      Stores stores, bool are_fixed) {
  const std::string own_address = stores[config.cluster.store_id];
  stores.erase(config.cluster.store_id);
  GrpcTransportOptions options = {.cluster_id = config.cluster.id,
                                  .store_id = config.cluster.store_id,
                                  .addresses = std::move(stores),
                                  .own_address = own_address,
                                  .stores_are_fixed = are_fixed,
                                  .allow_anonymous = config.cluster.allow_anonymous_stores,
                                  .credentials = server.credentials(),
                                  .seed = std::random_device()(),
                                  .message_bytes_max = config.limits.message_bytes};
  options.queue_bytes_max = std::min(options.queue_bytes_max, config.shares.queue_bytes);
  return options;
}

}  // namespace

TKV_REPLACEABLE absl::StatusOr<std::unique_ptr<raftstore::Store>> OpenServedStore(
    const raftstore::StoreOptions& options, const raftstore::StoreEnvironment& environment,
    raftstore::Extensions extensions) {
  return raftstore::Store::Open(options, environment, std::move(extensions));
}

TKV_REPLACEABLE void CloseServedStore(raftstore::Store& store) { store.Close(); }

StoreServer::StoreServer(const ServerConfig& config, StoreServerOptions options)
    : config_(config),
      options_(std::move(options)),
      background_(MakeThreadExecutor(
          {.threads = static_cast<int>(config.engine.background_threads), .name = "engine"})),
      raft_actor_(MakeThreadExecutor({.threads = 1, .name = "raft"})),
      stand_in_(options_.extensions.wants_stand_in ? MakeThreadExecutor({.name = "raft"})
                                                   : nullptr),
      apply_actor_(MakeThreadExecutor({.threads = 1, .name = "apply"})),
      snapshot_actor_(
          MakeThreadExecutor({.threads = 1, .name = "snapshot", .has_low_priority = true})),
      bulk_(MakeThreadExecutor({.threads = 1, .name = "transport", .has_low_priority = true})),
      raft_names_{.column_families = raftstore::RaftColumnFamilies(),
                  .labels = {{"engine", "raft"}}},
      kv_names_{.column_families = raftstore::KvColumnFamilies(), .labels = {{"engine", "kv"}}},
      rate_(config.raft.snapshot_bytes_per_second, SystemClock()) {}

absl::Status StoreServer::Open(Server& server, Metrics& metrics) {
  disk_ = WatchRemovals(FileSystemOf(config_), server.monitor());
  TKV_RETURN_IF_ERROR(MaybeRestore());
  TKV_RETURN_IF_ERROR(OpenEngines());
  TKV_ASSIGN_OR_RETURN(const Stores stores, Begin(server));
  TKV_RETURN_IF_ERROR(snapshots_->Open());
  TKV_RETURN_IF_ERROR(backups_->Open());
  own_address_ = stores.at(config_.cluster.store_id);
  transport_ = std::make_unique<GrpcTransport>(
      TransportOptions(config_, server, stores, options_.stores_are_fixed), *bulk_, SystemClock(),
      metrics);
  TKV_RETURN_IF_ERROR(
      WithAdvice(Annotate(OpenStore(server.monitor()), Concat("data directory ", config_.data))));
  if (options_.stores_are_fixed) TKV_RETURN_IF_ERROR(WithAdvice(CheckMembers(stores)));
  InstallHandlers(server);
  server.monitor().AddCheck([this] { return Examine(); });
  collector_ = metrics.AddCollector([this](MetricSink& sink) { Collect(sink); });
  return absl::OkStatus();
}

absl::StatusOr<Stores> StoreServer::Begin(const Server& server) {
  const std::string place = Concat("data directory ", config_.data);
  if (options_.begin) {
    const auto ident = options_.begin(engines());
    if (!ident.ok()) return WithAdvice(Annotate(ident.status(), place));
    config_.cluster.id = ident->cluster_id();
    config_.cluster.store_id = ident->store_id();
    return Stores{{ident->store_id(), AddressOf(config_)}};
  }
  TKV_ASSIGN_OR_RETURN(Stores stores, ParseStores(config_.cluster.stores));
  absl::Status is_ours = CompleteClusterId(stores);
  if (is_ours.ok()) is_ours = CheckOrBegin(stores, server);
  if (!is_ours.ok()) return WithAdvice(Annotate(is_ours, place));
  return stores;
}

void StoreServer::InstallHandlers(Server& server) {
  server.SetCluster(config_.cluster.id & kClusterNumberBits);
  const auto addresses = [this] { return Addresses(); };
  storage_ = std::make_unique<RaftStorage>(*store_, *kv_, SystemClock());
  if (options_.wrap_storage) wrapped_storage_ = options_.wrap_storage(*storage_);
  MarkThreadOfRaft(*raft_actor_);
  if (stand_in_ != nullptr) MarkThreadOfRaft(*stand_in_);
  off_raft_ = WithReadersOffRaft(wrapped_storage_ ? *wrapped_storage_ : *storage_, *read_threads_);
  addressing_ = WithLeaderAddresses(*off_raft_, addresses);
  // Only stage 2 has fixed stores. The later stages install raw handlers of their own.
  if (options_.serves_raw_requests && options_.stores_are_fixed) {
    handlers_ = std::make_unique<RawHandlers>(*addressing_, RawLimitsOf(config_.limits));
    InstallRaw(server, *handlers_);
  }
  reporter_ = std::make_unique<RegionReportHandler>(*store_, config_.cluster.id, addresses,
                                                    options_.has_transactions, server.monitor());
  InstallStoreStatus(server, *reporter_);
  backup_handler_ =
      std::make_unique<BackupHandler>(*addressing_, *store_, *backups_, *snapshot_actor_);
  InstallBackup(server, *backup_handler_);
  check_thread_ = MakeThreadExecutor({.threads = 1, .name = "check", .has_low_priority = true});
  check_handler_ = std::make_unique<TableCheckHandler>(config_.engine, engines(), *store_,
                                                       *check_thread_, *raft_actor_);
  KeepFile(FileSystemOf(config_), JoinPath(config_.data, "IDENTITY"), *check_thread_);
  server.handlers().check = [this](const kvrpcpb::CheckRequest& request) {
    return check_handler_->Check(request);
  };
  server.stream_handlers() = transport_->handlers();
}

std::map<StoreId, std::string> StoreServer::Addresses() const {
  std::map<StoreId, std::string> addresses = transport_->Addresses();
  addresses[config_.cluster.store_id] = own_address_;
  return addresses;
}

bool StoreServer::IsReady() {
  // The actor may wait for its disk. Then it gets no further questions.
  if (const int looks = unanswered_looks_++; looks > 0) return is_ready_ && looks < kSlowLooksMax;
  store_->Inspect([this](const raftstore::Peers& peers) {
    const auto has_leader = [](const auto& entry) {
      return entry.second->core().leader() != 0 && entry.second->rejoin() == nullptr;
    };
    is_ready_ =
        peers.empty() ? !config_.cluster.scheduler.empty() : std::ranges::any_of(peers, has_leader);
    is_rejoining_ = peers.size() == 1 && peers.begin()->second->rejoin() != nullptr;
    unanswered_looks_ = 0;
  });
  return is_ready_;
}

void StoreServer::GiveUp() {
  log::Warning("giving up the requests that still run after shutdown_patience");
  store_->GiveUp(Unavailable("the server is shutting down"));
}

absl::Status StoreServer::Close() {
  collector_.reset();
  check_handler_.reset();
  check_thread_.reset();
  // Close the store before the transport that it sends through.
  CloseServedStore(*store_);
  transport_.reset();
  const absl::Status raft = raft_->Close();
  const absl::Status kv = kv_->Close();
  return raft.ok() ? kv : raft;
}

nlohmann::json StoreServer::Status() {
  nlohmann::json status = {
      {"store", {{"id", config_.cluster.store_id}, {"cluster_id", config_.cluster.id}}},
      {"engines",
       {{"raft", EngineStatus(raft_->GetStatistics(), raft_names_)},
        {"kv", EngineStatus(kv_->GetStatistics(), kv_names_)}}}};
  const absl::Status health = store_->status();
  status["store"]["error"] = health.ok() ? "" : health.ToString();
  status["store"]["waits_for_room"] = WaitsForDiskSpace();
  const absl::Status disk_space = store_->disk_space().MayPropose();
  status["store"]["refuses_writes"] = disk_space.ok() ? "" : MessageOf(disk_space);
  status["store"]["refused_snapshot"] = RefusalStatus(store_->disk_space().refused_snapshot());
  status["check"] = check_handler_->Status();
  const auto reports = ReportRegions(*store_, kReportTimeout);
  status["store"]["answers"] = reports.has_value();
  status["regions"] = nlohmann::json::array();
  if (!reports) return status;
  const RegionCounts counts = CountRegions(*reports);
  status["store"]["regions"] = counts.all;
  status["store"]["regions_led"] = counts.led;
  status["store"]["regions_without_leader"] = counts.without_leader;
  status["regions"] = RegionStatus(*reports);
  return status;
}

lsm::Options StoreServer::KvOptions() const {
  lsm::Options kv = EngineOptions(config_.engine, *background_);
  if (options_.tune_engine != nullptr) options_.tune_engine(kv);
  kv.file_system = disk_.get();
  kv.write_back_log = true;  // All writes wait while the applier syncs for a split or a compaction.
  kv.column_families = kv_names_.column_families;
  kv.repairable_column_families.assign(kColumnFamilyNames.begin(), kColumnFamilyNames.end());
  if (options_.has_transactions) {
    kv.uncompressed_column_families.emplace_back(NameOf(ColumnFamily::kLock));
    for (const ColumnFamily versioned : {ColumnFamily::kDefault, ColumnFamily::kWrite}) {
      kv.versioned_column_families.emplace_back(NameOf(versioned));
    }
  }
  return kv;
}

absl::Status StoreServer::MaybeRestore() const {
  const std::string kv = JoinPath(config_.data, "kv");
  FileSystem& disk = FileSystemOf(config_);
  if (config_.cluster.restore.empty()) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const bool has_data, PathExists(disk, kv));
  TKV_ASSIGN_OR_RETURN(const bool has_logs, PathExists(disk, JoinPath(config_.data, "raft")));
  if (has_data || has_logs) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const Stores stores, ParseStores(config_.cluster.stores));
  TKV_RETURN_IF_ERROR(CheckMayChooseId(config_.cluster, stores));
  const absl::Status status =
      raftstore::RestoreBackup(KvOptions(), config_.cluster.restore, kv, config_.cluster.id);
  if (absl::IsDataLoss(status)) {
    return DataLoss(MessageOf(status), ". Copy the backup again, or use another one");
  }
  TKV_RETURN_IF_ERROR(status);
  log::Info("restored a backup", {{"backup", config_.cluster.restore}});
  return absl::OkStatus();
}

absl::Status StoreServer::OpenEngines() {
  lsm::Options raft = EngineOptions(config_.engine, *background_);
  if (options_.tune_engine != nullptr) options_.tune_engine(raft);
  raft.file_system = disk_.get();
  raft.column_families = raft_names_.column_families;
  raft.block_cache_bytes = std::min(raft.block_cache_bytes, kRaftBlockCacheBytesMax);
  raft.memtable_bytes = std::min(raft.memtable_bytes, config_.shares.raft_memtable_bytes);
  raft.uncompressed_column_families = raft.column_families;  // Entries are deleted soon.
  TKV_ASSIGN_OR_RETURN(raft_, OpenEngine(raft, "raft"));

  const lsm::Options kv = KvOptions();
  TKV_ASSIGN_OR_RETURN(kv_, OpenEngine(kv, "kv"));
  snapshots_ = std::make_unique<raftstore::Snapshots>(
      *kv_, kv, JoinPath(config_.data, "snapshots"), rate_,
      LimitOf("bytes of a chunk of a snapshot", raftstore::kSnapshotChunkBytes, 4 << 10));
  backups_ = std::make_unique<raftstore::Backups>(
      *kv_, kv, std::filesystem::absolute(JoinPath(config_.data, "backups")).string());
  return absl::OkStatus();
}

absl::Status StoreServer::CompleteClusterId(const Stores& stores) {
  ServerConfig::Cluster& cluster = config_.cluster;
  if ((cluster.id & kClusterNumberBits) != 0) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const auto stored, raftstore::ReadStoreIdent(engines()));
  if (!stored) TKV_RETURN_IF_ERROR(CheckMayChooseId(cluster, stores));
  cluster.id |= stored ? stored->cluster_id() & kClusterNumberBits : RandomClusterId();
  return absl::OkStatus();
}

absl::Status StoreServer::CheckOrBegin(const Stores& stores, const Server& server) const {
  const raft_serverpb::StoreIdent ident = IdentOf(config_.cluster);
  absl::Status found = raftstore::CheckStoreIdent(engines(), ident);
  const ServerConfig::Cluster& cluster = config_.cluster;
  for (const auto& [is_set, name] :
       {std::pair(cluster.rejoin, "rejoin"), std::pair(cluster.join, "join"),
        std::pair(!cluster.restore.empty(), "restore")}) {
    if (!found.ok() || !is_set) continue;
    log::Info(Concat("cluster.", name, " changes nothing: there is data"),
              {{"data", config_.data}});
  }
  if (!absl::IsNotFound(found)) return found;
  TKV_RETURN_IF_ERROR(CheckRestored());
  if (!cluster.restore.empty()) {
    TKV_RETURN_IF_ERROR(
        WriteFileAtomically(FileSystemOf(config_), JoinPath(config_.data, kRestoredFile), ""));
  }
  if (cluster.join) return Join(server);
  auto beginning = cluster.rejoin ? raftstore::StoreStart::kRejoin : raftstore::StoreStart::kNew;
  if (cluster.bootstrap && !cluster.is_new && options_.choose_start) {
    TKV_ASSIGN_OR_RETURN(beginning, options_.choose_start(cluster, server));
  } else if (!cluster.is_new && !cluster.rejoin) {
    return FailedPrecondition(
        "there is no store in it. If the whole cluster is new, start each of its stores with "
        "--cluster.new true. If this store had data, do not start it as a new one, because it "
        "has forgotten its votes and the writes that it acknowledged: find its directory. If that "
        "is lost: ",
        Advice());
  }
  std::vector<StoreId> members;
  for (const auto& [store, address] : stores) members.push_back(store);
  if (!options_.stores_are_fixed && members.size() > kReplicas) members.resize(kReplicas);
  const metapb::Region first = raftstore::FirstRegion(members);
  const bool is_member = raftstore::FindPeerOnStore(first, cluster.store_id) != nullptr;
  if (!is_member) return Join(server);
  return raftstore::InitializeStore(engines(), ident, first, beginning);
}

absl::Status StoreServer::Join(const Server& server) const {
  ServerConfig::Cluster joining = config_.cluster;
  joining.join = true;
  if (options_.choose_start) TKV_RETURN_IF_ERROR(options_.choose_start(joining, server).status());
  return raftstore::InitializeStore(engines(), IdentOf(joining), {});
}

std::string StoreServer::Advice() const {
  if (!config_.cluster.scheduler.empty()) {
    return "Only if all regions have a leader without this store (tinykv-ctl cluster), move its "
           "directory aside, and start it again: it gets a new number. Then take the old number "
           "offline (tinykv-ctl store offline), so that the scheduler replaces its peers";
  }
  const auto stores = ParseStores(config_.cluster.stores);
  const bool is_small = stores.ok() && stores->size() < kReplicas;
  if (options_.choose_start && !options_.has_transactions &&
      (is_small || !config_.cluster.bootstrap)) {
    return "Ask tinykv-ctl doctor whether to replace this member, or to rebuild the scheduler from "
           "the stores (docs/operate/recovery.md)";
  }
  if (is_small) {
    return "With fewer than three stores, the others cannot replace this one. Start a new cluster "
           "in other directories, from a backup (--cluster.restore) or a dump (tinykv-ctl load)";
  }
  if (config_.cluster.bootstrap && options_.choose_start) {
    return "Only if the other members run and have their data, move its directory aside, and start "
           "it again: they give it its data";
  }
  if (options_.stores_are_fixed) {
    return "Only if all other stores run and have their data, move its directory aside, and start "
           "it with --cluster.rejoin true: they give it its data again";
  }
  return "Only if all regions have a leader without this store (tinykv-ctl cluster), start a new "
         "store with another directory, another number (cluster.store_id) and --cluster.join true. "
         "Then remove the lost peer of each region, and add one on the new store (tinykv-ctl "
         "region)";
}

absl::Status StoreServer::WithAdvice(const absl::Status& status) const {
  if (!absl::IsDataLoss(status)) return status;
  return DataLoss(MessageOf(status),
                  ". Keep the directory, which may have the last copy of some keys. ", Advice());
}

absl::StatusOr<std::unique_ptr<lsm::DB>> StoreServer::OpenEngine(const lsm::Options& options,
                                                                 std::string_view name) const {
  const std::string directory = JoinPath(config_.data, name);
  auto engine = lsm::DB::Open(options, directory);
  if (!engine.ok()) return WithAdvice(ExplainOpenError(engine.status(), directory));
  return engine;
}

absl::Status StoreServer::CheckRestored() const {
  TKV_ASSIGN_OR_RETURN(const bool is_restored, raftstore::IsRestored(engines()));
  const std::string& backup = config_.cluster.restore;
  if (backup.empty() && is_restored) {
    return FailedPrecondition(
        "it has an unfinished restore from a backup: start with --cluster.restore again, or "
        "move the directory aside");
  }
  if (!backup.empty() && !is_restored) {
    return FailedPrecondition("the store in it was started without the backup ", backup,
                              ", which can only be restored into an empty directory: move this "
                              "one aside");
  }
  return absl::OkStatus();
}

absl::Status StoreServer::OpenStore(Monitor& monitor) {
  const raftstore::StoreEnvironment environment = {
      .engines = engines(),
      .clock = SystemClock(),
      .transport = *transport_,
      .snapshots = *snapshots_,
      .raft = *raft_actor_,
      .apply = *apply_actor_,
      .snapshot = *snapshot_actor_,
      .disk_space = {.directory = config_.data,
                     .reserve_bytes = config_.raft.disk_reserve,
                     .free_bytes = [config = config_] { return FreeBytesOf(config); }},
      .monitor = monitor,
      .stand_in = stand_in_.get()};
  raftstore::Extensions extensions = options_.extensions;
  if (options_.has_transactions) extensions.purpose_of = raftstore::PurposeOfRecord;
  TKV_ASSIGN_OR_RETURN(
      store_, OpenServedStore(OptionsOf(config_, /*has_many_regions=*/!options_.stores_are_fixed),
                              environment, std::move(extensions)));
  // The scheduler reports the full disks of its stores.
  if (config_.cluster.scheduler.empty()) {
    monitor.AddCheck([this] { return FindFullDisk(store_->disk_space(), options_); });
  }
  return absl::OkStatus();
}

absl::Status StoreServer::CheckMembers(const Stores& stores) const {
  std::vector<StoreId> named;
  for (const auto& [store, address] : stores) named.push_back(store);
  const auto view = store_->views().Find(0);
  // If an error has stopped the store, it shows no region. Start anyway, so /status can say why.
  if (!store_->status().ok()) return absl::OkStatus();
  if (view == nullptr) return DataLoss(JoinPath(config_.data, "kv"), ": has no region");
  std::vector<StoreId> members;
  for (const metapb::Peer& peer : view->description.peers()) members.push_back(peer.store_id());
  std::sort(members.begin(), members.end());
  if (named == members) return absl::OkStatus();
  return FailedPrecondition(
      "cluster.stores has stores ", NamesOf(named), ", and the data in ", config_.data,
      " belongs to a cluster of stores ", NamesOf(members),
      "; in stage 2, the members cannot change, so correct cluster.stores or --data");
}

bool StoreServer::WaitsForDiskSpace() const {
  return absl::IsResourceExhausted(store_->status()) && config_.raft.disk_reserve > 0;
}

std::vector<Monitor::Finding> StoreServer::Examine() const {
  std::vector<Monitor::Finding> findings;
  if (!store_->status().ok()) return findings;  // This error is reported already.
  if (is_rejoining_ && options_.choose_start) {
    findings.push_back({"has no data yet, and does not vote until it has that of the others",
                        "let both others run. If one of them has no data either, see \"Rebuilding "
                        "the scheduler\" in docs/operate/recovery.md"});
  }
  for (lsm::DB* engine : {raft_.get(), kv_.get()}) {
    if (const absl::Status error = engine->GetStatistics().write_error; !error.ok()) {
      findings.push_back({Concat("cannot flush or compact: ", MessageOf(error)),
                          "check its disk; then restart the server"});
    }
    if (!engine->FindDamage().empty()) {
      findings.push_back({"has a damaged table that is not repaired yet",
                          "wait. If this lasts, start all stores, and run: tinykv-ctl check"});
    }
  }
  return findings;
}

void StoreServer::Collect(MetricSink& sink) {
  CollectEngineMetrics(raft_->GetStatistics(), sink, raft_names_);
  CollectEngineMetrics(kv_->GetStatistics(), sink, kv_names_);
  if (!sink.wants_details()) return;  // The store's actor would have to list all regions.
  check_handler_->Collect(sink);
  const raftstore::ReadCounts& reads = raftstore::ReadCountsOfProcess();
  sink.Counter("tinykv_store_gets_total", "Keys that requests have looked up in the engine.",
               static_cast<double>(reads.gets.value()));
  sink.Counter("tinykv_store_iterators_total", "Iterators that requests have opened in the engine.",
               static_cast<double>(reads.iterators.value()));
  sink.Gauge("tinykv_store_stopped",
             "1 if an error has stopped the store, else 0; /status says which.",
             store_->status().ok() ? 0 : 1);
  sink.Gauge("tinykv_store_waits_for_room",
             "1 if a full disk has stopped the store, which opens again when space is free.",
             WaitsForDiskSpace() ? 1 : 0);
  if (const auto free = FreeBytesOf(config_); free.ok()) {
    sink.Gauge("tinykv_store_free_bytes", "Free space on the disk of the data directory.",
               static_cast<double>(*free));
  }
  sink.Gauge("tinykv_store_refuses_writes",
             "1 while the disk has less free space than raft.disk_reserve, else 0.",
             store_->disk_space().MayPropose().ok() ? 0 : 1);
  if (const auto reports = ReportRegions(*store_, kReportTimeout)) {
    CollectRegionMetrics(*reports, sink);
  }
}

}  // namespace tinykv
