#pragma once

#include <memory>

#include "common/client/txn/timed_operation.h"

namespace tinykv {

// Returns an operation that turns the two phases of a Committer into an async commit. Returns null
// if the options forbid this, or if `txn` has too many keys. `services` must outlive the result.
std::shared_ptr<TimedCommit> NewAsyncCommit(Services& services, const Transaction& txn,
                                            Duration end);

// Lets the store of the primary key decide a transaction that its client has given up. Returns the
// commit timestamp, or 0 after a rollback. Errors: OutcomeUnknown().
asio::awaitable<absl::StatusOr<uint64_t>> EndOwnAtPrimary(Services& services, std::string primary,
                                                          uint64_t start);

}  // namespace tinykv
