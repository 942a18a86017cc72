// In a run with slow syncs, each of three stores leads one region, and clients write and read raw
// keys. These goals must hold, besides those of the watches:
//
//   1. If all syncs are slow, the median write waits for little more than two of them.
//   2. Syncs that outlast the election timeout cause no election, and hardly delay a read. This
//      also holds for the first such sync of a fast disk.
//   3. No acknowledged write is lost if stores lose their power while they write their logs.
#pragma once

#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

// Blocks the calling thread. REQUIRES: the cluster is ready, and has three stores and one region.
void PlaySlowSyncs(Cluster& cluster);

}  // namespace tinykv::simulation
