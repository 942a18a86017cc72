#include "graders/sql/simple_query.h"

#include <utility>

namespace tinykv::grading {
namespace {

void AddOffsets(size_t count, tipb::DAGRequest& plan) {
  for (size_t i = 0; i < count; ++i) plan.add_output_offsets(static_cast<uint32_t>(i));
}

}  // namespace

tipb::ColumnInfo ColumnOf(int64_t id, int32_t mysql_type, int32_t flags) {
  tipb::ColumnInfo column;
  column.set_column_id(id);
  column.set_tp(mysql_type);
  column.set_flag(flags);
  column.set_pk_handle(id == -1);
  return column;
}

tipb::DAGRequest PlanOfTable(const std::vector<tipb::ColumnInfo>& columns) {
  tipb::DAGRequest plan;
  tipb::Executor& scan = *plan.add_executors();
  scan.set_tp(tipb::TypeTableScan);
  scan.mutable_tbl_scan()->mutable_columns()->Assign(columns.begin(), columns.end());
  AddOffsets(columns.size(), plan);
  return plan;
}

tipb::DAGRequest PlanOfIndex(const std::vector<tipb::ColumnInfo>& columns) {
  tipb::DAGRequest plan;
  tipb::Executor& scan = *plan.add_executors();
  scan.set_tp(tipb::TypeIndexScan);
  scan.mutable_idx_scan()->mutable_columns()->Assign(columns.begin(), columns.end());
  AddOffsets(columns.size(), plan);
  return plan;
}

void AddCondition(const tipb::Expr& condition, tipb::DAGRequest& plan) {
  tipb::Executor& filter = *plan.add_executors();
  filter.set_tp(tipb::TypeSelection);
  *filter.mutable_selection()->add_conditions() = condition;
}

coprocessor::Request RequestOf(const tipb::DAGRequest& plan, std::vector<SqlRange> ranges) {
  coprocessor::Request request;
  request.set_tp(103);
  request.set_start_ts(kQueryTime);
  request.set_data(plan.SerializeAsString());
  if (ranges.empty()) {
    const bool is_index = plan.executors_size() > 0 && plan.executors(0).has_idx_scan();
    const std::string prefix = is_index ? IndexPrefix(1, 1) : RowKey(1, 0).substr(0, 11);
    ranges = {{.start = prefix + '\0', .end = prefix + '\xff'}};
  }
  for (SqlRange& range : ranges) {
    coprocessor::KeyRange& added = *request.add_ranges();
    added.set_start(std::move(range.start));
    added.set_end(std::move(range.end));
  }
  return request;
}

}  // namespace tinykv::grading
