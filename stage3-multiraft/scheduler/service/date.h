// Date returns the date for timestamps. It does not follow the machine's clock when that jumps far
// ahead.
//
// Timestamps never go back. Suppose that the machine's clock is a year ahead for a moment, by
// mistake. If timestamps followed it, all old versions would be deleted, and their dates would be
// wrong for good. So this date is at most one minute ahead of the time that has really passed. A
// new process believes its clock, so after a correct jump, restart the scheduler.
//
// Thread-safety: safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/env/clock.h"

namespace tinykv::scheduler {

class Date {
 public:
  // `clock` must outlive this object.
  explicit Date(const Clock& clock)
      : clock_(clock), begun_(clock.Now()), begun_ms_(clock.UnixMillis()) {}

  // Returns milliseconds since 1970. They may go back.
  int64_t NowMillis() const {
    constexpr int64_t kJumpMaxMs = 60'000;
    const int64_t passed_ms =
        std::chrono::duration_cast<std::chrono::milliseconds>(clock_.Now() - begun_).count();
    return std::min(clock_.UnixMillis(), begun_ms_ + passed_ms + kJumpMaxMs);
  }

 private:
  const Clock& clock_;
  const Duration begun_;
  const int64_t begun_ms_;
};

}  // namespace tinykv::scheduler
