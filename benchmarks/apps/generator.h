// Generator runs workloads on one system. Each client starts an operation when its last one has
// ended. The clients keep their sessions between the runs, so that their caches are warm.
//
// Thread-safety: none. The methods block.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "benchmarks/apps/system.h"
#include "benchmarks/apps/workload.h"
#include "common/env/executor.h"

namespace tinykv::bench::apps {

struct RunTimes {
  Duration warm_up = {};
  Duration measured = {};
  // If this is not empty, the run has a client for each of these times from its start. The client
  // then performs one operation, whether or not the earlier ones have ended.
  std::vector<Duration> arrivals = {};
};

inline constexpr Duration kTimelineInterval = std::chrono::milliseconds(10);

struct RunResult {
  // These numbers cover the operations that have ended in the measured time.
  double operations_per_second = 0;
  double p50_ms = 0;
  double p99_ms = 0;
  // These numbers cover the whole run, like the processor time and the counters of the servers.
  uint64_t commits = 0;
  uint64_t attempts = 0;
  uint64_t refusals = 0;
};

class Generator {
 public:
  // `system` must outlive the generator, and so must all workloads.
  Generator(System& system, uint64_t seed);

  // Opens or closes sessions until there are `clients`.
  absl::Status SetClients(uint32_t clients);

  absl::Status Load(const Workload& workload);

  // Makes Run() count an operation that has given up without any effect, instead of failing.
  void TolerateRefusals() { tolerates_refusals_ = true; }

  // Runs all clients. A latency includes the repetitions after conflicts.
  // Errors: the first other error of an operation.
  absl::StatusOr<RunResult> Run(const Workload& workload, const RunTimes& times);

  // Checks the data against all commits of this workload, including those of other generators.
  // Errors: those of Workload::Check().
  absl::Status Check(const Workload& workload, uint64_t other_commits);

  uint64_t commits(const Workload& workload) { return commits_[&workload]; }

  // Returns how many operations have succeeded in each kTimelineInterval of the last run.
  const std::vector<std::atomic<uint32_t>>& timeline() const { return timeline_; }

 private:
  System& system_;
  const std::unique_ptr<Executor> timers_;
  std::vector<std::unique_ptr<Session>> sessions_;
  std::map<const Workload*, uint64_t> commits_;
  std::vector<std::atomic<uint32_t>> timeline_;
  Random seeds_;
  bool tolerates_refusals_ = false;
};

}  // namespace tinykv::bench::apps
