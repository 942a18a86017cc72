#include "stage4-txn/coprocessor/aggregation.h"

#include <utility>

#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "stage4-txn/coprocessor/rows/datum.h"

namespace tinykv::sql {

absl::Status Aggregation::Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) {
  // >>> SOLUTION 4E-group-add: compute each expression once for all rows, then update the groups
  std::vector<Column> keys;
  for (const Expression& key : keys_) {
    TKV_ASSIGN_OR_RETURN(keys.emplace_back(), key.Evaluate(batch, rows, evaluation));
  }
  std::vector<Column> arguments;
  for (const AggregateFunction& function : functions_) {
    TKV_ASSIGN_OR_RETURN(arguments.emplace_back(),
                         function.argument.Evaluate(batch, rows, evaluation));
  }
  for (size_t row = 0; row < rows.size(); ++row) {
    Group& group = FindGroup(keys, row);
    for (size_t i = 0; i < functions_.size(); ++i) {
      TKV_RETURN_IF_ERROR(Update(functions_[i].type, arguments[i], row, group.aggregates[i]));
    }
    if (bytes_ > kBytesMax) {
      return ResourceExhausted("an aggregation has too many groups; they need more than ",
                               kBytesMax >> 20, " MiB");
    }
  }
  return absl::OkStatus();
  // <<< SOLUTION
}

absl::Status Aggregation::Finish() {
  // >>> SOLUTION 4E-group-finish: write one row for each group
  for (const Group& group : groups_) {
    std::vector<Value> row;
    for (size_t i = 0; i < functions_.size(); ++i) {
      const tipb::ExprType type = functions_[i].type;
      if (type == tipb::Count || type == tipb::Avg) row.emplace_back(group.aggregates[i].count);
      if (type != tipb::Count) row.push_back(group.aggregates[i].value);
    }
    row.insert(row.end(), group.keys.begin(), group.keys.end());
    TKV_RETURN_IF_ERROR(result_.Add(row));
  }
  return absl::OkStatus();
  // <<< SOLUTION
}

Aggregation::Group& Aggregation::FindGroup(const std::vector<Column>& keys, size_t row) {
  // >>> SOLUTION 4E-group-find: different keys must never have the same encoding
  if (keys.empty() && !groups_.empty()) return groups_.front();
  std::string encoded;
  for (const Column& column : keys) AppendDatum(column, row, encoded);
  const auto [position, is_new] = positions_.try_emplace(encoded, groups_.size());
  if (is_new) {
    Group& group = groups_.emplace_back();
    group.aggregates.resize(functions_.size());
    for (const Column& column : keys) group.keys.push_back(column.ValueAt(row));
    bytes_ += sizeof(Group) + functions_.size() * sizeof(Aggregate);
    bytes_ += encoded.size() + BytesOf(group.keys);
  }
  return groups_[position->second];
  // <<< SOLUTION
}

absl::Status Aggregation::Update(tipb::ExprType type, const Column& arguments, size_t row,
                                 Aggregate& aggregate) {
  // >>> SOLUTION 4E-group-update: decide for each function what a NULL means
  if (arguments.is_null[row] != 0 && type != tipb::First) return absl::OkStatus();
  ++aggregate.count;
  if (type == tipb::Count) return absl::OkStatus();
  if (type == tipb::Sum || type == tipb::Avg) return AddToSum(arguments, row, aggregate.value);
  Value value = arguments.ValueAt(row);
  const int order = Compare(value, aggregate.value);
  const bool is_better = (type == tipb::Min && order < 0) || (type == tipb::Max && order > 0);
  if (aggregate.count == 1 || is_better) {
    bytes_ += BytesOf(value) - BytesOf(aggregate.value);
    aggregate.value = std::move(value);
  }
  return absl::OkStatus();
  // <<< SOLUTION
}

}  // namespace tinykv::sql
