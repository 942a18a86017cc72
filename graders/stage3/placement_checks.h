// These functions judge the state to which a scheduler has brought a FakeCluster.
#pragma once

#include <cstdint>

#include "graders/fakes/fake_cluster.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

inline constexpr uint64_t kRegionBytesMax = 96 << 20;
inline constexpr uint64_t kDiskBytes = 100ULL << 30;

// Returns `found` with the last changes of the cluster as its events.
Result WithChanges(const scheduler::FakeCluster& cluster, Result found);

// Returns whether a store is alive and stays in the cluster.
bool IsInService(const scheduler::FakeCluster::Store& store);

// Runs the cluster for some rounds. Finds mistakes that no scheduler may make.
Result RunRounds(scheduler::FakeCluster& cluster, int rounds);

// Runs the cluster until the scheduler has given no order for 100 rounds.
Result Settle(scheduler::FakeCluster& cluster);

// Checks that each region has `replicas` peers with data on stores in service, and in different
// zones if there are enough, and that the scheduler knows all regions and their loads.
Result CheckRegions(const scheduler::FakeCluster& cluster, size_t replicas);

// Checks that no move between two stores of a zone would make them more equal.
Result CheckBalance(const scheduler::FakeCluster& cluster);

// Checks that no transfer of a leadership would clearly reduce the load of a store.
Result CheckLeaders(const scheduler::FakeCluster& cluster);

}  // namespace tinykv::grading
