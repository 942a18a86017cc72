#include "stage4-txn/coprocessor/rows/row_format.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <optional>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/coprocessor/rows/datum.h"

namespace tinykv::sql {
namespace {

// The key of a row is "t", the table, "_r" and the handle.
// The key of an index entry is "t", the table, "_i", the index, and the values.
constexpr size_t kHandleStart = 11;
constexpr size_t kIndexValuesStart = 19;

constexpr uint32_t kUnsignedFlag = 32;

absl::Status DamagedRow(std::string_view key) {
  return DataLoss("the row with key ", Quote(key), " is damaged");
}

template <typename T>
uint64_t Load(std::string_view bytes) {
  T value;
  std::memcpy(&value, bytes.data(), sizeof(value));
  return value;
}

uint64_t LittleEndian(std::string_view bytes) {
  // Copying a constant number of bytes is much faster.
  if (bytes.size() == 1) return Load<uint8_t>(bytes);
  if (bytes.size() == 2) return Load<uint16_t>(bytes);
  if (bytes.size() == 4) return Load<uint32_t>(bytes);
  uint64_t value = 0;
  std::memcpy(&value, bytes.data(), std::min(bytes.size(), sizeof(value)));
  return value;
}

// RowV2 finds the values in a row. It has the format:
//   version (128), flags, number of values, number of NULLs, the ids of both, where each value
//   ends, and the values. In a large row, ids and ends have 4 bytes.
class RowV2 {
 public:
  static std::optional<RowV2> Parse(std::string_view bytes) {
    constexpr size_t kHeadBytes = 6;
    if (bytes.size() < kHeadBytes || static_cast<uint8_t>(bytes[0]) != 128) return std::nullopt;
    const bool is_large = (bytes[1] & 1) != 0;
    RowV2 row;
    row.id_bytes_ = is_large ? 4 : 1;
    row.end_bytes_ = is_large ? 4 : 2;
    row.count_ = LittleEndian(bytes.substr(2, 2));
    row.nulls_ = LittleEndian(bytes.substr(4, 2));
    const size_t ids = (row.count_ + row.nulls_) * row.id_bytes_;
    const size_t ends = row.count_ * row.end_bytes_;
    if (bytes.size() < kHeadBytes + ids + ends) return std::nullopt;
    row.ids_ = bytes.substr(kHeadBytes, ids);
    row.ends_ = bytes.substr(kHeadBytes + ids, ends);
    row.values_ = bytes.substr(kHeadBytes + ids + ends);
    return row;
  }

  enum class Found { kValue, kNull, kAbsent, kDamaged };
  Found Find(int64_t id, std::string_view& value) const {
    const size_t index = IndexOf(id, 0, count_);
    if (index == count_) {
      return IndexOf(id, count_, count_ + nulls_) == count_ + nulls_ ? Found::kAbsent
                                                                     : Found::kNull;
    }
    const uint64_t begin = index == 0 ? 0 : EndOf(index - 1);
    const uint64_t end = EndOf(index);
    if (begin > end || end > values_.size()) return Found::kDamaged;
    value = values_.substr(begin, end - begin);
    return Found::kValue;
  }

 private:
  uint64_t EndOf(size_t index) const {
    return LittleEndian(ends_.substr(index * end_bytes_, end_bytes_));
  }
  // Returns the position of a column between two positions, whose ids are sorted, or `end`.
  size_t IndexOf(int64_t id, size_t begin, size_t end) const {
    for (size_t left = begin, right = end; left < right;) {
      const size_t middle = (left + right) / 2;
      const auto found =
          static_cast<int64_t>(LittleEndian(ids_.substr(middle * id_bytes_, id_bytes_)));
      if (found == id) return middle;
      (found < id ? left : right) = found < id ? middle + 1 : middle;
    }
    return end;
  }

  size_t id_bytes_ = 1;
  size_t end_bytes_ = 2;
  size_t count_ = 0;
  size_t nulls_ = 0;
  std::string_view ids_;
  std::string_view ends_;
  std::string_view values_;
};

int64_t ExtendSign(std::string_view bytes) {
  const size_t unused_bits = 64 - bytes.size() * 8;
  return static_cast<int64_t>(LittleEndian(bytes) << unused_bits) >> unused_bits;
}

// Appends a value of a row to its column, which may refer to `bytes`. Returns false if the value is
// damaged.
bool AddValue(std::string_view bytes, Column& column) {
  if (column.type.kind == Kind::kText) {
    column.Add(bytes);
    return true;
  }
  if (column.type.kind == Kind::kReal) {
    uint64_t bits = 0;
    if (!GetOrdered64(&bytes, &bits) || std::isnan(FromOrderedReal(bits))) return false;
    column.Add(FromOrderedReal(bits));
    return true;
  }
  if (bytes.empty() || bytes.size() > sizeof(int64_t)) return false;
  column.Add(column.type.is_unsigned ? static_cast<int64_t>(LittleEndian(bytes))
                                     : ExtendSign(bytes));
  return true;
}

// Appends a datum to its column. Returns false if it has another kind.
bool AddDatum(Value value, Column& column, Batch& batch) {
  const Kind kind = column.type.kind;
  if (std::holds_alternative<std::monostate>(value)) {
    column.AddNull();
  } else if (const auto* number = std::get_if<int64_t>(&value);
             number != nullptr && kind == Kind::kInt) {
    column.Add(*number);
  } else if (const auto* bits = std::get_if<uint64_t>(&value);
             bits != nullptr && kind == Kind::kInt) {
    column.Add(static_cast<int64_t>(*bits));
  } else if (const auto* real = std::get_if<double>(&value);
             real != nullptr && kind == Kind::kReal) {
    column.Add(*real);
  } else if (auto* text = std::get_if<std::string>(&value);
             text != nullptr && kind == Kind::kText) {
    column.Add(batch.Keep(std::move(*text)));
  } else {
    return false;
  }
  return true;
}

// Appends the handle, which is the end of a row's key.
bool AddHandle(std::string_view key, Column& column) {
  key.remove_prefix(kHandleStart);
  uint64_t bits = 0;
  if (column.type.kind != Kind::kInt || !GetOrdered64(&key, &bits)) return false;
  column.Add(FromOrderedInt(bits));
  return true;
}

}  // namespace

std::string RowPrefix(int64_t table) {
  std::string key = "t";
  PutOrdered64(&key, OrderedInt(table));
  return key + "_r";
}

std::string IndexPrefix(int64_t table, int64_t index) {
  std::string key = RowPrefix(table);
  key.back() = 'i';
  PutOrdered64(&key, OrderedInt(index));
  return key;
}

absl::StatusOr<ColumnType> ParseType(int32_t mysql_type, uint32_t mysql_flags) {
  const bool is_unsigned = (mysql_flags & kUnsignedFlag) != 0;
  switch (mysql_type) {
    case 1:   // tinyint
    case 2:   // smallint
    case 3:   // int
    case 8:   // bigint
    case 9:   // mediumint
    case 13:  // year
      return ColumnType{.kind = Kind::kInt, .is_unsigned = is_unsigned};
    case 16:  // bit
      return ColumnType{.kind = Kind::kInt, .is_unsigned = true};
    case 4:  // float
    case 5:  // double
      return ColumnType{.kind = Kind::kReal};
    case 6:    // NULL
    case 15:   // varchar
    case 249:  // tinyblob, tinytext
    case 250:  // mediumblob, mediumtext
    case 251:  // longblob, longtext
    case 252:  // blob, text
    case 253:  // varchar
    case 254:  // char
      return ColumnType{.kind = Kind::kText};
    default:
      return InvalidArgument("the coprocessor does not support columns of MySQL's type ",
                             mysql_type);
  }
}

absl::StatusOr<ColumnInfos> ParseColumns(
    const google::protobuf::RepeatedPtrField<tipb::ColumnInfo>& columns) {
  ColumnInfos infos;
  for (const tipb::ColumnInfo& column : columns) {
    TKV_ASSIGN_OR_RETURN(const ColumnType type,
                         ParseType(column.tp(), static_cast<uint32_t>(column.flag())));
    // A table without an integer as its primary key has hidden handles, in column -1.
    ColumnInfo info = {.id = column.column_id(),
                       .type = type,
                       .is_handle = column.pk_handle() || column.column_id() == -1};
    if (!column.default_val().empty()) {
      std::string_view input = column.default_val();
      auto value = TakeDatum(input);
      Batch test = {.columns = {{.type = type}}};
      if (!value.ok() || !AddDatum(*value, test.columns[0], test)) {
        return InvalidArgument("the default value of column ", info.id, " is malformed");
      }
      info.default_value = *std::move(value);
    }
    infos.push_back(std::move(info));
  }
  return infos;
}

Batch NewBatch(const ColumnInfos& columns) {
  Batch batch;
  for (const ColumnInfo& column : columns) batch.columns.push_back({.type = column.type});
  return batch;
}

absl::Status AddTableRow(const ColumnInfos& columns, std::string_view key, std::string value,
                         Batch& batch) {
  const bool has_texts = std::any_of(columns.begin(), columns.end(), [](const ColumnInfo& column) {
    return column.type.kind == Kind::kText;
  });
  const auto row = RowV2::Parse(has_texts ? batch.Keep(std::move(value)) : value);
  if (!row || key.size() != kRowKeyBytes) return DamagedRow(key);
  for (size_t i = 0; i < columns.size(); ++i) {
    const ColumnInfo& info = columns[i];
    Column& column = batch.columns[i];
    if (info.is_handle) {
      if (!AddHandle(key, column)) return DamagedRow(key);
      continue;
    }
    std::string_view bytes;
    bool is_right = true;
    switch (row->Find(info.id, bytes)) {
      case RowV2::Found::kValue:
        is_right = AddValue(bytes, column);
        break;
      case RowV2::Found::kNull:
        column.AddNull();
        break;
      case RowV2::Found::kAbsent:
        is_right = AddDatum(info.default_value, column, batch);
        break;
      case RowV2::Found::kDamaged:
        is_right = false;
    }
    if (!is_right) return DamagedRow(key);
  }
  ++batch.rows;
  return absl::OkStatus();
}

absl::StatusOr<std::string_view> IndexValues(std::string_view key, int count) {
  if (key.size() <= kIndexValuesStart) return DamagedRow(key);
  const std::string_view values = key.substr(kIndexValuesStart);
  std::string_view rest = values;
  for (int i = 0; i < count; ++i) TKV_RETURN_IF_ERROR(TakeDatum(rest).status());
  return values.substr(0, values.size() - rest.size());
}

absl::Status AddIndexEntry(const ColumnInfos& columns, std::string_view key, std::string_view value,
                           Batch& batch) {
  if (key.size() <= kIndexValuesStart) return DamagedRow(key);
  std::string_view rest = key.substr(kIndexValuesStart);
  for (size_t i = 0; i < columns.size(); ++i) {
    Value datum;
    if (columns[i].is_handle && rest.empty()) {
      // In a unique index, the handle is the value.
      uint64_t handle = 0;
      if (!GetOrdered64(&value, &handle)) return DamagedRow(key);
      datum = static_cast<int64_t>(handle);
    } else {
      TKV_ASSIGN_OR_RETURN(datum, TakeDatum(rest));
    }
    if (!AddDatum(std::move(datum), batch.columns[i], batch)) return DamagedRow(key);
  }
  ++batch.rows;
  return absl::OkStatus();
}

}  // namespace tinykv::sql
