// WatchRemovals() lets a Monitor see whether files can be deleted. The engines and the snapshots
// delete their old files in the background, and go on after an error. The disk would then fill up.
#pragma once

#include <memory>

#include "common/base/monitor.h"
#include "common/env/file_system.h"

namespace tinykv {

// Returns a file system that forwards to `disk`. Both arguments must outlive the result.
std::unique_ptr<FileSystem> WatchRemovals(FileSystem& disk, Monitor& monitor);

}  // namespace tinykv
