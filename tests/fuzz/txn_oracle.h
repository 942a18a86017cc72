// TxnOracle checks what no request of a transaction may do, whatever its timestamps and keys are:
//
//   1. A committed version never changes. It is deleted only if no reader at the safe point or
//      later needs it, and no lock of its transaction is left.
//   2. No lock and no record has a timestamp that is far in the future, and each lock names a
//      valid primary key. Otherwise a key could not be written any more.
//   3. A reader changes no outcome. It only completes what the primary key says, or rolls back a
//      transaction that has expired or cannot go on. It may delay a commit until the present.
//      A transaction that has prewritten with two different primaries has no outcome to protect.
//   4. A prewritten lock keeps its value until a record ends it. No lock lowers its min_commit_ts,
//      and no primary commits below it.
//
// It looks only at the records, and knows nothing about the requests.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "common/storage/txn_records.h"
#include "graders/sim/planned_write.h"

namespace tinykv::fuzz {

class TxnOracle {
 public:
  // Moment describes the cluster at the time of a write.
  struct Moment {
    uint64_t now = 0;  // the timestamp of the scheduler
    uint64_t safe_point = 0;
    bool has_only_readers = false;  // No running request has a higher role.
  };
  // Key has the records of one key. Each write record contains its value, also a long one.
  struct Key {
    std::optional<txn::LockRecord> lock = std::nullopt;
    std::map<uint64_t, txn::WriteRecord> records = {};
  };
  using Keys = std::map<std::string, Key>;
  // The primary keys that prewritten locks have named so far, for each start timestamp.
  using Primaries = std::map<uint64_t, std::set<std::string>>;

  TxnOracle(const grading::Content& content, size_t key_bytes_max);

  // Compares `content` with that of the last call. Call this after each write.
  // Errors: kInternal, which says what the write has broken.
  absl::Status Check(const grading::Content& content, const Moment& moment);

 private:
  const size_t key_bytes_max_;
  Keys keys_;
  Primaries primaries_;
};

}  // namespace tinykv::fuzz
