// The task e1-threads moves a cursor of the skip list while another thread inserts.
#pragma once

#include <cstdint>

#include "graders/task/finding.h"

namespace tinykv::lsm::track {

// The seed determines the keys, the moves, and where each thread is interrupted.
tinykv::grading::Result CheckListWithThreads(uint64_t seed);

}  // namespace tinykv::lsm::track
