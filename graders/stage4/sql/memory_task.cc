// Task 4e-memory runs queries on tables that are larger than the memory of a query.
#include <malloc.h>

#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "graders/stage4/sql/shop_query.h"
#include "graders/stage4/sql/tasks.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace sql_memory {

constexpr int64_t kRows = 1600;  // Their long items have 100 MiB.
constexpr size_t kItemBytes = 64 << 10;
// This is Producer::kBytesMax with a generous allowance.
constexpr int64_t kHeapBytesMax = 90 << 20;

// Table computes its rows when they are needed. Their ids count from 1.
struct Table {
  std::string text;
  int64_t rows = kRows;
  std::string (*item)(int64_t id) = nullptr;
  int64_t (*amount)(int64_t id) = [](int64_t id) { return id; };
  size_t further_columns = 0;
  size_t batch_rows = 1;
};

// Long items differ only at their end, and ascend with `number`.
std::string Long(int64_t number) {
  std::string item(kItemBytes, 'x');
  item[0] = '1';  // A sum finds the number at once.
  return item.replace(kItemBytes - 5, 5, Concat(10'000 + number));
}

const Table kRising = {.text = "1600 rows with ascending items of 64 KiB, and 400 amounts",
                       .item = Long,
                       .amount = [](int64_t id) { return id % 400; }};
const Table kFalling = {.text = "1600 rows with descending items of 64 KiB",
                        .item = [](int64_t id) { return Long(kRows - id); }};
const Table kRepeating = {.text = "1600 rows with only 3 different items of 64 KiB",
                          .item = [](int64_t id) { return Long(id % 3); }};
const Table kShrinking = {
    .text = "1200 amounts, each with an item of 64 KiB and then with a smaller, short one",
    .rows = 2400,
    .item = [](int64_t id) { return id % 2 == 1 ? Long(id) : "0"; },
    .amount = [](int64_t id) { return (id - 1) / 2; }};
const Table kGrowing = {
    .text = "1600 amounts with short items, and then again with larger items of 64 KiB",
    .rows = 2 * kRows,
    .item = [](int64_t id) { return id > kRows ? Long(id) : "0"; },
    .amount = [](int64_t id) { return id % kRows; }};
const Table kWide = {.text = "16000 rows with 200 further columns of numbers",
                     .rows = 16'000,
                     .item = [](int64_t) { return std::string(); },
                     .further_columns = 200,
                     .batch_rows = 100};
const Table kSmall = {
    .text = "3 short rows", .rows = 3, .item = [](int64_t id) { return Concat(id); }};

// Returns the memory that the process has allocated. Sanitizers hide it.
int64_t HeapBytes() {
  const struct mallinfo2 heap = mallinfo2();
  return static_cast<int64_t>(heap.uordblks + heap.hblkhd);
}

struct Outcome {
  absl::StatusOr<tipb::SelectResponse> result;
  bool has_taken_all_rows = false;
  int64_t heap_growth = 0;  // after the last row
};

Outcome Run(const Table& table, const ShopQuery& query,
            size_t result_bytes_max = sql::ResultWriter::kBytesMax) {
  Outcome outcome;
  const int64_t heap_before = HeapBytes();
  int64_t id = 0;
  const auto next_batch = [&] {
    ShopRows rows;
    while (rows.size() < table.batch_rows && id < table.rows) {
      ++id;
      std::vector<SqlValue>& row = rows.emplace_back(5 + table.further_columns, id);
      row[1] = "a";
      row[2] = table.item(id);
      row[3] = table.amount(id);
      row[4] = 1.5;
    }
    outcome.has_taken_all_rows = rows.empty();
    if (rows.empty()) outcome.heap_growth = HeapBytes() - heap_before;
    return rows;
  };
  outcome.result = RunQuery(query, next_batch, RowLayout::kDense, result_bytes_max);
  return outcome;
}

std::string Describe(const Table& table, const ShopQuery& query) {
  constexpr size_t kShownBytes = 100;
  const std::string text = TextOf(query);
  const bool is_long = text.size() > kShownBytes;
  return Concat("orders has ", table.text, ". ",
                is_long ? Concat(text.substr(0, 30), " … ", text.substr(text.size() - 40)) : text);
}

// Checks a query whose result has `rows` rows, and which needs far less than Producer::kBytesMax.
Result CheckFits(const Table& table, const ShopQuery& query, size_t rows) {
  const Outcome outcome = Run(table, query);
  const std::string what =
      Describe(table, query) + " needs far less than Producer::kBytesMax, but ";
  if (!outcome.result.ok())
    return Wrong(Concat(what, "fails: ", MessageOf(outcome.result.status())));
  if (outcome.heap_growth > kHeapBytesMax) {
    return Wrong(
        Concat(what, "still holds ", outcome.heap_growth >> 20, " MiB after the last row"));
  }
  const size_t found = RowsOf(*outcome.result, PlanOf(query).output_offsets_size()).size();
  if (found != rows) {
    return Wrong(Concat(Describe(table, query), " must return ", Counted(rows, "row"),
                        ", but returns ", found));
  }
  CountWork("queries that fit");
  return std::nullopt;
}

// Checks a query that needs far more than Producer::kBytesMax.
Result CheckRefused(const Table& table, const ShopQuery& query) {
  const Outcome outcome = Run(table, query);
  if (absl::IsResourceExhausted(outcome.result.status()) && !outcome.has_taken_all_rows) {
    CountWork("refused queries");
    return std::nullopt;
  }
  return Wrong(Concat(Describe(table, query),
                      " needs more than Producer::kBytesMax, as BytesOf() counts. Add() must fail "
                      "with kResourceExhausted, but ",
                      outcome.has_taken_all_rows
                          ? "takes all rows"
                          : "returns " + outcome.result.status().ToString()));
}

// Lets the ResultWriter refuse each byte of a result in turn.
Result CheckWriterErrors(const ShopQuery& query) {
  const auto whole = Run(kSmall, query).result;
  if (!whole.ok() || whole->chunks().empty()) return CheckFits(kSmall, query, kSmall.rows);
  for (size_t bytes = 0; bytes < whole->chunks(0).rows_data().size(); ++bytes) {
    const absl::Status status = Run(kSmall, query, bytes).result.status();
    if (absl::IsResourceExhausted(status)) continue;
    return Wrong(Concat(Describe(kSmall, query), ": the ResultWriter refuses more than ",
                        Counted(bytes, "byte"), ". Finish() must return this error, but returns ",
                        status.ToString()));
  }
  return std::nullopt;
}

struct Case {
  const Table& table;
  ShopQuery query;
  size_t rows = 0;  // of the result; 0 if the query needs too much memory
};

std::vector<Case> Cases() {
  const auto per_id = [](tipb::ExprType type) {
    return ShopQuery{.functions = {{tipb::Count, "id"}, {type, "item"}}, .group_by = {"id"}};
  };
  return {{kRising, {.functions = {{tipb::Max, "item"}}}, 1},
          {kFalling, {.functions = {{tipb::Min, "item"}, {tipb::First, "item"}}}, 1},
          {kRising,
           {.functions = {{tipb::Count, "item"}, {tipb::Avg, "item"}}, .group_by = {"id"}},
           kRows},
          {kRising, {.functions = {{tipb::Max, "item"}}, .group_by = {"amount"}}, 400},
          {kRepeating, {.group_by = {"item"}}, 3},
          {kShrinking, {.functions = {{tipb::Min, "item"}}, .group_by = {"amount"}}, 1200},
          {kRising, {.order_by = {{"id"}}, .limit = 3}, 3},
          {kRising, {.order_by = {{"item", true}}, .limit = 3}, 3},
          {kRepeating, {.order_by = {{"city"}}, .limit = 3}, 3},
          {kRising, {.order_by = {{"id", true}}, .limit = 400}, 400},
          {kRising, {.group_by = {"city", "item", "price"}}},
          {kRising, per_id(tipb::Min)},
          {kRising, per_id(tipb::Max)},
          {kRising, per_id(tipb::First)},
          {kGrowing, {.functions = {{tipb::Max, "item"}}, .group_by = {"amount"}}},
          {kRising, {.order_by = {{"id"}}, .limit = uint64_t{1} << 60}},
          {kGrowing, {.order_by = {{"id", true}}, .limit = kRows}}};
}

// Numbers need memory too. But a solution may store them in less than BytesOf() counts.
Result RemarkOnNumbers() {
  const ShopQuery groups = {.functions = {200, {tipb::Max, "amount"}}, .group_by = {"id"}};
  Result finding = CheckRefused(kWide, groups);
  if (!finding) finding = CheckRefused(kWide, {.order_by = {{"id"}}, .limit = 100'000});
  return finding ? Remark(finding->sentence) : std::nullopt;
}

Result Check() {
  // Each query reuses the pages of the one before, which saves most of the time.
  mallopt(M_TRIM_THRESHOLD, 256 << 20);
  for (const auto& [table, query, rows] : Cases()) {
    Result finding = rows > 0 ? CheckFits(table, query, rows) : CheckRefused(table, query);
    if (finding) return finding;
  }
  if (Result finding = CheckWriterErrors({.group_by = {"item"}})) return finding;
  if (Result finding = CheckWriterErrors({.order_by = {{"id"}}, .limit = 3})) return finding;
  return RemarkOnNumbers();
}

}  // namespace sql_memory

Task SqlMemory() {
  return {.id = "4e-memory", .run = [](uint64_t) { return Guarded(sql_memory::Check); }};
}

}  // namespace tinykv::grading
