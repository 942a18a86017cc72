#include "common/base/tuple.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "common/base/status.h"

namespace tinykv::tuples {
namespace {

using Type = Part::Type;

constexpr uint64_t kSignBit = uint64_t{1} << 63;
constexpr size_t kIntZero = 0x80;  // The first byte of an integer is this plus its size.
constexpr std::string_view kStringEnd("\0\1", 2);
constexpr std::chrono::seconds kYear1(-62'135'596'800);
constexpr std::chrono::seconds kYear10000(253'402'300'800);

uint8_t ByteOf(char byte) { return static_cast<uint8_t>(byte); }

std::string Flipped(std::string_view bytes) {
  std::string flipped(bytes);
  for (char& byte : flipped) byte = static_cast<char>(~byte);
  return flipped;
}

std::string BytesOfWord(uint64_t word) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(word >> shift);
  return bytes;
}

uint64_t WordAt(std::string_view bytes) {
  uint64_t word = 0;
  for (const char byte : bytes.substr(0, 8)) word = word << 8 | ByteOf(byte);
  return word;
}

double FloatAt(std::string_view bytes) {
  const uint64_t word = WordAt(bytes);
  const uint64_t bits = word >= kSignBit ? word ^ kSignBit : ~word;
  double number = 0;
  std::memcpy(&number, &bits, sizeof(number));
  return number;
}

std::chrono::microseconds MicrosecondsAt(std::string_view bytes) {
  return std::chrono::microseconds(static_cast<int64_t>(WordAt(bytes) ^ kSignBit));
}

// Removes one character from `rest`, which is not empty. Returns false unless it is valid UTF-8.
bool SkipCharacter(std::string_view& rest) {
  constexpr std::array<uint32_t, 5> kSmallestOfSize = {0, 0, 0x80, 0x800, 0x10000};
  const uint8_t first = ByteOf(rest[0]);
  const size_t size = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  if (rest.size() < size || (first & 0xc0) == 0x80) return false;
  uint32_t code = first & (0xffU >> size);
  for (const char byte : rest.substr(1, size - 1)) {
    if ((ByteOf(byte) & 0xc0) != 0x80) return false;
    code = code << 6 | (ByteOf(byte) & 0x3fU);
  }
  rest.remove_prefix(size);
  return code >= kSmallestOfSize[size] && code <= 0x10ffff && (code < 0xd800 || code > 0xdfff);
}

// The other Skip functions also return false if `rest` does not begin with what Pack() would write.
bool SkipBytes(std::string_view& rest, size_t size) {
  if (rest.size() < size) return false;
  rest.remove_prefix(size);
  return true;
}

bool SkipString(std::string_view& rest, bool is_text) {
  while (rest.size() >= kStringEnd.size()) {
    if (rest.starts_with(kStringEnd)) return SkipBytes(rest, kStringEnd.size());
    const bool is_valid = rest[0] == '\0' ? rest[1] == '\xff' && SkipBytes(rest, 2)
                          : is_text       ? SkipCharacter(rest)
                                          : SkipBytes(rest, 1);
    if (!is_valid) return false;
  }
  return false;
}

bool SkipInt(std::string_view& rest) {
  if (rest.empty()) return false;
  const bool is_negative = ByteOf(rest[0]) < kIntZero;
  const char zero = is_negative ? '\xff' : '\0';
  const size_t size = ByteOf(static_cast<char>(rest[0] ^ zero)) - kIntZero;
  if (size == 0) return !is_negative && SkipBytes(rest, 1);
  return rest.size() > 1 && rest[1] != zero && SkipBytes(rest, 1 + size);
}

bool SkipPart(std::string_view& rest, int depth = 0) {
  if (rest.empty()) return false;
  const auto type = static_cast<Type>(rest[0]);
  rest.remove_prefix(1);
  switch (type) {
    case Type::kNone:
      return true;
    case Type::kBool:
      return !rest.empty() && ByteOf(rest[0]) <= 1 && SkipBytes(rest, 1);
    case Type::kInt:
      return SkipInt(rest);
    case Type::kFloat:  // -0.0 is stored as 0.0.
      return !std::isnan(FloatAt(rest)) && WordAt(rest) != ~kSignBit && SkipBytes(rest, 8);
    case Type::kBytes:
    case Type::kText:
      return SkipString(rest, type == Type::kText);
    case Type::kUuid:
      return SkipBytes(rest, sizeof(Uuid));
    case Type::kTime:
      return MicrosecondsAt(rest) >= kYear1 && MicrosecondsAt(rest) < kYear10000 &&
             SkipBytes(rest, 8);
    case Type::kNested:
      if (depth == kDepthMax) return false;
      while (!rest.starts_with('\0')) {
        if (!SkipPart(rest, depth + 1)) return false;
      }
      return SkipBytes(rest, 1);
  }
  return false;
}

}  // namespace

Part::Part(Time time)
    : Part(Type::kTime,
           BytesOfWord(static_cast<uint64_t>(time.time_since_epoch().count()) ^ kSignBit)) {}

Part Part::Decimal(std::string_view digits) {
  const auto invalid = [] { return Part(Type::kInt, "\x7f"); };  // Pack() refuses "minus zero".
  const bool has_minus = digits.starts_with('-');
  if (has_minus) digits.remove_prefix(1);
  if (digits.empty() || digits.find_first_not_of("0123456789") != digits.npos) return invalid();
  std::string bytes;  // the lowest one first
  for (const char digit : digits) {
    int carry = digit - '0';
    for (char& byte : bytes) {
      carry += ByteOf(byte) * 10;
      byte = static_cast<char>(carry);
      carry >>= 8;
    }
    if (carry != 0) bytes += static_cast<char>(carry);
    if (bytes.size() >= kIntZero) return invalid();
  }
  const bool is_negative = has_minus && !bytes.empty();
  bytes += static_cast<char>(kIntZero + bytes.size());
  std::reverse(bytes.begin(), bytes.end());
  return Part(Type::kInt, is_negative ? Flipped(bytes) : bytes);
}

Part Part::Nested(const std::vector<Part>& parts) {
  std::string body;
  for (const Part& part : parts) body += part.packed_;
  return Part(Type::kNested, body + '\0');
}

std::optional<bool> Part::AsBool() const {
  if (type() != Type::kBool) return std::nullopt;
  return body()[0] != '\0';
}

std::optional<std::string> Part::AsDecimal() const {
  if (type() != Type::kInt) return std::nullopt;
  const bool is_negative = ByteOf(body()[0]) < kIntZero;
  const std::string bytes = is_negative ? Flipped(body().substr(1)) : std::string(body().substr(1));
  std::string digits = "0";  // the lowest one first
  for (const char byte : bytes) {
    int carry = ByteOf(byte);
    for (size_t place = 0; place < digits.size() || carry != 0; ++place) {
      if (place == digits.size()) digits += '0';
      carry += (digits[place] - '0') * 256;
      digits[place] = static_cast<char>('0' + carry % 10);
      carry /= 10;
    }
  }
  if (is_negative) digits += '-';
  return std::string(digits.rbegin(), digits.rend());
}

std::optional<double> Part::AsFloat() const {
  if (type() != Type::kFloat) return std::nullopt;
  return FloatAt(body());
}

std::optional<Uuid> Part::AsUuid() const {
  if (type() != Type::kUuid) return std::nullopt;
  Uuid uuid = {};
  std::memcpy(uuid.data(), body().data(), uuid.size());
  return uuid;
}

std::optional<Time> Part::AsTime() const {
  if (type() != Type::kTime) return std::nullopt;
  return Time(MicrosecondsAt(body()));
}

std::optional<std::vector<Part>> Part::AsNested() const {
  if (type() != Type::kNested) return std::nullopt;
  return *Unpack(body().substr(0, body().size() - 1));
}

Part Part::Float(double number) {
  uint64_t bits = 0;
  std::memcpy(&bits, &number, sizeof(bits));
  return Part(Type::kFloat, BytesOfWord(number < 0 ? ~bits : bits | kSignBit));
}

Part Part::String(Type type, std::string_view bytes) {
  std::string body;
  for (const char byte : bytes) {
    body += byte;
    if (byte == '\0') body += '\xff';
  }
  return Part(type, body.append(kStringEnd));
}

std::optional<std::string> Part::AsString(Type wanted) const {
  if (type() != wanted) return std::nullopt;
  const std::string_view stored = body().substr(0, body().size() - kStringEnd.size());
  std::string bytes;
  for (size_t i = 0; i < stored.size(); i += stored[i] == '\0' ? 2 : 1) bytes += stored[i];
  return bytes;
}

absl::StatusOr<std::string> Pack(const std::vector<Part>& parts) {
  std::string key;
  for (const Part& part : parts) {
    if (std::string_view rest = part.packed_; !SkipPart(rest)) {
      return InvalidArgument("part ", &part - parts.data() + 1,
                             " of the tuple cannot be in a key: it has NaN, text that is not "
                             "UTF-8, an invalid integer or time, or too deep a nesting");
    }
    key += part.packed_;
  }
  return key;
}

absl::StatusOr<std::string> PackPrefix(const std::vector<Part>& parts) {
  if (parts.empty() ||
      (parts.back().type() != Type::kText && parts.back().type() != Type::kBytes)) {
    return InvalidArgument("the last part of a prefix must be text or bytes");
  }
  TKV_ASSIGN_OR_RETURN(const std::string key, Pack(parts));
  return key.substr(0, key.size() - kStringEnd.size());
}

std::string EndOfPrefix(std::string_view prefix) {
  std::string end(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
  if (!end.empty()) end.back() = static_cast<char>(ByteOf(end.back()) + 1);
  return end;
}

absl::StatusOr<std::vector<Part>> Unpack(std::string_view key) {
  std::vector<Part> parts;
  for (std::string_view rest = key; !rest.empty();) {
    const std::string_view start = rest;
    // The message cannot use Quote(), which calls this function.
    if (!SkipPart(rest)) {
      return InvalidArgument("the key is no tuple: no valid part begins at byte ",
                             key.size() - start.size());
    }
    parts.push_back(
        Part(static_cast<Type>(start[0]), start.substr(1, start.size() - rest.size() - 1)));
  }
  return parts;
}

}  // namespace tinykv::tuples
