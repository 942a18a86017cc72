// TupleText() shows a tuple key to people, as in \("acme", "doc", 7). No other key has such a text,
// because \( is not among the escapes of bytes. docs/formats/tuple-keys.md has the rules.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/strings.h"

namespace tinykv {

struct TupleTextOptions {
  // "…" replaces the middle of a longer text.
  size_t characters_max = SIZE_MAX;
  // This function escapes the parts that are text. With `characters_max`, it must return ASCII.
  std::string (*escape)(std::string_view) = &Escape;
};

// Returns nullopt if `key` is no tuple, or has only the bytes 0 to 2, as binary numbers often do.
std::optional<std::string> TupleText(std::string_view key, const TupleTextOptions& options = {});

}  // namespace tinykv
