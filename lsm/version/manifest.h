// Manifest is the durable list of the tables that make up the database (docs/formats/manifest.md).
//
// A manifest file is a log of VersionEdits. The first edit is a snapshot of the whole state, and
// each later edit changes this state. The file CURRENT contains the name of the current manifest. A
// flush or a compaction takes effect when its edit becomes durable. The files that an edit adds are
// durable before it is appended. The files that it replaces are removed afterwards.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/file_system.h"
#include "lsm/log/log_writer.h"
#include "lsm/version/version_edit.h"

namespace tinykv::lsm {

// ManifestState is the result of applying all edits of a manifest.
struct ManifestState {
  std::vector<std::string> column_families;
  FileNumber next_file_number = 1;
  FileNumber oldest_log_number = 0;
  SequenceNumber last_sequence = 0;
  std::optional<FileNumber> closed_log_number;  // nullopt if the database was not closed
  std::optional<SyncedLog> synced_log;
  std::map<FileNumber, AddedTable> tables;  // by table number

  // Applies `edit`.
  // Errors: kDataLoss if `edit` contradicts the state, which is unspecified afterwards.
  absl::Status Apply(const VersionEdit& edit);

  // Returns all fields except closed_log_number as one edit, with which a new manifest can start.
  VersionEdit Snapshot() const;
};

// Returns the state that the current manifest describes, or nullopt if there is no CURRENT. Changes
// nothing.
// Errors: kDataLoss, with the name of the file; kFailedPrecondition if the format version is
// unknown.
absl::StatusOr<std::optional<ManifestState>> ReadManifest(FileSystem& file_system,
                                                          const std::string& directory);

class Manifest {
 public:
  // `file_system` must outlive the manifest. The constructor writes nothing. Call Rewrite() first.
  Manifest(FileSystem& file_system, std::string directory, ManifestState state);

  // Starts file `number` with a snapshot of the state, makes it the current manifest, and removes
  // the previous file.
  // Errors: those of the file system. All later calls then return the same error, because it is
  // unknown which edits the next Open() will find.
  absl::Status Rewrite(FileNumber number);

  // Makes `edit` durable and applies it to the state.
  // REQUIRES: Rewrite() was called, and `edit` is consistent with the state.
  // Errors: same as Rewrite().
  absl::Status Append(const VersionEdit& edit);

  // Records that the database was closed and that log `closed_log_number` is finished. Then marks
  // the end of the file. No other method may be called afterwards.
  // Errors: same as Rewrite().
  absl::Status Close(FileNumber closed_log_number);

  // Returns the number of bytes of edits since the last Rewrite().
  uint64_t edit_bytes() const { return writer_->size() - snapshot_bytes_; }
  const ManifestState& state() const { return state_; }

 private:
  absl::Status WriteSnapshot(FileNumber number);

  FileSystem& file_system_;
  const std::string directory_;
  ManifestState state_;
  FileNumber number_ = 0;  // 0 before the first Rewrite()
  std::unique_ptr<WritableFile> file_;
  std::unique_ptr<LogWriter> writer_;
  uint64_t snapshot_bytes_ = 0;
  absl::Status poison_;  // the first error, which all later calls return
};

}  // namespace tinykv::lsm
