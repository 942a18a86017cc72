// This function decides which region reports are news.
#pragma once

#include "absl/status/status.h"
#include "stage3-multiraft/scheduler/region_tree.h"

namespace tinykv::scheduler {

// Returns OK if `report` is at least as new as everything that `regions` knows about its keys.
//
// Reports arrive late, twice, and from leaders that have lost their leadership without noticing. So
// a report is too old if its version, its conf_ver or its term is lower than in the known report of
// the same region.
//
// If other regions have some of the same keys, regions have split or merged in between. (Stores
// cannot merge regions yet, but the same rule covers it.) The report is then also too old if any of
// these regions has a higher version. Do not compare the conf_ver or the term of different regions.
//
// Errors: kInvalidArgument if the region has no id, or its leader is not a member.
// kFailedPrecondition if the report is too old.
absl::Status CheckReport(const RegionReport& report, const RegionTree& regions);

}  // namespace tinykv::scheduler
