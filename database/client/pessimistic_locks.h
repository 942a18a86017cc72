// NewPessimisticLocks() implements the locks that a transaction takes before its commit.
#pragma once

#include <memory>

#include "common/client/txn/locking.h"
#include "common/client/txn/turns.h"

namespace tinykv {

// Transactions with the same `lane` wait for each other inside the client, where that costs
// nothing, before they ask for the same first locks. `services` and `lane` must outlive the result,
// and `txn` all of its calls.
std::unique_ptr<HeldLocks> NewPessimisticLocks(Services& services, Turns& lane, Transaction& txn);

}  // namespace tinykv
