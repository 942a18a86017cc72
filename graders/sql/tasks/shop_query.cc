#include "graders/sql/tasks/shop_query.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "common/base/status.h"
#include "graders/sql/random_expression.h"
#include "graders/sql/simple_query.h"
#include "stage4-txn/coprocessor/pipeline.h"
#include "stage4-txn/coprocessor/rows/row_format.h"

namespace tinykv::grading {
namespace {

const tipb::Expr& ExpressionOf(const std::string& sql) {
  static const auto kExpressions = [] {
    const tipb::Expr id = ColumnAt(0), city = ColumnAt(1), item = ColumnAt(2);
    const tipb::Expr amount = ColumnAt(3), price = ColumnAt(4), one = ConstantOf(int64_t{1});
    return std::map<std::string, tipb::Expr>{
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
  return kExpressions.at(sql);
}

void AddGroups(const ShopQuery& query, tipb::DAGRequest& plan) {
  tipb::Executor& step = *plan.add_executors();
  step.set_tp(tipb::TypeAggregation);
  size_t width = query.group_by.size();
  for (const std::string& key : query.group_by) {
    *step.mutable_aggregation()->add_group_by() = ExpressionOf(key);
  }
  for (const ShopQuery::Function& function : query.functions) {
    tipb::Expr& call = *step.mutable_aggregation()->add_agg_func();
    call.set_tp(function.type);
    *call.add_children() = ExpressionOf(function.argument);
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
    *item.mutable_expr() = ExpressionOf(order.expression);
    item.set_desc(order.is_descending);
  }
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

SqlTable ShopTable() {
  return {.id = 1,
          .columns = {ColumnOf(-1, kBigint), ColumnOf(2, kVarchar), ColumnOf(3, kVarchar),
                      ColumnOf(4, kBigint), ColumnOf(5, kDouble)}};
}

tipb::DAGRequest PlanOf(const ShopQuery& query) {
  tipb::DAGRequest plan = PlanOfTable(ShopTable().columns);
  for (const std::string& condition : query.where) AddCondition(ExpressionOf(condition), plan);
  if (!query.functions.empty() || !query.group_by.empty()) AddGroups(query, plan);
  if (!query.order_by.empty()) AddOrder(query, plan);
  return plan;
}

absl::StatusOr<tipb::SelectResponse> RunQuery(const ShopQuery& query,
                                              absl::FunctionRef<std::vector<SqlRow>()> next_batch,
                                              size_t result_bytes_max) {
  const tipb::DAGRequest plan = PlanOf(query);
  TKV_ASSIGN_OR_RETURN(const auto columns,
                       sql::ParseColumns(plan.executors(0).tbl_scan().columns()));
  std::vector<sql::ColumnType> types;
  for (const sql::ColumnInfo& column : columns) types.push_back(column.type);
  TKV_ASSIGN_OR_RETURN(const auto pipeline, sql::Pipeline::Make(plan, types, result_bytes_max));
  SqlTable table = ShopTable();
  for (table.rows = next_batch(); !table.rows.empty(); table.rows = next_batch()) {
    sql::Batch batch = sql::NewBatch(columns);
    for (auto& [key, entry] : EntriesOf(table, nullptr)) {
      TKV_RETURN_IF_ERROR(sql::AddTableRow(columns, key, std::move(entry.bytes), batch));
    }
    TKV_RETURN_IF_ERROR(pipeline->Add(batch));
    // A solution that still refers to these texts must get wrong results.
    for (std::string& text : batch.texts) std::fill(text.begin(), text.end(), '#');
  }
  return pipeline->Finish();
}

}  // namespace tinykv::grading
