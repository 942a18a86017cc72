// RealCluster runs the student's servers as processes, while clients use them from several threads.
//
// From stage 3 on, it has a scheduler. Each step waits for a state and not for a time, and its
// deadline is much longer than it needs. A step fails at once if a server ends by itself.
//
// Thread-safety: none. Only the steps of the clients run on other threads.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/client/cluster_status.h"
#include "common/env/temporary_directory.h"
#include "graders/process/child_process.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

class RealCluster {
 public:
  static constexpr size_t kClients = 4;

  // Makes one request of a client, and checks it. Sets `has_succeeded` if it has worked.
  using ClientStep = std::function<Result(size_t client, Random& random, bool& has_succeeded)>;

  // Access reads and writes single keys, as the clients of the stage do.
  struct Access {
    std::function<absl::Status(const std::string& key, const std::string& value)> put;
    std::function<absl::StatusOr<std::optional<std::string>>(const std::string& key)> get;
  };

  explicit RealCluster(int stage);
  ~RealCluster();

  RealCluster(const RealCluster&) = delete;
  RealCluster& operator=(const RealCluster&) = delete;

  ClientOptions options(uint64_t seed) const;

  // Runs `steps` in order, until one fails. A finding shows what has happened before. All clients
  // have stopped when this returns.
  Result Run(const std::vector<std::function<Result()>>& steps);

  // Starts all servers that do not run. Waits until each region has a leader and three copies.
  Result Start();
  // Lets all clients repeat `step`, until StopClients().
  Result StartClients(const ClientStep& step, uint64_t seed);
  Result StopClients();
  // Waits until each client has succeeded several times more. The next three steps end with this.
  Result Work(uint64_t successes = 20);
  Result Split(const std::string& key);
  // Sends SIGKILL to the store that leads the region of `key`.
  Result KillLeaderOf(const std::string& key);
  // Sends SIGKILL to all servers, and starts them again.
  Result KillAll();
  // Starts a fourth store, and waits until it has the data of a region.
  Result AddStore();
  // Writes much more than a memtable and a region may have. Waits until the stores have split this
  // data by themselves, and reads it. The keys begin with "~".
  Result Grow(const Access& access, uint64_t seed);

 private:
  struct Server {
    std::string name;
    std::string address;
    std::vector<std::string> command;
    std::unique_ptr<ChildProcess> process = nullptr;
    bool is_new = true;
  };

  Server& AddServer(const std::string& name, const std::string& program);
  void AddScheduledStore();
  std::string LogOf(const Server& server) const;
  // Returns what a client has found, or why a server has ended.
  Result Trouble();
  // Waits until `holds` is true.
  Result Await(const std::string& what, absl::FunctionRef<bool()> holds);
  Result AwaitStatus(const std::string& what, absl::FunctionRef<bool(const ClusterStatus&)> holds);
  void Pause(Duration time);

  const int stage_;
  const TemporaryDirectory folder_;
  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({});
  std::vector<Server> servers_;  // The scheduler comes first.
  std::string stores_;           // their addresses
  std::vector<std::string> events_;
  std::vector<std::thread> clients_;
  std::vector<std::atomic<uint64_t>> successes_ = std::vector<std::atomic<uint64_t>>(kClients);
  std::atomic<bool> is_stopping_ = false;
  Mutex mutex_;
  Result of_clients_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::grading
