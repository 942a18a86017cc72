#include "stage3-multiraft/scheduler/timestamp_window.h"

#include <algorithm>

#include "common/base/status.h"
#include "common/base/your_code_here.h"

namespace tinykv::scheduler {

std::optional<int64_t> TimestampWindow::NextBound(int64_t now_ms) const {
  // >>> SOLUTION 3C-timestamp-bound: count from the clock or the next timestamp
  constexpr int64_t kWindowMs = 3000;
  constexpr int64_t kRenewMs = 1000;
  const int64_t latest = std::max(now_ms, physical_);
  if (bound_ms_ - latest >= kRenewMs) return std::nullopt;
  return latest + kWindowMs;
  // <<< SOLUTION
}

absl::StatusOr<schedulerpb::Timestamp> TimestampWindow::Take(uint32_t count, int64_t now_ms) {
  // >>> SOLUTION 3C-timestamp-take: follow the clock, but never back, and never to the bound
  if (count == 0 || count > kLogicals) {
    return InvalidArgument("a request can get 1 to ", kLogicals, " timestamps, not ", count);
  }
  int64_t physical = physical_;
  uint32_t logical = logical_;
  if (now_ms > physical) {
    physical = now_ms;
    logical = 0;
  } else if (count > kLogicals - logical) {
    ++physical;
    logical = 0;
  }
  if (physical >= bound_ms_) return Unavailable("the next timestamps are not reserved yet");
  physical_ = physical;
  logical_ = logical + count;
  schedulerpb::Timestamp highest;
  highest.set_physical(physical_);
  highest.set_logical(logical_ - 1);
  return highest;
  // <<< SOLUTION
}

}  // namespace tinykv::scheduler
