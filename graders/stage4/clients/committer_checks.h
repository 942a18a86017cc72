// This function checks the promises at the top of committer.h, on a cluster that is slow or splits.
#pragma once

#include <cstdint>

#include "graders/task/finding.h"

namespace tinykv::grading {

// The seed selects one kind of trouble.
Result CheckCommitter(uint64_t seed);

}  // namespace tinykv::grading
