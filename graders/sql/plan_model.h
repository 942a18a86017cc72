// ExpectedResult is what the coprocessor must answer to a query.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "graders/sql/sql_table.h"
#include "proto/coprocessor.pb.h"

namespace tinykv::grading {

struct ExpectedResult {
  // The rows of the result. Those in the same group may have any order.
  std::vector<std::vector<std::string>> groups = {};
  // The result has only the first `rows` of them.
  size_t rows = 0;
  // The result must be an error with one of these codes.
  std::set<int> errors = {};
  // The result may be an error with one of these codes: a query with a limit may or may not compute
  // the conditions of rows that it does not need.
  std::set<int> possible_errors = {};
  uint64_t divisions_by_zero = 0;
  uint64_t possible_divisions_by_zero = 0;
};

// Computes the result of a query, one row after the other.
ExpectedResult Compute(const SqlTable& table, const coprocessor::Request& request);
// Works like the function above, but takes the rows that the scan of the plan returns.
ExpectedResult Compute(const tipb::DAGRequest& plan,
                       const std::vector<std::vector<SqlValue>>& rows);

// Returns how a result differs from the expected one, or nothing if it is right.
std::optional<std::string> DifferenceOf(const ExpectedResult& expected, size_t width,
                                        const tipb::SelectResponse& response);

}  // namespace tinykv::grading
