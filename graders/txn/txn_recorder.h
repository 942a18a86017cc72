// TxnRecorder records transactions for CheckSnapshotIsolation().
//
// RecordedRun is one call of Database::Run(). Its body uses a TxnSteps, which has the methods of a
// Transaction and records their results.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/base/random.h"
#include "common/client/txn/database.h"
#include "graders/check/snapshot_isolation.h"

namespace tinykv::grading {

// TxnSteps does and records the steps of one transaction.
class TxnSteps {
 public:
  // `snapshot` and `recorded` must outlive this object. `txn` is null if the snapshot does not
  // belong to a transaction. There must be no writes then.
  TxnSteps(const Snapshot& snapshot, Transaction* txn, std::vector<check::TxnStep>& recorded)
      : snapshot_(snapshot), txn_(txn), recorded_(recorded) {}

  asio::awaitable<absl::StatusOr<std::optional<std::string>>> Get(std::string key);
  asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> GetMany(
      std::vector<std::string> keys);
  asio::awaitable<absl::StatusOr<std::vector<KeyValue>>> Scan(std::string start, std::string end,
                                                              size_t limit = Snapshot::kNoLimit,
                                                              bool is_reverse = false);
  asio::awaitable<absl::StatusOr<std::optional<std::string>>> GetForUpdate(std::string key);
  void Put(const std::string& key, const std::string& value);
  void Delete(const std::string& key);
  void Lock(const std::string& key);

 private:
  const Snapshot& snapshot_;
  Transaction* const txn_;
  std::vector<check::TxnStep>& recorded_;
};

class TxnRecorder {
 public:
  using Body = std::function<asio::awaitable<absl::Status>(TxnSteps& steps)>;

  // Runs a transaction on `database`, and records each call of the body as a transaction of its
  // own. `client` is for messages.
  asio::awaitable<absl::Status> Run(Database& database, std::string client, Body body);

  // Does the same with a snapshot at an old timestamp. `body` must only read.
  asio::awaitable<absl::Status> ReadAt(Database& database, uint64_t timestamp, std::string client,
                                       Body body);

  // Returns the recorded transactions. Those that still run have the result "unknown".
  std::vector<check::RecordedTxn> transactions() const;
  // Returns the start timestamp of any earlier transaction, or nothing if there is none.
  std::optional<uint64_t> AnyTimestamp(Random& random) const;

 private:
  // Adds a transaction, and returns its number.
  size_t Begin(const std::string& client, uint64_t start, check::Moment began);
  void End(size_t number, check::RecordedTxn::Told told, uint64_t commit);

  check::Moment now_ = 0;
  std::map<size_t, check::RecordedTxn> txns_;  // by number; references to them stay valid
};

}  // namespace tinykv::grading
