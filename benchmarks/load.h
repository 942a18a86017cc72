// RunLoad() is a closed loop: the number of calls in flight is constant, and each call starts when
// another one ends.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "common/env/clock.h"

namespace tinykv::bench {

struct LoadOptions {
  uint32_t in_flight = 64;
  Duration duration = std::chrono::seconds(3);
  uint64_t calls = 0;  // number of calls; if 0, `duration` limits the load
  // If set, the load goes on after `duration` while this function returns true.
  std::function<bool()> goes_on = nullptr;
};

struct LoadResult {
  uint64_t operations = 0;
  uint64_t errors = 0;
  std::string first_error;
  double seconds = 0;
  std::vector<uint32_t> latencies_us;  // sorted; one per call, even if it failed

  double OperationsPerSecond() const { return static_cast<double>(operations) / seconds; }
  // Returns a percentile of the latencies, such as the 99th for 0.99.
  double LatencyMs(double fraction) const;
};

// A StartCall starts a call. The call invokes `done` once, on any thread, with "" or an error.
// `slot` is a number from 0 to in_flight - 1, which no other call in flight has.
using Done = absl::AnyInvocable<void(std::string error)>;
using StartCall = std::function<void(uint32_t slot, Done done)>;

// Runs the load, and returns when the last call has ended.
LoadResult RunLoad(const LoadOptions& options, const Clock& clock, const StartCall& start);

}  // namespace tinykv::bench
