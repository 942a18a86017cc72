#include "stage3-multiraft/scheduler/id_range.h"

#include "common/base/check.h"
#include "common/base/limit.h"

namespace tinykv::scheduler {

std::optional<uint64_t> IdRange::NextBound() const {
  constexpr Limit<uint64_t> kRange = {"ids of a reservation", 1000, 8};
  if (bound_ - next_ > kRange / 2) return std::nullopt;
  return next_ + kRange;
}

void IdRange::Extend(uint64_t saved) {
  TKV_CHECK(saved >= bound_ && "the bound of ids never decreases");
  bound_ = saved;
}

std::optional<uint64_t> IdRange::Take() {
  if (next_ == bound_) return std::nullopt;
  return next_++;
}

}  // namespace tinykv::scheduler
