// These functions check the promises at the top of committer.h, on a cluster that is slow or
// splits.
#pragma once

#include <cstdint>

#include "graders/task/finding.h"

namespace tinykv::grading {

// The seed selects one kind of trouble.
Result CheckCommitter(uint64_t seed);

// Lets a commit meet the lock of a running transaction. This also needs LockResolver::Resolve().
Result CheckLockWait(uint64_t seed);

}  // namespace tinykv::grading
