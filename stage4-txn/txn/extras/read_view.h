#pragma once

#include <cstdint>
#include <memory>

#include "common/storage/storage.h"

namespace tinykv::txn {

// Returns `reader` without the locks that a read at `timestamp` may pass: pessimistic locks,
// primary locks that can only commit later, and those that `context` tells it to ignore.
std::unique_ptr<StorageReader> WithoutPassedLocks(std::unique_ptr<StorageReader> reader,
                                                  const kvrpcpb::Context& context,
                                                  uint64_t timestamp);

}  // namespace tinykv::txn
