#include "graders/sql/sql_table.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <set>
#include <utility>

namespace tinykv::grading {
namespace {

constexpr int32_t kUnsigned = 32;

template <typename T>
T PickOne(const std::vector<T>& values, Random& random) {
  return values[random.Uniform(values.size())];
}

std::string RandomText(Random& random) {
  static const std::vector<std::string> texts = {
      "",   "a",      "ab",  "b",     "B",    "abcdefgh", "abcdefghi", std::string(1, '\0'),
      "1",  "0",      "0.4", " -0.5", "+2e1", "inf",      "nan",       "\xff\xff",
      "0x", "-1e999", "",    "a",     "b",    "ab",       "7 apples",  std::string("a\0", 2)};
  // The storage has another place for long rows.
  if (random.OneIn(30)) return std::string(300, static_cast<char>(random.Between('a', 'c')));
  return PickOne(texts, random);
}

tipb::ColumnInfo RandomColumn(int64_t id, Random& random) {
  static const std::vector<int32_t> types = {1, 2, 3,  8,  9,   13,  16,  8,   3,   4,  5,
                                             5, 5, 15, 15, 249, 250, 251, 252, 253, 254};
  tipb::ColumnInfo column;
  column.set_column_id(id);
  column.set_tp(PickOne(types, random));
  column.set_flag(random.OneIn(3) ? kUnsigned : 0);
  return column;
}

void AddColumns(SqlTable& table, Random& random) {
  const bool is_hidden = random.OneIn(3);
  tipb::ColumnInfo handle;
  handle.set_column_id(is_hidden ? -1 : 1);
  handle.set_tp(8);
  handle.set_flag(!is_hidden && random.OneIn(3) ? kUnsigned : 0);
  handle.set_pk_handle(true);
  table.columns = {handle};
  int64_t id = 1;
  for (uint64_t count = random.Between(2, 7); count > 0; --count) {
    id += random.OneIn(20) ? 300 : static_cast<int64_t>(random.Between(1, 3));
    table.columns.push_back(RandomColumn(id, random));
  }
  table.defaults.resize(table.columns.size());
  for (size_t i = 1; i < table.columns.size(); ++i) {
    if (!random.OneIn(4)) continue;
    tipb::ColumnInfo& column = table.columns[i];
    table.defaults[i] = RandomValue(KindOf(column), IsUnsigned(column), false, random);
    column.set_default_val(ResultForm(table.defaults[i]));
  }
}

void AddIndexes(SqlTable& table, Random& random) {
  for (uint64_t count = random.Between(1, 3); count > 0; --count) {
    SqlIndex index = {.id = static_cast<int64_t>(count), .is_unique = random.OneIn(2)};
    // The user can use an integer key in an index, but not a hidden handle.
    const size_t first = table.columns[0].column_id() == -1 ? 1 : 0;
    index.columns.resize(table.columns.size() - first);
    std::iota(index.columns.begin(), index.columns.end(), first);
    random.Shuffle(index.columns);
    index.columns.resize(random.Between(1, 2));
    table.indexes.push_back(std::move(index));
  }
}

std::string KeyOfValues(const SqlIndex& index, const SqlRow& row) {
  std::string key;
  for (const size_t column : index.columns) key += KeyForm(row.values[column]);
  return key;
}

// Returns whether the index can have only one entry with these values. NULLs are never equal.
bool HasUniqueEntry(const SqlIndex& index, const SqlRow& row) {
  return index.is_unique &&
         std::none_of(index.columns.begin(), index.columns.end(),
                      [&row](size_t column) { return IsNull(row.values[column]); });
}

SqlRow RandomRow(const SqlTable& table, bool has_limits, Random& random) {
  SqlRow row = {.omits_defaults = random.OneIn(2)};
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const tipb::ColumnInfo& column = table.columns[i];
    SqlValue value;
    if (i == 0 || !random.OneIn(5)) {
      value = RandomValue(KindOf(column), IsUnsigned(column), has_limits, random);
    }
    if (i > 0 && random.OneIn(6)) value = table.defaults[i];
    row.values.push_back(std::move(value));
  }
  // Small handles would repeat too often.
  if (random.OneIn(2)) return row;
  const uint64_t handle = random.Uniform(5000);
  row.values[0] = IsUnsigned(table.columns[0]) ? SqlValue(handle)
                                               : SqlValue(static_cast<int64_t>(handle) - 100);
  return row;
}

std::string BytesOfRow(const SqlTable& table, const SqlRow& row) {
  std::map<int64_t, SqlValue> values;
  for (size_t i = 1; i < table.columns.size(); ++i) {
    if (row.omits_defaults && row.values[i] == table.defaults[i]) continue;
    values[table.columns[i].column_id()] = row.values[i];
  }
  return EncodeRow(values);
}

}  // namespace

int64_t HandleOf(const SqlRow& row) {
  const auto* number = std::get_if<uint64_t>(&row.values[0]);
  return number == nullptr ? std::get<int64_t>(row.values[0]) : static_cast<int64_t>(*number);
}

SqlValue RandomValue(SqlKind kind, bool is_unsigned, bool has_limits, Random& random) {
  constexpr int64_t kMin = std::numeric_limits<int64_t>::min();
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  const bool is_limit = has_limits && random.OneIn(10);
  if (kind == SqlKind::kText) return RandomText(random);
  if (kind == SqlKind::kReal) {
    if (is_limit) return PickOne<double>({1e308, -1e308, 5e-324, 1e-200}, random);
    return PickOne<double>({0, -0.0, 0.4, 0.5, -0.5, 1, 1.5, -1.5, 3, 1e10}, random);
  }
  if (is_unsigned) {
    constexpr uint64_t kHalf = uint64_t{1} << 63;
    if (is_limit) return PickOne<uint64_t>({kHalf - 1, kHalf, ~uint64_t{0}}, random);
    return PickOne<uint64_t>({0, 1, 2, 3, 127, 128, 255, 256, 65'535, 1 << 16}, random);
  }
  if (is_limit) return PickOne<int64_t>({kMin, kMin + 1, kMax, kMax - 1}, random);
  return PickOne<int64_t>({0, 1, 2, 3, -1, -2, 127, -128, -129, 32'767, -40'000}, random);
}

SqlTable RandomTable(Random& random) {
  SqlTable table = {.id = static_cast<int64_t>(random.Between(1, 300))};
  AddColumns(table, random);
  AddIndexes(table, random);
  const bool has_limits = random.OneIn(2);
  // Some tables need several batches.
  const uint64_t count = random.OneIn(20) ? 3000 : random.Between(0, 60);
  std::set<std::string> keys;
  for (uint64_t i = 0; i < count; ++i) {
    SqlRow row = RandomRow(table, has_limits, random);
    std::vector<std::string> unique = {OrderedBytes(HandleOf(row))};
    for (const SqlIndex& index : table.indexes) {
      if (HasUniqueEntry(index, row)) {
        unique.push_back(IndexPrefix(table.id, index.id) + KeyOfValues(index, row));
      }
    }
    if (std::any_of(unique.begin(), unique.end(),
                    [&keys](const std::string& key) { return keys.contains(key); })) {
      continue;
    }
    keys.insert(unique.begin(), unique.end());
    table.rows.push_back(std::move(row));
  }
  return table;
}

std::map<std::string, SqlEntry> EntriesOf(const SqlTable& table, const SqlIndex* index) {
  std::map<std::string, SqlEntry> entries;
  for (const SqlRow& row : table.rows) {
    const int64_t handle = HandleOf(row);
    if (index == nullptr) {
      entries[RowKey(table.id, handle)] = {.row = &row, .bytes = BytesOfRow(table, row)};
      continue;
    }
    std::string key = IndexPrefix(table.id, index->id) + KeyOfValues(*index, row);
    std::string bytes = BigEndian(static_cast<uint64_t>(handle));
    if (!HasUniqueEntry(*index, row)) {
      key += KeyForm(handle);
      bytes = "0";
    }
    entries[key] = {.row = &row, .bytes = std::move(bytes)};
  }
  return entries;
}

}  // namespace tinykv::grading
