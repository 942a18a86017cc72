// NewPessimisticLocks() implements the locks that a transaction takes before its commit.
#pragma once

#include <memory>

#include "common/client/txn/locking.h"

namespace tinykv {

// `services` must outlive the result, and `txn` all of its calls.
std::unique_ptr<HeldLocks> NewPessimisticLocks(Services& services, Transaction& txn);

}  // namespace tinykv
