// UsageOf() returns the resources that processes have used, as the kernel counts them.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace tinykv::bench {

struct ProcessUsage {
  double cpu_seconds = 0;  // user and kernel mode, all threads
  // This is write_bytes of /proc/PID/io, which counts pages when they become dirty. The field wchar
  // is unsuitable, because it includes data that was sent through sockets.
  uint64_t bytes_written = 0;

  ProcessUsage operator-(const ProcessUsage& before) const {
    return {cpu_seconds - before.cpu_seconds, bytes_written - before.bytes_written};
  }
};

// Returns the sum over `pids`. Errors: kNotFound if a process has ended or belongs to another user.
absl::StatusOr<ProcessUsage> UsageOf(const std::vector<pid_t>& pids);

// Returns the processor time of those running threads of `pids` that have this name.
double ThreadSeconds(const std::vector<pid_t>& pids, const std::string& name);

// These functions parse /proc/PID/stat and /proc/PID/io. Errors: kDataLoss if a field is missing.
absl::StatusOr<uint64_t> CpuTicksOf(const std::string& stat);
absl::StatusOr<uint64_t> BytesWrittenOf(const std::string& io);

}  // namespace tinykv::bench
