// This file implements DBImpl::Checkpoint(), which creates a second database. Both databases share
// the same tables through hard links.
#include <utility>

#include "absl/status/status.h"
#include "common/base/status.h"
#include "lsm/db/db_impl.h"
#include "lsm/version/file_names.h"

namespace tinykv::lsm {
namespace {

// Removes the files of an interrupted checkpoint from `directory`, except for the lock.
absl::Status RemoveLeftovers(FileSystem& file_system, const std::string& directory) {
  TKV_ASSIGN_OR_RETURN(const auto names, file_system.List(directory));
  for (const std::string& name : names) {
    if (!ParseFileName(name)) {
      return FailedPrecondition(JoinPath(directory, name), ": does not belong to a checkpoint");
    }
  }
  for (const std::string& name : names) {
    const std::string path = JoinPath(directory, name);
    if (path == LockPath(directory)) continue;
    TKV_RETURN_IF_ERROR(file_system.Remove(path));
  }
  return absl::OkStatus();
}

// Creates a database in folder `to` with the tables of `state`, which are in folder `from`.
// Afterwards, everything except the name of `to` is durable.
absl::Status Build(FileSystem& file_system, const std::string& from, const std::string& to,
                   ManifestState state) {
  for (const auto& [number, added] : state.tables) {
    // A hard link is sufficient, because tables never change and were synced before the manifest
    // listed them.
    TKV_RETURN_IF_ERROR(file_system.Link(TablePath(from, number), TablePath(to, number)));
  }
  // All data is in tables, so no log is needed. Opening the checkpoint creates the log with the
  // number oldest_log_number. The source may use this number too, but in a different folder.
  const FileNumber manifest_number = state.next_file_number++;
  state.oldest_log_number = state.next_file_number;
  state.synced_log.reset();  // That log belongs to the source, and may have a higher number.
  Manifest manifest(file_system, to, std::move(state));
  return manifest.Rewrite(manifest_number);  // also syncs the folder
}

}  // namespace

absl::Status DBImpl::Checkpoint(const std::string& directory) {
  if (directory.empty() || directory.ends_with('/')) {
    return InvalidArgument("a checkpoint needs the name of a folder, not ", Quote(directory));
  }
  FileSystem& file_system = context_->file_system();
  TKV_ASSIGN_OR_RETURN(const bool exists, PathExists(file_system, directory));
  if (exists) return absl::AlreadyExistsError(Concat(directory, ": already exists"));
  TKV_RETURN_IF_ERROR(Flush());
  ManifestState state;
  std::shared_ptr<const ReadState> pinned;  // prevents the tables from being removed
  {
    // `state` and `pinned` list the same tables, because the manifest and the version change only
    // with this lock. Memtables are flushed in order, so the tables contain a prefix of the writes.
    MutexLock install(install_mutex_);
    if (manifest_ == nullptr) return FailedPrecondition("the database is closed");
    state = manifest_->state();
    pinned = read_state_.Load();
  }

  const std::string building = Concat(directory, ".tmp");
  TKV_RETURN_IF_ERROR(file_system.CreateDirectories(building));
  // The lock prevents a second call from using this folder. Lock() also fails if a database is
  // open there.
  TKV_ASSIGN_OR_RETURN(const auto lock, file_system.Lock(LockPath(building)));
  TKV_RETURN_IF_ERROR(RemoveLeftovers(file_system, building));
  absl::Status status = Build(file_system, context_->directory, building, std::move(state));
  if (status.ok()) status = file_system.Rename(building, directory);
  if (status.ok()) return file_system.SyncDirectory(DirectoryOf(directory));

  // Remove as many files as possible. The next call for this folder removes the remaining ones.
  RemoveLeftovers(file_system, building).IgnoreError();
  file_system.Remove(LockPath(building)).IgnoreError();
  file_system.RemoveDirectory(building).IgnoreError();
  return status;
}

}  // namespace tinykv::lsm
