#pragma once

#include <cstdint>
#include <memory>

#include "common/storage/storage.h"

namespace tinykv::txn {

// Returns `reader` without the locks that a read at `timestamp` may pass: pessimistic locks,
// primary and async locks that can only commit later, and those that `context` tells it to ignore.
//
// The exercises let a read at the largest timestamp pass a primary lock, but an async one may be
// committed. So such a read sees it with an empty primary key, which LockedError() restores.
std::unique_ptr<StorageReader> WithoutPassedLocks(std::unique_ptr<StorageReader> reader,
                                                  const kvrpcpb::Context& context,
                                                  uint64_t timestamp);

}  // namespace tinykv::txn
