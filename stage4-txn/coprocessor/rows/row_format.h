// These functions decode the rows of tables and the entries of indexes, as TinySQL stores them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/tipb.pb.h"
#include "stage4-txn/coprocessor/rows/column.h"

namespace tinykv::sql {

// The keys of all rows have this length.
inline constexpr size_t kRowKeyBytes = 19;

struct ColumnInfo {
  int64_t id = 0;
  ColumnType type = {};
  // The column is the handle, which identifies the row and is part of its key.
  bool is_handle = false;
  Value default_value = {};  // for rows that were written before the column existed
};
using ColumnInfos = std::vector<ColumnInfo>;

// Return the bytes with which the keys of all rows, or of all entries of an index, begin.
std::string RowPrefix(int64_t table);
std::string IndexPrefix(int64_t table, int64_t index);

// Converts MySQL's number of a type, and its flags. Errors: kInvalidArgument if it is not
// supported.
absl::StatusOr<ColumnType> ParseType(int32_t mysql_type, uint32_t mysql_flags);

// Errors: those of ParseType(); kInvalidArgument if a default value does not have its column's
// type.
absl::StatusOr<ColumnInfos> ParseColumns(
    const google::protobuf::RepeatedPtrField<tipb::ColumnInfo>& columns);

// Creates an empty column for each of `columns`.
Batch NewBatch(const ColumnInfos& columns);

// Appends a row or an entry to `batch`, which belongs to NewBatch(columns). Errors: kDataLoss if
// the bytes are damaged.
absl::Status AddTableRow(const ColumnInfos& columns, std::string_view key, std::string value,
                         Batch& batch);
absl::Status AddIndexEntry(const ColumnInfos& columns, std::string_view key, std::string_view value,
                           Batch& batch);

// Returns the part of an index entry's key that has the first `count` values. Errors: as above.
absl::StatusOr<std::string_view> IndexValues(std::string_view key, int count);

}  // namespace tinykv::sql
