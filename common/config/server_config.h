// ServerConfig holds the settings that all stage servers have. docs/example-config.toml explains
// every key to operators. A test checks that the file has all keys with their defaults.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/config/config.h"
#include "common/env/clock.h"
#include "common/env/transport.h"

namespace tinykv {

class FileSystem;
class MemoryFileSystem;

// With less memory, the program and a few of the largest messages would leave nothing for data.
inline constexpr uint64_t kMemoryBytesMin = 256 << 20;
// This is the highest value of limits.key_bytes.
inline constexpr uint64_t kKeyBytesMaxOfAnyServer = 32 << 10;

struct ServerConfig {
  std::string listen = "127.0.0.1:20160";
  std::string status_listen = "127.0.0.1:20180";
  std::string data = "data";
  // If this is not null, `data` is a path in it, and it must outlive the server. It has no key.
  MemoryFileSystem* memory = nullptr;
  bool sync_writes = true;
  std::string log_level = "info";
  Duration shutdown_patience = std::chrono::seconds(10);
  bool insecure = false;      // admits all callers if Security does not identify clients
  bool tikv_protocol = true;  // serves TiKV's clients, too, from stage 3 on

  // Security says who may use the server. docs/operate/security.md explains it. Empty paths are not
  // used.
  struct Security {
    std::string ca;  // With these three files, all connections use TLS.
    std::string certificate;
    std::string key;
    bool require_client_certificate = true;
    std::string client_names;  // names in certificates, separated by commas
    std::string store_names;
    std::string secret_file;
    std::string users_file;
    // Returns whether a client needs credentials, or else a role that the users file grants to all.
    bool IdentifiesClients() const {
      return !users_file.empty() || !client_names.empty() ||
             (!ca.empty() && require_client_certificate);
    }
    bool operator==(const Security&) const = default;
  } security;

  // Limits restrict the requests of clients. A request above a limit fails and has no effect.
  struct Limits {
    uint64_t message_bytes = 16 << 20;
    uint64_t key_bytes = 4 << 10;
    uint64_t value_bytes = 8 << 20;
    uint64_t requests_in_flight = 4096;
    uint64_t buffer_bytes = 256 << 20;
    uint64_t connections = 10'000;
    Duration idle_time = std::chrono::minutes(10);
    bool operator==(const Limits&) const = default;
  } limits;

  // Most names are the same as in lsm::Options.
  struct Engine {
    uint64_t memtable_bytes = 64 << 20;
    uint64_t block_cache_bytes = 128 << 20;
    uint64_t block_bytes = 16 << 10;
    uint64_t table_bytes = 32 << 20;
    uint64_t bloom_bits_per_key = 10;
    uint64_t zstd_level = 1;
    uint64_t background_threads = 2;
    Duration check_interval = std::chrono::hours(24);  // 0 for no checks in the background
    uint64_t check_bytes_per_second = 8 << 20;
    bool cache_includes_indexes = false;  // has no key; see ShareMemory()
    bool operator==(const Engine&) const = default;
  } engine;

  // Cluster identifies this store and its cluster. It is used from stage 2 on, where it must be
  // set.
  struct Cluster {
    uint64_t id = 0;       // 0 if it comes from the data or from the scheduler, or is random
    StoreId store_id = 0;  // 0 for a store without a cluster
    std::string stores;    // in the format of ParseStores()
    std::string listen;    // for the streams of other stores; empty if they use the port of clients
    bool is_new = false;
    bool join = false;
    bool rejoin = false;
    bool allow_anonymous_stores = false;
    std::string restore;  // the folder of a backup
    uint64_t region_bytes = 96 << 20;
    uint64_t region_requests = 100'000;  // per second; 0 for no splits by load
    // The addresses of the scheduler's members, separated by commas. The scheduler gives the store
    // its id and the addresses of the other stores. Only stores of stage 3 use it and the next two.
    std::string scheduler;
    std::string address;     // see AddressOf()
    std::string location;    // as in metapb.Store
    bool bootstrap = false;  // A scheduler without data chooses between is_new and rejoin itself.
    bool operator==(const Cluster&) const = default;
  } cluster;

  // Raft configures the peers, from stage 2 on. raft::RaftOptions explains the ticks and the lease.
  struct Raft {
    uint64_t tick_ms = 100;
    uint64_t election_ticks = 10;
    uint64_t heartbeat_ticks = 2;
    bool lease = false;
    uint64_t log_entries_max = 50'000;
    uint64_t disk_reserve = 256 << 20;
    uint64_t snapshot_bytes_per_second = 32 << 20;
    bool operator==(const Raft&) const = default;
  } raft;

  // Scheduler configures tinyscheduler-server.
  struct Scheduler {
    Duration max_store_down_time = std::chrono::minutes(30);
    uint64_t format_level_max = 4;
    uint64_t merge_region_bytes = 16 << 20;  // 0 for no merges
    Duration merge_delay = std::chrono::minutes(10);
    uint64_t raw_port_offset = 0;  // 0 for no raw port
    bool operator==(const Scheduler&) const = default;
  } scheduler;

  // Txn configures the transactions of stage 4.
  struct Txn {
    Duration keep_versions = std::chrono::minutes(10);
    bool manual_gc = false;
    bool operator==(const Txn&) const = default;
  } txn;

  uint64_t memory_bytes = 0;  // 0 for no limit

  // Shares lowers sizes that have no keys. ShareMemory() derives them from memory_bytes.
  struct Shares {
    uint64_t raft_memtable_bytes = UINT64_MAX;
    uint64_t raft_log_bytes = UINT64_MAX;  // of all regions
    uint64_t queue_bytes = UINT64_MAX;     // for each queue of commands or Raft messages
    bool operator==(const Shares&) const = default;
  } shares;

  bool operator==(const ServerConfig&) const = default;
};

// Adds a key for every field of `server` to `config`. `server` must outlive `config`.
void AddServerKeys(Config& config, ServerConfig* server);

// Checks the rules that involve several keys. Errors: kInvalidArgument, naming the keys.
absl::Status CheckServerConfig(const ServerConfig& server);

// Checks whether the settings are valid for a server of `stage`. A stage without clusters must have
// no cluster settings, and a member of a cluster needs them. Errors: kInvalidArgument, naming the
// keys.
absl::Status CheckStageConfig(const ServerConfig& server, int stage);

// Parses cluster.stores, which has the addresses of the stores: "1=HOST:PORT,2=HOST:PORT".
// Errors: kInvalidArgument; the message says what is wrong with `text` and what would be right.
absl::StatusOr<std::map<StoreId, std::string>> ParseStores(std::string_view text);

// Returns the file system that has the data directory.
FileSystem& FileSystemOf(const ServerConfig& server);

// Returns the address at which others reach this server: cluster.address, or else `listen`. If that
// is a wildcard such as 0.0.0.0, a member of a group uses its entry in cluster.stores.
std::string AddressOf(const ServerConfig& server);

// Derives the sizes in `server` from its memory_bytes, except for those that were set through
// `config`. Does nothing if memory_bytes is 0. docs/limits.md has a table of the shares.
void ShareMemory(const Config& config, ServerConfig& server);

// Lowers the sizes in `server` for a container with `limit` bytes of memory, unless memory_bytes
// was set through `config`. Warns if they still do not fit. Does nothing if `limit` is 0.
void FitMemoryInto(uint64_t limit, const Config& config, ServerConfig& server);

// Makes the allocator of this process return free memory to the system soon, if it is jemalloc.
void ReturnFreeMemorySoon();

}  // namespace tinykv
