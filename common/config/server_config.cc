#include "common/config/server_config.h"

#include <dlfcn.h>
#include <sys/types.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "common/base/address.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/memory_file_system.h"

namespace tinykv {
namespace {

constexpr uint64_t kKiB = 1 << 10;
constexpr uint64_t kMiB = 1 << 20;
constexpr uint64_t kGiB = 1 << 30;

constexpr uint64_t kNumberMax = uint64_t{1} << 62;  // the largest id of a store or cluster

absl::Status CheckAddress(std::string_view text) { return ParseAddress(text).status(); }

absl::Status CheckOptionalAddress(std::string_view text) {
  return text.empty() ? absl::OkStatus() : CheckAddress(text);
}

absl::Status CheckNotEmpty(std::string_view text) {
  return text.empty() ? InvalidArgument("\"\" is not a path") : absl::OkStatus();
}

void AddLimitKeys(Config& config, ServerConfig::Limits* limits) {
  config.AddSize("limits.message_bytes", &limits->message_bytes, {64 * kKiB, kGiB},
                 "Largest request");
  config.AddSize("limits.key_bytes", &limits->key_bytes, {1, kKeyBytesMaxOfAnyServer},
                 "Largest key");
  config.AddSize("limits.value_bytes", &limits->value_bytes, {1, 128 * kMiB}, "Largest value");
  config.AddCount("limits.requests_in_flight", &limits->requests_in_flight, {1, 1'000'000},
                  "Requests that run at the same time; more are told that the server is busy");
  config.AddSize("limits.buffer_bytes", &limits->buffer_bytes, {kMiB, kGiB << 10},
                 "Memory for requests that are arriving; running requests and unsent responses "
                 "get the same amount each");
  config.AddCount("limits.connections", &limits->connections, {2, 1'000'000},
                  "Open connections on a port; one host may have half of them");
  config.AddDuration("limits.idle_time", &limits->idle_time,
                     {std::chrono::seconds(1), std::chrono::hours(24)},
                     "Close a connection that has had no request for this time");
}

void AddSecurityKeys(Config& config, ServerConfig::Security* security) {
  config.Add("security.ca", &security->ca,
             "PEM file with the certificate authority; all connections then use TLS");
  config.Add("security.certificate", &security->certificate,
             "PEM file with the certificate of this server");
  config.Add("security.key", &security->key, "PEM file with the private key of this server");
  config.Add("security.require_client_certificate", &security->require_client_certificate,
             "With TLS, refuse clients that have no certificate");
  config.Add("security.client_names", &security->client_names,
             "Accept only clients whose certificates have one of these names, with commas");
  config.Add("security.store_names", &security->store_names,
             "Names in the certificates of all stores and schedulers, with commas");
  config.Add("security.secret_file", &security->secret_file,
             "File with a secret that all stores and schedulers share");
  config.Add(
      "security.users_file", &security->users_file,
      "File with the users and their roles; without it, every admitted client may do everything");
}

void AddEngineKeys(Config& config, ServerConfig::Engine* engine) {
  config.AddSize("engine.memtable_bytes", &engine->memtable_bytes, {64 * kKiB, 4 * kGiB},
                 "Writes kept in memory before they become a sorted table");
  config.AddSize("engine.block_cache_bytes", &engine->block_cache_bytes, {0, 1024 * kGiB},
                 "Blocks of tables kept in memory for reads");
  config.AddSize("engine.block_bytes", &engine->block_bytes, {kKiB, 4 * kMiB},
                 "Aim for the size of a block");
  config.AddSize("engine.table_bytes", &engine->table_bytes, {64 * kKiB, 4 * kGiB},
                 "Aim for the size of a table");
  config.AddCount("engine.bloom_bits_per_key", &engine->bloom_bits_per_key, {0, 64},
                  "Bits of Bloom filter for each key; 0 for no filters");
  config.AddCount("engine.zstd_level", &engine->zstd_level, {0, 19},
                  "Compression of blocks, from 1 (fast) to 19 (small); 0 for none");
  config.AddCount("engine.background_threads", &engine->background_threads, {1, 64},
                  "Threads for flushes and compactions");
  config.AddDuration("engine.check_interval", &engine->check_interval,
                     {Duration::zero(), std::chrono::hours(24 * 365)},
                     "Pause between two verifications of all tables; 0 for none; from stage 2 on");
  config.AddSize("engine.check_bytes_per_second", &engine->check_bytes_per_second,
                 {64 * kKiB, 1024 * kGiB}, "Largest rate at which these verifications read");
}

// Checks the addresses of schedulers: "HOST:PORT,HOST:PORT".
absl::Status CheckAddresses(std::string_view text) {
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view one = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), one.size() + 1));
    TKV_ASSIGN_OR_RETURN(const Address address, ParseAddress(one));
    if (address.port == 0) return InvalidArgument(Quote(one), " has port 0; name the real port");
  }
  return absl::OkStatus();
}

absl::Status CheckStores(std::string_view text) {
  return text.empty() ? absl::OkStatus() : ParseStores(text).status();
}

void AddClusterKeys(Config& config, ServerConfig::Cluster* cluster) {
  config.AddCount("cluster.id", &cluster->id, {0, kNumberMax},
                  "Number of the cluster; 0 takes it from the data, or lets a sole member choose");
  config.AddCount("cluster.store_id", &cluster->store_id, {0, kNumberMax},
                  "Number of this store in it; 0 for none");
  config.Add("cluster.stores", &cluster->stores,
             "Where all stores of the cluster are: 1=HOST:PORT,2=HOST:PORT,…", CheckStores);
  config.Add("cluster.listen", &cluster->listen,
             "HOST:PORT for the messages of other stores; empty if they use listen",
             CheckOptionalAddress);
  config.Add("cluster.new", &cluster->is_new,
             "Begin a new cluster, if the data directory is empty");
  config.Add("cluster.bootstrap", &cluster->bootstrap,
             "Ask the other schedulers how to begin, if the data directory is empty; may stay set");
  config.Add("cluster.join", &cluster->join,
             "Join a running cluster as a new store, if the data directory is empty");
  config.Add("cluster.rejoin", &cluster->rejoin,
             "This store has lost its data: rejoin its cluster, if the data directory is empty");
  config.Add(
      "cluster.allow_anonymous_stores", &cluster->allow_anonymous_stores,
      "Accept messages from stores that do not say who they are, such as the original TinyKV's");
  config.Add("cluster.restore", &cluster->restore,
             "Folder of a backup, or of a copy, with whose data the new cluster begins");
  config.AddSize("cluster.region_bytes", &cluster->region_bytes, {64 * kKiB, kGiB << 10},
                 "Split regions that are larger than this; only from stage 3 on");
  config.AddCount("cluster.region_requests", &cluster->region_requests, {0, 1'000'000'000},
                  "Split regions that get more requests per second; 0 for no splits by load; only "
                  "from stage 3 on");
  config.Add("cluster.scheduler", &cluster->scheduler,
             "Where the scheduler is: HOST:PORT, or several with commas; only from stage 3 on",
             CheckAddresses);
  config.Add("cluster.address", &cluster->address,
             "HOST:PORT where others reach this store, if it is not the same as listen",
             CheckAddresses);
  config.Add("cluster.location", &cluster->location,
             "Where the store is, from the largest part to the smallest: zone/rack/host");
}

void AddSchedulerKeys(Config& config, ServerConfig::Scheduler* scheduler) {
  config.AddDuration("scheduler.max_store_down_time", &scheduler->max_store_down_time,
                     {std::chrono::seconds(30), std::chrono::hours(24 * 365)},
                     "Replace the peers of a store that has been silent for longer than this");
  config.AddCount("scheduler.format_level_max", &scheduler->format_level_max, {1, 1000},
                  "The format level of a new cluster, and the highest to which an older one rises");
  config.AddSize("scheduler.merge_region_bytes", &scheduler->merge_region_bytes, {0, kGiB << 10},
                 "Merge neighbouring regions that are smaller than this; 0 for never");
  config.AddDuration("scheduler.merge_delay", &scheduler->merge_delay,
                     {Duration::zero(), std::chrono::hours(24 * 365)},
                     "How long a region must be unchanged before it merges");
  config.AddCount("scheduler.raw_port_offset", &scheduler->raw_port_offset, {0, 65534},
                  "Serve TiKV's raw clients this far above the port of listen; 0 for no such port");
}

void AddRaftKeys(Config& config, ServerConfig::Raft* raft) {
  config.AddCount("raft.tick_ms", &raft->tick_ms, {1, 1000},
                  "Milliseconds in a tick, the unit of Raft's timeouts");
  config.AddCount("raft.election_ticks", &raft->election_ticks, {2, 10'000},
                  "Minimum number of ticks without a leader before a store starts an election");
  config.AddCount("raft.heartbeat_ticks", &raft->heartbeat_ticks, {1, 1'000},
                  "Ticks between two heartbeats of a leader");
  config.Add("raft.lease", &raft->lease,
             "Let a leader rely on its clock for reads; they can be stale if it misses a pause");
  config.AddCount("raft.log_entries_max", &raft->log_entries_max, {1, 1'000'000'000},
                  "Applied entries that a log keeps before it is compacted");
  config.AddSize("raft.disk_reserve", &raft->disk_reserve, {0, kGiB << 20},
                 "Reject writes if the disk has less free space than this; 0 for no limit");
  config.AddSize(
      "raft.snapshot_bytes_per_second", &raft->snapshot_bytes_per_second, {0, kGiB << 10},
      "Largest rate at which the store sends snapshots to lagging stores; 0 for no limit");
}

}  // namespace

void AddServerKeys(Config& config, ServerConfig* server) {
  config.Add("listen", &server->listen, "HOST:PORT where clients are served; port 0 takes any",
             CheckAddress);
  config.Add("status_listen", &server->status_listen,
             "HOST:PORT of the HTTP status page and metrics; port 0 takes any", CheckAddress);
  config.Add("data", &server->data, "Data directory; created if it is not there", CheckNotEmpty);
  config.Add("sync_writes", &server->sync_writes,
             "Acknowledge a write only when it would survive power loss");
  config.Add("log_level", &server->log_level, "debug, info, warning, error or off",
             OneOf({"debug", "info", "warning", "error", "off"}));
  config.AddDuration("shutdown_patience", &server->shutdown_patience,
                     {Duration::zero(), std::chrono::hours(1)},
                     "How long a server that stops waits for running requests");
  config.Add("insecure", &server->insecure,
             "Without users or client certificates, admit other accounts and machines, too");
  config.Add("tikv_protocol", &server->tikv_protocol,
             "Also serve TiKV's clients, on the same port (from stage 3 on)");
  config.AddSize("memory_bytes", &server->memory_bytes, {0, kGiB << 10},
                 "Memory of the server, which gives all sizes that are not set; 0 for no limit");
  AddSecurityKeys(config, &server->security);
  AddLimitKeys(config, &server->limits);
  AddEngineKeys(config, &server->engine);
  AddClusterKeys(config, &server->cluster);
  AddRaftKeys(config, &server->raft);
  AddSchedulerKeys(config, &server->scheduler);
  config.AddDuration("txn.keep_versions", &server->txn.keep_versions,
                     {std::chrono::seconds(10), std::chrono::hours(24 * 365)},
                     "How long old versions of keys can be read at least; only in stage 4");
  config.Add("txn.manual_gc", &server->txn.manual_gc,
             "Delete old versions only when an admin raises the safe point; only in stage 4");
}

absl::StatusOr<std::map<StoreId, std::string>> ParseStores(std::string_view text) {
  std::map<StoreId, std::string> stores;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view one = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), one.size() + 1));
    const size_t equals = std::min(one.find('='), one.size());
    StoreId id = 0;
    const auto [end, error] = std::from_chars(one.data(), one.data() + equals, id);
    if (error != std::errc() || end != one.data() + equals || equals == one.size() || id == 0) {
      return InvalidArgument(Quote(one), " is not a store; write NUMBER=HOST:PORT, such as ",
                             "1=127.0.0.1:20160, with commas between stores");
    }
    TKV_ASSIGN_OR_RETURN(const Address address, ParseAddress(one.substr(equals + 1)));
    if (address.port == 0) {
      return InvalidArgument(Quote(one), " has port 0, at which no store can be reached");
    }
    if (!stores.emplace(id, address.ToString()).second) {
      return InvalidArgument(Quote(text), " has store ", id, " twice");
    }
  }
  return stores;
}

FileSystem& FileSystemOf(const ServerConfig& server) {
  return server.memory != nullptr ? *server.memory : PosixFileSystem();
}

std::string AddressOf(const ServerConfig& server) {
  if (!server.cluster.address.empty()) return server.cluster.address;
  const absl::StatusOr<Address> listen = ParseAddress(server.listen);
  if (!listen.ok() || !listen->IsWildcard()) return server.listen;
  // Other machines cannot use 0.0.0.0, but a member of a group has an entry in cluster.stores.
  const auto stores = ParseStores(server.cluster.stores);
  const StoreId self = server.cluster.store_id;
  return stores.ok() && stores->contains(self) ? stores->at(self) : server.listen;
}

void ShareMemory(const Config& config, ServerConfig& server) {
  const uint64_t total = server.memory_bytes;
  if (total == 0) return;
  const auto limit = [&config](std::string_view key, uint64_t& field, uint64_t share) {
    if (!config.WasSet(key)) field = std::min(field, share);
  };
  ServerConfig::Shares& shares = server.shares;
  const uint64_t message = server.limits.message_bytes;  // One must always fit.
  limit("engine.memtable_bytes", server.engine.memtable_bytes, total / 16);
  limit("engine.memtable_bytes", shares.raft_memtable_bytes, total / 40);
  limit("limits.buffer_bytes", server.limits.buffer_bytes, std::max(total / 12, message));
  limit("limits.connections", server.limits.connections, total / (256 << 10));
  shares.raft_log_bytes = total / 16;
  shares.queue_bytes = std::max(total / 24, message);
  if (config.WasSet("engine.block_cache_bytes")) return;
  // The other parts stop growing at their defaults, so the cache gets more of a large budget.
  const uint64_t surplus = total - std::min(total, uint64_t{2} << 30);
  server.engine.block_cache_bytes = total / 5 + surplus / 2;
  server.engine.cache_includes_indexes = true;
}

void FitMemoryInto(uint64_t limit, const Config& config, ServerConfig& server) {
  if (limit == 0) return;
  // With 8 GiB, all defaults fit. A quarter is left for the program and the kernel's buffers.
  if (!config.WasSet("memory_bytes") && limit < 8 * kGiB) {
    const uint64_t cache_bytes = server.engine.block_cache_bytes;
    server.memory_bytes = std::max(limit / 4 * 3, kMemoryBytesMin);
    ShareMemory(config, server);
    // Nothing may grow, because several servers may share the container.
    if (server.engine.block_cache_bytes > cache_bytes) {
      server.engine.block_cache_bytes = cache_bytes;
      server.engine.cache_includes_indexes = false;
    }
    log::Info("sizes its memory by its limit",
              {{"limit", FormatSize(limit)}, {"memory_bytes", FormatSize(server.memory_bytes)}});
  }
  if (server.memory_bytes <= limit) return;
  log::Warning("the server may need more memory than its limit allows, and is then killed",
               {{"limit", FormatSize(limit)}, {"memory_bytes", FormatSize(server.memory_bytes)}});
}

void ReturnFreeMemorySoon() {
  using Control = int (*)(const char* name, void* old, size_t* old_size, void* value, size_t size);
  const auto control = reinterpret_cast<Control>(dlsym(RTLD_DEFAULT, "mallctl"));
  if (control == nullptr) return;
  ssize_t decay_ms = 200;  // The default is 10 s.
  control("arenas.dirty_decay_ms", nullptr, nullptr, &decay_ms, sizeof(decay_ms));
  unsigned arenas = 0;
  size_t size = sizeof(arenas);
  control("arenas.narenas", &arenas, &size, nullptr, 0);
  for (unsigned i = 0; i < arenas; ++i) {  // This fails for arenas that do not exist yet.
    const std::string name = Concat("arena.", i, ".dirty_decay_ms");
    control(name.c_str(), nullptr, nullptr, &decay_ms, sizeof(decay_ms));
  }
  // Without these threads, an arena returns memory only while it is used.
  bool is_on = true;
  control("background_thread", nullptr, nullptr, &is_on, sizeof(is_on));
}

}  // namespace tinykv
