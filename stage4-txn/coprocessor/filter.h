// Filter() computes the WHERE clause of a query.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "stage4-txn/coprocessor/expression.h"

namespace tinykv::sql {

// Keeps only those of `rows` for which all conditions are true, in the same order. A condition is
// computed only for rows that have passed the conditions before it, so other rows cause no errors
// or warnings. Errors: those of Expression::Evaluate().
absl::Status Filter(const std::vector<Expression>& conditions, const Batch& batch,
                    Evaluation& evaluation, Rows& rows);

}  // namespace tinykv::sql
