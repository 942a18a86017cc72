#include "lsm/db/recovery.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "lsm/db/flush_job.h"
#include "lsm/db/log_replay.h"
#include "lsm/log/log_reader.h"
#include "lsm/version/file_names.h"

namespace tinykv::lsm {
namespace {

absl::StatusOr<std::vector<FileName>> ListFiles(const Context& context) {
  TKV_ASSIGN_OR_RETURN(const auto names, context.file_system().List(context.directory));
  std::vector<FileName> files;
  for (const std::string& name : names) {
    if (const auto file = ParseFileName(name)) files.push_back(*file);
  }
  return files;
}

// Returns an error if the folder contains data although it has no CURRENT. The file was then lost,
// and creating an empty database would silently lose the data, too.
absl::Status CheckNothingIsHere(const Context& context, const std::vector<FileName>& files) {
  const std::string current = CurrentPath(context.directory);
  for (const FileName& file : files) {
    if (file.type == FileType::kTable) {
      return DataLoss(current, ": is missing, but there are tables, such as ", file.number);
    }
    if (file.type != FileType::kLog) continue;
    // A log without writes contains no data that could be lost.
    const std::string path = LogPath(context.directory, file.number);
    TKV_ASSIGN_OR_RETURN(const auto reader,
                         LogReader::Open(context.file_system(), path, {.log_number = file.number}));
    while (true) {
      TKV_ASSIGN_OR_RETURN(const auto record, reader->ReadRecord());
      if (!record) break;
      const auto mark = LogMark::Decode(*record);
      if (mark && mark->last == 0) continue;
      return DataLoss(current, ": is missing, but ", path, " contains writes");
    }
  }
  return absl::OkStatus();
}

// Returns the state in the manifest, or that of an empty database. The next file number is larger
// than that of any existing file, including files that are not in the manifest.
absl::StatusOr<ManifestState> FindState(const Context& context,
                                        const std::vector<FileName>& files) {
  TKV_ASSIGN_OR_RETURN(const auto found, ReadManifest(context.file_system(), context.directory));
  ManifestState state = found.value_or(ManifestState{});
  for (const FileName& file : files) {
    state.next_file_number = std::max(state.next_file_number, file.number + 1);
  }
  if (!found) {
    TKV_RETURN_IF_ERROR(CheckNothingIsHere(context, files));
    // Ignore the existing logs, because they contain no writes.
    state.oldest_log_number = state.next_file_number;
  }
  return state;
}

// Assigns new column family ids. An id is the position of a name in options.column_families, and
// this list may have changed since the last Open(). Returns the new id for each old one, and
// updates `state`.
absl::StatusOr<std::vector<ColumnFamilyId>> RenumberColumnFamilies(
    const std::vector<std::string>& names, ManifestState* state) {
  std::vector<ColumnFamilyId> new_ids;
  for (const std::string& name : state->column_families) {
    const auto it = std::find(names.begin(), names.end(), name);
    if (it == names.end()) {
      return InvalidArgument("the database has the column family ", Quote(name),
                             ", which options.column_families does not list");
    }
    new_ids.push_back(static_cast<ColumnFamilyId>(it - names.begin()));
  }
  for (auto& [number, added] : state->tables) added.column_family = new_ids[added.column_family];
  state->column_families = names;
  return new_ids;
}

absl::StatusOr<std::shared_ptr<const Version>> OpenTables(Context& context,
                                                          const ManifestState& state) {
  const int level_count = context.options.levels;
  std::vector<Levels> column_families(state.column_families.size(), Levels(level_count));
  for (const auto& [number, added] : state.tables) {
    if (added.level >= level_count) {
      return InvalidArgument("the database has tables in level ", added.level,
                             "; options.levels must be at least ", added.level + 1);
    }
    TKV_ASSIGN_OR_RETURN(auto table, TableFile::Open(context.file_system(), context.directory,
                                                     added.table, &context.block_cache));
    column_families[added.column_family][added.level].push_back(std::move(table));
  }
  return Version::Create(std::move(column_families));
}

// Checks that the newest synced log is still here, unless its data is in tables. Otherwise,
// recovery would take its loss for a crash before its first sync.
absl::Status CheckSyncedLog(const Context& context, const ManifestState& state) {
  if (!state.synced_log || state.synced_log->number < state.oldest_log_number) {
    return absl::OkStatus();
  }
  const FileNumber number = state.synced_log->number;
  const std::string path = LogPath(context.directory, number);
  const auto reader = LogReader::Open(context.file_system(), path, {.log_number = number});
  if (absl::IsNotFound(reader.status())) {
    return DataLoss(path, ": is missing, but the manifest says that it was synced");
  }
  TKV_RETURN_IF_ERROR(reader.status());
  TKV_ASSIGN_OR_RETURN(const auto record, (*reader)->ReadRecord());
  const auto first = LogMark::Decode(record.value_or(""));
  if (!first) {
    return DataLoss(path, ": offset 0: does not begin like a log, but the manifest says that it ",
                    "was synced");
  }
  if (first->stamp != state.synced_log->stamp) {
    return DataLoss(path, ": offset 0: is a log of another database");
  }
  return absl::OkStatus();
}

// Writes the data from the logs to tables.
absl::Status FlushReplayed(Context& context, const MemTable& memtable, ManifestState* state,
                           std::shared_ptr<const Version>* version) {
  if (memtable.empty()) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const FlushResult flushed,
                       FlushMemTable(context, {.memtable = memtable, .older = version->get()}));
  TKV_RETURN_IF_ERROR(state->Apply(flushed.edit));
  *version = (*version)->Apply(flushed.edit, flushed.tables);
  return absl::OkStatus();
}

// Removes files that the manifest no longer refers to, including the remains of a crash.
void RemoveObsoleteFiles(const Context& context, const std::vector<FileName>& files,
                         const ManifestState& state) {
  const auto remove = [&context](const std::string& path) {
    // If this fails, the file wastes disk space until the next Open().
    context.file_system().Remove(path).IgnoreError();
  };
  for (const FileName& file : files) {
    switch (file.type) {
      case FileType::kManifest:
        remove(ManifestPath(context.directory, file.number));
        break;
      case FileType::kLog:
        remove(LogPath(context.directory, file.number));
        break;
      case FileType::kTable:
        if (!state.tables.contains(file.number)) remove(TablePath(context.directory, file.number));
        break;
      case FileType::kTemporary:
        remove(Concat(CurrentPath(context.directory), ".tmp"));
        break;
      case FileType::kCurrent:
      case FileType::kLock:
        break;
    }
  }
}

// Switches to a new manifest and then creates the log that it refers to. The log must not exist
// before the switch. Otherwise, its mark would say after a crash that the writes in the old logs
// are durable, and recovery would report a torn tail of such a log as damage.
absl::Status SwitchToNewFiles(Context& context, ManifestState state, Recovered* result) {
  const FileNumber log_number = context.NewFileNumber();
  const FileNumber manifest_number = context.NewFileNumber();
  state.oldest_log_number = log_number;
  state.closed_log_number.reset();
  state.next_file_number = context.next_file_number.load();
  result->manifest =
      std::make_unique<Manifest>(context.file_system(), context.directory, std::move(state));
  TKV_RETURN_IF_ERROR(result->manifest->Rewrite(manifest_number));
  const LogMark mark = {.last = result->last_sequence,
                        .durable = result->last_sequence,
                        .stamp = context.options.log_stamp};
  TKV_ASSIGN_OR_RETURN(result->log,
                       WriteAheadLog::Create(context.options, context.directory, log_number, mark));
  TKV_RETURN_IF_ERROR(result->log->writer.Sync());
  TKV_RETURN_IF_ERROR(context.file_system().SyncDirectory(context.directory));
  return result->log->AddTo(*result->manifest);
}

}  // namespace

absl::StatusOr<Recovered> Recover(Context& context) {
  TKV_ASSIGN_OR_RETURN(const std::vector<FileName> files, ListFiles(context));
  TKV_ASSIGN_OR_RETURN(ManifestState state, FindState(context, files));
  TKV_ASSIGN_OR_RETURN(auto column_families,
                       RenumberColumnFamilies(context.options.column_families, &state));
  Recovered result;
  TKV_ASSIGN_OR_RETURN(result.version, OpenTables(context, state));
  TKV_RETURN_IF_ERROR(CheckSyncedLog(context, state));

  LogReplayRequest request{.file_system = context.file_system(),
                           .directory = context.directory,
                           .closed_log = state.closed_log_number,
                           .last_sequence = state.last_sequence,
                           .column_families = std::move(column_families),
                           .column_families_now = state.column_families.size()};
  for (const FileName& file : files) {
    if (file.type == FileType::kLog && file.number >= state.oldest_log_number) {
      request.logs.push_back(file.number);
    }
  }
  std::sort(request.logs.begin(), request.logs.end());
  TKV_ASSIGN_OR_RETURN(const auto memtable, ReplayLogs(request));

  // Everything has been read. From here on, files are changed.
  context.next_file_number.store(state.next_file_number);
  TKV_RETURN_IF_ERROR(FlushReplayed(context, *memtable, &state, &result.version));
  result.last_sequence = state.last_sequence;
  TKV_RETURN_IF_ERROR(SwitchToNewFiles(context, state, &result));
  RemoveObsoleteFiles(context, files, state);
  return result;
}

}  // namespace tinykv::lsm
