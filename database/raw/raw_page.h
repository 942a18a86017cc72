#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "common/storage/storage.h"

namespace tinykv {

struct RawPageOptions {
  int64_t now_ms = 0;
  // A page ends when the records that it has returned or skipped have about this size.
  uint64_t bytes_max = 4 << 20;
};

// Answers a scan for the raw keys that have not expired. `shared` reads the stored records. In the
// mode RawRecords, the result has the stored form of the raw keys of all column families.
//
// The work is bounded, although any number of other records may lie between two raw keys. So a page
// may have only a next_key. Errors: kInvalidArgument; those of `shared`.
absl::StatusOr<kvrpcpb::RawScanResponse> ReadRawPage(StorageReader& shared,
                                                     const kvrpcpb::RawScanRequest& request,
                                                     const RawPageOptions& options);

}  // namespace tinykv
