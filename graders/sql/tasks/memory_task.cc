// Task 4e-memory runs queries on a table that is larger than the memory of a query.
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "graders/sql/tasks/shop_query.h"
#include "graders/sql/tasks/tasks.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace sql_memory {

constexpr int64_t kRows = 1600;
constexpr size_t kItemBytes = 64 << 10;

// Each row has a new item, which is larger than all earlier ones.
absl::Status Run(const ShopQuery& query, int64_t rows = kRows,
                 size_t result_bytes_max = sql::ResultWriter::kBytesMax) {
  int64_t id = 0;
  const auto next_batch = [&id, rows]() -> std::vector<SqlRow> {
    if (++id > rows) return {};
    return {{.values = {id, "a", Concat(10'000 + id, std::string(kItemBytes, 'x')), id, 1.5}}};
  };
  return RunQuery(query, next_batch, result_bytes_max).status();
}

Result CheckLongResults() {
  for (const ShopQuery& query :
       {ShopQuery{.group_by = {"item"}}, ShopQuery{.order_by = {{"id"}}, .limit = 100}}) {
    const absl::Status status = Run(query, /*rows=*/20, /*result_bytes_max=*/1 << 20);
    if (absl::IsResourceExhausted(status)) continue;
    return Wrong(Concat("the ResultWriter refuses the result of ", TextOf(query),
                        " as too long. Finish() must return this error, but returns ",
                        status.ToString()));
  }
  return std::nullopt;
}

// The producer has all its rows or groups while they are small. Then larger values replace them.
Result CheckGrowth() {
  for (const ShopQuery& query :
       {ShopQuery{.functions = {{tipb::Max, "item"}}, .group_by = {"amount"}},
        ShopQuery{.order_by = {{"id", true}}, .limit = kRows}}) {
    int64_t id = 0;
    const auto next_batch = [&id]() -> std::vector<SqlRow> {
      if (++id > 2 * kRows) return {};
      return {
          {.values = {id, "a", std::string(id > kRows ? kItemBytes : 1, 'x'), id % kRows, 1.5}}};
    };
    const absl::Status status = RunQuery(query, next_batch).status();
    if (absl::IsResourceExhausted(status)) continue;
    return Wrong(Concat("orders has ", kRows, " rows with short items, and then as many with ",
                        kItemBytes >> 10, " KiB. ", TextOf(query),
                        " needs more than Producer::kBytesMax. It must fail with "
                        "kResourceExhausted, but returns ",
                        status.ToString()));
  }
  return std::nullopt;
}

Result Check() {
  const std::string table = Concat("orders has ", kRows, " rows, each with a different item of ",
                                   kItemBytes >> 10, " KiB. ");
  const ShopQuery small[] = {{.functions = {{tipb::Max, "item"}}},
                             {.functions = {{tipb::Count, "item"}}, .group_by = {"id"}},
                             {.order_by = {{"id", true}}, .limit = 3},
                             {.order_by = {{"id", false}}, .limit = 3}};
  for (const ShopQuery& query : small) {
    const absl::Status status = Run(query);
    if (status.ok()) continue;
    return Wrong(Concat(table, TextOf(query),
                        " needs to keep only a few of them, but fails: ", MessageOf(status)));
  }
  const ShopQuery large[] = {{.group_by = {"item"}},
                             {.functions = {{tipb::Max, "item"}}, .group_by = {"id"}},
                             {.order_by = {{"id"}}, .limit = uint64_t{1} << 60}};
  for (const ShopQuery& query : large) {
    const absl::Status status = Run(query);
    if (absl::IsResourceExhausted(status)) continue;
    return Wrong(Concat(
        table, TextOf(query),
        " needs more than Producer::kBytesMax. It must fail with kResourceExhausted, but returns ",
        status.ToString()));
  }
  const Result finding = CheckGrowth();
  return finding ? finding : CheckLongResults();
}

}  // namespace sql_memory

Task SqlMemory() {
  return {.id = "4e-memory", .run = [](uint64_t) { return Guarded(sql_memory::Check); }};
}

}  // namespace tinykv::grading
