// These functions handle the reads of TiKV's clients, with all their options.
#pragma once

#include "database/tikv/lock_messages.h"
#include "proto/lockpb.pb.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

TikvAnswer<lockpb::GetResponse> TikvGet(TxnHandlers& handlers, const lockpb::GetRequest& request);
TikvAnswer<lockpb::BatchGetResponse> TikvBatchGet(TxnHandlers& handlers,
                                                  const lockpb::BatchGetRequest& request);
TikvAnswer<lockpb::ScanResponse> TikvScan(TxnHandlers& handlers,
                                          const lockpb::ScanRequest& request);
TikvAnswer<lockpb::ScanLockResponse> TikvScanLock(TxnHandlers& handlers,
                                                  const tikvpb::ScanLockRequest& request);

}  // namespace tinykv::txn
