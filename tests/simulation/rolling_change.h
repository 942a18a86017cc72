// The operator ends a change of the settings (settings.h).
#pragma once

#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

// Restarts one server after the other with the flags of the plan. In between, it writes what only
// the restarted store accepts, which must not stop the others. Blocks the calling thread.
void FinishRollingChange(Cluster& cluster);

}  // namespace tinykv::simulation
