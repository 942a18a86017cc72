// Tasks 4e-filter, 4e-aggregate and 4e-top-n compare the results of random queries with a model.
#include <algorithm>
#include <cmath>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "graders/sql/plan_model.h"
#include "graders/sql/row_model.h"
#include "graders/sql/sql_table.h"
#include "graders/stage4/sql/shop_query.h"
#include "graders/stage4/sql/tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"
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

constexpr int kChoices = 6;

struct Program {
  ShopQuery query = {};
  std::vector<Row> rows = {};
  // This many drawn rows follow. If their number is odd, most of their amounts are different.
  uint64_t more_rows = 0;
  uint64_t value_seed = 0;  // An even seed gives simple lists of values.
  uint64_t batch_rows = 1;
  RowLayout layout = RowLayout::kDense;
};

// Choices has kChoices values for each type.
struct Choices {
  std::vector<SqlValue> texts = {"a", "b", "ab", "", {}, "1"};
  std::vector<SqlValue> amounts = {int64_t{1},  int64_t{2}, int64_t{0},
                                   int64_t{-3}, {},         std::numeric_limits<int64_t>::max()};
  std::vector<SqlValue> prices = {1.5, 2.5, 0.0, -0.25, {}, -0.0};
};

// Draws values that are hard to tell apart: texts that differ at their end, neighbouring numbers,
// and numbers with the same low bits. NULL and the zeros stay.
Choices DrawChoices(Random& random, uint64_t text_bytes_max) {
  Choices choices;
  const auto texts = DrawKeys(random, 4, {.high = text_bytes_max, .usual = 3, .rare = 12});
  std::copy(texts.begin(), texts.end(), choices.texts.begin());
  choices.texts[5] = RandomValue(SqlKind::kText, false, false, random);
  // A double cannot distinguish neighbouring integers above 2^53.
  const Values amounts = {.high = uint64_t{1} << 61, .limits = {uint64_t{1} << 55}, .rare = 1};
  const auto amount = static_cast<int64_t>(Draw(random, amounts));
  const int64_t sign = random.OneIn(3) ? -1 : 1;
  choices.amounts[0] = sign * amount;
  choices.amounts[1] = sign * (amount + 1);
  // The two neighbours stay the extremes, so that MIN, MAX and a small limit must compare them.
  choices.amounts[3] = sign * (amount - (int64_t{1} << (8 << random.Uniform(3))));
  if (random.OneIn(2)) choices.amounts[5] = std::numeric_limits<int64_t>::min();
  const double price = static_cast<double>(sign * amount) / (random.OneIn(2) ? 10 : 1e18);
  choices.prices[0] = price;
  choices.prices[1] = std::nextafter(price, 2 * price);
  choices.prices[3] = RandomValue(SqlKind::kReal, false, true, random);
  return choices;
}

ShopRows TableOf(const Program& program) {
  Random random(program.value_seed);
  const Choices choices = program.value_seed % 2 == 0
                              ? Choices()
                              : DrawChoices(random, program.more_rows > 0 ? 300 : 70'000);
  ShopRows table;
  const auto add = [&](const Row& row, SqlValue amount) {
    if (program.query.has_unsigned_amounts && !IsNull(amount)) {
      amount = static_cast<uint64_t>(std::get<int64_t>(amount));
    }
    table.push_back({std::ssize(table) + 1, choices.texts[row.city], choices.texts[row.item],
                     std::move(amount), choices.prices[row.price]});
  };
  for (const Row& row : program.rows) add(row, choices.amounts[row.amount]);
  const auto any = [&random](int count) { return static_cast<int>(random.Uniform(count)); };
  for (uint64_t i = 0; i < program.more_rows; ++i) {
    const Row row = {any(kChoices), any(kChoices), any(kChoices - 1), any(kChoices)};
    add(row, program.more_rows % 2 == 0 ? choices.amounts[row.amount]
                                        : static_cast<int64_t>(random.Uniform(program.more_rows)));
  }
  return table;
}

// A batch with its gaps has at most Batch::kRowsMax rows.
uint64_t BatchRowsOf(const Program& program) {
  if (program.layout == RowLayout::kDense) return program.batch_rows;
  return std::min<uint64_t>(program.batch_rows, sql::Batch::kRowsMax / 2);
}

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "orders (id, city, item, amount, price), in batches of "
      << Counted(BatchRowsOf(program), "row") << ":\n";
  const ShopRows table = TableOf(program);
  const size_t count = std::min(table.size(), program.rows.size() + 10);
  for (size_t i = 0; i < count; ++i) out << "  " << RowText(table[i]) << '\n';
  if (count < table.size()) out << "  and " << Counted(table.size() - count, "more row") << '\n';
  if (program.layout != RowLayout::kDense) {
    out << "they are the rows " << (program.layout == RowLayout::kGaps ? "1, 3, 5 …" : "… 5, 3, 1")
        << " of their batch; Rows leaves out the others, which have the id 0\n";
  }
  if (program.query.division_by_zero_is_error) out << "a division by zero is an error\n";
  return out << program.query << '\n';
}

// Runs a program, and compares its rows, its warnings and its error with those of the model.
Result CheckQuery(const Program& program) {
  const ShopRows table = TableOf(program);
  auto next = table.begin();
  const auto next_batch = [&] {
    const auto begin = next;
    next += std::min(table.end() - next, static_cast<ptrdiff_t>(BatchRowsOf(program)));
    return ShopRows(begin, next);
  };
  const auto result = RunQuery(program.query, next_batch, program.layout);
  tipb::SelectResponse response = result.value_or(tipb::SelectResponse());
  if (!result.ok()) {
    response.mutable_error()->set_code(sql::EvaluationCodeOf(result.status()));
    response.mutable_error()->set_msg(std::string(MessageOf(result.status())));
    if (response.error().code() == 0) {
      return Wrong(Concat("the query fails with ", result.status().ToString(),
                          "; it needs little memory, so only the unchanged error of an expression "
                          "or a sum may end it"));
    }
  }
  const tipb::DAGRequest plan = PlanOf(program.query);
  ExpectedResult expected = Compute(plan, table);
  // The model stops at the first error of a row, but the expressions may run in any order.
  if (program.query.division_by_zero_is_error && !expected.errors.empty()) {
    expected.possible_errors = {kOutOfRange, kDivisionByZero};
  }
  const auto width = static_cast<size_t>(plan.output_offsets_size());
  if (const auto difference = DifferenceOf(expected, width, response)) return Wrong(*difference);
  CountWork(result.ok() ? "compared rows" : "errors of expressions",
            result.ok() ? expected.rows : 1);
  return std::nullopt;
}

// Draws a short list, and sometimes one that is longer than a machine word has bits.
template <typename T>
rc::Gen<std::vector<T>> Few(int usual, rc::Gen<T> element) {
  const auto list = gen::container<std::vector<T>>(std::move(element));
  return gen::weightedOneOf<std::vector<T>>(
      {{30, gen::resize(usual, list)}, {2, gen::resize(12, list)}, {1, gen::resize(80, list)}});
}

rc::Gen<std::vector<std::string>> AnyConditions(int usual) {
  // Long lists of conditions keep no row, unless most conditions keep all.
  const auto any =
      gen::element<std::string>("id > 1", "amount <= 1", "city <> item", "price <> 0.0",
                                "6.0 / price", "amount + 1", "price", "amount", "item");
  const auto mild = gen::weightedOneOf<std::string>({{12, gen::just<std::string>("1")}, {1, any}});
  return gen::weightedOneOf<std::vector<std::string>>(
      {{12, gen::resize(usual, gen::container<std::vector<std::string>>(any))},
       {1, gen::resize(80, gen::container<std::vector<std::string>>(mild))}});
}

rc::Gen<std::string> AnyValue() {
  return gen::weightedOneOf<std::string>(
      {{8, gen::element<std::string>("amount", "city", "item", "price", "amount + 1", "6.0 / price",
                                     "6.0 / price")},
       {1, gen::element<std::string>("id", "1", "NULL")}});
}

rc::Gen<bool> Sometimes() { return gen::weightedElement<bool>({{5, false}, {1, true}}); }

rc::Gen<Program> AnyProgram(rc::Gen<ShopQuery> queries) {
  const auto choice = InRange(0, kChoices);
  // The last amount makes sums overflow, so it is rare.
  const auto amount = gen::weightedOneOf<int>({{12, InRange(0, kChoices - 1)}, {1, choice}});
  const auto row = gen::construct<Row>(choice, choice, amount, choice);
  return Build<Program>(
      Set(&Program::more_rows,
          Any({.high = 3000, .usual = 0, .limits = {sql::Batch::kRowsMax}, .rare = 24})),
      Set(&Program::value_seed, InRange<uint64_t>(0, 100'000)),
      Set(&Program::layout, gen::element(RowLayout::kDense, RowLayout::kDense, RowLayout::kGaps,
                                         RowLayout::kGapsBackwards)),
      Set(&Program::query, std::move(queries)),
      Set(&Program::rows, gen::scale(0.6, gen::container<std::vector<Row>>(row))),
      Set(&Program::batch_rows, Any({.low = 1, .high = sql::Batch::kRowsMax, .rare = 2})));
}

// Each seed begins with `example`. It needs all functions of the task, unlike some random queries.
// Large tables take long, so each of `large` runs once in 1,000 seeds, in full batches.
Task TaskOf(std::string id, ShopQuery example, rc::Gen<ShopQuery> queries,
            std::vector<Program> large) {
  const auto first = gen::just(Program{.query = std::move(example), .rows = {{.amount = 1}, {}}});
  for (Program& program : large) program.batch_rows = sql::Batch::kRowsMax;
  return {.id = std::move(id),
          .run = [first, large, random = AnyProgram(std::move(queries))](uint64_t seed) {
            if (Result finding = CheckProgram<Program>(seed, first, CheckQuery)) return finding;
            const size_t number = (seed + large.size()) % 1000;
            return CheckProgram<Program>(
                seed, number < large.size() ? gen::just(large[number]) : random, CheckQuery);
          }};
}

Task FilterTask() {
  return TaskOf("4e-filter", {.where = {"amount <= 1"}},
                Build<ShopQuery>(Set(&ShopQuery::where, AnyConditions(4)),
                                 Set(&ShopQuery::has_unsigned_amounts, Sometimes()),
                                 Set(&ShopQuery::division_by_zero_is_error, Sometimes())),
                {{.query = {.where = {"id > 1", "6.0 / price"}}, .more_rows = 3000}});
}

Task AggregateTask() {
  const auto function = gen::construct<ShopQuery::Function>(
      gen::element(tipb::Count, tipb::Sum, tipb::Avg, tipb::Min, tipb::Max, tipb::First),
      AnyValue());
  const auto queries = Build<ShopQuery>(Set(&ShopQuery::where, AnyConditions(2)),
                                        Set(&ShopQuery::functions, Few(4, function)),
                                        Set(&ShopQuery::group_by, Few(2, AnyValue())),
                                        Set(&ShopQuery::has_unsigned_amounts, Sometimes()),
                                        Set(&ShopQuery::division_by_zero_is_error, Sometimes()));
  // A solution may have shortcuts for a single function, with one key or none.
  const auto single = Build<ShopQuery>(
      Set(&ShopQuery::functions, gen::container<std::vector<ShopQuery::Function>>(1, function)),
      Set(&ShopQuery::group_by,
          gen::resize(1, gen::container<std::vector<std::string>>(AnyValue()))));
  const std::vector<ShopQuery::Function> functions = {{tipb::Avg, "id"}, {tipb::First, "id"}};
  return TaskOf("4e-aggregate", {.functions = {{tipb::Sum, "amount"}}, .group_by = {"city"}},
                gen::weightedOneOf<ShopQuery>({{3, queries}, {2, single}}),
                {{.query = {.functions = functions}, .more_rows = 70'000},
                 {.query = {.functions = functions, .group_by = {"amount"}}, .more_rows = 20'001}});
}

Task TopNTask() {
  const auto order = gen::construct<ShopQuery::Order>(AnyValue(), gen::element(false, true));
  // The last limit does not fit into an int64_t.
  const auto limit = gen::weightedOneOf<uint64_t>(
      {{30, Any({.low = 1, .high = uint64_t{1} << 62, .usual = 12, .limits = {100, 1024}})},
       {1, gen::just<uint64_t>(10'000'000'000'000'000'000U)}});
  return TaskOf("4e-top-n", {.order_by = {{"amount"}}, .limit = 1},
                Build<ShopQuery>(Set(&ShopQuery::where, AnyConditions(2)),
                                 Set(&ShopQuery::order_by, gen::nonEmpty(Few(3, order))),
                                 Set(&ShopQuery::limit, limit),
                                 Set(&ShopQuery::has_unsigned_amounts, Sometimes()),
                                 Set(&ShopQuery::division_by_zero_is_error, Sometimes())),
                {{.query = {.order_by = {{"amount"}}, .limit = 11'000}, .more_rows = 14'001},
                 {.query = {.order_by = {{"amount", true}}, .limit = 300}, .more_rows = 5001}});
}

}  // namespace sql_queries

Task SqlFilter() { return sql_queries::FilterTask(); }
Task SqlAggregate() { return sql_queries::AggregateTask(); }
Task SqlTopN() { return sql_queries::TopNTask(); }

}  // namespace tinykv::grading
