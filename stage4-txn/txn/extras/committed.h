// These functions find out which transaction has written a key last.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "common/storage/storage.h"

namespace tinykv::txn {

inline constexpr uint64_t kAfterAllCommits = UINT64_MAX;
// A read with this Context::read_ts() may be stale, because a write or another read confirms it.
inline constexpr uint64_t kTentativeRead = 1;

// CommitSummary describes a version. Both timestamps are 0 if there is none.
struct CommitSummary {
  uint64_t start = 0;
  uint64_t commit = 0;
  bool exists = false;        // whether it is a put
  bool is_only_lock = false;  // Only the conflict of a prewrite tells this.
};

// Returns the newest put or delete of `key` up to `timestamp`.
absl::StatusOr<CommitSummary> ReadLastChange(StorageReader& reader, const std::string& key,
                                             uint64_t timestamp);
// Returns the newest commit of `key`, even if its transaction has only locked the key.
absl::StatusOr<CommitSummary> ReadLastCommit(StorageReader& reader, const std::string& key);

}  // namespace tinykv::txn
