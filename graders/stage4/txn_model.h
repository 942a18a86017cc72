// TxnModel is what the records of a storage mean. At each key, a transaction first holds a lock,
// and then it has ended: it was committed or rolled back. txn_promises.h says how this may change.
//
// Thread-safety: compatible.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "common/storage/timestamp.h"
#include "common/storage/txn_records.h"
#include "graders/sim/planned_write.h"

namespace tinykv::grading {

inline constexpr uint64_t kLatest = ~uint64_t{0};

// Returns the timestamp of a time in milliseconds.
inline uint64_t At(uint64_t ms, uint64_t counter = 0) { return (ms << kLogicalBits) + counter; }

class TxnModel {
 public:
  struct Lock {
    txn::RecordKind kind = txn::RecordKind::kPut;
    uint64_t start = 0;
    uint64_t ttl_ms = 0;
    std::string primary = {};
    std::string value = {};

    txn::LockRecord ToRecord() const;
    bool operator==(const Lock&) const = default;
  };
  // End says how a transaction has ended at a key.
  struct End {
    txn::RecordKind kind = txn::RecordKind::kPut;
    uint64_t start = 0;
    uint64_t timestamp = 0;  // the commit timestamp, or the start timestamp after a rollback
    std::string value = {};

    txn::WriteRecord ToRecord() const;
    bool operator==(const End&) const = default;
  };
  struct Key {
    std::optional<Lock> lock = std::nullopt;
    std::map<uint64_t, End> ends = {};  // by start timestamp

    // Returns what a reader sees that ignores locks, or null if it sees nothing.
    const End* VisibleAt(uint64_t timestamp) const;
    // Returns the newest commit after `start` by another transaction, or 0.
    uint64_t ConflictOf(uint64_t start) const;
    // Return whether the lock may block a read, and whether it must. They differ for a read of a
    // primary key at the latest timestamp.
    bool MayBlockReadAt(uint64_t timestamp) const;
    bool BlocksReadAt(uint64_t timestamp, const std::string& key) const;

    bool IsLockedBy(uint64_t start) const { return lock && lock->start == start; }
    // Returns how a transaction has ended here, or null.
    const End* EndOf(uint64_t start) const;

    void Finish(End end) { ends[end.start] = std::move(end); }
    bool operator==(const Key&) const = default;
  };
  std::map<std::string, Key> keys = {};

  // Returns an empty Key if there are no records.
  const Key& Of(const std::string& key) const;

  // Returns the meaning of `content`. Errors: kDataLoss, with a sentence about the wrong record.
  static absl::StatusOr<TxnModel> From(const Content& content);
  // Returns the records that a storage must contain. docs/formats/mvcc.md describes them.
  Content ToContent() const;
};

}  // namespace tinykv::grading
