#include "clients/ctl/time_text.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/time/time.h"
#include "common/base/status.h"
#include "common/config/config.h"
#include "common/storage/clock_history.h"
#include "common/storage/timestamp.h"

namespace tinykv::ctl {
namespace {

int64_t UnixMillisOf(uint64_t timestamp) { return static_cast<int64_t>(MillisecondsOf(timestamp)); }

uint64_t FirstTimestampOf(int64_t unix_ms) {
  return static_cast<uint64_t>(std::max<int64_t>(unix_ms, 0)) << kLogicalBits;
}

std::string UtcText(const char* format, uint64_t timestamp) {
  return absl::FormatTime(format, absl::FromUnixMillis(UnixMillisOf(timestamp)),
                          absl::UTCTimeZone());
}

std::string LengthText(int64_t length_ms) {
  const int64_t seconds = length_ms / 1000;
  if (seconds < 120) return Concat(seconds, " s");
  const int64_t minutes = seconds / 60;
  if (minutes < 120) return Concat(minutes, " min");
  const int64_t hours = minutes / 60;
  return hours < 48 ? Concat(hours, " h ", minutes % 60, " min") : Concat(hours / 24, " days");
}

std::string ErrorText(const ClockPeriod& period) { return LengthText(period.error_ms() + 999); }

const ClockPeriod* FindClockPeriod(const Timeline& timeline, int64_t first_ms, int64_t last_ms) {
  for (const ClockPeriod& period : timeline.clocks.periods()) {
    if (period.first_ms() <= last_ms && first_ms <= period.last_ms()) return &period;
  }
  return nullptr;
}

// Returns the period that makes an age wrong by more than a person needs to type it, or null.
const ClockPeriod* FindClockPeriodOfAge(const Timeline& timeline, int64_t then_ms) {
  const int64_t now_ms = UnixMillisOf(timeline.now);
  for (const ClockPeriod& period : timeline.clocks.periods()) {
    if (period.error_ms() <= kUsualLeadMaxMs || period.last_ms() < then_ms) continue;
    const bool has_ended = timeline.is_of_backup || period.last_ms() < now_ms;
    const bool has_drifted = (now_ms - then_ms) / kFarLeadSlowness > kUsualLeadMaxMs;
    if (has_ended ? period.first_ms() <= then_ms
                  : then_ms < period.steady_since_ms() || has_drifted) {
      return &period;
    }
  }
  return nullptr;
}

absl::Status UnknownTimestamp(std::string_view text, int64_t unix_ms, const ClockPeriod& period,
                              const Timeline& timeline) {
  return InvalidArgument(
      "the timestamp of ", Quote(text), " is unknown, because timestamps and clocks have differed ",
      "by up to ", ErrorText(period), " (after a wrong clock here or in the cluster, or after an ",
      "election of the scheduler); name a timestamp instead, which this command shows for each ",
      "change: tinykv-ctl watch KEY ", timeline.is_of_backup ? "--backup FOLDER" : "--no-follow",
      " --after ", std::min(FirstTimestampOf(unix_ms - period.error_ms()), timeline.now));
}

// Returns the offset of this machine's zone in seconds, as the command `date` knows it. Abseil
// silently takes UTC for a zone without a file, such as TZ=CST-8.
std::optional<int64_t> MachineOffsetAt(absl::Time time) {
  const std::time_t seconds = absl::ToTimeT(time);
  std::tm fields = {};
  tzset();
  if (localtime_r(&seconds, &fields) == nullptr) return std::nullopt;
  return fields.tm_gmtoff;
}

// ClockReading is a date with a time, as a clock shows it.
struct ClockReading {
  absl::CivilSecond shown;
  absl::Duration fraction;
  std::optional<absl::TimeZone> zone;  // nullopt unless the text has an offset
};

// Reads a date like 2026-12-27T15:25:00Z.
std::optional<ClockReading> ParseReading(std::string text) {
  if (text.size() > 10 && text[10] == ' ') text[10] = 'T';
  const absl::TimeZone utc = absl::UTCTimeZone();
  for (const std::string_view time_of_day : {"T%H:%M:%E*S", "T%H:%M", ""}) {
    for (const std::string_view offset : {"", " %Ez"}) {
      absl::Time time;
      if (!absl::ParseTime(Concat("%E4Y-%m-%d", time_of_day, offset), text, &time, nullptr) ||
          time < absl::UnixEpoch() || time == absl::InfiniteFuture()) {
        continue;
      }
      const absl::TimeZone::CivilInfo civil = utc.At(time);
      return ClockReading{civil.cs, civil.subsecond,
                          offset.empty() ? std::nullopt : std::optional(utc)};
    }
  }
  return std::nullopt;
}

// Reads a date, or a time like 18:03. That means the last day on which `zone` has reached it.
std::optional<ClockReading> FindReading(const std::string& text, absl::TimeZone zone,
                                        absl::Time now) {
  if (auto date = ParseReading(text); date || text.size() < sizeof("8:03") - 1) return date;
  // In its zone, the date may be another one than in UTC.
  for (const int days : {1, 0, -1, -2}) {
    const absl::CivilDay day = absl::ToCivilDay(now, absl::UTCTimeZone()) + days;
    const auto reading = ParseReading(Concat(absl::FormatCivilTime(day), 'T', text));
    if (!reading) break;
    const absl::TimeZone::TimeInfo times = reading->zone.value_or(zone).At(reading->shown);
    if (std::min(times.pre, times.post) + reading->fraction <= now) return reading;
  }
  return std::nullopt;
}

// Removes the name of a zone from the end of `text`, such as UTC, local or Europe/Berlin.
std::optional<absl::TimeZone> TakeZone(std::string& text) {
  const size_t space = text.rfind(' ');
  const std::string name = space == std::string::npos ? "" : text.substr(space + 1);
  absl::TimeZone zone = name == "local" ? absl::LocalTimeZone() : absl::UTCTimeZone();
  const bool is_place = name.contains('/') && absl::LoadTimeZone(name, &zone);
  if (!is_place && name != "local" && name != "UTC" && name != "utc") return std::nullopt;
  text.resize(space);
  return zone;
}

absl::Status NoTimeInThePast(std::string_view text) {
  return InvalidArgument(Quote(text),
                         " is no time in the past, or has an unknown format; write 18:03:15 or "
                         "2026-12-27T18:03:15Z, or 5m for five minutes ago, or a timestamp");
}

// Returns the one moment that a date or a time of day names.
absl::StatusOr<absl::Time> ParseDate(std::string_view text, absl::Time now) {
  std::string rest(text);
  const std::optional<absl::TimeZone> named = TakeZone(rest);
  const absl::TimeZone assumed = named.value_or(absl::LocalTimeZone());
  const std::optional<ClockReading> reading = FindReading(rest, assumed, now);
  if (!reading) return NoTimeInThePast(text);
  const absl::TimeZone zone = reading->zone.value_or(assumed);
  const absl::TimeZone::TimeInfo times = zone.At(reading->shown);
  if (times.kind != absl::TimeZone::TimeInfo::UNIQUE) {
    const auto offset = [&](absl::Time time) { return absl::FormatTime("%Ez", time, zone); };
    const bool is_repeated = times.kind == absl::TimeZone::TimeInfo::REPEATED;
    return InvalidArgument("the clocks were changed, so they have ",
                           is_repeated ? "twice" : "never", " shown ", Quote(text), "; write ",
                           Quote(rest + offset(times.trans - absl::Seconds(1))), " or ",
                           Quote(rest + offset(times.trans)));
  }
  if (reading->zone) return times.pre + reading->fraction;
  const std::optional<int64_t> machine_offset = MachineOffsetAt(times.pre);
  if (!named && machine_offset != 0) {
    return InvalidArgument(Quote(text), " names no zone, and this machine does not use UTC; write ",
                           Quote(rest + " local"), " or ", Quote(rest + " UTC"));
  }
  if (text.ends_with(" local") && machine_offset != zone.At(times.pre).offset) {
    return InvalidArgument("the zone of this machine has no file in the time zone database; write ",
                           "the offset, such as ", Quote(rest + "+08:00"));
  }
  return times.pre + reading->fraction;
}

absl::StatusOr<Period> ParseTimestamp(std::string_view text, uint64_t now) {
  // Since 2001, a timestamp has eighteen digits.
  constexpr uint64_t kTimestampOf2001 = uint64_t{1'000'000'000'000} << kLogicalBits;
  uint64_t timestamp = now;
  if (text != "now" && (!absl::SimpleAtoi(std::string(text), &timestamp) || timestamp > now)) {
    return NoTimeInThePast(text);
  }
  if (timestamp != 0 && timestamp < kTimestampOf2001 && now >= kTimestampOf2001) {
    return InvalidArgument(Quote(text), " would be ", DateText(timestamp),
                           "; write 18:03, or 5m for five minutes ago, or a timestamp of TinyKV, "
                           "and not a Unix time");
  }
  if (text == "now") return Period{FirstTimestampOf(UnixMillisOf(now)), now};
  return Period{timestamp, timestamp};
}

}  // namespace

void Timeline::CompareClocks(int64_t since_ms) {
  const int64_t error_ms = std::abs(UnixMillisOf(now) - date_ms);
  if (error_ms <= kUsualLeadMaxMs) return;
  // The scheduler knows best when its own period has begun.
  const ClockPeriod* known = FindClockPeriod(*this, UnixMillisOf(now), UnixMillisOf(now));
  if (known != nullptr && error_ms <= known->error_ms() + kUsualLeadMaxMs &&
      known->first_ms() <= date_ms && date_ms <= known->last_ms()) {
    return;
  }
  ClockPeriod period;
  period.set_first_ms(std::min(since_ms, date_ms));
  period.set_last_ms(std::max(UnixMillisOf(now), date_ms));
  period.set_error_ms(error_ms);
  AddClockPeriod(clocks, period);
}

std::string DateText(uint64_t timestamp) { return UtcText("%Y-%m-%d %H:%M:%E3S UTC", timestamp); }

std::string TimeOfDay(uint64_t timestamp) { return UtcText("%H:%M:%E3S", timestamp); }

std::string DoubtAboutDate(uint64_t timestamp, const Timeline& timeline) {
  const int64_t unix_ms = UnixMillisOf(timestamp);
  const ClockPeriod* period = FindClockPeriod(timeline, unix_ms, unix_ms);
  return period == nullptr ? "" : Concat("this date may be wrong by ", ErrorText(*period));
}

std::string MomentText(uint64_t timestamp, const Timeline& timeline) {
  const absl::Time time = absl::FromUnixMillis(UnixMillisOf(timestamp));
  const absl::TimeZone zone = absl::LocalTimeZone();
  const std::string local =
      zone.At(time).offset == 0 ? "" : absl::FormatTime("%H:%M:%S %Z, ", time, zone);
  const int64_t age_ms = UnixMillisOf(std::max(timeline.now, timestamp)) - UnixMillisOf(timestamp);
  const std::string doubt = DoubtAboutDate(timestamp, timeline);
  return Concat(DateText(timestamp), " (", local, LengthText(age_ms), " ago",
                doubt.empty() ? "" : "; ", doubt, ")");
}

bool IsExactMoment(std::string_view text) {
  return text == "now" || std::ranges::all_of(text, absl::ascii_isdigit);
}

absl::StatusOr<Period> ParsePeriod(std::string_view text, const Timeline& timeline) {
  if (IsExactMoment(text)) return ParseTimestamp(text, timeline.now);
  const int64_t now_ms = UnixMillisOf(timeline.now);
  int64_t first_ms = 0;
  int64_t length_ms = 1;
  const ClockPeriod* doubt = nullptr;
  if (const absl::StatusOr<Duration> age = ParseDuration(text); age.ok()) {
    first_ms = timeline.is_of_backup ? timeline.date_ms : now_ms;
    first_ms -= *age / std::chrono::milliseconds(1);
    doubt = FindClockPeriodOfAge(timeline, first_ms);
  } else {
    // A time that this machine has just shown is today's, even if the cluster is a little behind.
    const int64_t present_ms = std::max(now_ms, timeline.date_ms);
    TKV_ASSIGN_OR_RETURN(const absl::Time date, ParseDate(text, absl::FromUnixMillis(present_ms)));
    first_ms = absl::ToUnixMillis(date);
    length_ms = text.contains('.') ? 1 : 1000;
    if (first_ms + length_ms > present_ms + 1000) return NoTimeInThePast(text);
    doubt = FindClockPeriod(timeline, first_ms, first_ms + length_ms - 1);
  }
  if (first_ms < 0) return NoTimeInThePast(text);
  if (doubt != nullptr) return UnknownTimestamp(text, first_ms, *doubt, timeline);
  return Period{std::min(FirstTimestampOf(first_ms), timeline.now),
                std::min(FirstTimestampOf(first_ms + length_ms) - 1, timeline.now)};
}

absl::StatusOr<uint64_t> ParseMoment(std::string_view text, const Timeline& timeline) {
  TKV_ASSIGN_OR_RETURN(const Period period, ParsePeriod(text, timeline));
  return period.last;
}

}  // namespace tinykv::ctl
