// Follow() keeps a continuous backup up to date. docs/operate/undo.md describes what it promises.
#pragma once

#include <chrono>
#include <string>

#include "absl/status/status.h"
#include "common/client/client_options.h"
#include "common/env/file_system.h"
#include "database/backup/full_backups.h"

namespace tinykv::ctl::backup {

struct FollowRequest {
  std::string folder = {};
  Retention retention = {};
  Duration interval = std::chrono::seconds(2);  // between the beginnings of two segments
  // The cluster keeps the versions that a stopped backup needs for this long.
  std::chrono::seconds hold = std::chrono::days(1);
  // This function gets sentences for the user, on several threads at a time.
  NoteSink on_note = nullptr;
};

// Begins a continuous backup, or continues the one in the folder. Outlasts outages and disk errors,
// so it returns only if waiting cannot help. `options` must have a clock.
// Errors: kFailedPrecondition if the folder has other content, is in use, vanishes or belongs to
// another cluster; those of the cluster and of the disk at the start.
absl::Status Follow(FileSystem& disk, const ClientOptions& options, const FollowRequest& request);

}  // namespace tinykv::ctl::backup
