// A raw value that expires is stored with a header. Other values are stored as they are, unless
// they look like a header. docs/formats/store.md describes the bytes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace tinykv {

struct StoredValue {
  bool HasExpired(int64_t now_ms) const { return expires_ms != 0 && expires_ms <= now_ms; }

  std::string_view value = {};
  int64_t expires_ms = 0;  // since 1970; 0 means never
};

// Returns whether `bytes` begin with a header.
bool HasValueHeader(std::string_view bytes);

std::string EncodeValue(const StoredValue& stored);
// The result refers to `bytes`.
StoredValue DecodeValue(std::string_view bytes);

}  // namespace tinykv
