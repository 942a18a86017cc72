// This function executes an operator step by step.
#pragma once

#include "stage3-multiraft/scheduler/operator.h"

namespace tinykv::scheduler {

struct Step {
  enum class Kind {
    kOrder,     // The leader should execute `order`.
    kWait,      // The new peer does not have its data yet.
    kDone,      // All parts are executed.
    kObsolete,  // The region has changed in another way, so the plan no longer fits.
  };
  Kind kind = Kind::kWait;
  Order order = {};
};

// Returns the next step of `plan` for a region that has just reported.
//
// First the new peer is added and gets its data. Then the leadership moves. Only then is the old
// peer removed, and never while it leads. Adding and removing a peer each increase conf_ver by one.
// Any other conf_ver means that the peers were also changed in another way. A plan is also obsolete
// if the removal is next, but the peer to remove leads and the plan names no successor.
Step NextStep(const Operator& plan, const RegionReport& region);

}  // namespace tinykv::scheduler
