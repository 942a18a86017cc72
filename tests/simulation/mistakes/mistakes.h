// In a run with mistakes, the operator makes each mistake of the plan, and then follows
// docs/operate/recovery.md. Meanwhile, clients work, machines crash and links fail. These rules
// must hold, besides those of the watches:
//
//   1. No acknowledged write is lost, except in the ranges that a recovery has listed.
//   2. A stale store never takes part in Raft, and ends by itself. No other server ends.
//   3. A store that the others cannot reach gets no vote.
//   4. The cluster becomes healthy again.
//   5. An operator who does what `doctor` says loses no key that any remaining directory has.
//
// The operator makes only mistakes that the servers can detect, as that page describes them.
#pragma once

#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

// Blocks the calling thread. REQUIRES: the cluster has just been created.
void PlayMistakes(Cluster& cluster);

}  // namespace tinykv::simulation
