// Records are what transactions store in the three column families:
//
//   kDefault   key and start timestamp    -> a long value
//   kWrite     key and commit timestamp   -> WriteRecord
//   kLock      key                        -> LockRecord
//
// A committed version is a WriteRecord, which contains its value or refers to it. Newer versions of
// a key come first. docs/formats/mvcc.md describes the bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace tinykv::txn {

// RecordKind says what a transaction does to a key. The numbers are stored on disk.
enum class RecordKind : uint8_t {
  kPut = 1,
  kDelete = 2,
  // The transaction was rolled back. A late prewrite or commit of it must fail.
  kRollback = 3,
  // The transaction has only locked the key. Readers skip the record, but it is a conflict for
  // other writers of the key.
  kLock = 4,
};

// A value of up to this size is part of the lock and then of the write record, which saves a write
// and a read. A longer one has a place of its own in kDefault. But a one-phase commit, which writes
// no lock, puts up to 1,024 bytes into the write record. So a reader must not decide by the size.
inline constexpr size_t kShortValueBytesMax = 255;

// LockRecord is the lock of a transaction that is not committed yet.
struct LockRecord {
  RecordKind kind = RecordKind::kPut;  // never kRollback
  uint64_t start = 0;                  // the start timestamp, which identifies the transaction
  uint64_t ttl_ms = 0;                 // how long the lock lives, counted from the time of `start`
  std::string primary = {};            // the primary key of the transaction
  std::optional<std::string> short_value = std::nullopt;  // only for kPut
  // The exercises need none of the following members, which are 0 in the locks of the course.
  uint64_t min_commit_ts = 0;  // the lowest commit timestamp; readers may raise it unless it is 0
  uint64_t txn_size = 0;       // the number of keys that the transaction locks in the region
  uint64_t for_update_ts = 0;  // The key had no later commit when it got a pessimistic lock.
  // If all keys have async locks, the transaction is committed at their largest min_commit_ts.
  bool is_async = false;
  std::vector<std::string> secondaries = {};  // all other keys; only in an async primary lock

  // A pessimistic lock only reserves the key for a later prewrite. Its kind is kLock.
  bool is_pessimistic() const { return for_update_ts != 0; }
  // Returns the primary key if this is the lock of `key`. A reader may get an async primary lock
  // without that key (stage4-txn/txn/extras/read_view.h).
  std::string primary_at(const std::string& key) const {
    return is_async && primary.empty() ? key : primary;
  }

  bool operator==(const LockRecord&) const = default;
};

// WriteRecord says how a transaction ended at a key. Its timestamp is part of the storage key. For
// a rollback, this is the start timestamp, and otherwise the commit timestamp.
struct WriteRecord {
  RecordKind kind = RecordKind::kPut;
  uint64_t start = 0;
  std::optional<std::string> short_value = std::nullopt;  // only for kPut

  bool operator==(const WriteRecord&) const = default;
};

// WriteView is a WriteRecord whose value points into the encoded record.
struct WriteView {
  RecordKind kind = RecordKind::kPut;
  uint64_t start = 0;
  std::optional<std::string_view> short_value = std::nullopt;
};

std::string Encode(const LockRecord& lock);
std::string Encode(const WriteRecord& write);
// Errors: kDataLoss. The message does not name the key, so the caller should add it.
absl::StatusOr<LockRecord> DecodeLock(std::string_view bytes);
absl::StatusOr<WriteRecord> DecodeWrite(std::string_view bytes);
absl::StatusOr<WriteView> ViewWrite(std::string_view bytes);

// VersionKey is a storage key in kDefault or kWrite.
struct VersionKey {
  std::string key = {};  // the key of the client
  uint64_t timestamp = 0;

  bool operator==(const VersionKey&) const = default;
};

std::string Encode(const VersionKey& version);
// Errors: kDataLoss.
absl::StatusOr<VersionKey> DecodeVersionKey(std::string_view bytes);

// The storage key of a lock is EncodeBytes(key) (common/base/key_codec.h). It is also the beginning
// of the storage keys of all versions, and the key that counts for the bounds of a region.

}  // namespace tinykv::txn
