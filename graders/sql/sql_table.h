// A SqlTable is a small random table with its indexes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "graders/sql/sql_format.h"

namespace tinykv::grading {

struct SqlRow {
  std::vector<SqlValue> values = {};  // by column; the first one is the handle
  // Whether the storage has no value for columns with their default value. This is how a row looks
  // that was written before these columns existed.
  bool omits_defaults = false;
};

struct SqlIndex {
  int64_t id = 0;
  std::vector<size_t> columns = {};
  bool is_unique = false;
};

struct SqlTable {
  int64_t id = 0;
  std::vector<tipb::ColumnInfo> columns = {};  // The first one is the handle.
  std::vector<SqlValue> defaults = {};         // by column
  std::vector<SqlIndex> indexes = {};
  std::vector<SqlRow> rows = {};
};

// Returns the handle as the key contains it.
int64_t HandleOf(const SqlRow& row);

// Returns a value that a column can have. Values often repeat. Most of them are small; numbers
// close to the limits of their type are common only if `has_limits` is true.
SqlValue RandomValue(SqlKind kind, bool is_unsigned, bool has_limits, Random& random);

SqlTable RandomTable(Random& random);

// SqlEntry is what the storage contains for one row.
struct SqlEntry {
  const SqlRow* row = nullptr;
  std::string bytes = {};
};
// Returns the rows of the table by their keys, or the entries of an index if it is not null.
std::map<std::string, SqlEntry> EntriesOf(const SqlTable& table, const SqlIndex* index);

}  // namespace tinykv::grading
