// These functions check and plan a move that a user has requested (`tinykv-ctl region move`).
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// RequestedMove says which store loses its peer of a region, and which store gets a new one.
struct RequestedMove {
  StoreId from = 0;
  StoreId to = 0;

  bool operator==(const RequestedMove&) const = default;
};

// Checks that the move is possible now, and brings no peers closer together.
// Errors: kFailedPrecondition.
absl::Status CheckMove(const RequestedMove& move, const RegionReport& region,
                       const StoreTable& stores);

// Returns the operator for the move. Returns nothing if the move is done or no longer possible.
std::optional<Operator> PlanRequestedMove(const RequestedMove& move, const RegionReport& region,
                                          const StoreTable& stores);

}  // namespace tinykv::scheduler
