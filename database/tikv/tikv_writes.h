// These functions translate the prewrites, commits and status checks of TiKV's clients for
// TxnHandlers.
#pragma once

#include "database/tikv/lock_messages.h"
#include "proto/lockpb.pb.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

TikvAnswer<lockpb::PrewriteResponse> TikvPrewrite(TxnHandlers& handlers,
                                                  const lockpb::PrewriteRequest& request);

TikvAnswer<lockpb::CommitResponse> TikvCommit(TxnHandlers& handlers,
                                              const kvrpcpb::CommitRequest& request);

TikvAnswer<lockpb::CheckTxnStatusResponse> TikvCheckStatus(
    TxnHandlers& handlers, const lockpb::CheckTxnStatusRequest& request);

// Does the same, but gives a young transaction some milliseconds to end before it is pushed. A push
// costs a write and a second commit, and many readers could delay that commit again and again.
TikvAnswer<lockpb::CheckTxnStatusResponse> TikvCheckStatusPatiently(
    TxnHandlers& handlers, Executor& timers, const lockpb::CheckTxnStatusRequest& request);

// Does what TikvCheckStatus() does, for a caller that may only read. `check` must not trust its
// request.
TikvAnswer<lockpb::CheckTxnStatusResponse> TikvCheckStatusForReader(
    const StatusHandler& check, const lockpb::CheckTxnStatusRequest& request);

}  // namespace tinykv::txn
