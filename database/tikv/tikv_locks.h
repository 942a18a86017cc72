// These functions handle the requests with which TiKV's clients end the locks of other
// transactions. proto/tikvpb.proto says what the fields mean.
#pragma once

#include "database/tikv/lock_messages.h"
#include "proto/tikvpb.pb.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

// `check` is the handler of TinyKV's protocol for the role of the caller.
TikvAnswer<tikvpb::CleanupResponse> TikvCleanup(const StatusHandler& check,
                                                const tikvpb::CleanupRequest& request);

// Asks the primary before it rolls a prewritten key back, because some clients take a transaction
// for rolled back after they have asked at the old primary of a pessimistic lock. `ask_primary`
// sends its request to the region of the primary key.
TikvAnswer<kvrpcpb::ResolveLockResponse> TikvResolveLock(TxnHandlers& handlers,
                                                         const StatusHandler& ask_primary,
                                                         const tikvpb::ResolveLockRequest& request);

// Does the same for a caller that may only read. `resolve` must not trust its request.
TikvAnswer<kvrpcpb::ResolveLockResponse> TikvResolveLockForReader(
    const ResolveHandler& resolve, const tikvpb::ResolveLockRequest& request);

}  // namespace tinykv::txn
