// In an episode, a healthy cluster gets one lasting fault. Meanwhile, the operator does ordinary
// work, and these goals hold:
//
//   1. If the majorities are healthy, all keys are served (probes.h).
//   2. The doctor's findings agree with the truth (sickness.h).
//   3. A sick server does not lead, and no leadership moves between servers that are equally sick.
//   4. No region loses a copy whose store works.
//   5. A server can stop if `tinykv-ctl can-stop` says so.
//   6. While a client or a replica (replicas.h) makes no progress, the doctor finds a problem. For
//      a replica, it names a sick server, and one of these is not ready.
//   7. After a store has lost its disk, another one can stop as soon as all servers are ready.
//   8. No raw key expires early because one server has a wrong date.
//
// Goals 1, 5 and 6 need no knowledge of the fault, so they also hold for causes that the product
// does not know.
//
// Then the fault is healed, and the cluster must become healthy again.
#pragma once

#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

// Plays the episodes of the plan, on the operator's thread. Their clients never end.
void PlayEpisodes(Cluster& cluster);

}  // namespace tinykv::simulation
