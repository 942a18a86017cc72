#include "clients/ctl/time_text.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <ctime>
#include <iomanip>
#include <optional>
#include <sstream>

#include "absl/time/time.h"
#include "common/base/status.h"
#include "common/config/config.h"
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

// Removes the name of a zone from the end of `text`, such as UTC, local or Europe/Berlin.
std::optional<absl::TimeZone> TakeZone(std::string& text) {
  const size_t space = text.rfind(' ');
  const std::string name = space == std::string::npos ? "" : text.substr(space + 1);
  absl::TimeZone zone = name == "local" ? absl::LocalTimeZone() : absl::UTCTimeZone();
  const bool is_place = name.find('/') != std::string::npos && absl::LoadTimeZone(name, &zone);
  if (!is_place && name != "local" && name != "UTC" && name != "utc") return std::nullopt;
  text.resize(space);
  return zone;
}

// Returns the milliseconds since 1970 of a date like 2026-12-27T15:25:00Z. Sets `has_offset` if
// the text ends with one.
std::optional<uint64_t> ParseDate(std::string text, absl::TimeZone zone, bool& has_offset) {
  if (text.size() > 10 && text[10] == ' ') text[10] = 'T';
  for (const std::string_view time_of_day : {"T%H:%M:%E*S", "T%H:%M", ""}) {
    for (const std::string_view offset : {"", " %Ez"}) {
      absl::Time time;
      if (!absl::ParseTime(Concat("%E4Y-%m-%d", time_of_day, offset), text, zone, &time, nullptr) ||
          time < absl::UnixEpoch() || time == absl::InfiniteFuture()) {
        continue;
      }
      has_offset = !offset.empty();
      return absl::ToUnixMillis(time);
    }
  }
  return std::nullopt;
}

// Does the same for the last time before `now_ms` at which the clock has shown a text like 18:03.
std::optional<uint64_t> ParseTimeOfDay(const std::string& text, absl::TimeZone zone,
                                       uint64_t now_ms, bool& has_offset) {
  if (text.size() < sizeof("8:03") - 1) return std::nullopt;
  // In its zone, the date may be another one than in UTC.
  for (const uint64_t day_ms : {now_ms + kDayMs, now_ms, now_ms - kDayMs, now_ms - 2 * kDayMs}) {
    const std::string day = DateText(day_ms << kLogicalBits).substr(0, sizeof("2026-12-27"));
    const auto time = ParseDate(day + text, zone, has_offset);
    if (!time || *time <= now_ms) return time;
  }
  return std::nullopt;
}

}  // namespace

std::string DateText(uint64_t timestamp) { return Format(timestamp, "%F %T") + " UTC"; }

std::string TimeOfDay(uint64_t timestamp) { return Format(timestamp, "%T"); }

absl::StatusOr<Period> ParsePeriod(std::string_view text, uint64_t now) {
  const uint64_t now_ms = MillisecondsOf(now);
  const auto period_of = [now](uint64_t first_ms, uint64_t length_ms, bool lacks_zone) {
    return Period{std::min(first_ms << kLogicalBits, now),
                  std::min(((first_ms + length_ms) << kLogicalBits) - 1, now), lacks_zone};
  };
  uint64_t timestamp = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), timestamp);
  if (error == std::errc() && rest == text.data() + text.size() && timestamp <= now) {
    // Since 2001, a Unix time has ten or more digits, and a timestamp has eighteen.
    constexpr uint64_t kYear2001 = 1'000'000'000;
    constexpr uint64_t kTimestampOf2001 = (1000 * kYear2001) << kLogicalBits;
    if (timestamp >= kYear2001 && timestamp < kTimestampOf2001 && now >= kTimestampOf2001) {
      return InvalidArgument(Quote(text), " would be ", DateText(timestamp),
                             "; write 18:03, or 5m for five minutes ago, or a timestamp of TinyKV, "
                             "and not a Unix time");
    }
    return Period{timestamp, timestamp};
  }
  if (const auto age = ParseDuration(text == "now" ? "0" : text); age.ok()) {
    const uint64_t age_ms = *age / std::chrono::milliseconds(1);
    if (age_ms <= now_ms) return period_of(now_ms - age_ms, 1, false);
  }
  std::string time(text);
  const std::optional<absl::TimeZone> named = TakeZone(time);
  const absl::TimeZone zone = named.value_or(absl::UTCTimeZone());
  bool has_offset = false;
  std::optional<uint64_t> date = ParseDate(time, zone, has_offset);
  if (!date) date = ParseTimeOfDay(time, zone, now_ms, has_offset);
  const uint64_t length_ms = time.find('.') == std::string::npos ? 1000 : 1;
  if (date && *date + length_ms <= now_ms + 1000) {
    return period_of(*date, length_ms, !named && !has_offset);
  }
  return InvalidArgument(Quote(text),
                         " is no time in the past, or has an unknown format; write 18:03:15 or "
                         "2026-12-27T18:03:15Z, or 5m for five "
                         "minutes ago, or a timestamp");
}

absl::StatusOr<uint64_t> ParseMoment(std::string_view text, uint64_t now) {
  TKV_ASSIGN_OR_RETURN(const Period period, ParsePeriod(text, now));
  return period.last;
}

}  // namespace tinykv::ctl
