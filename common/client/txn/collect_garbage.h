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

// Raises the safe point of the cluster to `wanted`, as far as the holds of long readers allow. Then
// deletes what only readers before the safe point could see. Stores refuse such readers from now
// on. Transactions that have begun at the safe point or before fail.
// Errors: those of Database::CollectGarbage().
asio::awaitable<absl::Status> CollectGarbage(Services& services, uint64_t wanted,
                                             std::stop_token stop);

}  // namespace tinykv
