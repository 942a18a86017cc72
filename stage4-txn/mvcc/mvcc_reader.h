// MvccReader reads the versions and locks of single keys. All its answers are about the same
// moment, because they come from one StorageReader. All methods return the errors of this reader
// unchanged, and an error such as kDataLoss for a record whose key or value is damaged.
//
// Thread-safety: same as the StorageReader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "common/storage/txn_records.h"

namespace tinykv::txn {

// KeyRange contains the keys from `start` on, and before `end`. An empty `end` means no limit.
struct KeyRange {
  std::string start = {};
  std::string end = {};
};

struct LockedKey {
  std::string key = {};
  LockRecord lock = {};
};

// History says what a transaction has to know about the write records of a key.
struct History {
  // End is how the transaction itself ended at the key.
  struct End {
    RecordKind kind = RecordKind::kPut;
    uint64_t timestamp = 0;  // the commit timestamp, or the start timestamp after a rollback
  };
  std::optional<End> own = std::nullopt;
  // The timestamp of the newest commit of another transaction since the transaction began, or 0.
  // A commit at the start timestamp itself may count. Only a faulty client causes one.
  uint64_t conflict = 0;
};

class MvccReader {
 public:
  // `reader` must outlive this object.
  explicit MvccReader(StorageReader& reader) : reader_(reader) {}

  // Returns the lock of the key, if there is one.
  absl::StatusOr<std::optional<LockRecord>> GetLock(const std::string& key) const;

  // Returns the value that was committed last, at `timestamp` or earlier. Returns nothing if there
  // is none, or if the key was deleted after that. Ignores locks.
  absl::StatusOr<std::optional<std::string>> GetValue(const std::string& key,
                                                      uint64_t timestamp) const;

  // Returns what has happened to `key` since the transaction with the start timestamp `start`
  // began. Rollbacks of other transactions do not count.
  absl::StatusOr<History> GetHistory(const std::string& key, uint64_t start) const;

  // Returns the write record that has exactly this timestamp, if there is one.
  absl::StatusOr<std::optional<WriteRecord>> GetRecord(const VersionKey& version) const;

  struct LockOptions {
    size_t limit = 0;         // the largest number of locks to return
    bool is_reverse = false;  // whether to return the last locks of the range, in descending order
  };
  // Returns the first locks in `range` for which `is_wanted` returns true. The time does not depend
  // on the number of locks after them.
  absl::StatusOr<std::vector<LockedKey>> GetLocks(
      const KeyRange& range, const LockOptions& options,
      absl::FunctionRef<bool(const LockedKey&)> is_wanted) const;

 private:
  StorageReader& reader_;
};

// Returns whether a lock prevents a read at `timestamp`. Its transaction may then commit with an
// earlier timestamp than that of the read, so the reader has to wait. A lock of the kind kLock
// changes no value, so it blocks no read.
// A read at the largest timestamp wants the newest value. If the key is the primary of the lock,
// the transaction is not committed yet, so this read may ignore it.
bool BlocksRead(const LockedKey& locked, uint64_t timestamp);

// Returns the options for an iterator over the locks or the write records of a range.
IterateOptions BoundsOf(const KeyRange& range);

// Returns the value of `write`, which must be a put of `key`.
// Errors: those of `reader`; kDataLoss if the value is missing.
absl::StatusOr<std::string> ValueOf(StorageReader& reader, const std::string& key,
                                    WriteRecord write);

}  // namespace tinykv::txn
