#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "stage4-txn/txn/extras/async_extension.h"

namespace tinykv::txn {

// Returns the step for a prewrite that asks for async commit. Unless `is_allowed` is true, it
// leaves the locks ordinary. `writes` counts the writes of async locks. All references must outlive
// the result.
std::unique_ptr<AsyncLocks> NewAsyncLocks(const AsyncExtension::PrewriteParts& parts,
                                          bool is_allowed, std::atomic<uint64_t>& writes);

}  // namespace tinykv::txn
