// Follow() keeps a continuous backup up to date; see docs/operate/continuous-backup.md.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "common/client/client_options.h"
#include "common/env/file_system.h"
#include "database/backup/full_backups.h"

namespace tinykv::ctl::backup {

struct FollowRequest {
  std::string folder = {};
  std::optional<std::chrono::seconds> keep = std::nullopt;  // by default, that of the folder
  bool may_shorten_keep = false;
  std::chrono::seconds full_interval = Retention().full_interval;
  bool may_lack_raw_changes = false;
  bool has_raw_records = true;                  // whether the full backups get the raw keys
  Duration interval = std::chrono::seconds(2);  // between the beginnings of two segments
  // The cluster keeps the versions that a stopped backup needs for this long.
  std::chrono::seconds hold = std::chrono::days(1);
  // This function gets sentences for the user, on several threads at a time.
  NoteSink on_note = nullptr;
};

// Begins a continuous backup, or continues the one in the folder. Outlasts outages and disk errors,
// so it returns only if waiting cannot help. `options` must have a clock.
// Errors: kFailedPrecondition if the folder has other content, is in use, vanishes or belongs to
// another cluster, or if the request lacks a consent; those of the cluster and of the disk at the
// start.
absl::Status Follow(FileSystem& disk, const ClientOptions& options, const FollowRequest& request);

}  // namespace tinykv::ctl::backup
