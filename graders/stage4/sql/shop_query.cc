#include "graders/stage4/sql/shop_query.h"

#include <algorithm>
#include <limits>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "common/base/check.h"
#include "common/base/status.h"
#include "graders/sql/random_expression.h"
#include "graders/sql/simple_query.h"
#include "stage4-txn/coprocessor/aggregation.h"
#include "stage4-txn/coprocessor/filter.h"
#include "stage4-txn/coprocessor/top_n.h"

namespace tinykv::grading {
namespace {

// These are flags of MySQL's types and of a plan.
constexpr int32_t kUnsignedTypeFlag = 32;
constexpr uint64_t kInInsertFlag = 8;

tipb::Expr ExpressionOf(const ShopQuery& query, const std::string& sql) {
  static const auto kExpressions = [] {
    const tipb::Expr id = ColumnAt(0), city = ColumnAt(1), item = ColumnAt(2);
    const tipb::Expr amount = ColumnAt(3), price = ColumnAt(4), one = ConstantOf(int64_t{1});
    return std::map<std::string, tipb::Expr>{
        {"1", one},
        {"NULL", ConstantOf({})},
        {"id", id},
        {"city", city},
        {"item", item},
        {"amount", amount},
        {"price", price},
        {"id > 1", CallOf(tipb::GTInt, {id, one})},
        {"amount + 1", CallOf(tipb::PlusInt, {amount, one})},
        {"amount <= 1", CallOf(tipb::LEInt, {amount, one})},
        {"city <> item", CallOf(tipb::NEString, {city, item})},
        {"price <> 0.0", CallOf(tipb::NEReal, {price, ConstantOf(0.0)})},
        {"6.0 / price", CallOf(tipb::DivideReal, {ConstantOf(6.0), price})}};
  }();
  tipb::Expr expression = kExpressions.at(sql);
  if (query.has_unsigned_amounts && expression.sig() == tipb::PlusInt) {
    expression.mutable_field_type()->set_flag(kUnsignedTypeFlag);
  }
  return expression;
}

void AddGroups(const ShopQuery& query, tipb::DAGRequest& plan) {
  tipb::Executor& step = *plan.add_executors();
  step.set_tp(tipb::TypeAggregation);
  size_t width = query.group_by.size();
  for (const std::string& key : query.group_by) {
    *step.mutable_aggregation()->add_group_by() = ExpressionOf(query, key);
  }
  for (const ShopQuery::Function& function : query.functions) {
    tipb::Expr& call = *step.mutable_aggregation()->add_agg_func();
    call.set_tp(function.type);
    *call.add_children() = ExpressionOf(query, function.argument);
    width += function.type == tipb::Avg ? 2 : 1;
  }
  plan.clear_output_offsets();
  for (uint32_t i = 0; i < width; ++i) plan.add_output_offsets(i);
}

void AddOrder(const ShopQuery& query, tipb::DAGRequest& plan) {
  tipb::Executor& step = *plan.add_executors();
  step.set_tp(tipb::TypeTopN);
  step.mutable_topn()->set_limit(query.limit);
  for (const ShopQuery::Order& order : query.order_by) {
    tipb::ByItem& item = *step.mutable_topn()->add_order_by();
    *item.mutable_expr() = ExpressionOf(query, order.expression);
    item.set_desc(order.is_descending);
  }
}

std::vector<sql::ColumnType> TypesOf(const ShopQuery& query) {
  return {{.kind = sql::Kind::kInt},
          {.kind = sql::Kind::kText},
          {.kind = sql::Kind::kText},
          {.kind = sql::Kind::kInt, .is_unsigned = query.has_unsigned_amounts},
          {.kind = sql::Kind::kReal}};
}

std::vector<sql::Expression> Parse(const ShopQuery& query, const std::vector<std::string>& texts) {
  std::vector<sql::Expression> expressions;
  for (const std::string& text : texts) {
    expressions.push_back(
        sql::Expression::Parse(ExpressionOf(query, text), TypesOf(query)).value());
  }
  return expressions;
}

// Returns null if the query only filters.
std::unique_ptr<sql::Producer> ProducerOf(const ShopQuery& query, sql::ResultWriter& result) {
  std::vector<sql::OrderItem> orders;
  for (const auto& [text, is_descending] : query.order_by) {
    orders.push_back({.expression = Parse(query, {text}).front(), .is_descending = is_descending});
  }
  if (!orders.empty()) return std::make_unique<sql::TopN>(std::move(orders), query.limit, result);
  std::vector<sql::AggregateFunction> functions;
  for (const auto& [type, text] : query.functions) {
    functions.push_back({.type = type, .argument = Parse(query, {text}).front()});
  }
  if (functions.empty() && query.group_by.empty()) return nullptr;
  return std::make_unique<sql::Aggregation>(Parse(query, query.group_by), std::move(functions),
                                            result);
}

void AppendRow(std::vector<SqlValue> values, sql::Batch& batch) {
  ++batch.rows;
  batch.columns.resize(values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    sql::Column& column = batch.columns[i];
    if (auto* text = std::get_if<std::string>(&values[i])) {
      column.Add(batch.Keep(std::move(*text)));
    } else if (const auto* real = std::get_if<double>(&values[i])) {
      column.Add(*real);
    } else if (const auto* bits = std::get_if<uint64_t>(&values[i])) {
      column.Add(static_cast<int64_t>(*bits));
    } else if (const auto* number = std::get_if<int64_t>(&values[i])) {
      column.Add(*number);
    } else {
      // The element of a NULL does not matter, so it is neither 0 nor always the same.
      column.AddNull();
      if (!column.ints.empty()) column.ints.back() = static_cast<int64_t>(batch.rows);
      if (!column.reals.empty()) column.reals.back() = static_cast<double>(batch.rows);
      if (!column.texts.empty()) column.texts.back() = batch.Keep(Concat(batch.rows));
    }
  }
}

// Fills a batch, and returns the numbers that `rows` have in it.
sql::Rows FillBatch(ShopRows rows, RowLayout layout, sql::Batch& batch) {
  const bool is_backwards = layout == RowLayout::kGapsBackwards;
  if (is_backwards) std::reverse(rows.begin(), rows.end());
  sql::Rows numbers;
  for (std::vector<SqlValue>& row : rows) {
    if (layout != RowLayout::kDense) {
      AppendRow({int64_t{0}, "gap", "gap", std::numeric_limits<int64_t>::max(), 0.0}, batch);
    }
    numbers.push_back(static_cast<uint32_t>(batch.rows));
    AppendRow(std::move(row), batch);
  }
  if (is_backwards) std::reverse(numbers.begin(), numbers.end());
  return numbers;
}

}  // namespace

std::ostream& operator<<(std::ostream& out, const ShopQuery& query) {
  std::vector<std::string> selected, orders;
  for (const auto& [type, argument] : query.functions) {
    selected.push_back(
        Concat(absl::AsciiStrToUpper(tipb::ExprType_Name(type)), '(', argument, ')'));
  }
  selected.insert(selected.end(), query.group_by.begin(), query.group_by.end());
  for (const auto& [sql, is_descending] : query.order_by) {
    orders.push_back(sql + (is_descending ? " DESC" : ""));
  }
  out << "SELECT " << (selected.empty() ? "*" : absl::StrJoin(selected, ", ")) << " FROM orders";
  if (!query.where.empty()) out << " WHERE " << absl::StrJoin(query.where, " AND ");
  if (!query.group_by.empty()) out << " GROUP BY " << absl::StrJoin(query.group_by, ", ");
  if (!orders.empty())
    out << " ORDER BY " << absl::StrJoin(orders, ", ") << " LIMIT " << query.limit;
  return out;
}

tipb::DAGRequest PlanOf(const ShopQuery& query) {
  tipb::DAGRequest plan = PlanOfTable(std::vector<tipb::ColumnInfo>(TypesOf(query).size()));
  if (query.division_by_zero_is_error) plan.set_flags(kInInsertFlag);
  for (const std::string& text : query.where) AddCondition(ExpressionOf(query, text), plan);
  if (!query.functions.empty() || !query.group_by.empty()) AddGroups(query, plan);
  if (!query.order_by.empty()) AddOrder(query, plan);
  return plan;
}

absl::StatusOr<tipb::SelectResponse> RunQuery(const ShopQuery& query,
                                              absl::FunctionRef<ShopRows()> next_batch,
                                              RowLayout layout, size_t result_bytes_max) {
  const tipb::DAGRequest plan = PlanOf(query);
  sql::ResultWriter result(plan.output_offsets(), result_bytes_max);
  const std::vector<sql::Expression> conditions = Parse(query, query.where);
  const std::unique_ptr<sql::Producer> producer = ProducerOf(query, result);
  sql::Evaluation evaluation = {.division_by_zero_is_error = query.division_by_zero_is_error};
  while (producer == nullptr || !producer->is_done()) {
    sql::Batch batch;
    for (const sql::ColumnType& type : TypesOf(query)) batch.columns.push_back({.type = type});
    sql::Rows rows = FillBatch(next_batch(), layout, batch);
    if (rows.empty()) break;
    TKV_RETURN_IF_ERROR(sql::Filter(conditions, batch, evaluation, rows));
    if (rows.empty()) continue;
    TKV_CHECK(*std::max_element(rows.begin(), rows.end()) < batch.rows && "Filter() keeps rows");
    TKV_RETURN_IF_ERROR(producer == nullptr ? result.Add(batch, rows)
                                            : producer->Add(batch, rows, evaluation));
    // A solution that still refers to these texts must get wrong results.
    for (std::string& text : batch.texts) std::fill(text.begin(), text.end(), '#');
  }
  if (producer != nullptr) TKV_RETURN_IF_ERROR(producer->Finish());
  tipb::SelectResponse response = std::move(result).Take();
  response.set_warning_count(static_cast<int64_t>(evaluation.divisions_by_zero));
  return response;
}

}  // namespace tinykv::grading
