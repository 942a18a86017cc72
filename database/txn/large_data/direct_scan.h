// These functions are the database's path for scans. They copy each pair from the engine straight
// into the response, and know the fields of a ScanRequest that the course lacks.
#pragma once

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

// Returns what Scan() returns, and calls that function if a lock is in the way. After each key, it
// passes the size of its pairs to `is_full`, and ends early if that returns true. The response has
// a resume_key unless the scan has reached the end of its range or of the region.
// Errors: those of Scan().
absl::StatusOr<kvrpcpb::ScanResponse> ScanDirectly(StorageReader& reader,
                                                   const kvrpcpb::ScanRequest& request,
                                                   absl::FunctionRef<bool(size_t bytes)> is_full);

// Replaces TxnHandlers::KvScan(). With partial_ok, the scan ends within its ReadBudget.
asio::awaitable<absl::StatusOr<kvrpcpb::ScanResponse>> KvScanDirectly(
    TxnHandlers& handlers, const kvrpcpb::ScanRequest& request);

}  // namespace tinykv::txn
