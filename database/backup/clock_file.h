// The file CLOCKS of a continuous backup lists the periods in which timestamps did not tell the
// date. So a date is refused there even after the cluster is lost. Most backups have no such file.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "clients/ctl/time_text.h"
#include "common/env/file_system.h"
#include "database/backup/catalog.h"

namespace tinykv::ctl::backup {

// Adds the periods of `timeline` to the file. Errors: those of the file system.
absl::Status SaveClockPeriods(FileSystem& disk, const std::string& folder,
                              const Timeline& timeline);

// Returns the timeline of a backup. If the file cannot be read, all its dates are in doubt.
Timeline TimelineOf(FileSystem& disk, const Catalog& catalog, int64_t date_ms);

}  // namespace tinykv::ctl::backup
