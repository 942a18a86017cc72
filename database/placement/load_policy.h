// The load policy splits and places the busy regions of a cluster. It keeps them from the balancing
// by size and by leaders, which goes on for all other regions.
//
// It works in rounds. A round carries out one plan (load_plan.h), and is followed by a pause in
// which the stores measure the result. The pause grows if rounds follow each other closely, and the
// work of a region is averaged over this time. So a steady load leads to a steady placement.
#pragma once

#include "stage3-multiraft/scheduler/scheduler_core.h"

namespace tinykv::placement {

// Returns the value for SchedulerOptions::load_policy. The policy does nothing while a store does
// not report its processors, as those up to version 1.1 do.
scheduler::LoadPolicy MakeLoadPolicy();

}  // namespace tinykv::placement
