// These functions write values, rows and index entries as TinySQL does. They share no code with the
// coprocessor, so that a test notices if it reads another format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "proto/tipb.pb.h"

namespace tinykv::grading {

enum class SqlKind { kInt, kReal, kText };

// SqlValue is a value of a column. std::monostate is NULL.
using SqlValue = std::variant<std::monostate, int64_t, uint64_t, double, std::string>;

inline bool IsNull(const SqlValue& value) { return value.index() == 0; }

// Returns the kind of a column for its MySQL type.
SqlKind KindOf(const tipb::ColumnInfo& column);
bool IsUnsigned(const tipb::ColumnInfo& column);

// Returns 8 bytes, the most significant one first.
std::string BigEndian(uint64_t value);
// Returns 8 bytes in the order of the numbers.
std::string OrderedBytes(int64_t value);
std::string OrderedBytes(double value);

// Returns the form of a value in results.
std::string ResultForm(const SqlValue& value);
// Returns the form of a value in the key of an index entry.
std::string KeyForm(const SqlValue& value);

std::string RowKey(int64_t table, int64_t handle);
// Returns the beginning of the keys of all entries.
std::string IndexPrefix(int64_t table, int64_t index);
// Returns the first key after all keys that begin with `key`.
std::string SuccessorOf(std::string key);

// Returns a row. `values` has the columns that it contains, by their ids.
std::string EncodeRow(const std::map<int64_t, SqlValue>& values);

// Returns each row of a result, which has `width` columns. Returns a row with the text "damaged"
// for bytes that are not a value.
std::vector<std::string> RowsOf(const tipb::SelectResponse& response, size_t width);
// Returns the values in one of these rows.
std::vector<SqlValue> ValuesOf(std::string_view row);
// Returns a text such as (1, "Oslo", NULL).
std::string RowText(const std::vector<SqlValue>& values);

}  // namespace tinykv::grading
