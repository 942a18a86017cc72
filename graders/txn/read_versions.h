// These functions read the records of transactions from a storage, for the checkers.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "graders/check/snapshot_isolation.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::grading {

// Returns all committed versions. Errors: those of the reader; kDataLoss.
absl::StatusOr<std::vector<check::CommittedVersion>> ReadVersions(StorageReader& reader);

// Returns all locks.
absl::StatusOr<std::vector<kvrpcpb::LockInfo>> ReadLocks(StorageReader& reader);

// VersionArchive remembers versions, because the checker also needs those that garbage collection
// deletes. Thread-safety: none.
class VersionArchive {
 public:
  // Adds all versions that the reader sees, and returns their number.
  absl::StatusOr<size_t> Add(StorageReader& reader);

  std::vector<check::CommittedVersion> All() const;
  size_t size() const { return versions_.size(); }

 private:
  std::map<std::pair<std::string, uint64_t>, check::CommittedVersion>
      versions_;  // by key and commit
};

}  // namespace tinykv::grading
