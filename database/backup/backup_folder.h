// BackupFolder writes the files of a backup.
//
// Invariants:
//   1. A table is synced before the manifest names it.
//   2. The manifest gets its name last, so a folder with this name has a complete backup.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/file_system.h"
#include "database/backup/chain.h"

namespace tinykv::ctl::backup {

class BackupFolder {
 public:
  // `disk` must outlive this object.
  BackupFolder(FileSystem& disk, std::string folder) : disk_(disk), backup_{std::move(folder)} {}

  // Changes nothing. Errors: kFailedPrecondition unless the folder is missing, is empty, or has an
  // unfinished backup.
  absl::Status CheckUsable() const;

  // Creates and locks the folder. Returns the manifest of the unfinished backup in it, if any, with
  // the chunks that are intact. Errors: those of CheckUsable(), also if the folder is locked.
  absl::StatusOr<std::optional<Manifest>> Open();

  // Begins a backup with the head and the chunks of `manifest`, and removes all other tables.
  absl::Status Begin(Manifest manifest);
  // Appends a chunk. REQUIRES: `batch` is one of InBatches().
  absl::Status Add(const Records& batch);
  // Completes the backup, and makes it durable.
  absl::StatusOr<Manifest> Finish();

 private:
  std::string PathOf(std::string_view name) const { return JoinPath(backup_.folder, name); }
  absl::Status AppendLine(const std::string& line);

  FileSystem& disk_;
  Backup backup_;
  std::unique_ptr<FileLock> lock_;
  std::unique_ptr<WritableFile> progress_;
  uint64_t progress_bytes_ = 0;
  ManifestLines lines_;
};

}  // namespace tinykv::ctl::backup
