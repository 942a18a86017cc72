// ClusterLoad is what tinykv-soak-load does with a cluster, while another program injects faults.
//
// In addition, each scheduler has a probe (timestamp_probe.h), which finds schedulers that answer
// although they must not.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "graders/check/jepsen_writer.h"
#include "tools/tinykv/soak/load_generator/counters.h"
#include "tools/tinykv/soak/load_generator/timestamp_checker.h"
#include "tools/tinykv/soak/load_generator/timestamp_probe.h"

namespace tinykv::soak {

struct SoakLoadOptions {
  std::string addresses;        // of all stores, separated by commas
  std::string schedulers = {};  // the same for the schedulers; empty if there are none
  uint32_t keys = 2000;
  uint32_t workers = 16;
  uint32_t calls_per_second = 600;  // of all workers together; about half of them write
  uint32_t value_bytes_max = 4096;
  Duration deadline = std::chrono::seconds(10);  // for each call
  Duration rest = std::chrono::seconds(60);
  uint64_t seed = 1;
  check::JepsenWriter* history = nullptr;  // null if none is wanted; must outlive the load
  bool takes_locks = true;                 // A third of the transactions are then pessimistic.
  bool is_serializable = false;            // only for transactions
};

class ClusterLoad {
 public:
  // ClusterLoad calls this for each impossible answer, on any thread. `what` is a sentence.
  using OnViolation = std::function<void(const std::string& what)>;

  ClusterLoad(const SoakLoadOptions& options, OnViolation on_violation);
  virtual ~ClusterLoad() = default;  // also ends the load

  ClusterLoad(const ClusterLoad&) = delete;
  ClusterLoad& operator=(const ClusterLoad&) = delete;

  virtual void Start() = 0;
  // Ends the load, and returns when all workers have ended. A second Stop() does nothing.
  virtual void Stop() = 0;

  // Reads all keys, and checks the answers. The load may continue meanwhile. Only one thread at a
  // time may call this. Errors: those of a read that does not succeed before its deadline.
  virtual absl::Status ReadAll() = 0;

  Counters& counters() { return counters_; }
  uint32_t violations() const { return violations_; }

 protected:
  // Adds a probe for each scheduler. Errors: kInvalidArgument if an address is invalid.
  absl::Status AddTimestampProbes();
  // Starts these probes. `executor` must be destroyed before this object.
  void StartTimestampProbes(Executor& executor);

  void Report(const std::string& what);

  const SoakLoadOptions options_;

 private:
  const OnViolation on_violation_;
  std::atomic<uint32_t> violations_ = 0;
  Counters counters_;
  TimestampChecker timestamp_checker_;
  std::vector<std::unique_ptr<TimestampProbe>> timestamp_probes_;
};

// These functions create the load with raw keys (soak_load.cc), and the load with transactions
// (bank_load.cc), for which `options.keys` is the number of accounts.
// Errors: kInvalidArgument if an option is invalid. The message names the option.
absl::StatusOr<std::unique_ptr<ClusterLoad>> MakeSoakLoad(const SoakLoadOptions& options,
                                                          ClusterLoad::OnViolation on_violation);
absl::StatusOr<std::unique_ptr<ClusterLoad>> MakeBankLoad(const SoakLoadOptions& options,
                                                          ClusterLoad::OnViolation on_violation);

}  // namespace tinykv::soak
