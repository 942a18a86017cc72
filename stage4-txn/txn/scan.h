#pragma once

#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::txn {

// Returns the response to `request`: what was committed up to its timestamp. A locked key that
// BlocksRead() appears with an error instead of its value, even if it has no value yet. The time
// does not depend on the number of locks or pairs after the last pair.
absl::StatusOr<kvrpcpb::ScanResponse> Scan(StorageReader& reader,
                                           const kvrpcpb::ScanRequest& request);

}  // namespace tinykv::txn
