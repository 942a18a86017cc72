// Split is the admin command that divides a region in two.
//
// The region keeps the keys before the split key, and a new region gets the others. Both have peers
// on the same stores, and no data is moved. The version of both is one higher than that of the old
// region, so stores and clients recognize requests that were made before the split.
#pragma once

#include "absl/status/status.h"
#include "proto/metapb.pb.h"
#include "proto/raft_cmdpb.pb.h"

namespace tinykv::raftstore {

// Returns OK if `region` can be split like this. Errors: kInvalidArgument in each of these cases:
//   - The split key is not inside the region, or is equal to its start key.
//   - The id of the new region, or that of a new peer, is 0.
//   - There is not exactly one new peer id for each peer of the region.
absl::Status CheckSplit(const metapb::Region& region, const raft_cmdpb::SplitRequest& split);

// Removes the upper part from `region`, and returns it as the new region. The new peers get their
// ids in the order of the old peers. Both regions have the old conf_ver.
// REQUIRES: CheckSplit() is OK.
metapb::Region ApplySplit(const raft_cmdpb::SplitRequest& split, metapb::Region& region);

}  // namespace tinykv::raftstore
