// Functions are what expressions can call. Each one computes a whole column.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/tipb.pb.h"
#include "stage4-txn/coprocessor/expression.h"

namespace tinykv::sql {

// Arguments computes the arguments of a function when it needs them.
class Arguments {
 public:
  Arguments(const std::vector<Expression>& expressions, const Batch& batch, const Rows& rows,
            Evaluation& evaluation)
      : expressions_(expressions), batch_(batch), rows_(rows), evaluation_(evaluation) {}

  size_t count() const { return expressions_.size(); }
  size_t rows() const { return rows_.size(); }
  Evaluation& evaluation() const { return evaluation_; }

  // Returns an argument for all rows.
  absl::StatusOr<Column> Get(size_t number) const { return Get(number, rows_); }
  // Returns it only for those rows for which `wanted` is not 0. The result is shorter then. So a
  // function need not compute what it ignores, which could fail.
  absl::StatusOr<Column> GetSome(size_t number, const std::vector<char>& wanted) const;

 private:
  absl::StatusOr<Column> Get(size_t number, const Rows& rows) const {
    return expressions_[number].Evaluate(batch_, rows, evaluation_);
  }

  const std::vector<Expression>& expressions_;
  const Batch& batch_;
  const Rows& rows_;
  Evaluation& evaluation_;
};

struct Function {
  // The kinds of the first argument and of the others; nullopt for any kind. Numbers are converted.
  std::optional<Kind> first = std::nullopt;
  std::optional<Kind> others = std::nullopt;
  Kind result = Kind::kInt;
  size_t count_min = 0;  // the number of arguments
  size_t count_max = 0;
  // Computes the result. `type` is its type.
  absl::StatusOr<Column> (*call)(const Arguments& arguments, ColumnType type) = nullptr;
};

// Returns a function, or null if the store does not support it.
const Function* FindFunction(tipb::ScalarFuncSig signature);

}  // namespace tinykv::sql
