// LogLimit limits the log lines about events that other machines can cause as often as they like,
// such as refused messages. Otherwise they could fill the disk and hide all other lines.
//
// It writes at most kLinesMax lines per period. Before the first line of a later period, it writes
// how many lines it has left out.
//
// Thread-safety: safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "common/base/log.h"
#include "common/base/mutex.h"

namespace tinykv::log {

class LogLimit {
 public:
  static constexpr uint64_t kLinesMax = 10;
  static constexpr std::chrono::seconds kPeriod{60};

  // Calls log::Warning(), unless the limit is reached. `now` comes from Clock::Now().
  void Warning(std::chrono::nanoseconds now, std::string_view event, Fields fields) {
    uint64_t left_out = 0;
    {
      MutexLock lock(mutex_);
      if (events_ == 0 || now - period_start_ >= kPeriod) {
        if (events_ > kLinesMax) left_out = events_ - kLinesMax;
        events_ = 0;
        period_start_ = now;
      }
      if (++events_ > kLinesMax) return;
    }
    if (left_out > 0) log::Warning("left out similar lines", {{"lines", left_out}});
    log::Warning(event, fields);
  }

 private:
  Mutex mutex_;
  std::chrono::nanoseconds period_start_ ABSL_GUARDED_BY(mutex_) = {};
  uint64_t events_ ABSL_GUARDED_BY(mutex_) = 0;  // in the current period
};

}  // namespace tinykv::log
