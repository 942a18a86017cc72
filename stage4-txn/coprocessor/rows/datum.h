// A datum is a value with a byte before it that says what it is. TinySQL uses two forms: one for
// keys of indexes, whose bytes have the order of the values, and a shorter one for results.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "stage4-txn/coprocessor/rows/column.h"

namespace tinykv::sql {

// Appends the shorter form. Equal values of one type, such as 0.0 and -0.0, give equal bytes.
void AppendDatum(const Value& value, std::string& out);
void AppendDatum(const Column& column, size_t row, std::string& out);

// Removes a datum of either form from the beginning of `input`. Errors: kDataLoss.
absl::StatusOr<Value> TakeDatum(std::string_view& input);

// The form of signed numbers and of reals whose bytes have the order of the values.
uint64_t OrderedInt(int64_t value);
int64_t FromOrderedInt(uint64_t bits);
uint64_t OrderedReal(double value);
double FromOrderedReal(uint64_t bits);

}  // namespace tinykv::sql
