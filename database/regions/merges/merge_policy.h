// The merge policy is the scheduler's part of merges (merges.h). It chooses pairs of small, quiet
// neighbours, moves the smaller one to the stores of the other, and then orders the merge.
//
// A pair has at most half of the size and a quarter of the requests at which its stores split a
// region. So merges and splits do not undo each other.
#pragma once

#include <cstdint>
#include <functional>

#include "stage3-multiraft/scheduler/scheduler_core.h"

namespace tinykv::control {

struct MergeOptions {
  uint64_t bytes_max = 0;  // of both regions together; 0 for no merges
  // Both regions must have been quiet, and have had the same keys, for this time.
  Duration delay{0};
  std::function<bool()> is_allowed = {};  // whether the format level has merges
};

// Returns the value for SchedulerOptions::merge_policy.
scheduler::MergePolicy MakeMergePolicy(MergeOptions options);

}  // namespace tinykv::control
