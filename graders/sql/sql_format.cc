#include "graders/sql/sql_format.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <optional>
#include <sstream>

#include "common/base/key_codec.h"
#include "common/base/strings.h"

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

// Removes the first value from a result. Returns nothing if the bytes are no value.
std::optional<SqlValue> TakeValue(std::string_view& input) {
  if (input.empty()) return std::nullopt;
  const char flag = input.front();
  input.remove_prefix(1);
  uint64_t bits = 0;
  if (flag == 0) return SqlValue();
  if (flag == 5) {
    if (!GetOrdered64(&input, &bits)) return std::nullopt;
    return std::bit_cast<double>(bits >= kSign ? bits - kSign : ~bits);
  }
  input.remove_prefix(ReadVarint(input, bits));
  if (flag == 9) return bits;
  if (flag == 8) return static_cast<int64_t>(bits % 2 == 0 ? bits / 2 : ~(bits / 2));
  if (flag != 2 || bits / 2 > input.size()) return std::nullopt;
  std::string text(input.substr(0, bits / 2));
  input.remove_prefix(text.size());
  return text;
}

// Returns as many digits as are needed to distinguish a number from its neighbours.
std::string RealText(double real) {
  char text[32];
  return {text, std::to_chars(text, std::end(text), real, std::chars_format::general).ptr};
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
      const std::string_view row = input;
      for (size_t i = 0; i < width; ++i) {
        if (!TakeValue(input)) return {"damaged"};
      }
      rows.emplace_back(row.substr(0, row.size() - input.size()));
    }
  }
  return rows;
}

std::vector<SqlValue> ValuesOf(std::string_view row) {
  std::vector<SqlValue> values;
  while (auto value = TakeValue(row)) values.push_back(*std::move(value));
  return values;
}

std::string RowText(const std::vector<SqlValue>& values) {
  std::ostringstream out;
  for (const SqlValue& value : values) {
    if (out.tellp() > 0) out << ", ";
    if (IsNull(value)) out << "NULL";
    if (const auto* number = std::get_if<int64_t>(&value)) out << *number;
    if (const auto* number = std::get_if<uint64_t>(&value)) out << *number << " unsigned";
    if (const auto* real = std::get_if<double>(&value)) out << RealText(*real);
    if (const auto* text = std::get_if<std::string>(&value)) out << Quote(*text);
  }
  return Concat('(', out.str(), ')');
}

}  // namespace tinykv::grading
