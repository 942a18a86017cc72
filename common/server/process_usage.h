// These functions ask Linux what this process uses, and what it may use.
#pragma once

#include <cstdint>
#include <string>

#include "common/env/clock.h"

namespace tinykv::load {

// A value that the system does not tell is 0.
struct ProcessUsage {
  Duration processor_time{0};  // of all threads, since the start
  Duration processor_wait{0};  // The threads that still exist were ready, but had no processor.
  uint64_t memory_bytes = 0;   // resident
  double processors = 0;       // the limit
  uint64_t memory_bytes_max = 0;
  bool has_memory_limit = false;  // A control group allows less than the machine has.
};

// The limits are those of the machine, or lower ones of the process's control group.
ProcessUsage ReadProcessUsage();

// Lowers the limits of `usage` to those of the control group `group`, such as "/a/b", and of its
// parents. `root` is the folder of all groups, or in version 1 of cgroups, of one controller.
void ApplyGroupLimits(const std::string& root, std::string group, ProcessUsage& usage);

}  // namespace tinykv::load
