#pragma once

#include <memory>

#include "common/client/txn/timed_operation.h"

namespace tinykv {

// Returns an operation that turns the two phases of a Committer into an async commit. Returns null
// if the options forbid this, or if `txn` has too many keys. `services` must outlive the result.
std::shared_ptr<TimedCommit> NewAsyncCommit(Services& services, const Transaction& txn,
                                            Duration end);

}  // namespace tinykv
