#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "stage4-txn/coprocessor/executors.h"

namespace tinykv::sql {
namespace {

class TopN final : public Producer {
 public:
  struct Order {
    Expression expression;
    bool is_descending = false;
  };

  TopN(std::vector<Order> orders, uint64_t limit, size_t columns, ResultWriter& result)
      : orders_(std::move(orders)), limit_(limit), columns_(columns), result_(result) {}

  size_t width() const override { return columns_; }
  absl::Status Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) override;
  absl::Status Finish() override;
  bool is_done() const override { return limit_ == 0; }

 private:
  // TopRow is a row with the values that determine its place.
  struct TopRow {
    std::vector<Value> order = {};
    std::vector<Value> values = {};
  };

  // Returns whether one row is before another in the result. The arguments are their `order`.
  bool IsBefore(const std::vector<Value>& left, const std::vector<Value>& right) const;

  // Adds a row to the heap. Errors: kResourceExhausted.
  absl::Status Push(TopRow row);
  // Removes the last row of the result.
  void PopLast();

  const std::vector<Order> orders_;
  const uint64_t limit_;
  const size_t columns_;
  ResultWriter& result_;
  std::vector<TopRow> best_;  // a heap; the last row of the result is at the front
  size_t bytes_ = 0;          // of all rows in the heap
};

size_t BytesOfAll(const std::vector<Value>& values) {
  size_t bytes = 0;
  for (const Value& value : values) bytes += BytesOf(value);
  return bytes;
}

bool TopN::IsBefore(const std::vector<Value>& left, const std::vector<Value>& right) const {
  for (size_t i = 0; i < orders_.size(); ++i) {
    const int order = Compare(left[i], right[i]);
    if (order != 0) return (order < 0) != orders_[i].is_descending;
  }
  return false;
}

absl::Status TopN::Push(TopRow row) {
  bytes_ += BytesOfAll(row.order) + BytesOfAll(row.values);
  if (bytes_ > kBytesMax) {
    return ResourceExhausted("the first ", limit_, " rows need more than ", kBytesMax >> 20,
                             " MiB; use a smaller limit");
  }
  best_.push_back(std::move(row));
  std::push_heap(best_.begin(), best_.end(), [this](const TopRow& left, const TopRow& right) {
    return IsBefore(left.order, right.order);
  });
  return absl::OkStatus();
}

void TopN::PopLast() {
  std::pop_heap(best_.begin(), best_.end(), [this](const TopRow& left, const TopRow& right) {
    return IsBefore(left.order, right.order);
  });
  bytes_ -= BytesOfAll(best_.back().order) + BytesOfAll(best_.back().values);
  best_.pop_back();
}

absl::Status TopN::Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) {
  std::vector<Column> orders;
  for (const Order& order : orders_) {
    TKV_ASSIGN_OR_RETURN(orders.emplace_back(), order.expression.Evaluate(batch, rows, evaluation));
  }
  for (size_t i = 0; i < rows.size(); ++i) {
    TopRow row;
    for (const Column& column : orders) row.order.push_back(column.ValueAt(i));
    if (best_.size() == limit_) {
      if (!IsBefore(row.order, best_.front().order)) continue;
      PopLast();
    }
    for (const Column& column : batch.columns) row.values.push_back(column.ValueAt(rows[i]));
    TKV_RETURN_IF_ERROR(Push(std::move(row)));
  }
  return absl::OkStatus();
}

absl::Status TopN::Finish() {
  std::sort(best_.begin(), best_.end(), [this](const TopRow& left, const TopRow& right) {
    return IsBefore(left.order, right.order);
  });
  for (const TopRow& row : best_) result_.Add(row.values);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Producer>> MakeTopN(const tipb::TopN& plan,
                                                   const std::vector<ColumnType>& columns,
                                                   ResultWriter& result) {
  std::vector<TopN::Order> orders;
  for (const tipb::ByItem& item : plan.order_by()) {
    TKV_ASSIGN_OR_RETURN(Expression expression, Expression::Parse(item.expr(), columns));
    orders.push_back({.expression = std::move(expression), .is_descending = item.desc()});
  }
  return std::make_unique<TopN>(std::move(orders), plan.limit(), columns.size(), result);
}

}  // namespace tinykv::sql
