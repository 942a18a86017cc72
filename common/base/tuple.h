// These functions make keys that sort like tuples. They are the same keys as those of pack() in
// Python; docs/formats/tuple-keys.md has the format.
//
//   TKV_ASSIGN_OR_RETURN(const std::string key, tuples::Pack({"booking", 7, "ann"}));
//   TKV_ASSIGN_OR_RETURN(const std::vector<tuples::Part> parts, tuples::Unpack(key));
//   const std::optional<int> room = parts[1].AsInt<int>();
#pragma once

#include <array>
#include <charconv>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace tinykv::tuples {

using Uuid = std::array<uint8_t, 16>;
using Time = std::chrono::sys_time<std::chrono::microseconds>;

// Tuples within a key may be nested this deep.
inline constexpr int kDepthMax = 64;

// Part is one element of a tuple. Thread-safety: compatible.
class Part {
 public:
  // Parts of different types sort in this order. The numbers are stored.
  enum class Type { kNone = 1, kBool, kInt, kFloat, kBytes, kText, kUuid, kTime, kNested };

  // NOLINTBEGIN(google-explicit-constructor): a list of values is a tuple.
  Part(std::nullopt_t /*none*/) : Part(Type::kNone, "") {}
  Part(std::same_as<bool> auto flag) : Part(Type::kBool, std::string(1, flag ? '\1' : '\0')) {}
  template <std::integral T>
    requires(!std::same_as<T, bool>)
  Part(T number) : Part(Decimal(std::to_string(number))) {}
  Part(std::floating_point auto number) : Part(Float(number)) {}
  Part(const std::convertible_to<std::string_view> auto& text) : Part(String(Type::kText, text)) {}
  Part(const Uuid& uuid) : Part(Type::kUuid, std::string(uuid.begin(), uuid.end())) {}
  Part(Time time);
  // NOLINTEND(google-explicit-constructor)

  // A string is text in UTF-8. Use this function for other bytes.
  static Part Bytes(std::string_view bytes) { return String(Type::kBytes, bytes); }
  // Returns an integer that may need more than 64 bits, such as Decimal("-12").
  static Part Decimal(std::string_view digits);
  static Part Nested(const std::vector<Part>& parts);

  Type type() const { return static_cast<Type>(packed_.front()); }

  // These return nullopt if the part has another type. AsInt() also does if `T` is too small.
  // REQUIRES: Unpack() has returned the part, or Pack() accepts it.
  std::optional<bool> AsBool() const;
  template <std::integral T = int64_t>
  std::optional<T> AsInt() const {
    const std::string digits = AsDecimal().value_or("");
    T number = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return read.ec == std::errc() ? std::optional(number) : std::nullopt;
  }
  std::optional<std::string> AsDecimal() const;
  std::optional<double> AsFloat() const;
  std::optional<std::string> AsBytes() const { return AsString(Type::kBytes); }
  std::optional<std::string> AsText() const { return AsString(Type::kText); }
  std::optional<Uuid> AsUuid() const;
  std::optional<Time> AsTime() const;
  std::optional<std::vector<Part>> AsNested() const;

  bool operator==(const Part&) const = default;

 private:
  friend absl::StatusOr<std::string> Pack(const std::vector<Part>& parts);
  friend absl::StatusOr<std::vector<Part>> Unpack(std::string_view key);

  Part(Type type, std::string_view body) : packed_(1, static_cast<char>(type)) { packed_ += body; }
  static Part Float(double number);
  static Part String(Type type, std::string_view bytes);
  std::optional<std::string> AsString(Type wanted) const;
  std::string_view body() const { return std::string_view(packed_).substr(1); }

  std::string packed_;  // Pack() checks it.
};

// Returns the key of a tuple. It is a prefix of exactly those keys that begin with these parts.
// Errors: kInvalidArgument for NaN, text that is not UTF-8, a time outside the years 1 to 9999, an
// integer of more than 127 bytes, or nesting beyond kDepthMax.
absl::StatusOr<std::string> Pack(const std::vector<Part>& parts);

// Returns a prefix in which the last part is only the beginning of a text or of bytes.
// Errors: those of Pack(); kInvalidArgument if the last part has another type.
absl::StatusOr<std::string> PackPrefix(const std::vector<Part>& parts);

// Returns the first key after all that begin with `prefix`, as the end of a scan. Returns "", which
// means no end, if there is no such key.
std::string EndOfPrefix(std::string_view prefix);

// Returns the parts of a key. Errors: kInvalidArgument unless Pack() makes exactly this key.
absl::StatusOr<std::vector<Part>> Unpack(std::string_view key);

}  // namespace tinykv::tuples
