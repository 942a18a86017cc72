#pragma once

#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "proto/kvextpb.pb.h"

namespace tinykv::txn {

// Returns whether `range` has room for only one key.
bool IsSingleKey(const kvrpcpb::Range& range);

// Looks for a version or a lock of another transaction that changes the ranges between the two
// timestamps of `request`. If there are many keys, it stops early, and sets the resume_key.
// REQUIRES: `reader` has all the ranges, and shows the commits up to the commit_version.
absl::StatusOr<kvextpb::RangesResponse> FindChangedRead(StorageReader& reader,
                                                        const kvextpb::RangesRequest& request);

}  // namespace tinykv::txn
