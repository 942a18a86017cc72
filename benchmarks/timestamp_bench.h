// `tinykv-bench tso` measures how fast a scheduler gives out timestamps. The command that starts
// the scheduler and passes its address is `./tinykv bench tso`.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace tinykv::bench {

struct TimestampBenchOptions {
  uint32_t rounds = 5;
  uint32_t seconds_per_workload = 2;
  std::string address;      // of the scheduler that leads
  std::vector<pid_t> pids;  // of all members, whose processor time counts
  std::string json_file;    // none if empty
  bool only_check = false;  // Check the flags and exit.
};

// Measures 1, 32 and 8 clients, prints a table, and shows whether the target is met. Each client
// has one stream, as in TinySQL, and one request at a time, for all of its transactions that wait.
// Errors: a request has failed (after the table is printed).
absl::Status RunTimestampBench(const TimestampBenchOptions& options);

}  // namespace tinykv::bench
