// These functions maintain the list of the periods in which timestamps and dates have disagreed
// (schedulerpb.ClockHistory). The scheduler has such a list, and so has a continuous backup.
#pragma once

#include <algorithm>
#include <cstdint>

#include "proto/schedulerpb.pb.h"

namespace tinykv {

using ClockPeriod = schedulerpb::ClockHistory::Period;

// Each new leader of the scheduler begins some seconds ahead of the date. A larger difference comes
// from a wrong clock.
inline constexpr int64_t kUsualLeadMaxMs = 10'000;
// While timestamps are further ahead than that, they run slow by one part in this many.
inline constexpr int64_t kFarLeadSlowness = 100;

// Returns the date at which the timestamps of a cluster began, or 0 if it is unknown.
inline int64_t BeginningMs(const schedulerpb::ClockHistory& history) {
  return !history.jumps().empty() && history.jumps(0).from_ms() == 0 ? history.jumps(0).to_ms() : 0;
}

// Adds `period`, and joins it with those that it overlaps. If there are too many, joins the oldest
// two, so that no period is ever forgotten.
inline void AddClockPeriod(schedulerpb::ClockHistory& history, const ClockPeriod& period) {
  constexpr int kPeriodsMax = 256;
  auto& periods = *history.mutable_periods();
  *periods.Add() = period;
  for (int i = periods.size() - 1; i > 0 && periods[i - 1].first_ms() > period.first_ms(); --i) {
    periods.SwapElements(i - 1, i);
  }
  const auto join_with_next = [&](int index) {
    ClockPeriod& one = periods[index];
    const ClockPeriod& next = periods[index + 1];
    one.set_last_ms(std::max(one.last_ms(), next.last_ms()));
    one.set_error_ms(std::max(one.error_ms(), next.error_ms()));
    one.set_steady_since_ms(std::max(one.steady_since_ms(), next.steady_since_ms()));
    periods.DeleteSubrange(index + 1, 1);
  };
  for (int i = 0; i + 1 < periods.size();) {
    periods[i + 1].first_ms() <= periods[i].last_ms() ? join_with_next(i) : void(++i);
  }
  if (periods.size() > kPeriodsMax) join_with_next(0);
}

}  // namespace tinykv
