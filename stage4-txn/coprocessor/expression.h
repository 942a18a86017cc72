// Expression is a constant, a column, or a function of other expressions. It is computed for many
// rows at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/tipb.pb.h"
#include "stage4-txn/coprocessor/rows/column.h"

namespace tinykv::sql {

// Evaluation has what belongs to a whole request.
struct Evaluation {
  bool division_by_zero_is_error = false;
  uint64_t divisions_by_zero = 0;  // Each of them is a warning.
};

// EvaluationError() returns an error with MySQL's code, which the user sees.
absl::Status EvaluationError(int code, std::string_view message);
// Returns MySQL's code of an error, or 0 if it is none of these.
int EvaluationCodeOf(const absl::Status& status);

inline constexpr int kOutOfRangeCode = 1690;
inline constexpr int kDivisionByZeroCode = 1365;

struct Function;

class Expression {
 public:
  // `columns` are the types of the columns in the batches. Errors: kInvalidArgument if the store
  // does not support the expression.
  static absl::StatusOr<Expression> Parse(const tipb::Expr& expr,
                                          const std::vector<ColumnType>& columns);

  const ColumnType& type() const { return type_; }

  // Returns a column with one value for each of `rows`, in their order. Its texts live as long as
  // the batch and this expression. Errors: EvaluationError().
  absl::StatusOr<Column> Evaluate(const Batch& batch, const Rows& rows,
                                  Evaluation& evaluation) const;

 private:
  struct Call {
    const Function* function = nullptr;
    ColumnType type = {};  // of the function's result
    std::vector<Expression> arguments = {};
  };

  // Returns the column before its numbers are converted to type_.
  absl::StatusOr<Column> Compute(const Batch& batch, const Rows& rows,
                                 Evaluation& evaluation) const;
  // Converts the results to another kind. Errors: kInvalidArgument if these are texts.
  absl::Status ConvertTo(Kind kind);

  ColumnType type_;
  std::variant<Value, size_t, Call> content_;  // a constant, the number of a column, or a function
};

// Returns whether a value counts as true. NULL does not.
bool IsTrue(const Column& column, size_t row);

// Returns the number at the beginning of a text, or 0 if there is none.
double RealOf(std::string_view text);

// Adds a value to `sum`, which is NULL at first. The sum of integers is a signed integer, and other
// sums are reals. REQUIRES: the value is not NULL. Errors: EvaluationError() after an overflow.
absl::Status AddToSum(const Column& column, size_t row, Value& sum);

}  // namespace tinykv::sql
