// ClaimDataDirectory() protects data directories: a server must not misread or damage the data of
// another stage or version, or write into an unrelated directory (a mistyped --data).
//
// A data directory contains the files of a stage and a file IDENTITY with three lines:
//
//   tinykv data directory
//   format 1
//   stage 1
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/env/file_system.h"

namespace tinykv {

// A new directory has format 1. It gets a higher one with the format level of its cluster.
inline constexpr int kDataFormatMax = 4;

// Locks the directory `path` for a server of `stage`. Creates the directory if it is missing. If it
// is empty, writes the file IDENTITY; otherwise, checks that file. No other server can use the
// directory until the result is destroyed.
//
// Errors: kFailedPrecondition if the directory has data of another stage or version, or unrelated
// files; kDataLoss if its identity cannot be read; kUnavailable if another server has locked it;
// errors of the file system. The message is one line that names the directory, the problem and the
// solution. An error leaves all existing files unchanged.
absl::StatusOr<std::unique_ptr<FileLock>> ClaimDataDirectory(FileSystem& file_system,
                                                             const std::string& path, int stage);

// Makes older programs refuse the claimed directory `path`. Never lowers its format.
absl::Status RaiseDataFormat(FileSystem& file_system, const std::string& path, int format);

}  // namespace tinykv
