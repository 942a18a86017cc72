// These functions make random calls to one member with a feature (graders/raft/lone_member.h), and
// check the promises of the feature after each call.
#pragma once

#include <cstdint>

#include "graders/task/finding.h"

namespace tinykv::grading {

// Checks the five promises of LeaderTransfer.
Result CheckTransfers(uint64_t seed);
// Checks MembershipChange, and how the core switches its members.
Result CheckChanges(uint64_t seed);

}  // namespace tinykv::grading
