// These functions change the writes that an exercise has returned, without copying their values.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/storage/write_set.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {

// Returns the number of locks that `writes` add or remove.
int CountLockChanges(const WriteSet& writes);

void AppendWrites(WriteSet more, WriteSet& writes);
void RemoveWritesIf(WriteSet& writes, absl::FunctionRef<bool(const Modify&)> is_needless);

// Turns a prewrite into a one-phase commit. REQUIRES: `writes` lock exactly the keys of `request`.
absl::Status ReplaceLocksByVersions(const kvrpcpb::PrewriteRequest& request,
                                    uint64_t commit_timestamp, WriteSet& writes);

// LockTags are the optional fields that a prewrite gives its locks. 0 means none.
struct LockTags {
  uint64_t min_commit_ts = 0;
  uint64_t txn_size = 0;
};
absl::Status TagLocks(const LockTags& tags, WriteSet& writes);

// Removes the write records of keys that have only a pessimistic lock. Such a lock just disappears.
absl::Status SpareUnwrittenKeys(const MvccReader& reader, WriteSet& writes);

// Errors: kAborted if `writes` commit a prewritten primary or an async lock below its
// min_commit_ts.
absl::Status RefuseEarlyCommits(const MvccReader& reader, const WriteSet& writes);

// Returns the error for a commit that is too early.
kvrpcpb::KeyError PassedByReaderError(const LockRecord& lock);

}  // namespace tinykv::txn
