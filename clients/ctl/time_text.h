// These functions convert the times of timestamps to text and back. The default zone is UTC.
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

// Period has the timestamps that a typed time stands for. Most texts name a whole second.
struct Period {
  uint64_t first = 0;
  uint64_t last = 0;
  bool lacks_zone = false;  // The text depends on a zone, but names none.
};

// Reads a time: "18:03" or "18:03:15" today, or yesterday if that is in the future; a date of RFC
// 3339; "90s" or "1h30m" ago; "now"; or a timestamp as a number. A time or a date may end with
// "+01:00", " UTC", " local" or " Europe/Berlin". `now` is a new timestamp.
// Errors: kInvalidArgument.
absl::StatusOr<Period> ParsePeriod(std::string_view text, uint64_t now);

// Does the same, and returns the last timestamp.
absl::StatusOr<uint64_t> ParseMoment(std::string_view text, uint64_t now);

}  // namespace tinykv::ctl
