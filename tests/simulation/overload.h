// The servers get slow processors, and far more clients than they can serve.
// docs/internals/simulation.md lists the goals.
#pragma once

#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

// Blocks the calling thread. REQUIRES: the plan has an overload, and the cluster is ready.
void PlayOverload(Cluster& cluster);

}  // namespace tinykv::simulation
