// These functions compute expressions for one row at a time. They are slow and simple, so that the
// results of the coprocessor can be compared with theirs.
#pragma once

#include <cstdint>
#include <vector>

#include "graders/sql/sql_format.h"

namespace tinykv::grading {

// RowModel is a row of a scan, and what has happened while its expressions were computed.
struct RowModel {
  std::vector<SqlValue> values = {};
  bool division_by_zero_is_error = false;
  uint64_t divisions_by_zero = 0;
  int error = 0;  // MySQL's code of the first error, or 0
};

// Returns NULL after an error.
SqlValue Evaluate(const tipb::Expr& expr, RowModel& row);

// Returns whether a condition is true for the SQL layer.
bool IsTrue(const SqlValue& value);

// Returns the number, or the number at the beginning of a text. REQUIRES: the value is not NULL.
double RealOf(const SqlValue& value);

inline constexpr int kOutOfRange = 1690;
inline constexpr int kDivisionByZero = 1365;

}  // namespace tinykv::grading
