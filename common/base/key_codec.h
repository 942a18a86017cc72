// These functions encode keys so that the encoded bytes have the same order as the keys. This also
// works for keys that consist of several parts.
//
// EncodeBytes() splits the bytes into groups of eight, fills the last group with zeros, and ends
// each group with a marker: ff if another group follows, otherwise ff minus the number of added
// zeros. Bytes that fill their last group get one more, which is empty. So no encoded key is the
// beginning of another one, and whatever follows it does not change the order. TiDB and TiKV use
// the same encoding.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace tinykv {

std::string EncodeBytes(std::string_view bytes);
// Appends the same bytes to `out`.
void PutEncodedBytes(std::string* out, std::string_view bytes);

// The Get functions remove an encoded value from the beginning of `input`. They return false if
// `input` begins with something else. `input` is then unspecified.
[[nodiscard]] bool GetEncodedBytes(std::string_view* input, std::string* bytes);

// Appends 8 bytes, the most significant one first. The encoded numbers have the same order as the
// numbers.
void PutOrdered64(std::string* out, uint64_t value);
[[nodiscard]] bool GetOrdered64(std::string_view* input, uint64_t* value);

// Appends 8 bytes. The encoded numbers have the reverse order, so the largest number comes first.
inline void PutDescending64(std::string* out, uint64_t value) { PutOrdered64(out, ~value); }
[[nodiscard]] inline bool GetDescending64(std::string_view* input, uint64_t* value) {
  const bool found = GetOrdered64(input, value);
  *value = ~*value;
  return found;
}

}  // namespace tinykv
