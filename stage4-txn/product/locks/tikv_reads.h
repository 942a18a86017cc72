// These functions handle the reads of TiKV's clients, with all their options.
#pragma once

#include "proto/lockpb.pb.h"
#include "stage4-txn/product/locks/locking_handlers.h"

namespace tinykv::txn {

LockingHandlers::Answer<lockpb::GetResponse> TikvGet(LockingHandlers& handlers,
                                                     const lockpb::GetRequest& request);
LockingHandlers::Answer<lockpb::BatchGetResponse> TikvBatchGet(
    LockingHandlers& handlers, const lockpb::BatchGetRequest& request);
LockingHandlers::Answer<lockpb::ScanResponse> TikvScan(LockingHandlers& handlers,
                                                       const lockpb::ScanRequest& request);
LockingHandlers::Answer<lockpb::ScanLockResponse> TikvScanLock(
    LockingHandlers& handlers, const tikvpb::ScanLockRequest& request);

}  // namespace tinykv::txn
