#include "common/base/status.h"
#include "stage4-txn/coprocessor/executors.h"

namespace tinykv::sql {

absl::Status Filter(const std::vector<Expression>& conditions, const Batch& batch,
                    Evaluation& evaluation, Rows& rows) {
  for (const Expression& condition : conditions) {
    TKV_ASSIGN_OR_RETURN(const Column result, condition.Evaluate(batch, rows, evaluation));
    Rows kept;
    for (size_t i = 0; i < rows.size(); ++i) {
      if (IsTrue(result, i)) kept.push_back(rows[i]);
    }
    rows = std::move(kept);
  }
  return absl::OkStatus();
}

}  // namespace tinykv::sql
