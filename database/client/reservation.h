#pragma once

#include <memory>

#include "common/client/txn/locking.h"

namespace tinykv {

// `services` must outlive the result.
std::unique_ptr<RangeReservation> NewRangeReservation(Services& services);

}  // namespace tinykv
