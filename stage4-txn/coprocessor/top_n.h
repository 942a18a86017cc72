// TopN computes ORDER BY … LIMIT n. Its result has the first n rows, in order and with all columns.
//
// Rows are compared by the first expression, and by the next one if they are equal. Rows that are
// equal in all expressions may have any order. The memory depends on n, not on the number of rows.
// Only the best n rows so far count towards Producer::kBytesMax, even if you keep some more.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <vector>

#include "stage4-txn/coprocessor/producer.h"
#include "stage4-txn/coprocessor/result.h"

namespace tinykv::sql {

// OrderItem is one item of ORDER BY. Compare() defines the ascending order.
struct OrderItem {
  Expression expression;
  bool is_descending = false;
};

class TopN final : public Producer {
 public:
  // `result` must outlive this object. `limit` may be far larger than the number of rows.
  // REQUIRES: limit > 0.
  TopN(std::vector<OrderItem> orders, uint64_t limit, ResultWriter& result);

  absl::Status Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) override;
  absl::Status Finish() override;

 private:
  struct TopRow {
    std::vector<Value> order = {};   // one value for each item of ORDER BY
    std::vector<Value> values = {};  // one value for each column
  };

  // Returns whether `left` must come before `right` in the result. Reads only TopRow::order.
  bool IsBefore(const TopRow& left, const TopRow& right) const;
  size_t bytes() const override { return bytes_; }

  const std::vector<OrderItem> orders_;
  const uint64_t limit_;
  ResultWriter& result_;
  std::vector<TopRow> best_;  // the rows that can still be in the result
  size_t bytes_ = 0;          // the memory of best_
};

}  // namespace tinykv::sql
