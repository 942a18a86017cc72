#pragma once

#include <cstdint>

#include "graders/task/finding.h"

namespace tinykv::grading {

// Lets random commands take and release latches. After each step, it checks for every command that
// it holds, waits or is refused as latches.h promises.
Result CheckLatches(uint64_t seed);

}  // namespace tinykv::grading
