// These functions run a Committer on a FaultyCluster, and check the promises of committer.h.
#pragma once

#include <cstdint>

#include "graders/task/finding.h"

namespace tinykv::grading {

// Commits a random transaction of any size.
Result CheckCommitter(uint64_t seed);

// Lets a small transaction meet the locks of others. This also needs LockResolver::Resolve().
Result CheckCommitterAtLocks(uint64_t seed);

}  // namespace tinykv::grading
