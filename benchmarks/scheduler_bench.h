// `tinykv-bench scheduler` measures how much processor time a scheduler needs for the reports of a
// large cluster. The command that starts the scheduler and passes its address is
// `./tinykv bench scheduler`.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace tinykv::bench {

struct SchedulerBenchOptions {
  uint32_t stores = 10;
  uint32_t regions = 100'000;
  uint32_t reports_per_second = 10'000;  // Each region then reports every 10 s, as in a real store.
  uint32_t seconds = 20;
  std::string address;      // of the scheduler
  std::vector<pid_t> pids;  // the processes of all its members
  std::string json_file;    // none if empty
  bool only_check = false;  // Check the flags and exit.
};

// Lets stores without data report their regions, prints a table, and shows whether the target is
// met. The latencies are those of a client that asks for regions meanwhile.
// REQUIRES: the scheduler is new. Errors: a call has failed, or a member has ended.
absl::Status RunSchedulerBench(const SchedulerBenchOptions& options);

}  // namespace tinykv::bench
