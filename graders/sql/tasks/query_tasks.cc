// Tasks 4e-filter, 4e-aggregate and 4e-top-n compare the results of random queries with a model.
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "graders/sql/plan_model.h"
#include "graders/sql/simple_query.h"
#include "graders/sql/tasks/shop_query.h"
#include "graders/sql/tasks/tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage4-txn/coprocessor/expression.h"

namespace tinykv::grading {
namespace sql_queries {

namespace gen = rc::gen;

// Row chooses the values of a row from short lists, so that they repeat.
struct Row {
  int city = 0;
  int item = 0;
  int amount = 0;
  int price = 0;
};

struct Program {
  ShopQuery query = {};
  std::vector<Row> rows = {};
  size_t batch_rows = 1;
};

SqlTable TableOf(const Program& program) {
  const SqlValue texts[] = {"a", "b", "ab", "", {}};
  const SqlValue amounts[] = {int64_t{1},  int64_t{2}, int64_t{0},
                              int64_t{-3}, {},         std::numeric_limits<int64_t>::max()};
  const SqlValue prices[] = {1.5, 2.5, 0.0, -0.25, {}};
  SqlTable table = ShopTable();
  for (const Row& row : program.rows) {
    const int64_t id = std::ssize(table.rows) + 1;
    table.rows.push_back(
        {.values = {id, texts[row.city], texts[row.item], amounts[row.amount], prices[row.price]}});
  }
  return table;
}

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "orders (id, city, item, amount, price), in batches of "
      << Counted(program.batch_rows, "row") << ":\n";
  for (const SqlRow& row : TableOf(program).rows) out << "  " << RowText(row.values) << '\n';
  return out << program.query << '\n';
}

// Draws a list with one to three elements.
template <typename T>
rc::Gen<std::vector<T>> Few(rc::Gen<T> element) {
  return gen::resize(3, gen::nonEmpty(gen::container<std::vector<T>>(std::move(element))));
}

template <typename T>
rc::Gen<std::vector<T>> NoneOrFew(rc::Gen<T> element) {
  return gen::resize(2, gen::container<std::vector<T>>(std::move(element)));
}

rc::Gen<std::string> AnyCondition() {
  return gen::element<std::string>("id > 1", "amount <= 1", "city <> item", "price <> 0.0",
                                   "6.0 / price", "amount + 1", "price");
}

rc::Gen<std::string> AnyValue() {
  return gen::element<std::string>("amount", "city", "item", "price", "amount + 1", "6.0 / price");
}

Result Run(const Program& program) {
  const SqlTable table = TableOf(program);
  size_t next = 0;
  const auto result = RunQuery(program.query, [&] {
    std::vector<SqlRow> batch;
    while (batch.size() < program.batch_rows && next < table.rows.size()) {
      batch.push_back(table.rows[next++]);
    }
    return batch;
  });
  tipb::SelectResponse response = result.value_or(tipb::SelectResponse());
  if (!result.ok()) {
    response.mutable_error()->set_code(sql::EvaluationCodeOf(result.status()));
    response.mutable_error()->set_msg(std::string(MessageOf(result.status())));
    if (response.error().code() == 0) return Wrong("the query fails: " + response.error().msg());
  }
  const tipb::DAGRequest plan = PlanOf(program.query);
  const auto difference = DifferenceOf(Compute(table, RequestOf(plan)),
                                       static_cast<size_t>(plan.output_offsets_size()), response);
  return difference ? Result(Wrong(*difference)) : std::nullopt;
}

// Each seed begins with `example`. It needs all functions of the task, unlike some random queries.
Task TaskOf(std::string id, ShopQuery example, rc::Gen<ShopQuery> queries) {
  const auto common = InRange(0, 5);
  const auto row = gen::construct<Row>(
      common, common, gen::weightedOneOf<int>({{20, common}, {1, InRange(0, 6)}}), common);
  const auto random = gen::construct<Program>(
      std::move(queries), gen::container<std::vector<Row>>(row), InRange<size_t>(1, 12));
  const auto first = gen::just(Program{.query = std::move(example), .rows = {{.amount = 1}, {}}});
  return {.id = std::move(id), .run = [first, random](uint64_t seed) {
            if (Result finding = CheckProgram<Program>(seed, first, Run)) return finding;
            return CheckProgram<Program>(seed, random, Run);
          }};
}

Task FilterTask() {
  return TaskOf("4e-filter", {.where = {"amount <= 1"}},
                Build<ShopQuery>(Set(&ShopQuery::where, Few(AnyCondition()))));
}

Task AggregateTask() {
  const auto function = gen::construct<ShopQuery::Function>(
      gen::element(tipb::Count, tipb::Sum, tipb::Avg, tipb::Min, tipb::Max, tipb::First),
      AnyValue());
  return TaskOf("4e-aggregate", {.functions = {{tipb::Sum, "amount"}}, .group_by = {"city"}},
                Build<ShopQuery>(Set(&ShopQuery::where, NoneOrFew(AnyCondition())),
                                 Set(&ShopQuery::functions, Few(function)),
                                 Set(&ShopQuery::group_by, NoneOrFew(AnyValue()))));
}

Task TopNTask() {
  const auto order = gen::construct<ShopQuery::Order>(AnyValue(), gen::element(false, true));
  return TaskOf("4e-top-n", {.order_by = {{"amount"}}, .limit = 1},
                Build<ShopQuery>(Set(&ShopQuery::where, NoneOrFew(AnyCondition())),
                                 Set(&ShopQuery::order_by, Few(order)),
                                 Set(&ShopQuery::limit, InRange<uint64_t>(1, 25))));
}

}  // namespace sql_queries

Task SqlFilter() { return sql_queries::FilterTask(); }
Task SqlAggregate() { return sql_queries::AggregateTask(); }
Task SqlTopN() { return sql_queries::TopNTask(); }

}  // namespace tinykv::grading
