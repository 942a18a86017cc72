// LoadMeter derives the load of a store from its metrics. So requests need no further counting.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "common/base/metrics.h"
#include "common/server/process_usage.h"
#include "proto/loadpb.pb.h"

namespace tinykv::load {

class LoadMeter {
 public:
  // `metrics` must outlive the meter. Its counters must have been 0 at the time `now`.
  LoadMeter(const Metrics& metrics, const ProcessUsage& usage, Duration now);

  // Returns the load since the call before the last one, without the hot key. So the periods
  // overlap, and a receiver that looks half as often misses nothing.
  loadpb::Load Measure(const ProcessUsage& usage, Duration now);

 private:
  class Reader;

  struct Reading {
    Duration time{0};
    ProcessUsage usage = {};
    std::map<std::string, double, std::less<>> sums = {};  // by the name of the metric
    std::array<uint64_t, LatencyHistogram::kBuckets> reads = {};
    std::array<uint64_t, LatencyHistogram::kBuckets> writes = {};
  };

  const Metrics& metrics_;
  std::deque<Reading> readings_;  // the last three
};

}  // namespace tinykv::load
