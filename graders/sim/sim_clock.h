// SimClock shows virtual time, which passes only when Advance() is called.
//
// Thread-safety: one thread may call Advance() while others read the time.
#pragma once

#include <atomic>

#include "common/base/check.h"
#include "common/env/clock.h"

namespace tinykv::sim {

class SimClock final : public Clock {
 public:
  Duration Now() const override { return now_.load(std::memory_order_relaxed); }

  // Returns a date in 2026, so that timestamps look realistic.
  int64_t UnixMillis() const override {
    return 1'767'225'600'000 + std::chrono::duration_cast<std::chrono::milliseconds>(Now()).count();
  }

  // REQUIRES: delay >= 0.
  void Advance(Duration delay) {
    TKV_CHECK(delay >= Duration::zero());
    now_.store(Now() + delay, std::memory_order_relaxed);
  }

 private:
  // This is not 0, so that tests notice times that were never set.
  std::atomic<Duration> now_ = Duration(std::chrono::seconds(1));
};

}  // namespace tinykv::sim
