// These classes do the same as Database, Snapshot and Transaction, for programs with threads. Each
// call blocks until its result is known. So there is no co_await:
//
//   TKV_ASSIGN_OR_RETURN(const auto database, Database::Open({.address = "127.0.0.1:20161"}));
//   blocking::Run(*database, [](blocking::Transaction& txn) {
//     TKV_ASSIGN_OR_RETURN(const auto visits, txn.Get("visits"));
//     txn.Put("visits", std::to_string(std::stoi(visits.value_or("0")) + 1));
//     return absl::OkStatus();
//   });
//
// The calls must not run on a thread that the database needs, such as one of its executor.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/client/txn/database.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"

namespace tinykv::blocking {

// Thread-safety: compatible.
class Snapshot {
 public:
  explicit Snapshot(tinykv::Snapshot snapshot) : snapshot_(std::move(snapshot)) {}

  uint64_t timestamp() const { return snapshot_.timestamp(); }
  absl::StatusOr<std::optional<std::string>> Get(std::string key) const {
    return WaitFor(InlineExecutor(), snapshot_.Get(std::move(key)));
  }
  absl::StatusOr<std::map<std::string, std::string>> GetMany(std::vector<std::string> keys) const {
    return WaitFor(InlineExecutor(), snapshot_.GetMany(std::move(keys)));
  }
  absl::StatusOr<std::vector<KeyValue>> Scan(std::string start, std::string end,
                                             size_t limit = tinykv::Snapshot::kNoLimit) const {
    return WaitFor(InlineExecutor(), snapshot_.Scan(std::move(start), std::move(end), limit));
  }
  absl::StatusOr<std::vector<KeyValue>> ScanReverse(
      std::string start, std::string end, size_t limit = tinykv::Snapshot::kNoLimit) const {
    return WaitFor(InlineExecutor(),
                   snapshot_.ScanReverse(std::move(start), std::move(end), limit));
  }
  absl::StatusOr<std::vector<KeyValue>> ScanPrefix(const std::string& prefix,
                                                   size_t limit = tinykv::Snapshot::kNoLimit) const;
  absl::StatusOr<std::vector<std::string>> ScanKeys(
      std::string start, std::string end, size_t limit = tinykv::Snapshot::kNoLimit) const;
  absl::StatusOr<uint64_t> Count(std::string start, std::string end) const;
  // Calls `visitor` on this thread.
  absl::Status ScanEach(std::string start, std::string end,
                        const tinykv::Snapshot::Visitor& visitor,
                        size_t limit = tinykv::Snapshot::kNoLimit) const;

 private:
  tinykv::Snapshot snapshot_;
};

// Thread-safety: none.
class Transaction : public Snapshot {
 public:
  // `txn` must outlive this object.
  explicit Transaction(tinykv::Transaction& txn) : Snapshot(txn), txn_(txn) {}  // NOLINT(*-slicing)

  void Put(std::string key, std::string value) { txn_.Put(std::move(key), std::move(value)); }
  void Delete(std::string key) { txn_.Delete(std::move(key)); }
  void Lock(std::string key) { txn_.Lock(std::move(key)); }
  absl::StatusOr<std::optional<std::string>> GetForUpdate(std::string key) {
    return WaitFor(InlineExecutor(), txn_.GetForUpdate(std::move(key)));
  }
  absl::StatusOr<std::map<std::string, std::string>> GetManyForUpdate(
      std::vector<std::string> keys);
  absl::StatusOr<std::map<std::string, std::string>> ReadAndLock(std::vector<std::string> read,
                                                                 std::vector<std::string> locked);
  absl::Status DeleteRange(std::string start, std::string end);
  absl::StatusOr<int64_t> Add(std::string key, int64_t amount);

 private:
  tinykv::Transaction& txn_;
};

// Does the same as Database::Run(), or with a `limit` as Database::RunWithin(). Calls `body` on
// this thread.
absl::StatusOr<uint64_t> Run(Database& database,
                             absl::FunctionRef<absl::Status(Transaction& txn)> body,
                             Duration limit = Duration::max());
// Does the same as Database::RunWith().
absl::StatusOr<uint64_t> RunWith(Database& database, IsolationLevel level,
                                 absl::FunctionRef<absl::Status(Transaction& txn)> body,
                                 Duration limit = Duration::max());

// Does the same as Database::Read().
absl::StatusOr<Snapshot> Read(Database& database, Duration limit = Duration::max());

// Does the same as Database::Get().
absl::StatusOr<std::optional<std::string>> Get(Database& database, std::string key,
                                               Duration limit = Duration::max());

// Does the same as ChangeStream::Next().
inline absl::StatusOr<std::vector<Change>> Next(ChangeStream& stream) {
  return WaitFor(InlineExecutor(), stream.Next());
}

}  // namespace tinykv::blocking
