#include "graders/sql/driver/sql_driver.h"

#include <limits>
#include <utility>

#include <nlohmann/json.hpp>

#include "common/base/key_codec.h"
#include "graders/sql/random_expression.h"

namespace tinykv::grading {
namespace {

constexpr int64_t kFillRows = 256;

// The column `note` is newer than all rows, so they have its default value.
constexpr char kOrders[] = R"({
  "id": 45, "name": {"O": "orders"}, "pk_is_handle": true, "index_info": null,
  "cols": [
    {"id": 1, "name": {"O": "id"}, "type": {"Tp": 8, "Flag": 3}, "state": 5,
     "origin_default": null},
    {"id": 2, "name": {"O": "amount"}, "type": {"Tp": 8, "Flag": 0}, "state": 5,
     "origin_default": null},
    {"id": 3, "name": {"O": "note"}, "type": {"Tp": 15, "Flag": 0}, "state": 5,
     "origin_default": "none"}]})";
constexpr char kByAmount[] = R"({
  "id": 1, "idx_name": {"O": "by_amount"}, "is_unique": false, "idx_cols": [{"offset": 1}]})";

// Returns the key of a string ('s'), or the prefix of a map ('h') or a list ('l').
std::string MetaKey(std::string_view name, uint8_t type) {
  return 'm' + EncodeBytes(name) + BigEndian(type);
}

SqlRange RangeOf(const std::string& prefix) { return {prefix, SuccessorOf(prefix)}; }

SqlRange RowsBetween(int64_t first, int64_t last = std::numeric_limits<int64_t>::max()) {
  return {RowKey(SqlDriver::kTable, first), RowKey(SqlDriver::kTable, last) + '\0'};
}

std::string EntryKey(const SqlValue& amount, const SqlValue& id) {
  return IndexPrefix(SqlDriver::kTable, SqlDriver::kIndex) + KeyForm(amount) + KeyForm(id);
}

std::vector<tipb::ColumnInfo> AmountAndId() {
  return {ColumnOf(2, kBigint), ColumnOf(-1, kBigint)};
}

// Returns the largest id, or -1 if there are no rows.
absl::StatusOr<int64_t> LastId(SqlTxn& txn) {
  tipb::DAGRequest plan = PlanOfTable({ColumnOf(-1, kBigint)});
  plan.mutable_executors(0)->mutable_tbl_scan()->set_desc(true);
  plan.add_executors()->set_tp(tipb::TypeLimit);
  plan.mutable_executors(1)->mutable_limit()->set_limit(1);
  TKV_ASSIGN_OR_RETURN(const auto rows, txn.Select(plan, RowsBetween(0)));
  return rows.empty() ? -1 : std::get<int64_t>(rows.back().at(0));
}

}  // namespace

absl::Status SqlDriver::Start(const std::string& scheduler) {
  TKV_RETURN_IF_ERROR(link_.Connect(scheduler));
  const std::string bootstrap = MetaKey("BootstrapKey", 's');
  TKV_ASSIGN_OR_RETURN(SqlTxn txn, SqlTxn::Begin(link_));
  TKV_ASSIGN_OR_RETURN(const std::string version, txn.Get(bootstrap));
  if (version.empty()) {
    TKV_RETURN_IF_ERROR(ChangeSchema(kAbsent));
    return Run([&](SqlTxn& last) {
      last.Write(kvrpcpb::Put, MetaKey("DBs", 'h') + EncodeBytes("DB:1"),
                 R"({"id": 1, "db_name": {"O": "shop"}})");
      last.Write(kvrpcpb::Put, bootstrap, "1");
      return absl::OkStatus();
    });
  }
  TKV_ASSIGN_OR_RETURN(const auto jobs, txn.Scan(RangeOf(MetaKey("DDLJobList", 'l'))));
  TKV_ASSIGN_OR_RETURN(const auto tables, txn.Scan(RangeOf(MetaKey("DB:1", 'h'))));
  if (!jobs.empty() || tables.size() != 1) return Internal("the schema is not as it was written");
  const nlohmann::json table = nlohmann::json::parse(tables.begin()->second);
  for (const nlohmann::json& index : table.at("index_info")) index_ = index.at("state");
  return absl::OkStatus();
}

absl::Status SqlDriver::Run(absl::FunctionRef<absl::Status(SqlTxn& txn)> body) {
  TKV_ASSIGN_OR_RETURN(SqlTxn txn, SqlTxn::Begin(link_));
  TKV_RETURN_IF_ERROR(body(txn));
  TKV_RETURN_IF_ERROR(txn.Prewrite());
  TKV_RETURN_IF_ERROR(txn.CommitPrimary());
  std::optional<SqlTxn> earlier = std::exchange(unfinished_, std::move(txn));
  return earlier ? earlier->CommitSecondaries() : absl::OkStatus();
}

absl::Status SqlDriver::Replace(SqlTxn& txn, const Amounts& rows) const {
  for (const auto& [id, amount] : rows) {
    txn.Write(kvrpcpb::Put, RowKey(kTable, id), EncodeRow({{2, amount}}));
    if (index_ == kAbsent) continue;
    TKV_ASSIGN_OR_RETURN(const auto old,
                         txn.Select(PlanOfTable(AmountAndId()), RowsBetween(id, id)));
    if (!old.empty()) txn.Write(kvrpcpb::Del, EntryKey(old[0].at(0), id));
    txn.Write(kvrpcpb::Put, EntryKey(amount, id), "0");
  }
  return absl::OkStatus();
}

absl::Status SqlDriver::CreateIndex(absl::FunctionRef<void()> meanwhile) {
  TKV_RETURN_IF_ERROR(ChangeSchema(kBeingFilled));
  TKV_ASSIGN_OR_RETURN(SqlTxn reader, SqlTxn::Begin(link_));
  TKV_ASSIGN_OR_RETURN(const int64_t last, LastId(reader));
  for (int64_t first = 0; first <= last;) {
    const absl::Status status = Run([&](SqlTxn& txn) -> absl::Status {
      const SqlRange batch = RowsBetween(first, first + kFillRows - 1);
      TKV_ASSIGN_OR_RETURN(const auto rows, txn.Select(PlanOfTable(AmountAndId()), batch));
      for (const std::vector<SqlValue>& row : rows) {
        txn.Write(kvrpcpb::Put, EntryKey(row.at(0), row.at(1)), "0");
        txn.Write(kvrpcpb::Lock, RowKey(kTable, std::get<int64_t>(row[1])));
      }
      meanwhile();
      return absl::OkStatus();
    });
    if (absl::IsAborted(status)) continue;
    TKV_RETURN_IF_ERROR(status);
    first += kFillRows;
  }
  return ChangeSchema(kPublic);
}

absl::StatusOr<SqlDriver::Amounts> SqlDriver::SelectAll(SqlTxn& txn, Source source) {
  TKV_ASSIGN_OR_RETURN(const auto rows, source == Source::kRows
                                            ? txn.Select(PlanOfTable(AmountAndId()), RowsBetween(0))
                                            : txn.Select(PlanOfIndex(AmountAndId()),
                                                         RangeOf(IndexPrefix(kTable, kIndex))));
  Amounts amounts;
  for (const auto& row : rows) amounts[std::get<int64_t>(row.at(1))] = std::get<int64_t>(row[0]);
  if (amounts.size() != rows.size()) return Internal("an id appears twice");
  return amounts;
}

absl::StatusOr<int64_t> SqlDriver::SumOfPositive(SqlTxn& txn) {
  tipb::DAGRequest plan = PlanOfTable({ColumnOf(2, kBigint)});
  AddCondition(CallOf(tipb::GTInt, {ColumnAt(0), ConstantOf(int64_t{0})}), plan);
  plan.add_executors()->set_tp(tipb::TypeAggregation);
  tipb::Expr& function = *plan.mutable_executors(2)->mutable_aggregation()->add_agg_func();
  function.set_tp(tipb::Sum);
  *function.add_children() = ColumnAt(0);
  TKV_ASSIGN_OR_RETURN(const auto parts, txn.Select(plan, RowsBetween(0)));
  int64_t sum = 0;
  for (const std::vector<SqlValue>& part : parts) sum += std::get<int64_t>(part.at(0));
  return sum;
}

absl::Status SqlDriver::ChangeSchema(IndexState index) {
  nlohmann::json table = nlohmann::json::parse(kOrders);
  if (index != kAbsent) {
    table["index_info"][0] = nlohmann::json::parse(kByAmount);
    table["index_info"][0]["state"] = index;
  }
  const std::string job = MetaKey("DDLJobList", 'l') + OrderedBytes(int64_t{0});
  TKV_RETURN_IF_ERROR(Run([&](SqlTxn& txn) {
    txn.Write(kvrpcpb::Put, job, table.dump());
    return absl::OkStatus();
  }));
  index_ = index;
  return Run([&](SqlTxn& txn) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const std::string definition, txn.Get(job));
    txn.Write(kvrpcpb::Put, MetaKey("DB:1", 'h') + EncodeBytes(Concat("Table:", kTable)),
              definition);
    txn.Write(kvrpcpb::Del, job);
    return absl::OkStatus();
  });
}

}  // namespace tinykv::grading
