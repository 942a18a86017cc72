// VersionTrail follows the write records of one key, from new to old, on a borrowed iterator.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "common/base/status.h"
#include "common/storage/storage.h"
#include "common/storage/txn_records.h"

namespace tinykv::txn {

class VersionTrail {
 public:
  struct Version {
    uint64_t timestamp = 0;
    WriteRecord record = {};
  };

  // Begins at the position of `iterator`. Both arguments must outlive the trail.
  VersionTrail(StorageIterator& iterator, const std::string& key);

  // Returns the next record of the key, or nothing. The iterator stays on this record.
  absl::StatusOr<std::optional<Version>> Older();

  // Returns the value of the first put, unless a deletion comes before it.
  absl::StatusOr<std::optional<std::string>> FirstValue(StorageReader& reader);

 private:
  StorageIterator& iterator_;
  const std::string& key_;
  const std::string prefix_;
  bool has_begun_ = false;
};

// Adds the key to the error of a damaged record.
template <typename Record>
absl::StatusOr<Record> AtKey(const std::string& key, absl::StatusOr<Record> decoded) {
  if (decoded.ok()) return decoded;
  return Annotate(decoded.status(), "key " + Quote(key));
}

}  // namespace tinykv::txn
