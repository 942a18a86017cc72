// TimeLimit changes the deadlines of all calls of some clients, also while these clients are open.
// With it, a command that needs several calls can end at one deadline, and a long job can wait for
// a cluster that has answered before. Put it into ClientOptions::time_limit.
//
// Thread-safety: safe. A change affects the calls that begin after it.
#pragma once

#include <atomic>

#include "common/env/clock.h"

namespace tinykv {

class TimeLimit {
 public:
  // No call is repeated after this time of the client's clock. The default is no limit.
  Duration end() const { return end_.load(); }
  void set_end(Duration end) { end_.store(end); }

  // Deadlines in the options count as this long if they are shorter. This does not apply to a
  // write that is refused because a disk is full. The default is 0.
  Duration deadline_min() const { return deadline_min_.load(); }
  void set_deadline_min(Duration deadline) { deadline_min_.store(deadline); }

 private:
  std::atomic<Duration> end_ = Duration::max();
  std::atomic<Duration> deadline_min_ = Duration::zero();
};

}  // namespace tinykv
