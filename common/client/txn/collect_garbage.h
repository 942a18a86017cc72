// CollectGarbage() deletes the old versions of all keys that no reader may need any more.
//
// It may be called by several clients at the same time, and may end at any moment. The next call
// does what is left.
#pragma once

#include <cstdint>
#include <stop_token>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "common/client/txn/services.h"

namespace tinykv {

// Raises the safe point of the cluster to `safe_point`, and deletes what only readers with an
// earlier timestamp could see. Stores refuse such readers from now on. Transactions that have begun
// at the safe point or before can't lock any more keys.
// Errors: those of the cluster; kCancelled soon after `stop` was requested.
asio::awaitable<absl::Status> CollectGarbage(Services& services, uint64_t safe_point,
                                             std::stop_token stop);

}  // namespace tinykv
