// This header has helpers for text.
//
// Debian builds Abseil with its own string_view, so absl::StrCat and similar functions do not
// accept std::string_view. Concat() and the functions that create errors in common/base/status.h
// accept it.
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>

namespace tinykv {

namespace internal {
inline void AppendPart(std::string* out, std::string_view part) { out->append(part); }
inline void AppendPart(std::string* out, char part) { out->push_back(part); }
template <typename T>
  requires(std::is_arithmetic_v<T>)
void AppendPart(std::string* out, T part) {
  out->append(std::to_string(part));
}
// Without this, a value of a protobuf enum would become a character.
template <typename T>
  requires(std::is_enum_v<T> && sizeof(T) > 1)
void AppendPart(std::string* out, T part) {
  out->append(std::to_string(static_cast<std::underlying_type_t<T>>(part)));
}
}  // namespace internal

// Concatenates strings, characters and numbers. Example: Concat("region ", id, " moved").
template <typename... Parts>
std::string Concat(const Parts&... parts) {
  std::string out;
  (internal::AppendPart(&out, parts), ...);
  return out;
}

// Returns a number with its noun, such as "1 key" or "2 keys".
template <typename Number>
std::string Counted(Number count, std::string_view noun) {
  return Concat(count, ' ', noun, count == 1 ? "" : "s");
}

// Returns arbitrary bytes as readable ASCII. Printable characters stay as they are, a backslash
// becomes "\\", and every other byte becomes "\xNN". Unescape() is the inverse.
std::string Escape(std::string_view bytes);

// Decodes the output of Escape(), and also \n, \r, \t, \0 and \". Returns false if `text` ends
// within an escape or contains an unknown one. `bytes` is then unspecified.
[[nodiscard]] bool Unescape(std::string_view text, std::string* bytes);

// Returns Escape(bytes) in double quotes, for messages about keys. It shows at most `bytes_max`
// bytes. For longer input, it adds "…" and the length.
std::string Quote(std::string_view bytes, size_t bytes_max = 64);

}  // namespace tinykv
