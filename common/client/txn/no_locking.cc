// This file takes the place of database/client/ in a tree without that folder.
#include "common/client/txn/locking.h"
#include "common/client/txn/transaction_options.h"

namespace tinykv {

IsolationLevel DefaultIsolation() { return IsolationLevel::kSnapshot; }

std::unique_ptr<ClientLocking> ClientLocking::Make(Services&) { return nullptr; }

}  // namespace tinykv
