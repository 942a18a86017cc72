#include "graders/sql/plan_model.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <utility>

#include "common/base/check.h"
#include "common/base/strings.h"
#include "graders/sql/row_model.h"

namespace tinykv::grading {
namespace {

using Values = std::vector<SqlValue>;

const SqlValue& ValueIn(const SqlRow& row, const SqlTable& table, int64_t id) {
  const auto column =
      std::find_if(table.columns.begin(), table.columns.end(),
                   [id](const tipb::ColumnInfo& info) { return info.column_id() == id; });
  return row.values[static_cast<size_t>(column - table.columns.begin())];
}

// Returns the rows of the ranges in the order of the scan.
std::vector<Values> Scan(const SqlTable& table, const tipb::Executor& scan,
                         const coprocessor::Request& request) {
  const SqlIndex* index = nullptr;
  for (const SqlIndex& other : table.indexes) {
    if (scan.tp() == tipb::TypeIndexScan && other.id == scan.idx_scan().index_id()) index = &other;
  }
  const auto& columns = index == nullptr ? scan.tbl_scan().columns() : scan.idx_scan().columns();
  const std::map<std::string, SqlEntry> entries = EntriesOf(table, index);
  std::vector<Values> rows;
  for (const coprocessor::KeyRange& range : request.ranges()) {
    const auto end = entries.lower_bound(range.end());
    for (auto entry = entries.lower_bound(range.start()); entry != end; ++entry) {
      Values& row = rows.emplace_back();
      for (const tipb::ColumnInfo& column : columns) {
        row.push_back(ValueIn(*entry->second.row, table, column.column_id()));
      }
    }
  }
  if (scan.tbl_scan().desc() || scan.idx_scan().desc()) std::reverse(rows.begin(), rows.end());
  return rows;
}

// Summary is the state of an aggregate function for one group.
struct Summary {
  int64_t count = 0;
  SqlValue sum = {};
  SqlValue best = {};
  bool has_row = false;
};

void AddToSummary(const tipb::ExprType function, const SqlValue& value, Summary& summary,
                  RowModel& row) {
  const bool is_first = function == tipb::First && !summary.has_row;
  summary.has_row = true;
  if (is_first) summary.best = value;
  if (IsNull(value)) return;
  ++summary.count;
  if (function == tipb::Sum || function == tipb::Avg) {
    const auto* number = std::get_if<int64_t>(&value);
    const auto* bits = std::get_if<uint64_t>(&value);
    if (number == nullptr && bits == nullptr) {
      summary.sum = (IsNull(summary.sum) ? 0 : std::get<double>(summary.sum)) + RealOf(value);
      return;
    }
    const int64_t old = IsNull(summary.sum) ? 0 : std::get<int64_t>(summary.sum);
    int64_t sum = 0;
    if (number != nullptr ? __builtin_add_overflow(old, *number, &sum)
                          : __builtin_add_overflow(old, *bits, &sum)) {
      row.error = kOutOfRange;
    }
    summary.sum = sum;
  } else if (function == tipb::Min || function == tipb::Max) {
    const bool is_better = function == tipb::Min ? value < summary.best : value > summary.best;
    if (IsNull(summary.best) || is_better) summary.best = value;
  }
}

void AddResults(const tipb::ExprType function, const Summary& summary, Values& result) {
  const bool is_average = function == tipb::Avg;
  if (function == tipb::Count || is_average) result.emplace_back(summary.count);
  if (function == tipb::Sum || is_average) result.push_back(summary.sum);
  if (function >= tipb::Min && function <= tipb::First) result.push_back(summary.best);
}

// PlanModel processes the rows of a scan.
class PlanModel {
 public:
  explicit PlanModel(const tipb::DAGRequest& plan) : plan_(plan) {
    for (const tipb::Executor& executor : plan.executors()) {
      if (executor.tp() > tipb::TypeSelection) last_ = &executor;
    }
    if (last_ == nullptr) return;
    if (last_->tp() == tipb::TypeLimit) limit_ = last_->limit().limit();
    if (last_->tp() == tipb::TypeTopN) limit_ = last_->topn().limit();
  }

  void Add(const Values& values);
  ExpectedResult Take();

 private:
  // Returns whether the row passes the filters.
  bool Passes(RowModel& row) const;
  void AddToGroup(RowModel& row);
  // Returns the place of the row in a TopN. Smaller ones are first.
  Values OrderOf(RowModel& row) const;
  std::string Encoded(const Values& row) const;

  const tipb::DAGRequest& plan_;
  const tipb::Executor* last_ = nullptr;
  uint64_t limit_ = std::numeric_limits<uint64_t>::max();
  ExpectedResult result_;

  struct Before {
    const PlanModel* model;
    bool operator()(const Values& left, const Values& right) const;
  };
  std::map<Values, std::vector<std::string>, Before> sorted_{Before{this}};  // for a TopN
  struct Group {
    Values keys = {};
    std::vector<Summary> summaries = {};
  };
  std::map<std::string, Group> groups_;  // for an aggregation
};

bool PlanModel::Before::operator()(const Values& left, const Values& right) const {
  for (int i = 0; i < model->last_->topn().order_by_size(); ++i) {
    const auto at = static_cast<size_t>(i);
    if (left[at] == right[at]) continue;
    return (left[at] < right[at]) != model->last_->topn().order_by(i).desc();
  }
  return false;
}

std::string PlanModel::Encoded(const Values& row) const {
  std::string encoded;
  for (const uint32_t offset : plan_.output_offsets()) encoded += ResultForm(row[offset]);
  return encoded;
}

bool PlanModel::Passes(RowModel& row) const {
  for (const tipb::Executor& executor : plan_.executors()) {
    for (const tipb::Expr& condition : executor.selection().conditions()) {
      if (!IsTrue(Evaluate(condition, row)) || row.error != 0) return false;
    }
  }
  return true;
}

void PlanModel::AddToGroup(RowModel& row) {
  const tipb::Aggregation& plan = last_->aggregation();
  std::string name;
  Values keys;
  for (const tipb::Expr& expr : plan.group_by()) {
    keys.push_back(Evaluate(expr, row));
    name += ResultForm(keys.back());
  }
  Values values;
  for (const tipb::Expr& function : plan.agg_func()) {
    values.push_back(Evaluate(function.children(0), row));
  }
  if (row.error != 0) return;
  Group& group = groups_[name];
  group.keys = std::move(keys);
  group.summaries.resize(values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    AddToSummary(plan.agg_func(static_cast<int>(i)).tp(), values[i], group.summaries[i], row);
  }
}

Values PlanModel::OrderOf(RowModel& row) const {
  Values order;
  for (const tipb::ByItem& item : last_->topn().order_by()) {
    order.push_back(Evaluate(item.expr(), row));
  }
  return order;
}

void PlanModel::Add(const Values& values) {
  const tipb::ExecType type = last_ == nullptr ? tipb::TypeLimit : last_->tp();
  const bool is_needed =
      type == tipb::TypeTopN ? limit_ > 0 : type != tipb::TypeLimit || result_.rows < limit_;
  const uint64_t flags = plan_.flags();
  RowModel row = {.values = values,
                  .division_by_zero_is_error = (flags & (8 + 16)) != 0 && (flags & 256) == 0};
  if (Passes(row)) {
    if (type == tipb::TypeAggregation) AddToGroup(row);
    if (type == tipb::TypeTopN) sorted_[OrderOf(row)].push_back(Encoded(values));
    if (type == tipb::TypeLimit && is_needed) {
      result_.groups.push_back({Encoded(values)});
      ++result_.rows;
    }
  }
  if (row.error != 0) (is_needed ? result_.errors : result_.possible_errors).insert(row.error);
  result_.possible_divisions_by_zero += row.divisions_by_zero;
  if (is_needed) result_.divisions_by_zero += row.divisions_by_zero;
}

ExpectedResult PlanModel::Take() {
  for (auto& [order, rows] : sorted_) {
    result_.rows += rows.size();
    result_.groups.push_back(std::move(rows));
  }
  result_.rows = std::min<uint64_t>(result_.rows, limit_);
  if (groups_.empty()) return std::move(result_);
  std::vector<std::string>& rows = result_.groups.emplace_back();
  for (const auto& [name, group] : groups_) {
    Values values;
    for (size_t i = 0; i < group.summaries.size(); ++i) {
      AddResults(last_->aggregation().agg_func(static_cast<int>(i)).tp(), group.summaries[i],
                 values);
    }
    values.insert(values.end(), group.keys.begin(), group.keys.end());
    rows.push_back(Encoded(values));
  }
  result_.rows = rows.size();
  return std::move(result_);
}

// Messages show only this many rows of a list.
constexpr size_t kRowsMax = 10;

std::string TextOf(const std::vector<std::string>& rows) {
  std::string text;
  for (size_t i = 0; i < std::min(rows.size(), kRowsMax); ++i) {
    text += Concat(i == 0 ? "" : " ", RowText(ValuesOf(rows[i])));
  }
  return rows.empty() ? "no rows" : text + (rows.size() > kRowsMax ? " …" : "");
}

// Names a wrong row if TextOf() may hide it. REQUIRES: both lists are sorted, and `rows` has one.
std::string FirstExtraRow(const std::vector<std::string>& rows,
                          const std::vector<std::string>& allowed) {
  if (allowed.size() <= kRowsMax) return "";
  std::vector<std::string> extra;
  std::set_difference(rows.begin(), rows.end(), allowed.begin(), allowed.end(),
                      std::back_inserter(extra));
  return "; one wrong row is " + TextOf({extra.front()});
}

}  // namespace

ExpectedResult Compute(const SqlTable& table, const coprocessor::Request& request) {
  tipb::DAGRequest plan;
  TKV_CHECK(plan.ParseFromString(request.data()));
  return Compute(plan, Scan(table, plan.executors(0), request));
}

ExpectedResult Compute(const tipb::DAGRequest& plan, const std::vector<Values>& rows) {
  PlanModel model(plan);
  for (const Values& row : rows) model.Add(row);
  return model.Take();
}

std::optional<std::string> DifferenceOf(const ExpectedResult& expected, size_t width,
                                        const tipb::SelectResponse& response) {
  const int code = response.error().code();
  if (!expected.errors.empty() || code != 0) {
    if (expected.errors.contains(code) || expected.possible_errors.contains(code)) return {};
    return Concat(
        "the query ", code == 0 ? "succeeds" : "fails: " + response.error().msg(), ", but it must ",
        expected.errors.empty() ? "succeed"
                                : Concat("fail with MySQL's error ", *expected.errors.begin()));
  }
  const auto warnings = static_cast<uint64_t>(response.warning_count());
  if (warnings < expected.divisions_by_zero || warnings > expected.possible_divisions_by_zero) {
    return Concat("there are ", warnings, " warnings, but ", expected.divisions_by_zero,
                  " divisions by zero");
  }
  std::vector<std::string> rows = RowsOf(response, width);
  if (rows.size() != expected.rows) {
    return Concat("the result must have ", Counted(expected.rows, "row"), ", but has ",
                  rows.size() > kRowsMax ? Concat(rows.size(), ": ") : "", TextOf(rows));
  }
  auto at = rows.begin();
  for (std::vector<std::string> group : expected.groups) {
    const auto end = at + std::min<ptrdiff_t>(rows.end() - at, std::ssize(group));
    std::sort(at, end);
    std::sort(group.begin(), group.end());
    if (!std::includes(group.begin(), group.end(), at, end)) {
      return Concat("from row ", at - rows.begin(), " on, the result has ", TextOf({at, end}),
                    ", but must have ", end - at < std::ssize(group) ? "some of " : "",
                    TextOf(group), FirstExtraRow({at, end}, group));
    }
    at = end;
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
