#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "common/storage/storage.h"
#include "stage4-txn/txn/extras/async_extension.h"

namespace tinykv::txn {

// Returns the storage for a prewrite that asks for async commit. Unless `is_allowed` is true, it
// adds only ordinary locks. `writes` counts the writes of async locks. All references must outlive
// the result.
std::unique_ptr<AsyncPrewrite> NewAsyncPrewrite(Storage& storage,
                                                const AsyncExtension::PrewriteParts& parts,
                                                bool is_allowed, std::atomic<uint64_t>& writes);

}  // namespace tinykv::txn
