// This file contains the rules that involve several settings.
#include <utility>

#include "common/base/address.h"
#include "common/base/status.h"
#include "common/config/server_config.h"

namespace tinykv {
namespace {

// A message has at most this many bytes besides one key and one value: the context, lengths, and
// the epoch of a region.
constexpr uint64_t kMessageOverheadBytes = 1 << 10;

// The minimum of limits.message_bytes in a cluster. Messages between stores often have 1 MiB.
constexpr uint64_t kMemberMessageBytesMin = 4 << 20;

// The minimum snapshot rate. 4 parallel snapshots then each send 1 MiB every 4 s (timeout: 10 s).
constexpr uint64_t kSnapshotRateMin = 1 << 20;

// Checks that a server without a cluster has no settings of [cluster] and [raft], because it would
// ignore them.
absl::Status CheckAlone(const ServerConfig& server, int stage) {
  for (const auto& [is_set, table] :
       {std::pair(server.cluster != ServerConfig::Cluster(), "cluster"),
        std::pair(server.raft != ServerConfig::Raft(), "raft"),
        std::pair(server.scheduler != ServerConfig::Scheduler(), "scheduler")}) {
    if (!is_set) continue;
    return InvalidArgument("there are settings of [", table, "], but a server of stage ", stage,
                           " has no cluster; remove them, or use a server of stage 2");
  }
  return absl::OkStatus();
}

// Checks how a store without data begins.
absl::Status CheckBeginning(const ServerConfig::Cluster& cluster, int stage) {
  if (cluster.join && stage == 2) {
    return InvalidArgument(
        "cluster.join is true, but the stores of a cluster of stage 2 cannot change; use a server "
        "of stage 3");
  }
  if (cluster.rejoin && stage > 2) {
    return InvalidArgument("cluster.rejoin is true, but a cluster of stage ", stage,
                           " replaces a store that has lost its data by a new one; give this store "
                           "a new number (cluster.store_id) and set cluster.join");
  }
  if (cluster.join && cluster.bootstrap) {
    return InvalidArgument(
        "cluster.bootstrap and cluster.join are both true; set only cluster.join to add this "
        "member, and remove it once the member has been added");
  }
  if (cluster.join && cluster.is_new) {
    return InvalidArgument(
        "cluster.new and cluster.join are both true; set only cluster.new to begin a new cluster, "
        "and only cluster.join to add a store to a running one");
  }
  if (cluster.is_new && cluster.rejoin) {
    return InvalidArgument(
        "cluster.new and cluster.rejoin are both true; set only cluster.rejoin if a store of an "
        "existing cluster has lost its data, and only cluster.new for a new cluster");
  }
  if (!cluster.restore.empty() && !cluster.is_new) {
    return InvalidArgument("cluster.restore is ", Quote(cluster.restore),
                           ", and a backup is restored as a new cluster only; start each of its "
                           "stores with it and cluster.new true, or leave it out");
  }
  return absl::OkStatus();
}

// Checks how the store is named in a cluster without a scheduler.
absl::Status CheckStoreId(const ServerConfig::Cluster& cluster) {
  if ((!cluster.address.empty() && cluster.store_id == 0) || !cluster.location.empty()) {
    return InvalidArgument(
        "cluster.address and cluster.location are for stores with a scheduler; set "
        "cluster.scheduler, or remove them");
  }
  if (cluster.store_id == 0) {
    return InvalidArgument("cluster.store_id is 0; it must say which store of the cluster this is");
  }
  if (cluster.stores.empty()) {
    return InvalidArgument(
        "cluster.stores is empty; it must say where all stores are, such as "
        "\"1=127.0.0.1:20160\"");
  }
  TKV_ASSIGN_OR_RETURN(const auto stores, ParseStores(cluster.stores));
  if (!stores.contains(cluster.store_id)) {
    return InvalidArgument("cluster.store_id is ", cluster.store_id,
                           ", which is not among cluster.stores, ", Quote(cluster.stores));
  }
  if (!cluster.address.empty() && cluster.address != stores.at(cluster.store_id)) {
    return InvalidArgument(
        "cluster.address is ", cluster.address,
        ", but without cluster.scheduler, it must be the entry of this server in cluster.stores, ",
        Quote(cluster.stores));
  }
  return absl::OkStatus();
}

// Checks that a store with a scheduler has no settings that the scheduler decides.
absl::Status CheckWithScheduler(const ServerConfig& server, int stage) {
  const ServerConfig::Cluster& cluster = server.cluster;
  if (stage == 2) {
    return InvalidArgument(
        "cluster.scheduler is set, but the stores of stage 2 have no scheduler; remove it, or use "
        "a server of stage 3");
  }
  ServerConfig::Cluster allowed;
  allowed.allow_anonymous_stores = cluster.allow_anonymous_stores;
  allowed.region_bytes = cluster.region_bytes;
  allowed.region_requests = cluster.region_requests;
  allowed.listen = cluster.listen;
  allowed.scheduler = cluster.scheduler;
  allowed.address = cluster.address;
  allowed.location = cluster.location;
  if (cluster != allowed) {
    return InvalidArgument(
        "cluster.scheduler is set, so the scheduler decides how this store begins; remove "
        "cluster.id, store_id, stores, new, bootstrap, join, rejoin and restore");
  }
  TKV_ASSIGN_OR_RETURN(const Address address, ParseAddress(AddressOf(server)));
  if (address.port == 0 || address.IsWildcard()) {
    return InvalidArgument("other stores cannot reach this one at ", AddressOf(server),
                           "; set cluster.address to the HOST:PORT where they can");
  }
  return absl::OkStatus();
}

absl::Status CheckTls(const ServerConfig::Security& security) {
  const bool has_tls = !security.ca.empty();
  if (security.certificate.empty() == has_tls || security.key.empty() == has_tls) {
    return InvalidArgument(
        "TLS needs security.ca, security.certificate and security.key; set all three, or none");
  }
  if (has_tls || (security.client_names.empty() && security.store_names.empty())) {
    return absl::OkStatus();
  }
  return InvalidArgument(
      "security.client_names and security.store_names are names in certificates; set security.ca, "
      "security.certificate and security.key, or remove them");
}

// Checks that other machines cannot reach a server that would make them administrators. A secret
// does not prevent this, because it only identifies stores.
absl::Status CheckExposure(const ServerConfig& server) {
  if (server.security.IdentifiesClients() || server.insecure) return absl::OkStatus();
  for (const auto& [text, key] :
       {std::pair(server.listen, "listen"), std::pair(server.cluster.listen, "cluster.listen"),
        std::pair(server.status_listen, "status_listen")}) {
    if (text.empty()) continue;
    TKV_ASSIGN_OR_RETURN(const Address address, ParseAddress(text));
    if (address.IsLoopback()) continue;
    return InvalidArgument(key, " is ", text,
                           ", which other machines can reach, but callers would need no "
                           "credentials; set security.users_file, or use TLS with client "
                           "certificates (see docs/operate/security.md), or start it with "
                           "--insecure to make every caller an administrator");
  }
  return absl::OkStatus();
}

// Checks that a server can tell other stores from clients, if it has any and restricts clients.
absl::Status CheckStoreProof(const ServerConfig::Security& security, int stage) {
  const bool has_proof = !security.secret_file.empty() || !security.store_names.empty();
  if (stage < 2 && has_proof) {
    return InvalidArgument("security.secret_file and security.store_names identify other stores, ",
                           "but a server of stage ", stage, " has no cluster; remove them, and ",
                           "protect it with TLS or security.users_file");
  }
  if (stage < 2 || has_proof || (security.ca.empty() && security.users_file.empty())) {
    return absl::OkStatus();
  }
  return InvalidArgument(
      "the server cannot tell stores from clients; set security.store_names to the names in the "
      "certificates of the stores, or give all stores the same security.secret_file");
}

}  // namespace

absl::Status CheckServerConfig(const ServerConfig& server) {
  const auto& security = server.security;
  for (const std::string& path :
       {server.data, server.cluster.restore, security.ca, security.key, security.certificate,
        security.secret_file, security.users_file}) {
    if (const std::string error = RefuseUrl(path); !error.empty()) return InvalidArgument(error);
  }
  TKV_RETURN_IF_ERROR(CheckTls(server.security));
  TKV_RETURN_IF_ERROR(CheckExposure(server));
  const ServerConfig::Limits& limits = server.limits;
  const uint64_t needed = limits.key_bytes + limits.value_bytes + kMessageOverheadBytes;
  if (needed > limits.message_bytes) {
    return InvalidArgument("limits.message_bytes is ", FormatSize(limits.message_bytes),
                           ", too little for limits.key_bytes (", FormatSize(limits.key_bytes),
                           ") and limits.value_bytes (", FormatSize(limits.value_bytes),
                           ") together; it must be at least ", FormatSize(needed));
  }
  if (server.listen == server.status_listen && !server.listen.ends_with(":0")) {
    return InvalidArgument("listen and status_listen are both ", server.listen,
                           "; they need a port each");
  }
  if (server.listen == server.cluster.listen && !server.listen.ends_with(":0")) {
    return InvalidArgument("listen and cluster.listen are both ", server.listen,
                           "; give each its own port, or leave cluster.listen empty");
  }
  if (server.memory_bytes > 0 && server.memory_bytes < kMemoryBytesMin) {
    return InvalidArgument("memory_bytes is ", FormatSize(server.memory_bytes),
                           "; it must be 0, for no limit, or at least ",
                           FormatSize(kMemoryBytesMin));
  }
  const uint64_t rate = server.raft.snapshot_bytes_per_second;
  if (rate > 0 && rate < kSnapshotRateMin) {
    return InvalidArgument(
        "raft.snapshot_bytes_per_second is ", FormatSize(rate),
        ", which is so slow that stores would abort the transfers; it must be 0, "
        "for no limit, or at least ",
        FormatSize(kSnapshotRateMin));
  }
  if (server.raft.election_ticks <= server.raft.heartbeat_ticks) {
    return InvalidArgument("raft.election_ticks is ", server.raft.election_ticks,
                           "; it must be more than raft.heartbeat_ticks, which is ",
                           server.raft.heartbeat_ticks);
  }
  return absl::OkStatus();
}

absl::Status CheckStageConfig(const ServerConfig& server, int stage) {
  TKV_RETURN_IF_ERROR(CheckStoreProof(server.security, stage));
  if (stage < 2) return CheckAlone(server, stage);
  if (server.cluster.scheduler.empty()) {
    TKV_RETURN_IF_ERROR(CheckStoreId(server.cluster));
    TKV_RETURN_IF_ERROR(CheckBeginning(server.cluster, stage));
  } else {
    TKV_RETURN_IF_ERROR(CheckWithScheduler(server, stage));
  }
  if (!server.sync_writes) {
    return InvalidArgument(
        "sync_writes is false, but a store that loses acknowledged writes in a crash can "
        "damage the data of the whole cluster; set it to true");
  }
  if (server.limits.message_bytes < kMemberMessageBytesMin) {
    return InvalidArgument("limits.message_bytes is ", FormatSize(server.limits.message_bytes),
                           "; with it, stores also send each other logs and snapshots, and it must "
                           "be at least ",
                           FormatSize(kMemberMessageBytesMin));
  }
  return absl::OkStatus();
}

}  // namespace tinykv
