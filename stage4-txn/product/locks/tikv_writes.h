// These functions translate the prewrites, commits and status checks of TiKV's clients for
// LockingHandlers.
#pragma once

#include "proto/lockpb.pb.h"
#include "stage4-txn/product/locks/locking_handlers.h"

namespace tinykv::txn {

LockingHandlers::Answer<lockpb::PrewriteResponse> TikvPrewrite(
    LockingHandlers& handlers, const lockpb::PrewriteRequest& request);

LockingHandlers::Answer<lockpb::CommitResponse> TikvCommit(LockingHandlers& handlers,
                                                           const kvrpcpb::CommitRequest& request);

LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> TikvCheckStatus(
    LockingHandlers& handlers, const lockpb::CheckTxnStatusRequest& request);

// Does the same, but gives a young transaction some milliseconds to end before it is pushed. A push
// costs a write and a second commit, and many readers could delay that commit again and again.
LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> TikvCheckStatusPatiently(
    LockingHandlers& handlers, Executor& timers, const lockpb::CheckTxnStatusRequest& request);

// Does what TikvCheckStatus() does, for a caller that may only read. `check` must not trust its
// request.
LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> TikvCheckStatusForReader(
    const Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse>& check,
    const lockpb::CheckTxnStatusRequest& request);

}  // namespace tinykv::txn
