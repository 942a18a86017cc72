// These functions move the safe point in the scheduler's records. `now_ms` is the date.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/status.h"
#include "common/storage/timestamp.h"
#include "stage3-multiraft/scheduler/service/records.h"

namespace tinykv::scheduler {

// Errors: kInvalidArgument if `wanted` is in the future.
inline absl::Status CheckSafePoint(uint64_t wanted, uint64_t now_ms) {
  if (MillisecondsOf(wanted) <= now_ms) return absl::OkStatus();
  return InvalidArgument("safe point ", wanted,
                         " is in the future, so no transaction could run; the current "
                         "timestamp is about ",
                         now_ms << kLogicalBits);
}

inline void DropExpiredHolds(Records& records, uint64_t now_ms) {
  std::erase_if(records.named_holds,
                [now_ms](const auto& held) { return held.second.expires_ms < now_ms; });
}

// Raises the safe point to `wanted`, as far as the holds allow.
inline void RaiseSafePoint(Records& records, uint64_t wanted, uint64_t now_ms) {
  DropExpiredHolds(records, now_ms);
  std::erase_if(records.holds, [wanted](const auto& held) { return held.second < wanted; });
  if (!records.holds.empty()) wanted = std::min(wanted, records.holds.begin()->first);
  for (const auto& [name, hold] : records.named_holds) wanted = std::min(wanted, hold.timestamp);
  records.safe_point = std::max(records.safe_point, wanted);
}

}  // namespace tinykv::scheduler
