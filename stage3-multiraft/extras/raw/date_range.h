// A DateRange is what a store knows about the date. Keys expire by the earliest possible date, and
// a time to live counts from the latest one. So doubt about the date never shortens a key's life.
#pragma once

#include <cstdint>
#include <functional>

#include "common/env/clock.h"

namespace tinykv {

struct DateRange {
  // Returns the range of a store that has only `clock`.
  static DateRange Of(const Clock& clock) {
    const int64_t date_ms = clock.UnixMillis();
    return {date_ms, date_ms};
  }

  int64_t earliest_ms = 0;  // Both count since 1970.
  int64_t latest_ms = 0;
};

// A DateSource may be called on any thread.
using DateSource = std::function<DateRange()>;

}  // namespace tinykv
