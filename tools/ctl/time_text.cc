#include "tools/ctl/time_text.h"

#include <algorithm>
#include <charconv>
#include <ctime>
#include <iomanip>
#include <optional>
#include <sstream>

#include "absl/time/time.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"

namespace tinykv::ctl {
namespace {

constexpr uint64_t kDayMs = 24 * 60 * 60 * 1000;

std::string Format(uint64_t timestamp, const char* format) {
  const uint64_t unix_ms = MillisecondsOf(timestamp);
  const auto seconds = static_cast<std::time_t>(unix_ms / 1000);
  std::tm date = {};
  gmtime_r(&seconds, &date);
  std::ostringstream text;
  text << std::put_time(&date, format) << '.' << std::setw(3) << std::setfill('0')
       << unix_ms % 1000;
  return text.str();
}

// Reads a number from the beginning of `text`, and removes it.
std::optional<uint64_t> TakeNumber(std::string_view& text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc()) return std::nullopt;
  text.remove_prefix(end - text.data());
  return number;
}

// Returns the milliseconds since midnight in a text like 18:03:15.
std::optional<uint64_t> ParseTimeOfDay(std::string_view text) {
  const auto hours = TakeNumber(text);
  if (!hours || *hours >= 24) return std::nullopt;
  uint64_t seconds = *hours;
  for (int i = 0; i < 2; ++i) {
    if (!text.starts_with(':')) return std::nullopt;
    text.remove_prefix(1);
    const auto part = TakeNumber(text);
    if (!part || *part >= 60) return std::nullopt;
    seconds = seconds * 60 + *part;
  }
  return text.empty() ? std::optional(seconds * 1000) : std::nullopt;
}

// Returns the milliseconds of a text like 90s.
std::optional<uint64_t> ParseAge(std::string_view text) {
  const auto number = TakeNumber(text);
  if (!number || *number > 1'000'000'000) return std::nullopt;
  if (text == "ms") return *number;
  if (text == "d") return *number * kDayMs;
  if (text == "s") return *number * 1000;
  if (text == "m") return *number * 60 * 1000;
  if (text == "h") return *number * 60 * 60 * 1000;
  return std::nullopt;
}

// Returns the last millisecond that a date like 2026-12-27T15:25:00Z stands for.
std::optional<uint64_t> ParseDate(std::string text) {
  if (text.ends_with(" UTC")) text.resize(text.size() - 4);
  if (text.size() > 10 && text[10] == ' ') text[10] = 'T';
  for (const char* format : {"%E4Y-%m-%dT%H:%M:%E*S%Ez", "%E4Y-%m-%dT%H:%M:%E*S",
                             "%E4Y-%m-%dT%H:%M%Ez", "%E4Y-%m-%dT%H:%M", "%E4Y-%m-%d"}) {
    absl::Time time;
    if (!absl::ParseTime(format, text, &time, nullptr) || time < absl::UnixEpoch()) continue;
    return static_cast<uint64_t>(absl::ToUnixMillis(time)) +
           (text.find('.') == std::string::npos ? 999 : 0);
  }
  return std::nullopt;
}

}  // namespace

std::string DateText(uint64_t timestamp) { return Format(timestamp, "%F %T") + " UTC"; }

std::string TimeOfDay(uint64_t timestamp) { return Format(timestamp, "%T"); }

absl::StatusOr<uint64_t> ParseMoment(std::string_view text, uint64_t now) {
  const uint64_t now_ms = MillisecondsOf(now);
  std::optional<uint64_t> unix_ms;
  if (const auto age = ParseAge(text); age && *age <= now_ms) {
    unix_ms = now_ms - *age;
  } else if (const auto time = ParseTimeOfDay(text)) {
    const uint64_t today = now_ms - now_ms % kDayMs;
    unix_ms = (today + *time > now_ms ? today - kDayMs : today) + *time + 999;
  } else if (const auto date = ParseDate(std::string(text)); date && *date <= now_ms + 999) {
    unix_ms = date;
  }
  if (unix_ms) return std::min(((*unix_ms + 1) << kLogicalBits) - 1, now);
  std::string_view rest = text;
  const auto timestamp = TakeNumber(rest);
  if (timestamp && rest.empty() && *timestamp <= now) return *timestamp;
  return InvalidArgument(
      Quote(text),
      " is no time in the past; write 18:03:15 or 2026-12-27T18:03:15Z, or 5m for five "
      "minutes ago, or a timestamp");
}

}  // namespace tinykv::ctl
