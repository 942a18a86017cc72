// These functions pause machines whose clocks may miss the pause, as those of virtual machines can.
#pragma once

#include <functional>

#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

// Returns whether the operator may have promised `server` a right clock, with raft.lease.
bool TrustsClock(Cluster& cluster, Host& server);

// Pauses a machine, and returns the function that lets it continue. Both are for events of the
// world.
std::function<void()> PauseMachine(Cluster& cluster, Host& host, bool misses_pause);

// Pauses the leader of a region, and then that of the scheduler, until each is replaced. Their
// clocks miss this, and their old clients must still get no old value and no old timestamp.
// REQUIRES: the cluster is healthy, and the caller is the operator's thread.
void CheckReadsAtPausedLeaders(Cluster& cluster);

}  // namespace tinykv::simulation
