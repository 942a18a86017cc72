#include "stage4-txn/coprocessor/filter.h"

#include <utility>

#include "common/base/status.h"
#include "common/base/your_code_here.h"

namespace tinykv::sql {

absl::Status Filter(const std::vector<Expression>& conditions, const Batch& batch,
                    Evaluation& evaluation, Rows& rows) {
  // >>> SOLUTION 4E-filter: each condition makes the list of rows shorter
  for (const Expression& condition : conditions) {
    TKV_ASSIGN_OR_RETURN(const Column result, condition.Evaluate(batch, rows, evaluation));
    Rows kept;
    for (size_t i = 0; i < rows.size(); ++i) {
      if (IsTrue(result, i)) kept.push_back(rows[i]);
    }
    rows = std::move(kept);
  }
  return absl::OkStatus();
  // <<< SOLUTION
}

}  // namespace tinykv::sql
