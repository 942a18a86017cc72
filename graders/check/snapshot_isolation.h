// CheckSnapshotIsolation() checks what transactions have read, written and been told.
//
// Timestamps say in which order the transactions took effect, and the versions in the database say
// what was committed. So the check needs no search. Its rules are:
//
//   1. A transaction has committed all its writes at one timestamp, or none.
//   2. What its client was told is true.
//   3. Each read returned the newest version at the start timestamp, or the transaction's own
//   write.
//   4. If two committed transactions have written or locked the same key, one of them was committed
//      before the other one began.
//   5. If a transaction began after another one had ended, its start timestamp is greater than all
//      timestamps of the other one.
//   6. A transaction commits after its start timestamp, and no timestamp is used twice.
//   7. If a serializable transaction has committed writes, its gets and scans would have had the
//   same
//      results just before its commit. So it acts as if it had run at that moment.
//
// A get for update is an exception to rule 3: it returned the last version before the commit, or
// without a commit, any version from the snapshot on. Rule 4 does not apply to its key, unless the
// transaction had written that key before.
//
// Rules 1 to 6 allow write skew, because snapshot isolation does. Without rule 5, it would not be
// strict: clients could miss what they know from each other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "graders/check/linearizability.h"

namespace tinykv::check {

// TxnStep is one step of a transaction, with its result.
struct TxnStep {
  enum class Kind { kGet, kScan, kPut, kDelete, kLock };

  Kind kind = Kind::kGet;
  std::string key = {};                             // for a scan, the start of the range
  std::optional<std::string> value = std::nullopt;  // what a get has found or a put has written

  // The next members are only for scans.
  std::string end = {};  // An empty end means that the range has no end.
  size_t limit = std::numeric_limits<size_t>::max();
  bool is_reverse = false;
  std::vector<std::pair<std::string, std::string>> pairs = {};  // the result

  bool is_for_update = false;  // The get has taken a pessimistic lock. A step kLock follows it.
};

// RecordedTxn is a transaction as its client has seen it.
struct RecordedTxn {
  enum class Told { kCommitted, kFailed, kUnknown };

  std::string name = {};  // for messages
  uint64_t start = 0;     // the start timestamp
  bool is_past = false;   // It reads at the timestamp of an earlier transaction.
  std::vector<TxnStep> steps = {};
  Told told = Told::kUnknown;  // also unknown if the client has died
  uint64_t commit = 0;         // the commit timestamp that the client was told
  Moment began = 0;            // before the request for the start timestamp
  Moment ended = kNeverReturned;
  bool is_serializable = false;
};

// CommittedVersion is one record in the database. Rollbacks do not count.
struct CommittedVersion {
  TxnStep::Kind kind = TxnStep::Kind::kPut;  // kPut, kDelete or kLock
  std::string key = {};
  uint64_t start = 0;   // the start timestamp of the transaction
  uint64_t commit = 0;  // its commit timestamp
  std::string value = {};
};

struct TxnHistory {
  std::vector<RecordedTxn> transactions = {};
  std::vector<CommittedVersion> versions = {};  // all versions, after all locks were removed
};

struct IsolationError {
  int rule = 0;
  std::string explanation = {};  // names the transactions, the key and the timestamps
};

// Returns the first broken rule, or nothing. The database was empty at the beginning.
std::optional<IsolationError> CheckSnapshotIsolation(const TxnHistory& history);

// Returns the number of pairs of committed transactions that ran at the same time, each of which
// has read a key that the other one has written, and that have not written the same key.
size_t CountWriteSkews(const TxnHistory& history);

// Describes a transaction in one line.
std::string ToString(const RecordedTxn& txn);

}  // namespace tinykv::check
