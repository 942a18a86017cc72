// SqlDriver uses a cluster as a TinySQL server does for a few statements. Its only table is
//
//   CREATE TABLE shop.orders (id BIGINT PRIMARY KEY, amount BIGINT, note VARCHAR(20))
//
// TinySQL commits secondary keys in the background. The driver does so at the end of its next
// transaction, so that every read in between meets locks.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "graders/sql/driver/sql_txn.h"

namespace tinykv::grading {

class SqlDriver {
 public:
  static constexpr int64_t kTable = 45;
  static constexpr int64_t kIndex = 1;

  using Amounts = std::map<int64_t, int64_t>;  // by id
  enum class Source { kRows, kIndexEntries };

  // Connects to the cluster and loads the schema. The first start creates the table.
  absl::Status Start(const std::string& scheduler);

  // Runs `body` in a new transaction, and commits it.
  absl::Status Run(absl::FunctionRef<absl::Status(SqlTxn& txn)> body);

  // Runs REPLACE INTO orders.
  absl::Status Replace(SqlTxn& txn, const Amounts& rows) const;

  // Runs CREATE INDEX by_amount ON orders (amount). Each batch of rows has a transaction, which
  // calls `meanwhile` between its reads and its commit, and is repeated after a conflict.
  absl::Status CreateIndex(absl::FunctionRef<void()> meanwhile);

  // Runs SELECT id, amount FROM orders.
  static absl::StatusOr<Amounts> SelectAll(SqlTxn& txn, Source source);
  // Runs SELECT SUM(amount) FROM orders WHERE amount > 0.
  static absl::StatusOr<int64_t> SumOfPositive(SqlTxn& txn);

  SqlLink& link() { return link_; }

 private:
  // These are TinySQL's numbers for the states of an index.
  enum IndexState { kAbsent = 0, kBeingFilled = 3, kPublic = 5 };

  // Changes the definition of the table with a job, which is queued, run and removed.
  absl::Status ChangeSchema(IndexState index);

  SqlLink link_;
  IndexState index_ = kAbsent;
  std::optional<SqlTxn> unfinished_;  // Its secondary keys are still locked.
};

}  // namespace tinykv::grading
