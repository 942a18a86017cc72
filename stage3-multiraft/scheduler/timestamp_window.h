// TimestampWindow gives out timestamps for transactions.
//
// A timestamp must be higher than all earlier ones, even after a crash and on another scheduler. So
// the owner saves a bound before any timestamp reaches it, and the next scheduler begins at this
// bound. The owner calls NextBound(), saves the result, and then calls Extend().
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "common/base/check.h"
#include "proto/schedulerpb.pb.h"

namespace tinykv::scheduler {

class TimestampWindow {
 public:
  static constexpr uint32_t kLogicals = 1 << 18;  // timestamps in each millisecond

  // `saved_ms` is the last bound that was saved, or 0 in a new cluster. Take() returns no
  // timestamps until the first call of Extend().
  explicit TimestampWindow(int64_t saved_ms) : physical_(saved_ms), bound_ms_(saved_ms) {}

  // Returns the bound to save, which is 3 s after the present. Returns nothing if the current bound
  // is still at least 1 s after the present. Here, the present is `now_ms` or the physical part of
  // the next timestamp, whichever is later.
  std::optional<int64_t> NextBound(int64_t now_ms) const;
  // Allows timestamps below a bound that was saved. REQUIRES: the bound does not decrease.
  void Extend(int64_t saved_ms) {
    TKV_CHECK(saved_ms >= bound_ms_ && "the bound of timestamps never decreases");
    bound_ms_ = saved_ms;
  }

  // Gives out `count` consecutive timestamps with the same physical part, and returns the highest.
  // Their physical part is `now_ms` if that is above the physical part of the last timestamp.
  // Otherwise they directly follow the last timestamp. If they do not all fit into its millisecond,
  // they all move to the next one.
  // Errors: kInvalidArgument if `count` is 0 or above kLogicals; kUnavailable if their physical
  // part would reach the bound, which must then be extended first.
  absl::StatusOr<schedulerpb::Timestamp> Take(uint32_t count, int64_t now_ms);

 private:
  int64_t physical_;      // of the next timestamp, unless the clock is ahead
  uint32_t logical_ = 0;  // of the next timestamp
  int64_t bound_ms_;      // No timestamp has this physical part or a higher one.
};

}  // namespace tinykv::scheduler
