#include "graders/sql/sql_format.h"

#include <algorithm>
#include <bit>
#include <string_view>

#include "common/base/key_codec.h"

namespace tinykv::grading {
namespace {

constexpr uint64_t kSign = uint64_t{1} << 63;

std::string LittleEndianBytes(uint64_t value, size_t bytes) {
  std::string out;
  for (size_t i = 0; i < bytes; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
  return out;
}

std::string Varint(uint64_t value) {
  std::string out;
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
  return out;
}

// Returns 0, 1, 2, 3, 4, … for 0, -1, 1, -2, 2, …
std::string Zigzag(int64_t value) {
  return Varint(value < 0 ? 2 * static_cast<uint64_t>(-(value + 1)) + 1
                          : 2 * static_cast<uint64_t>(value));
}

// Returns the bytes of a value in a row.
std::string Stored(const SqlValue& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  if (const auto* real = std::get_if<double>(&value)) return OrderedBytes(*real);
  for (const size_t bytes : {1, 2, 4}) {
    const int64_t limit = int64_t{1} << (8 * bytes - 1);
    if (const auto* number = std::get_if<int64_t>(&value)) {
      if (*number < -limit || *number >= limit) continue;
      return LittleEndianBytes(static_cast<uint64_t>(*number), bytes);
    }
    const uint64_t number = std::get<uint64_t>(value);
    if (number < 2 * static_cast<uint64_t>(limit)) return LittleEndianBytes(number, bytes);
  }
  const auto* number = std::get_if<int64_t>(&value);
  return LittleEndianBytes(
      number != nullptr ? static_cast<uint64_t>(*number) : std::get<uint64_t>(value), 8);
}

// Returns how many bytes a varint has, and sets its value.
size_t ReadVarint(std::string_view input, uint64_t& value) {
  value = 0;
  size_t bytes = 0;
  while (bytes < input.size()) {
    const auto byte = static_cast<uint8_t>(input[bytes]);
    value |= static_cast<uint64_t>(byte & 0x7f) << (7 * bytes);
    ++bytes;
    if (byte < 0x80) break;
  }
  return bytes;
}

// Returns the length of the first value in a result, or 0.
size_t LengthOfFirst(std::string_view input) {
  if (input.empty()) return 0;
  uint64_t number = 0;
  switch (input.front()) {
    case 0:
      return 1;
    case 2: {
      const size_t head = 1 + ReadVarint(input.substr(1), number);
      return head + number / 2;
    }
    case 5:
      return 9;
    case 8:
    case 9:
      return 1 + ReadVarint(input.substr(1), number);
    default:
      return 0;
  }
}

}  // namespace

SqlKind KindOf(const tipb::ColumnInfo& column) {
  if (column.tp() == 4 || column.tp() == 5) return SqlKind::kReal;
  return column.tp() <= 13 || column.tp() == 16 ? SqlKind::kInt : SqlKind::kText;
}

bool IsUnsigned(const tipb::ColumnInfo& column) {
  return KindOf(column) == SqlKind::kInt && (column.tp() == 16 || (column.flag() & 32) != 0);
}

std::string BigEndian(uint64_t value) {
  std::string bytes = LittleEndianBytes(value, 8);
  std::reverse(bytes.begin(), bytes.end());
  return bytes;
}
std::string OrderedBytes(int64_t value) { return BigEndian(static_cast<uint64_t>(value) + kSign); }
std::string OrderedBytes(double value) {
  if (value == 0) return BigEndian(kSign);  // also for -0.0
  const auto bits = std::bit_cast<uint64_t>(value);
  return BigEndian(value > 0 ? bits + kSign : ~bits);
}

std::string ResultForm(const SqlValue& value) {
  if (IsNull(value)) return std::string(1, '\0');
  if (const auto* number = std::get_if<int64_t>(&value)) return '\x08' + Zigzag(*number);
  if (const auto* number = std::get_if<uint64_t>(&value)) return '\x09' + Varint(*number);
  if (const auto* real = std::get_if<double>(&value)) return '\x05' + OrderedBytes(*real);
  const auto& text = std::get<std::string>(value);
  return '\x02' + Zigzag(static_cast<int64_t>(text.size())) + text;
}

std::string KeyForm(const SqlValue& value) {
  if (const auto* number = std::get_if<int64_t>(&value)) return '\x03' + OrderedBytes(*number);
  if (const auto* number = std::get_if<uint64_t>(&value)) return '\x04' + BigEndian(*number);
  if (const auto* text = std::get_if<std::string>(&value)) return '\x01' + EncodeBytes(*text);
  return ResultForm(value);
}

std::string RowKey(int64_t table, int64_t handle) {
  return 't' + OrderedBytes(table) + "_r" + OrderedBytes(handle);
}

std::string IndexPrefix(int64_t table, int64_t index) {
  return 't' + OrderedBytes(table) + "_i" + OrderedBytes(index);
}

std::string SuccessorOf(std::string key) {
  size_t last = key.size() - 1;
  while (key[last] == '\xff') key[last--] = '\0';
  ++key[last];
  return key;
}

std::string EncodeRow(const std::map<int64_t, SqlValue>& values) {
  std::string data;
  std::vector<size_t> ends;
  std::vector<int64_t> ids;
  std::vector<int64_t> nulls;
  for (const auto& [id, value] : values) {
    if (IsNull(value)) {
      nulls.push_back(id);
      continue;
    }
    ids.push_back(id);
    data += Stored(value);
    ends.push_back(data.size());
  }
  const bool is_large = data.size() >= 1 << 16 || (!values.empty() && values.rbegin()->first > 255);
  std::string row = {'\x80', is_large ? '\1' : '\0'};
  row += LittleEndianBytes(ids.size(), 2) + LittleEndianBytes(nulls.size(), 2);
  ids.insert(ids.end(), nulls.begin(), nulls.end());
  const size_t id_bytes = is_large ? 4 : 1;
  for (const int64_t id : ids) row += LittleEndianBytes(static_cast<uint64_t>(id), id_bytes);
  for (const size_t end : ends) row += LittleEndianBytes(end, is_large ? 4 : 2);
  return row + data;
}

std::vector<std::string> RowsOf(const tipb::SelectResponse& response, size_t width) {
  std::vector<std::string> rows;
  for (const tipb::Chunk& chunk : response.chunks()) {
    std::string_view input = chunk.rows_data();
    while (!input.empty()) {
      size_t bytes = 0;
      for (size_t i = 0; i < width; ++i) {
        const size_t length = LengthOfFirst(input.substr(bytes));
        if (length == 0 || length > input.size() - bytes) return {"damaged"};
        bytes += length;
      }
      rows.emplace_back(input.substr(0, bytes));
      input.remove_prefix(bytes);
    }
  }
  return rows;
}

}  // namespace tinykv::grading
