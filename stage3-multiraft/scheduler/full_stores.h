// These functions move regions away from stores whose disks are full.
//
// Balancing alone would not do this. It compares the data on the stores, but other programs may
// have filled a disk, and a single region is never worth moving.
#pragma once

#include <optional>

#include "stage3-multiraft/scheduler/operator.h"
#include "stage3-multiraft/scheduler/region_report.h"
#include "stage3-multiraft/scheduler/store_table.h"

namespace tinykv::scheduler {

// Returns whether `store` would have to use its reserve for a peer of `region`.
bool WouldBecomeFull(const StoreInfo& store, const RegionReport& region);

// Returns an operator that moves a peer from a full store to one with enough space, if there are
// such stores. It never brings the peers closer together.
std::optional<Operator> LeaveFullStore(const RegionReport& region, const StoreTable& stores);

}  // namespace tinykv::scheduler
