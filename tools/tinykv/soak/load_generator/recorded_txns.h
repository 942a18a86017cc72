// RecordedTxns runs transactions and writes their history, for checkers of other projects.
//
// There are two kinds. The first kind reads several lists and appends to them. Each read then shows
// the order of all earlier appends, so a checker of isolation needs no timestamps. The second kind
// reads or writes one key, which must behave like a linearizable register.
//
// A pessimistic transaction locks all its keys, at once or in random order. It acts as if its
// snapshot were taken at its commit, so the checkers need not know the mode.
//
// Few keys are in use at a time, so transactions often conflict. A failed one is not repeated.
// After some writes, a new key replaces the old one. This keeps lists and the checkers' searches
// short. Each key follows a random account of the Bank, so the keys are spread over all regions.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/client/txn/database.h"
#include "graders/check/jepsen_writer.h"
#include "tools/tinykv/soak/load_generator/bank.h"

namespace tinykv::soak {

class RecordedTxns {
 public:
  // `database` and `history` must outlive this object. `accounts` is the size of the bank.
  RecordedTxns(Database& database, check::JepsenWriter& history, uint32_t accounts);

  // Run one random transaction of each kind. Errors: those of Database::Commit().
  absl::Status UseLists(Random& random, TxnMode mode = TxnMode::kOptimistic);
  absl::Status UseRegister(Random& random, TxnMode mode = TxnMode::kOptimistic);

 private:
  // Slot holds a key that is in use.
  struct Slot {
    std::string key = {};  // empty before the first use
    uint64_t writes = 0;
  };

  // Returns the key of a slot. If `writes` is true, counts a write, so `writes` of the result is a
  // value that no other transaction writes to this key.
  Slot Use(size_t slot, bool writes, Random& random);

  // Runs the steps of `call` in one transaction, and writes the outcome. If `at_once` is true, one
  // call reads all keys.
  absl::Status Run(check::JepsenWriter::Call call, TxnMode mode, bool at_once = false);

  Database& database_;
  check::JepsenWriter& history_;
  const uint32_t accounts_;
  Mutex mutex_;
  std::vector<Slot> slots_ ABSL_GUARDED_BY(mutex_);  // first the lists, then the registers
  uint64_t keys_ ABSL_GUARDED_BY(mutex_) = 0;        // the number of keys so far
};

}  // namespace tinykv::soak
