// These functions end a simulation of transactions: they remove the locks that clients have left,
// and check what the clients have seen.
#pragma once

#include <functional>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/client/txn/cluster.h"
#include "common/env/executor.h"
#include "graders/check/snapshot_isolation.h"
#include "graders/task/finding.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::grading {

using FindLocks = std::function<asio::awaitable<absl::StatusOr<std::vector<kvrpcpb::LockInfo>>>()>;

// Removes the locks that `find` returns, until there are none. `cluster` and `executor` must
// outlive the coroutine. Errors: those of `find` and of LockResolver.
asio::awaitable<absl::Status> RemoveLocks(Cluster& cluster, Executor& executor, FindLocks find);

// Checks a complete history, and counts its work. A finding shows the last transactions.
Result CheckTxnHistory(const check::TxnHistory& history);

}  // namespace tinykv::grading
