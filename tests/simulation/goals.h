// A goal is a state that a cluster must reach by itself after the last fault. Each function here
// looks once, and returns what is still missing. It blocks the calling thread.
#pragma once

#include "tests/simulation/operations.h"

namespace tinykv::simulation {

// Each region has a leader and three voters that are up to date. No store has another peer.
absl::Status CheckCopies(Cluster& cluster);

// The scheduler tells the regions and the leaders that the stores have, and has ids for a split.
absl::Status CheckRoutes(Cluster& cluster);

// No region has much more of `data` than cluster.region_bytes.
absl::Status CheckSplits(Cluster& cluster, const Pairs& data);

// There is only one region. REQUIRES: all data together is small enough for that.
absl::Status CheckMerges(Cluster& cluster);

// No region changes its bounds, its replicas or its leader during two reports to the scheduler.
absl::Status CheckRest(Cluster& cluster);

// No store has a record outside of its regions.
absl::Status CheckNoStrayData(Cluster& cluster);

absl::Status CheckNoLocks(Cluster& cluster);

// A transaction waits for a key, gets its lock, and has it in the storage a second later. This
// also holds if its leader gets an orderly stop at once.
absl::Status CheckHandover(Cluster& cluster, Database& database);

// A slow serializable transaction commits, although another client keeps changing what it reads.
absl::Status CheckNoStarvation(Cluster& cluster);

// A request for two keys gets them, although other transactions always have both or wait for them.
absl::Status CheckLockOfBusyKeys(Cluster& cluster);

// Reads that need more than their budget end early or move to the pool. An incomplete result is a
// finding.
absl::Status CheckLongReads(Cluster& cluster);

// A serializable transaction fails if a range that it has read is deleted with its history. A
// commit is a finding.
absl::Status CheckCommitAfterBreak(Cluster& cluster);

// A raw put arrives after its retry, or after its caller has given up. If it then overwrites a
// newer value, that is a finding.
absl::Status CheckLateRawPuts(Cluster& cluster);

// The stores use no more space than a few keys need. REQUIRES: the tables are deleted.
absl::Status CheckSpace(Cluster& cluster);

// The doctor reports a full disk if there is one.
absl::Status CheckWarningOfFullDisk(Cluster& cluster);

// The dashboard has a recent load of each store.
absl::Status CheckLoads(Cluster& cluster);

// Each member of the scheduler answers etcd's read of the safe point. An old answer is a finding.
absl::Status CheckSafePoints(Cluster& cluster);

// The scheduler remembers each time at which a timestamp was ahead of the date.
absl::Status CheckClockHistory(Cluster& cluster);

// These servers answer /readyz with 200. This function does not block.
absl::Status CheckReady(const std::vector<Host*>& servers);

// All servers are ready and pass gRPC's health checks, and the doctor finds no problem.
absl::Status CheckHealth(Cluster& cluster);

}  // namespace tinykv::simulation
