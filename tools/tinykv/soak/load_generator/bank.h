// Bank moves money between accounts with transactions, and finds out if a cluster loses any.
//
// An account without a record has kStartBalance. Each transfer changes two accounts and the journal
// of its clerk, which contains the number of the clerk's transfers. So each snapshot must have the
// same total, and each journal must contain all transfers that were acknowledged before.
//
// Thread-safety: safe, but each clerk makes one transfer at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/client/txn/blocking.h"
#include "common/env/clock.h"

namespace tinykv::soak {

// TxnMode says whether a transaction reads its snapshot, or reads all keys with GetForUpdate().
enum class TxnMode { kOptimistic, kPessimistic };

class Bank {
 public:
  static constexpr int64_t kStartBalance = 100;
  // The bank ignores keys that contain this character.
  static constexpr char kForeignMark = '/';

  struct Options {
    uint32_t accounts = 2000;
    uint32_t clerks = 16;
  };
  // Bank calls this for each impossible answer, on the thread of the caller.
  using OnViolation = std::function<void(const std::string& what)>;

  // `database` must outlive the bank. No other bank may use the same cluster.
  Bank(Database& database, const Options& options, OnViolation on_violation);

  // Returns the key of an account, whose number begins with 0.
  static std::string AccountKey(uint64_t account);

  // Moves money between two random accounts. Errors: those of Database::Run().
  absl::Status Transfer(uint32_t clerk, Random& random, TxnMode mode = TxnMode::kOptimistic);

  // Reads and checks the whole bank as it is now. Errors: those of snapshots.
  absl::Status Audit();

  // Reads the bank as an Audit() in the last 30 seconds has seen it, and checks that it is still
  // the same. Does nothing if there was no such audit. Errors: those of snapshots.
  absl::Status AuditPast(Random& random);

 private:
  struct Past {
    uint64_t timestamp = 0;
    Duration at = {};
    std::vector<KeyValue> records = {};
  };

  // Returns how many transfers of each clerk were acknowledged.
  std::vector<uint64_t> Acknowledged() const;
  void Check(uint64_t timestamp, const std::vector<KeyValue>& records,
             const std::vector<uint64_t>& acknowledged) const;
  void Keep(uint64_t timestamp, std::vector<KeyValue> records);

  Database& database_;
  const Options options_;
  const OnViolation on_violation_;
  mutable Mutex mutex_;
  std::vector<uint64_t> acknowledged_ ABSL_GUARDED_BY(mutex_);  // by clerk
  std::deque<Past> past_ ABSL_GUARDED_BY(mutex_);               // oldest first
};

}  // namespace tinykv::soak
