// Aggregation computes GROUP BY and aggregate functions for the rows of one region. The SQL server
// combines the results of all regions.
//
// Rows with equal values of all `keys` form a group. Here, NULL is equal to NULL. Without keys, all
// rows form one group. Without rows, there is no group, even if there are no keys. The result has
// one row for each group, in any order. This row has the values of all functions, followed by the
// values of the keys. Each function except First skips the rows in which its argument is NULL:
//
//   - tipb::Count: the number of arguments, as an int64_t
//   - tipb::Sum: their sum (AddToSum(), in the order of the rows), or NULL if there is no argument
//   - tipb::Avg: two values: that of Count, then that of Sum
//   - tipb::Min, tipb::Max: the smallest or largest argument, or NULL if there is none
//   - tipb::First: the argument in the first row of the group, even if it is NULL
//
// The keys of all groups and the values of their functions count towards Producer::kBytesMax.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "stage4-txn/coprocessor/producer.h"
#include "stage4-txn/coprocessor/result.h"

namespace tinykv::sql {

struct AggregateFunction {
  tipb::ExprType type = tipb::Count;
  Expression argument;
};

class Aggregation final : public Producer {
 public:
  // `result` must outlive this object.
  Aggregation(std::vector<Expression> keys, std::vector<AggregateFunction> functions,
              ResultWriter& result);

  absl::Status Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) override;
  absl::Status Finish() override;

 private:
  // Aggregate is the state of one function in one group.
  struct Aggregate {
    int64_t count = 0;
    Value value = {};
  };
  struct Group {
    std::vector<Value> keys = {};
    std::vector<Aggregate> aggregates = {};  // one for each function
  };

  // Returns the group of a row, and creates it if necessary. `keys` has the result of
  // Evaluate() for each key, and `row` is a position in these columns, not in the batch.
  Group& FindGroup(const std::vector<Column>& keys, size_t row);
  // Updates the state of a function with the argument at the position `row` of `arguments`, which
  // is a result of Evaluate(), too. Errors: those of AddToSum().
  absl::Status Update(tipb::ExprType type, const Column& arguments, size_t row,
                      Aggregate& aggregate);
  size_t bytes() const override { return bytes_; }

  const std::vector<Expression> keys_;
  const std::vector<AggregateFunction> functions_;
  ResultWriter& result_;
  std::vector<Group> groups_;
  absl::flat_hash_map<std::string, size_t> positions_;  // in groups_, by AppendDatum() of the keys
  size_t bytes_ = 0;                                    // the memory of all groups
};

}  // namespace tinykv::sql
