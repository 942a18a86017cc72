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
// peer removed, and never while it leads.
//
// `plan.add` and `plan.remove` have their ids by now. Recognize both peers by the id, not by the
// store: an administrator may have added another peer on the same store.
//
// The plan is obsolete in these cases:
//   - The region's conf_ver is not plan.conf_ver plus the number of changes that the plan has made.
//     Its addition and its removal each count as one. The peers were then changed in another way.
//   - The leadership is to move next, but the store plan.leader has no peer.
//   - The removal is next, but the peer to remove leads, and the plan names no successor.
Step NextStep(const Operator& plan, const RegionReport& region);

}  // namespace tinykv::scheduler
