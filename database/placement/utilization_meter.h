// UtilizationMeter measures which part of its capacity a store uses.
//
// Thread-safety: none.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "common/server/process_usage.h"
#include "proto/schedulerpb.pb.h"

namespace tinykv::placement {

class UtilizationMeter {
 public:
  // Adds the processors and the utilization to `stats`. A store whose requests have to wait is
  // fully used, whatever its processors do, because its disk may be the limit.
  void Measure(const load::ProcessUsage& usage, bool is_overloaded, Duration now,
               schedulerpb::StoreStats& stats) {
    const double processors = std::min(usage.processors, kProcessorsMax);
    if (processors == 0) return;
    // A store also reports after certain events. Such a short period would say little.
    if (!since_ || now - *since_ >= kPeriodMin) {
      const std::chrono::duration<double> used = usage.processor_time - processor_time_;
      if (since_) utilization_ = used / (now - *since_) / processors;
      since_ = now;
      processor_time_ = usage.processor_time;
    }
    stats.set_milliprocessors(static_cast<uint32_t>(1000 * processors));
    stats.set_utilization(static_cast<float>(std::max(utilization_, is_overloaded ? 1.0 : 0.0)));
  }

 private:
  // One thread does the work of Raft for all regions, so more processors may not help.
  static constexpr double kProcessorsMax = 4;
  static constexpr Duration kPeriodMin = std::chrono::seconds(5);

  std::optional<Duration> since_;
  Duration processor_time_{0};  // at that time
  double utilization_ = 0;
};

}  // namespace tinykv::placement
