// These functions translate the prewrites and status checks of TiKV's clients for LockingHandlers.
#pragma once

#include "proto/lockpb.pb.h"
#include "stage4-txn/extras/locks/locking_handlers.h"

namespace tinykv::txn {

LockingHandlers::Answer<lockpb::PrewriteResponse> TikvPrewrite(
    LockingHandlers& handlers, const lockpb::PrewriteRequest& request);

LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> TikvCheckStatus(
    LockingHandlers& handlers, const lockpb::CheckTxnStatusRequest& request);

// Does the same for a caller that may only read. `check` must not trust its request.
LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> TikvCheckStatusForReader(
    const Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse>& check,
    const lockpb::CheckTxnStatusRequest& request);

}  // namespace tinykv::txn
