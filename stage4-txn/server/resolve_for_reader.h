// A reader must be able to remove the locks of a client that has died. But KvResolveLock believes
// what its caller says about the end of a transaction. So a user with the role read could use it to
// commit one half of a transaction, and to roll back the other half.
#pragma once

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/client/txn/database.h"
#include "common/storage/storage.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

// Handles KvResolveLock, but ignores the commit timestamp in the request. The store asks at the
// primary key itself, as a client of `database`. Errors: "server is busy" if the transaction is
// still running; those of `storage`.
asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> ResolveForReader(
    Storage& storage, Database& database, const kvrpcpb::ResolveLockRequest& request);

}  // namespace tinykv
