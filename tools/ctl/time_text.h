// These functions convert the times of timestamps to text and back. All times are UTC.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace tinykv::ctl {

// Returns the date and the time of a timestamp, like "2026-12-23 18:03:15.123 UTC".
std::string DateText(uint64_t timestamp);

// Returns only the time, like "18:03:15.123".
std::string TimeOfDay(uint64_t timestamp);

// Returns the last timestamp of the moment that `text` describes: "18:03:15" today, or yesterday if
// that is in the future; "90s", "5m" or "2h" ago; a date of RFC 3339; or a timestamp as a number.
// `now` is a new timestamp. Errors: kInvalidArgument.
absl::StatusOr<uint64_t> ParseMoment(std::string_view text, uint64_t now);

}  // namespace tinykv::ctl
