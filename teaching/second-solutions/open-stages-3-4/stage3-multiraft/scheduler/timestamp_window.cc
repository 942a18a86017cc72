#include "stage3-multiraft/scheduler/timestamp_window.h"

#include <algorithm>

#include "common/base/status.h"

namespace tinykv::scheduler {

std::optional<int64_t> TimestampWindow::NextBound(int64_t now_ms) const {
  constexpr int64_t kReserveMinMs = 1000;
  constexpr int64_t kReserveMs = 3000;
  const int64_t from = std::max(now_ms, physical_);
  if (bound_ms_ - from >= kReserveMinMs) return std::nullopt;
  return from + kReserveMs;
}

absl::StatusOr<schedulerpb::Timestamp> TimestampWindow::Take(uint32_t count, int64_t now_ms) {
  if (count == 0 || count > kLogicals) {
    return InvalidArgument("asked for ", count, " timestamps; choose 1 to ", kLogicals);
  }
  const bool fits = logical_ + count <= kLogicals;
  const int64_t physical = std::max(now_ms, fits ? physical_ : physical_ + 1);
  if (physical >= bound_ms_) return Unavailable("the bound of timestamps must be extended first");
  const uint32_t end = (physical == physical_ ? logical_ : 0) + count;
  physical_ = physical + end / kLogicals;
  logical_ = end % kLogicals;
  schedulerpb::Timestamp highest;
  highest.set_physical(physical);
  highest.set_logical(end - 1);
  return highest;
}

}  // namespace tinykv::scheduler
