// SqlStore is a simulated store with a coprocessor.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <string>

#include "graders/sim/sim_store.h"
#include "graders/sql/simple_query.h"
#include "graders/sql/sql_table.h"
#include "proto/coprocessor.pb.h"
#include "stage4-txn/coprocessor/coprocessor.h"
#include "stage4-txn/mvcc/mvcc_writer.h"

namespace tinykv::grading {

class SqlStore {
 public:
  explicit SqlStore(uint64_t seed = 1);

  // Writes a table and its indexes. There are also older and newer versions, deleted rows, and
  // other tables. Reads at kQueryTime must see none of them.
  void Write(const SqlTable& table, Random& random);
  // Writes a committed value.
  void Put(const std::string& key, const std::string& value);
  void Apply(txn::MvccWriter writer);

  // Returns the answer of the coprocessor.
  absl::StatusOr<coprocessor::Response> Ask(const coprocessor::Request& request);

 private:
  SimStore store_;
  txn::TxnHandlers handlers_;
  sql::Coprocessor coprocessor_;
};

// Returns all rows of the result, or the error.
std::string ResultOf(SqlStore& store, const coprocessor::Request& request);

}  // namespace tinykv::grading
