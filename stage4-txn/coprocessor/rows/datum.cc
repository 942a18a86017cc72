#include "stage4-txn/coprocessor/rows/datum.h"

#include <bit>
#include <cmath>
#include <utility>

#include "common/base/coding.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"

namespace tinykv::sql {
namespace {

enum Flag : uint8_t {
  kNull = 0,
  kOrderedBytes = 1,
  kBytes = 2,
  kOrderedInt = 3,
  kOrderedUint = 4,
  kReal = 5,
  kVarint = 8,
  kUvarint = 9,
};

constexpr uint64_t kSignBit = uint64_t{1} << 63;

void PutFlag(Flag flag, std::string& out) { out.push_back(static_cast<char>(flag)); }

// Small negative numbers need few bytes, too.
void PutSignedVarint(int64_t value, std::string& out) {
  const auto bits = static_cast<uint64_t>(value) << 1;
  PutVarint64(&out, value < 0 ? ~bits : bits);
}
bool GetSignedVarint(std::string_view& input, int64_t& value) {
  uint64_t bits = 0;
  if (!GetVarint64(&input, &bits)) return false;
  value = static_cast<int64_t>((bits >> 1) ^ (~(bits & 1) + 1));
  return true;
}

void PutInt(int64_t value, bool is_unsigned, std::string& out) {
  PutFlag(is_unsigned ? kUvarint : kVarint, out);
  if (is_unsigned) return PutVarint64(&out, static_cast<uint64_t>(value));
  PutSignedVarint(value, out);
}
void PutReal(double value, std::string& out) {
  PutFlag(kReal, out);
  PutOrdered64(&out, OrderedReal(value));
}
void PutText(std::string_view value, std::string& out) {
  PutFlag(kBytes, out);
  PutSignedVarint(static_cast<int64_t>(value.size()), out);
  out.append(value);
}

bool TakeValue(uint8_t flag, std::string_view& input, Value& value) {
  uint64_t bits = 0;
  int64_t number = 0;
  switch (flag) {
    case kNull:
      return true;
    case kOrderedBytes:
      return GetEncodedBytes(&input, &value.emplace<std::string>());
    case kBytes:
      if (!GetSignedVarint(input, number) || number < 0 || std::cmp_greater(number, input.size())) {
        return false;
      }
      value = std::string(input.substr(0, static_cast<size_t>(number)));
      input.remove_prefix(static_cast<size_t>(number));
      return true;
    case kOrderedInt:
      if (!GetOrdered64(&input, &bits)) return false;
      value = FromOrderedInt(bits);
      return true;
    case kOrderedUint:
      return GetOrdered64(&input, &value.emplace<uint64_t>());
    case kReal:
      if (!GetOrdered64(&input, &bits)) return false;
      value = FromOrderedReal(bits);
      return !std::isnan(std::get<double>(value));
    case kVarint:
      return GetSignedVarint(input, value.emplace<int64_t>());
    case kUvarint:
      return GetVarint64(&input, &value.emplace<uint64_t>());
    default:
      return false;
  }
}

}  // namespace

uint64_t OrderedInt(int64_t value) { return static_cast<uint64_t>(value) ^ kSignBit; }
int64_t FromOrderedInt(uint64_t bits) { return static_cast<int64_t>(bits ^ kSignBit); }

uint64_t OrderedReal(double value) {
  const auto bits = std::bit_cast<uint64_t>(value == 0 ? 0.0 : value);  // -0.0 is the same number
  return (bits & kSignBit) == 0 ? bits | kSignBit : ~bits;
}
double FromOrderedReal(uint64_t bits) {
  return std::bit_cast<double>((bits & kSignBit) == 0 ? ~bits : bits ^ kSignBit);
}

void AppendDatum(const Value& value, std::string& out) {
  if (const auto* number = std::get_if<int64_t>(&value)) return PutInt(*number, false, out);
  if (const auto* number = std::get_if<uint64_t>(&value)) {
    return PutInt(static_cast<int64_t>(*number), true, out);
  }
  if (const auto* real = std::get_if<double>(&value)) return PutReal(*real, out);
  if (const auto* text = std::get_if<std::string>(&value)) return PutText(*text, out);
  PutFlag(kNull, out);
}

void AppendDatum(const Column& column, size_t row, std::string& out) {
  if (column.is_null[row] != 0) return PutFlag(kNull, out);
  switch (column.type.kind) {
    case Kind::kInt:
      return PutInt(column.ints[row], column.type.is_unsigned, out);
    case Kind::kReal:
      return PutReal(column.reals[row], out);
    case Kind::kText:
      return PutText(column.texts[row], out);
  }
}

absl::StatusOr<Value> TakeDatum(std::string_view& input) {
  const std::string_view all = input;
  Value value;
  if (!input.empty()) {
    const auto flag = static_cast<uint8_t>(input.front());
    input.remove_prefix(1);
    if (TakeValue(flag, input, value)) return value;
  }
  return DataLoss("value ", Quote(all), " of a row is damaged");
}

}  // namespace tinykv::sql
