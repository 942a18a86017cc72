// These functions convert the times of timestamps to text and back.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "proto/schedulerpb.pb.h"

namespace tinykv::ctl {

// Timeline relates the timestamps of a cluster or of a backup to dates.
struct Timeline {
  uint64_t now = 0;     // No timestamp is later.
  int64_t date_ms = 0;  // of this machine, since 1970
  schedulerpb::ClockHistory clocks = {};
  // This is set if `now` is no new timestamp, but comes from the date.
  bool is_of_backup = false;

  // If `now` and `date_ms` disagree, records that dates since `since_ms` are in doubt.
  void CompareClocks(int64_t since_ms);
};

// Returns the date and the time of a timestamp, like "2026-12-23 18:03:15.123 UTC".
std::string DateText(uint64_t timestamp);

// Returns only the time, like "18:03:15.123".
std::string TimeOfDay(uint64_t timestamp);

// Returns a clause that says how wrong the date of `timestamp` may be, or "" if it is right.
std::string DoubtAboutDate(uint64_t timestamp, const Timeline& timeline);

// Returns a text such as "2027-01-04 14:03:00.000 UTC (15:03:00 CET, 20 min ago)". Says so if the
// date may be wrong.
std::string MomentText(uint64_t timestamp, const Timeline& timeline);

// Period has the timestamps that a typed time stands for. Most texts name a whole second.
struct Period {
  uint64_t first = 0;
  uint64_t last = 0;
};

// Returns whether the meaning of `text` depends on no clock, because it is a timestamp or "now".
bool IsExactMoment(std::string_view text);

// Reads a time: "18:03" or "18:03:15" today, or yesterday if that is in the future; a date of RFC
// 3339; "90s" or "1h30m" ago; "now"; or a timestamp as a number. A time or a date may end with
// "+01:00", " UTC", " local" or " Europe/Berlin", and must do so unless this machine uses UTC.
// Errors: kInvalidArgument, also if the text may mean more than one moment.
absl::StatusOr<Period> ParsePeriod(std::string_view text, const Timeline& timeline);

// Does the same, and returns the last timestamp.
absl::StatusOr<uint64_t> ParseMoment(std::string_view text, const Timeline& timeline);

}  // namespace tinykv::ctl
