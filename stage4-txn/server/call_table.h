// These functions list each call of a store with its handler, for both protocols. No other code
// replaces or wraps a handler afterwards.
#pragma once

#include "common/env/executor.h"
#include "database/tikv/lock_messages.h"
#include "stage4-txn/coprocessor/coprocessor.h"
#include "stage4-txn/server/raw_access.h"
#include "stage4-txn/server/store_parts.h"
#include "stage4-txn/server/verified_calls.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

class AsyncCommits;
class LargeData;
class SerializableCalls;

// All members must outlive the requests.
struct CallTargets {
  TxnHandlers& handlers;
  VerifiedCalls& verified;
  sql::Coprocessor& coprocessor;
  RawAccess& raw;
  Executor& timers;
  StatusHandler ask_primary;   // sends a request to the region of its primary key
  LargeData* large = nullptr;  // null in a hand-out, like the next members
  AsyncCommits* async = nullptr;
  SerializableCalls* serializable = nullptr;
};

void InstallTinyKvCalls(Server& server, const CallTargets& to);
// REQUIRES: the store has a scheduler.
void InstallTikvCalls(const StoreParts& parts, const CallTargets& to);

}  // namespace tinykv::txn
