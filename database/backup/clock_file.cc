#include "database/backup/clock_file.h"

#include <algorithm>
#include <sstream>

#include "common/base/status.h"
#include "common/env/small_file.h"
#include "common/storage/clock_history.h"
#include "common/storage/timestamp.h"
#include "database/backup/manifest.h"

namespace tinykv::ctl::backup {
namespace {

constexpr char kClockFileName[] = "CLOCKS";

std::string ClockFileText(const schedulerpb::ClockHistory& clocks) {
  std::string text;
  for (const ClockPeriod& period : clocks.periods()) {
    text += Concat(period.first_ms(), ' ', period.last_ms(), ' ', period.error_ms(), '\n');
  }
  return Concat(text, "checksum ", ChecksumText(text), '\n');
}

schedulerpb::ClockHistory AllInDoubt(uint64_t until) {
  schedulerpb::ClockHistory clocks;
  ClockPeriod& all = *clocks.add_periods();
  all.set_last_ms(static_cast<int64_t>(MillisecondsOf(until)));
  all.set_error_ms(all.last_ms());
  return clocks;
}

// A damaged file may have had any period up to the timestamp `until`.
absl::StatusOr<schedulerpb::ClockHistory> ReadClockFile(FileSystem& disk, const std::string& path,
                                                        uint64_t until) {
  schedulerpb::ClockHistory clocks;
  TKV_ASSIGN_OR_RETURN(const bool exists, PathExists(disk, path));
  if (!exists) return clocks;
  TKV_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(disk, path));
  std::istringstream lines(text);
  for (int64_t first_ms = 0, last_ms = 0, error_ms = 0; lines >> first_ms >> last_ms >> error_ms;) {
    ClockPeriod& period = *clocks.add_periods();
    period.set_first_ms(first_ms);
    period.set_last_ms(last_ms);
    period.set_error_ms(error_ms);
  }
  return ClockFileText(clocks) == text ? clocks : AllInDoubt(until);
}

}  // namespace

absl::Status SaveClockPeriods(FileSystem& disk, const std::string& folder,
                              const Timeline& timeline) {
  if (timeline.clocks.periods().empty()) return absl::OkStatus();
  const std::string path = JoinPath(folder, kClockFileName);
  TKV_ASSIGN_OR_RETURN(schedulerpb::ClockHistory clocks, ReadClockFile(disk, path, timeline.now));
  const std::string old_text = ClockFileText(clocks);
  for (const ClockPeriod& period : timeline.clocks.periods()) AddClockPeriod(clocks, period);
  const std::string text = ClockFileText(clocks);
  return text == old_text ? absl::OkStatus() : WriteFileAtomically(disk, path, text);
}

Timeline TimelineOf(FileSystem& disk, const Catalog& catalog, int64_t date_ms) {
  const std::string path = JoinPath(catalog.folder, kClockFileName);
  Timeline timeline = {
      .now = std::max(static_cast<uint64_t>(date_ms + 1) << kLogicalBits, catalog.end()),
      .date_ms = date_ms,
      .clocks = ReadClockFile(disk, path, catalog.end()).value_or(AllInDoubt(catalog.end())),
      .is_of_backup = true};
  timeline.CompareClocks(/*since_ms=*/0);
  return timeline;
}

}  // namespace tinykv::ctl::backup
