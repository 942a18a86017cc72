// This client changes a small SQL table, and reads it with the coprocessor at an earlier or the
// current timestamp. The tests in graders/sql cover the operators of queries.
#include <chrono>

#include "graders/sql/simple_query.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/clients/tikv_regions.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {
namespace {

constexpr int64_t kSqlRows = 8;
constexpr int64_t kSqlColumn = 2;

absl::Status CheckQuery(Database& database, TikvRegions& regions, int64_t table, uint64_t at) {
  using grading::ColumnOf, grading::kBigint, grading::RowKey, grading::SqlValue;
  const std::string start = RowKey(table, 0);
  TKV_ASSIGN_OR_RETURN(const auto route, regions.Find(start));
  const std::string end = route.Clip(RowKey(table, kSqlRows));
  coprocessor::Request request = grading::RequestOf(
      grading::PlanOfTable({ColumnOf(-1, kBigint), ColumnOf(kSqlColumn, kBigint)}), {{start, end}});
  request.set_start_ts(at);
  TKV_ASSIGN_OR_RETURN(const auto response, regions.Send<coprocessor::Response>(
                                                route, "/tinykvpb.TinyKv/Coprocessor", request));
  if (response.has_locked() || !response.other_error().empty()) return absl::OkStatus();
  Pairs selected;
  for (const std::string& row : grading::RowsOf(Parsed<tipb::SelectResponse>(response.data()), 2)) {
    const std::vector<SqlValue> values = grading::ValuesOf(row);
    selected[RowKey(table, std::get<int64_t>(values.at(0)))] =
        grading::EncodeRow({{kSqlColumn, values.at(1)}});
  }
  TKV_ASSIGN_OR_RETURN(const Pairs stored,
                       ReadRange(blocking::Snapshot(database.ReadAt(at)), start, end));
  if (const auto key = FirstDifference(selected, stored)) {
    Found("a query at ", at, " differs from the snapshot at key ", Quote(*key));
  }
  return absl::OkStatus();
}

}  // namespace

void StartQueries(Shift& shift) {
  Cluster& cluster = shift.cluster();
  shift.AddClient("queries", [&, table = int64_t{shift.prefix()[0]}]() -> Shift::Step {
    return [&, table, database = OpenDatabase(cluster),
            regions = std::make_shared<TikvRegions>(cluster)] {
      Rest(cluster, std::chrono::seconds(4));
      Random& random = cluster.random();
      const auto commit = blocking::Run(*database, [&](blocking::Transaction& txn) {
        const auto number = static_cast<int64_t>(random.Next());
        txn.Delete(grading::RowKey(table, random.Uniform(kSqlRows)));
        txn.Put(grading::RowKey(table, random.Uniform(kSqlRows)),
                grading::EncodeRow({{kSqlColumn, number}}));
        return absl::OkStatus();
      });
      if (!commit.ok()) return;
      CheckQuery(*database, *regions, table, *commit - random.Uniform(2)).IgnoreError();
    };
  });
}

}  // namespace tinykv::simulation
