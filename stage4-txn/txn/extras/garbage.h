// FindGarbage() finds the versions and records that no transaction needs any more.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "common/storage/txn_records.h"
#include "common/storage/write_set.h"

namespace tinykv::txn {

struct Garbage {
  WriteSet deletions = {};
  // Where the next search starts, or nothing at the end of the data.
  std::optional<VersionKey> next = std::nullopt;
};

// Returns what only readers before `safe_point` could need. Searches from `start` on, for a limited
// time, so there may be more. If the timestamp of `start` is 0, begins with the newest version of
// the key. Whatever `start` is, the version that is visible at the safe point stays visible.
// REQUIRES: no lock of a transaction that has begun at the safe point or before is left.
// Errors: those of the reader; kDataLoss if a record is damaged.
absl::StatusOr<Garbage> FindGarbage(StorageReader& reader, const VersionKey& start,
                                    uint64_t safe_point);

}  // namespace tinykv::txn
