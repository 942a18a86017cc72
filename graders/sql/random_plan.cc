#include "graders/sql/random_plan.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "graders/sql/random_expression.h"
#include "graders/task/weighted.h"

namespace tinykv::grading {
namespace {

using Columns = std::vector<tipb::ColumnInfo>;

void AddRange(std::string start, std::string end, coprocessor::Request& request) {
  coprocessor::KeyRange& range = *request.add_ranges();
  range.set_start(std::move(start));
  range.set_end(std::move(end));
}

void AddFullRange(const SqlTable& table, const SqlIndex* index, coprocessor::Request& request) {
  if (index == nullptr) {
    const std::string prefix = RowKey(table.id, 0).substr(0, 11);
    return AddRange(prefix + std::string(8, '\0'), prefix + std::string(8, '\xff') + '\0', request);
  }
  const std::string prefix = IndexPrefix(table.id, index->id);
  AddRange(prefix + '\0', prefix + '\xfb', request);
}

// Anchors are places where ranges begin: the keys of rows, or the first values of index entries.
// They say whether there is a NULL among these values.
using Anchors = std::map<std::string, bool>;

Anchors RandomAnchors(const SqlTable& table, const SqlIndex* index, size_t values, Random& random) {
  Anchors anchors;
  for (uint64_t count = random.Between(1, 8); count > 0 && !table.rows.empty(); --count) {
    const SqlRow& row = table.rows[random.Uniform(table.rows.size())];
    if (index == nullptr) {
      anchors[RowKey(table.id, HandleOf(row))] = false;
      continue;
    }
    std::string key = IndexPrefix(table.id, index->id);
    bool has_null = false;
    for (size_t i = 0; i < values; ++i) {
      const SqlValue& value = row.values[index->columns[i]];
      has_null |= IsNull(value);
      key += KeyForm(value);
    }
    anchors[key] = has_null;
  }
  return anchors;
}

// Adds ranges that are ascending and disjoint. Each of them contains a single row or value, or
// everything up to the next range.
void AddRanges(const Anchors& anchors, bool is_index, Random& random,
               coprocessor::Request& request) {
  for (auto anchor = anchors.begin(); anchor != anchors.end(); ++anchor) {
    const auto& [start, has_null] = *anchor;
    const auto next = std::next(anchor);
    if (has_null) {
      // This is how TinySQL says that an entry with a NULL need not be unique.
      AddRange(start, SuccessorOf(start) + '\0', request);
    } else if (next != anchors.end() && random.OneIn(2)) {
      AddRange(start, next->first, request);
    } else {
      AddRange(start, !is_index && random.OneIn(4) ? start + '\0' : SuccessorOf(start), request);
    }
  }
}

// Sets the first executor and the ranges. Returns the columns of the scan.
Columns AddTableScan(const SqlTable& table, Random& random, tipb::DAGRequest& plan,
                     coprocessor::Request& request) {
  Columns columns = table.columns;
  random.Shuffle(columns);
  columns.resize(random.Between(1, columns.size()));
  tipb::Executor& scan = *plan.add_executors();
  scan.set_tp(tipb::TypeTableScan);
  scan.mutable_tbl_scan()->set_table_id(table.id);
  scan.mutable_tbl_scan()->mutable_columns()->Assign(columns.begin(), columns.end());
  scan.mutable_tbl_scan()->set_desc(random.OneIn(3));
  AddRanges(RandomAnchors(table, nullptr, 0, random), false, random, request);
  return columns;
}

Columns AddIndexScan(const SqlTable& table, const SqlIndex& index, Random& random,
                     tipb::DAGRequest& plan, coprocessor::Request& request) {
  Columns columns;
  for (const size_t column : index.columns) columns.push_back(table.columns[column]);
  if (random.OneIn(2)) columns.push_back(table.columns[0]);
  tipb::Executor& executor = *plan.add_executors();
  executor.set_tp(tipb::TypeIndexScan);
  tipb::IndexScan& scan = *executor.mutable_idx_scan();
  scan.set_table_id(table.id);
  scan.set_index_id(index.id);
  scan.mutable_columns()->Assign(columns.begin(), columns.end());
  scan.set_desc(random.OneIn(3));
  const size_t values = random.Between(1, index.columns.size());
  scan.set_unique(index.is_unique && values == index.columns.size());
  AddRanges(RandomAnchors(table, &index, values, random), true, random, request);
  return columns;
}

// Adds an aggregation, and returns the number of its columns.
size_t AddAggregation(const Columns& columns, Random& random, tipb::DAGRequest& plan) {
  static constexpr tipb::ExprType kFunctions[] = {tipb::Count, tipb::Sum, tipb::Avg,
                                                  tipb::Min,   tipb::Max, tipb::First};
  tipb::Executor& executor = *plan.add_executors();
  executor.set_tp(tipb::TypeAggregation);
  tipb::Aggregation& aggregation = *executor.mutable_aggregation();
  size_t width = 0;
  for (uint64_t count = random.Between(1, 4); count > 0; --count, ++width) {
    tipb::Expr& function = *aggregation.add_agg_func();
    function.set_tp(kFunctions[random.Uniform(std::size(kFunctions))]);
    const int depth = random.OneIn(4) ? 2 : 0;
    *function.add_children() = RandomExpression(columns, RandomKind(random), depth, random);
    if (function.tp() == tipb::Avg) ++width;
  }
  for (uint64_t count = random.Uniform(3); count > 0; --count, ++width) {
    *aggregation.add_group_by() = RandomExpression(columns, RandomKind(random), 0, random);
  }
  return width;
}

void AddTopN(const Columns& columns, Random& random, tipb::DAGRequest& plan) {
  tipb::Executor& executor = *plan.add_executors();
  executor.set_tp(tipb::TypeTopN);
  executor.mutable_topn()->set_limit(random.Uniform(12));
  for (uint64_t count = random.Between(1, 3); count > 0; --count) {
    tipb::ByItem& item = *executor.mutable_topn()->add_order_by();
    *item.mutable_expr() =
        RandomExpression(columns, RandomKind(random), random.OneIn(4) ? 2 : 0, random);
    item.set_desc(random.OneIn(2));
  }
}

}  // namespace

coprocessor::Request RandomQuery(const SqlTable& table, uint64_t timestamp, Random& random) {
  coprocessor::Request request;
  tipb::DAGRequest plan;
  const SqlIndex* index =
      random.OneIn(2) ? nullptr : &table.indexes[random.Uniform(table.indexes.size())];
  const Columns columns = index == nullptr ? AddTableScan(table, random, plan, request)
                                           : AddIndexScan(table, *index, random, plan, request);
  if (request.ranges().empty() || random.OneIn(2)) {
    request.clear_ranges();
    AddFullRange(table, index, request);
  }
  if (random.OneIn(2)) {
    tipb::Executor& filter = *plan.add_executors();
    filter.set_tp(tipb::TypeSelection);
    for (uint64_t count = random.Between(1, 3); count > 0; --count) {
      const SqlKind kind = random.OneIn(8) ? RandomKind(random) : SqlKind::kInt;
      *filter.mutable_selection()->add_conditions() =
          RandomExpression(columns, kind, static_cast<int>(random.Uniform(4)), random);
    }
  }
  size_t width = columns.size();
  enum Last { kLimit, kTopN, kUnshuffledAggregation, kAggregation, kNothing };
  const Last last = DrawWeighted<Last>(
      random,
      {{kLimit, 1}, {kTopN, 1}, {kUnshuffledAggregation, 1}, {kAggregation, 1}, {kNothing, 2}});
  if (last == kLimit) {
    plan.add_executors()->set_tp(tipb::TypeLimit);
    plan.mutable_executors()->rbegin()->mutable_limit()->set_limit(random.Uniform(12));
  } else if (last == kTopN) {
    AddTopN(columns, random, plan);
  } else if (last == kUnshuffledAggregation || last == kAggregation) {
    width = AddAggregation(columns, random, plan);
  }
  std::vector<uint32_t> offsets(width);
  for (size_t i = 0; i < width; ++i) offsets[i] = static_cast<uint32_t>(i);
  if (last != kUnshuffledAggregation) random.Shuffle(offsets);
  if (random.OneIn(2)) offsets.resize(random.Between(1, width));
  plan.mutable_output_offsets()->Assign(offsets.begin(), offsets.end());
  constexpr uint64_t kFlags[] = {226, 226, 8, 16, 16 + 256};
  plan.set_flags(kFlags[random.Uniform(std::size(kFlags))]);
  request.set_tp(103);
  request.set_start_ts(timestamp);
  request.set_data(plan.SerializeAsString());
  return request;
}

}  // namespace tinykv::grading
