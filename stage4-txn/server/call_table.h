// This is the list of the calls for transactions, each with its handler.
#pragma once

#include "stage4-txn/coprocessor/coprocessor.h"
#include "stage4-txn/server/verified_calls.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

// All members must outlive the requests.
struct CallTargets {
  TxnHandlers& handlers;
  VerifiedCalls& verified;
  sql::Coprocessor& coprocessor;
};

void AddTxnCalls(TinyKvHandlers& table, const CallTargets& to);

}  // namespace tinykv::txn
