// These functions write requests for tests of single cases. All tables have the number 1, and all
// indexes too.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "graders/sql/sql_format.h"
#include "proto/coprocessor.pb.h"

namespace tinykv::grading {

// The requests read at this timestamp.
inline constexpr uint64_t kQueryTime = 100;

// These are MySQL's numbers of some types.
inline constexpr int32_t kDouble = 5, kBigint = 8, kVarchar = 15;

tipb::ColumnInfo ColumnOf(int64_t id, int32_t mysql_type, int32_t flags = 0);

// Returns a plan that reads some columns of a table or an index. All of them are in the result.
tipb::DAGRequest PlanOfTable(const std::vector<tipb::ColumnInfo>& columns);
tipb::DAGRequest PlanOfIndex(const std::vector<tipb::ColumnInfo>& columns);
void AddCondition(const tipb::Expr& condition, tipb::DAGRequest& plan);

struct SqlRange {
  std::string start = {};
  std::string end = {};
};
// Returns a request that reads whole table 1 and its index, if there are no ranges.
coprocessor::Request RequestOf(const tipb::DAGRequest& plan, std::vector<SqlRange> ranges = {});

}  // namespace tinykv::grading
