// DevCluster is a scheduler and its stores in one process, with all data in memory.
//
// The servers are those of tinyscheduler-server and stage4-server (or stage3-server). They listen
// on the loopback address, and call each other over gRPC as they do in a real cluster.
//
// The servers run until the process ends, because they have nothing to save. So a DevCluster must
// not be destroyed after Start(), even if that has failed.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "absl/status/status.h"
#include "common/config/server_config.h"
#include "common/env/memory_file_system.h"
#include "common/server/server_main.h"

namespace tinykv {

struct DevOptions {
  bool raw = false;  // raw keys (stage 3) instead of transactions
  uint64_t stores = 1;
  uint64_t memory_bytes = 1 << 30;  // for the files of all servers together
  uint64_t region_bytes = ServerConfig::Cluster().region_bytes;
  // Port 0 selects a free port.
  uint64_t port = 0;  // of the first store; the others take free ports
  uint64_t scheduler_port = 0;
  uint64_t dashboard_port = 0;
  uint64_t raw_port = 0;  // of the scheduler, unless `raw` is set
};

class DevCluster {
 public:
  explicit DevCluster(const DevOptions& options);

  // Starts all servers, and blocks until a write would succeed without a retry.
  // REQUIRES: PrepareProcess() was called.
  // Errors: kCancelled after a stop signal; otherwise the reason, with what to do.
  absl::Status Start();

  // Returns an error if the memory is full or a server has failed. A store that an operator has
  // removed from the cluster is no error.
  absl::Status Health();

  // These methods return HOST:PORT, for several stores with commas. REQUIRES: started.
  std::string StoreAddresses() const;
  const std::string& scheduler_address() const { return members_.front().config.listen; }
  const std::string& raw_scheduler_address() const { return raw_scheduler_address_; }
  const std::string& dashboard_address() const { return members_.front().server->status_address(); }

 private:
  struct Member {
    ServerProgram program;
    ServerConfig config;
    RunningServer* server = nullptr;  // null if it did not start
  };

  absl::Status StartScheduler();
  absl::Status StartStore(uint64_t number);
  // Returns the settings that all servers share, with the data in the folder `name`.
  ServerConfig ConfigFor(const std::string& name, const std::string& address);
  absl::Status StartMember(ServerProgram program, ServerConfig config);
  absl::Status WaitUntilReady() const;

  const DevOptions options_;
  MemoryFileSystem files_;
  std::string raw_scheduler_address_;  // for TiKV's raw clients
  std::deque<Member> members_;         // the scheduler, and then the stores
};

}  // namespace tinykv
