#pragma once

#include "absl/status/statusor.h"
#include "common/storage/write_set.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {

// Fills in `response`, and returns the write that extends the lock of a transaction's primary. A
// late request never shortens the life of the lock.
absl::StatusOr<WriteSet> ExtendLock(const MvccReader& reader,
                                    const kvrpcpb::TxnHeartBeatRequest& request,
                                    kvrpcpb::TxnHeartBeatResponse& response);

}  // namespace tinykv::txn
