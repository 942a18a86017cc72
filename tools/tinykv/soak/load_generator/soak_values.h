// These functions make the keys and values of a soak test. A value contains the number of its
// write, and the key and this number determine all its bytes. Therefore, every changed byte is
// noticed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace tinykv::soak {

inline constexpr std::string_view kKeyPrefix = "soak-";

// Returns the text of a key. The texts sort like the numbers.
std::string KeyOf(uint32_t key);

// Returns the number of a key, or nullopt if `text` does not come from KeyOf().
std::optional<uint32_t> ParseKey(std::string_view text);

// Returns a value of 100 to `bytes_max` bytes, which cannot be compressed. Small values are more
// frequent.
// REQUIRES: bytes_max >= 100.
std::string ValueOf(uint32_t key, uint64_t sequence, uint32_t bytes_max);

// Returns the sequence number of the write that made `value`.
// Errors: kDataLoss, with a description of what is wrong.
absl::StatusOr<uint64_t> ParseValue(uint32_t key, std::string_view value, uint32_t bytes_max);

}  // namespace tinykv::soak
