#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/base/status.h"
#include "stage4-txn/coprocessor/datum.h"
#include "stage4-txn/coprocessor/executors.h"

namespace tinykv::sql {
namespace {

struct AggregateFunction {
  tipb::ExprType type = tipb::Count;
  Expression argument;
};

// Aggregate is what is known about one function in one group.
struct Aggregate {
  int64_t count = 0;       // the values that are not NULL
  Value sum = {};          // an integer or a real; NULL if there is no value
  Value best = {};         // the smallest, largest or first value
  bool has_first = false;  // whether `best` has the first value, which may be NULL
};

absl::Status AddToSum(const Column& column, size_t row, Value& sum) {
  if (column.type.kind != Kind::kInt) {
    const double real =
        column.type.kind == Kind::kReal ? column.reals[row] : RealOf(column.texts[row]);
    const auto* old = std::get_if<double>(&sum);
    sum = (old == nullptr ? 0 : *old) + real;
    return absl::OkStatus();
  }
  const int64_t number = column.ints[row];
  const auto* old = std::get_if<int64_t>(&sum);
  int64_t total = 0;
  const bool is_too_large = column.type.is_unsigned && number < 0;
  if (is_too_large || __builtin_add_overflow(old == nullptr ? 0 : *old, number, &total)) {
    return EvaluationError(kOutOfRangeCode, "BIGINT value is out of range in a sum");
  }
  sum = total;
  return absl::OkStatus();
}

class Aggregation final : public Producer {
 public:
  Aggregation(std::vector<Expression> keys, std::vector<AggregateFunction> functions,
              ResultWriter& result)
      : keys_(std::move(keys)), functions_(std::move(functions)), result_(result) {}

  size_t width() const override;
  absl::Status Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) override;
  absl::Status Finish() override;

 private:
  struct Group {
    std::vector<Value> keys = {};
    std::vector<Aggregate> aggregates = {};
  };

  // Returns the group with the key values in this row, and creates it if necessary.
  // Errors: kResourceExhausted if all groups need too much memory.
  absl::StatusOr<Group*> FindGroup(const std::vector<Column>& keys, size_t row);
  // Adds the value of a function's argument. Errors: EvaluationError(); kResourceExhausted.
  absl::Status AddValue(tipb::ExprType type, const Column& column, size_t row,
                        Aggregate& aggregate);
  // Replaces the value that belongs to the result. Errors: kResourceExhausted.
  absl::Status Keep(Value value, Aggregate& aggregate);
  absl::Status CheckMemory() const;

  const std::vector<Expression> keys_;
  const std::vector<AggregateFunction> functions_;
  ResultWriter& result_;
  std::deque<Group> groups_;                           // in the order of their first rows
  absl::flat_hash_map<std::string, Group*> group_of_;  // by the encoded key values
  size_t bytes_ = 0;                                   // the memory that the groups need
};

size_t Aggregation::width() const {
  size_t width = keys_.size();
  for (const AggregateFunction& function : functions_) width += function.type == tipb::Avg ? 2 : 1;
  return width;
}

absl::StatusOr<Aggregation::Group*> Aggregation::FindGroup(const std::vector<Column>& keys,
                                                           size_t row) {
  if (keys.empty() && !groups_.empty()) return &groups_.front();
  std::string encoded;
  for (const Column& column : keys) AppendDatum(column, row, encoded);
  Group*& group = group_of_[encoded];
  if (group != nullptr) return group;
  group = &groups_.emplace_back();
  group->aggregates.resize(functions_.size());
  bytes_ += sizeof(Group) + encoded.capacity() + functions_.size() * sizeof(Aggregate);
  for (const Column& column : keys) {
    bytes_ += BytesOf(group->keys.emplace_back(column.ValueAt(row)));
  }
  TKV_RETURN_IF_ERROR(CheckMemory());
  return group;
}

absl::Status Aggregation::CheckMemory() const {
  if (bytes_ <= kBytesMax) return absl::OkStatus();
  return ResourceExhausted("an aggregation has too many groups; they need more than ",
                           kBytesMax >> 20, " MiB");
}

absl::Status Aggregation::Keep(Value value, Aggregate& aggregate) {
  bytes_ += BytesOf(value) - BytesOf(aggregate.best);
  aggregate.best = std::move(value);
  return CheckMemory();
}

absl::Status Aggregation::AddValue(tipb::ExprType type, const Column& column, size_t row,
                                   Aggregate& aggregate) {
  if (type == tipb::First && !std::exchange(aggregate.has_first, true)) {
    return Keep(column.ValueAt(row), aggregate);
  }
  if (column.is_null[row] != 0) return absl::OkStatus();
  ++aggregate.count;
  if (type == tipb::Sum || type == tipb::Avg) return AddToSum(column, row, aggregate.sum);
  if (type != tipb::Min && type != tipb::Max) return absl::OkStatus();
  Value value = column.ValueAt(row);
  const int order = Compare(value, aggregate.best);
  if (aggregate.count > 1 && (type == tipb::Min ? order >= 0 : order <= 0)) return absl::OkStatus();
  return Keep(std::move(value), aggregate);
}

absl::Status Aggregation::Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) {
  std::vector<Column> keys;
  for (const Expression& key : keys_) {
    TKV_ASSIGN_OR_RETURN(keys.emplace_back(), key.Evaluate(batch, rows, evaluation));
  }
  std::vector<Column> values;
  for (const AggregateFunction& function : functions_) {
    TKV_ASSIGN_OR_RETURN(values.emplace_back(),
                         function.argument.Evaluate(batch, rows, evaluation));
  }
  for (size_t row = 0; row < rows.size(); ++row) {
    TKV_ASSIGN_OR_RETURN(Group* const group, FindGroup(keys, row));
    for (size_t i = 0; i < functions_.size(); ++i) {
      TKV_RETURN_IF_ERROR(AddValue(functions_[i].type, values[i], row, group->aggregates[i]));
    }
  }
  return absl::OkStatus();
}

absl::Status Aggregation::Finish() {
  for (const Group& group : groups_) {
    std::vector<Value> row;
    for (size_t i = 0; i < functions_.size(); ++i) {
      const tipb::ExprType type = functions_[i].type;
      const Aggregate& aggregate = group.aggregates[i];
      // The SQL layer combines the results of all regions. For an average, it needs both numbers.
      if (type == tipb::Count || type == tipb::Avg) row.emplace_back(aggregate.count);
      if (type == tipb::Sum || type == tipb::Avg) row.push_back(aggregate.sum);
      if (type == tipb::Min || type == tipb::Max || type == tipb::First) {
        row.push_back(aggregate.best);
      }
    }
    row.insert(row.end(), group.keys.begin(), group.keys.end());
    result_.Add(row);
  }
  return absl::OkStatus();
}

absl::StatusOr<AggregateFunction> ParseFunction(const tipb::Expr& expr,
                                                const std::vector<ColumnType>& columns) {
  const bool is_known = expr.tp() >= tipb::Count && expr.tp() <= tipb::First;
  if (!is_known || expr.children_size() != 1) {
    return InvalidArgument("the coprocessor does not support the aggregate function ",
                           tipb::ExprType_Name(expr.tp()), " (", static_cast<int>(expr.tp()),
                           ") with ", expr.children_size(), " arguments");
  }
  TKV_ASSIGN_OR_RETURN(Expression argument, Expression::Parse(expr.children(0), columns));
  return AggregateFunction{.type = expr.tp(), .argument = std::move(argument)};
}

}  // namespace

absl::StatusOr<std::unique_ptr<Producer>> MakeAggregation(const tipb::Aggregation& plan,
                                                          const std::vector<ColumnType>& columns,
                                                          ResultWriter& result) {
  std::vector<Expression> keys;
  for (const tipb::Expr& expr : plan.group_by()) {
    TKV_ASSIGN_OR_RETURN(keys.emplace_back(), Expression::Parse(expr, columns));
  }
  std::vector<AggregateFunction> functions;
  for (const tipb::Expr& expr : plan.agg_func()) {
    TKV_ASSIGN_OR_RETURN(functions.emplace_back(), ParseFunction(expr, columns));
  }
  return std::make_unique<Aggregation>(std::move(keys), std::move(functions), result);
}

}  // namespace tinykv::sql
