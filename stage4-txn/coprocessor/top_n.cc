#include "stage4-txn/coprocessor/top_n.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/base/status.h"
#include "common/base/your_code_here.h"

namespace tinykv::sql {

absl::Status TopN::Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) {
  // >>> SOLUTION 4E-top-add: keep only the rows that can still be in the result
  std::vector<Column> orders;
  for (const OrderItem& order : orders_) {
    TKV_ASSIGN_OR_RETURN(orders.emplace_back(), order.expression.Evaluate(batch, rows, evaluation));
  }
  // best_ is a heap with the worst row at the front, so most rows need only one comparison.
  const auto is_before = std::bind_front(&TopN::IsBefore, this);
  for (size_t i = 0; i < rows.size(); ++i) {
    TopRow row;
    for (const Column& column : orders) row.order.push_back(column.ValueAt(i));
    if (best_.size() == limit_) {
      if (!IsBefore(row, best_.front())) continue;
      std::pop_heap(best_.begin(), best_.end(), is_before);
      bytes_ -= BytesOf(best_.back().order) + BytesOf(best_.back().values);
      best_.pop_back();
    }
    for (const Column& column : batch.columns) row.values.push_back(column.ValueAt(rows[i]));
    bytes_ += BytesOf(row.order) + BytesOf(row.values);
    if (bytes_ > kBytesMax) {
      return ResourceExhausted("the first ", limit_, " rows need more than ", kBytesMax >> 20,
                               " MiB; use a smaller limit");
    }
    best_.push_back(std::move(row));
    std::push_heap(best_.begin(), best_.end(), is_before);
  }
  return absl::OkStatus();
  // <<< SOLUTION
}

absl::Status TopN::Finish() {
  // >>> SOLUTION 4E-top-finish: write the rows in their order
  std::sort_heap(best_.begin(), best_.end(), std::bind_front(&TopN::IsBefore, this));
  for (const TopRow& row : best_) TKV_RETURN_IF_ERROR(result_.Add(row.values));
  return absl::OkStatus();
  // <<< SOLUTION
}

bool TopN::IsBefore(const TopRow& left, const TopRow& right) const {
  // >>> SOLUTION 4E-top-order: the first difference decides
  for (size_t i = 0; i < orders_.size(); ++i) {
    const int order = Compare(left.order[i], right.order[i]);
    if (order != 0) return (order < 0) != orders_[i].is_descending;
  }
  return false;
  // <<< SOLUTION
}

}  // namespace tinykv::sql
