#include "stage4-txn/coprocessor/pipeline.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "stage4-txn/coprocessor/aggregation.h"
#include "stage4-txn/coprocessor/filter.h"
#include "stage4-txn/coprocessor/top_n.h"

namespace tinykv::sql {
namespace {

// The SQL layer says with these flags in what statement the result is used.
constexpr uint64_t kInInsert = 8;
constexpr uint64_t kInDelete = 16;
constexpr uint64_t kDivisionByZeroAsWarning = 256;

// The SQL layer shows only a few warnings.
constexpr uint64_t kWarningsMax = 64;

// Limit writes the first rows to the result.
class Limit final : public Producer {
 public:
  Limit(uint64_t limit, ResultWriter& result) : left_(limit), result_(result) {}

  absl::Status Add(const Batch& batch, const Rows& rows, Evaluation&) override {
    const size_t count = std::min<uint64_t>(left_, rows.size());
    left_ -= count;
    return result_.Add(batch, Rows(rows.begin(), rows.begin() + static_cast<ptrdiff_t>(count)));
  }
  absl::Status Finish() override { return absl::OkStatus(); }
  bool is_done() const override { return left_ == 0; }

 private:
  uint64_t left_;
  ResultWriter& result_;
};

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

absl::StatusOr<std::unique_ptr<Pipeline>> Pipeline::Make(tipb::DAGRequest plan,
                                                         std::vector<ColumnType> columns,
                                                         size_t result_bytes_max) {
  std::unique_ptr<Pipeline> pipeline(
      new Pipeline(std::move(plan), std::move(columns), result_bytes_max));
  TKV_RETURN_IF_ERROR(pipeline->ParsePlan());
  return pipeline;
}

absl::Status Pipeline::Add(const Batch& batch) {
  Rows rows(batch.rows);
  std::iota(rows.begin(), rows.end(), 0);
  TKV_RETURN_IF_ERROR(Filter(conditions_, batch, evaluation_, rows));
  if (!rows.empty()) TKV_RETURN_IF_ERROR(producer_->Add(batch, rows, evaluation_));
  return ReadBudget::Keep(producer_->bytes());
}

absl::StatusOr<tipb::SelectResponse> Pipeline::Finish() {
  TKV_RETURN_IF_ERROR(producer_->Finish());
  tipb::SelectResponse response = std::move(result_).Take();
  const uint64_t warnings = evaluation_.divisions_by_zero;
  response.set_warning_count(static_cast<int64_t>(warnings));
  for (uint64_t i = 0; i < std::min(warnings, kWarningsMax); ++i) {
    tipb::Error& warning = *response.add_warnings();
    warning.set_code(kDivisionByZeroCode);
    warning.set_msg("Division by 0");
  }
  return response;
}

Pipeline::Pipeline(tipb::DAGRequest plan, std::vector<ColumnType> columns, size_t result_bytes_max)
    : plan_(std::move(plan)),
      columns_(std::move(columns)),
      result_(plan_.output_offsets(), result_bytes_max),
      width_(columns_.size()) {}

absl::Status Pipeline::ParsePlan() {
  for (int i = 1; i < plan_.executors_size(); ++i) {
    if (producer_ != nullptr) {
      return InvalidArgument("the coprocessor supports only filters before the last executor");
    }
    TKV_RETURN_IF_ERROR(ParseStep(plan_.executors(i)));
  }
  if (producer_ == nullptr) {
    producer_ = std::make_unique<Limit>(std::numeric_limits<uint64_t>::max(), result_);
  }
  for (const uint32_t offset : plan_.output_offsets()) {
    if (offset >= width_)
      return InvalidArgument("the result must contain a column that does not exist");
  }
  const uint64_t flags = plan_.flags();
  evaluation_.division_by_zero_is_error =
      (flags & (kInInsert | kInDelete)) != 0 && (flags & kDivisionByZeroAsWarning) == 0;
  return absl::OkStatus();
}

absl::Status Pipeline::ParseStep(const tipb::Executor& step) {
  switch (step.tp()) {
    case tipb::TypeSelection:
      for (const tipb::Expr& condition : step.selection().conditions()) {
        TKV_ASSIGN_OR_RETURN(conditions_.emplace_back(), Expression::Parse(condition, columns_));
      }
      return absl::OkStatus();
    case tipb::TypeLimit:
      producer_ = std::make_unique<Limit>(step.limit().limit(), result_);
      return absl::OkStatus();
    case tipb::TypeTopN:
      return ParseTopN(step.topn());
    case tipb::TypeAggregation:
      return ParseAggregation(step.aggregation());
    default:
      return InvalidArgument("the coprocessor does not support executors of type ",
                             static_cast<int>(step.tp()));
  }
}

absl::Status Pipeline::ParseTopN(const tipb::TopN& step) {
  std::vector<OrderItem> orders;
  for (const tipb::ByItem& item : step.order_by()) {
    TKV_ASSIGN_OR_RETURN(Expression expression, Expression::Parse(item.expr(), columns_));
    orders.push_back({.expression = std::move(expression), .is_descending = item.desc()});
  }
  if (step.limit() == 0) {
    producer_ = std::make_unique<Limit>(0, result_);
  } else {
    producer_ = std::make_unique<TopN>(std::move(orders), step.limit(), result_);
  }
  return absl::OkStatus();
}

absl::Status Pipeline::ParseAggregation(const tipb::Aggregation& step) {
  std::vector<Expression> keys;
  for (const tipb::Expr& expr : step.group_by()) {
    TKV_ASSIGN_OR_RETURN(keys.emplace_back(), Expression::Parse(expr, columns_));
  }
  width_ = keys.size();
  std::vector<AggregateFunction> functions;
  for (const tipb::Expr& expr : step.agg_func()) {
    TKV_ASSIGN_OR_RETURN(functions.emplace_back(), ParseFunction(expr, columns_));
    width_ += expr.tp() == tipb::Avg ? 2 : 1;
  }
  producer_ = std::make_unique<Aggregation>(std::move(keys), std::move(functions), result_);
  return absl::OkStatus();
}

}  // namespace tinykv::sql
