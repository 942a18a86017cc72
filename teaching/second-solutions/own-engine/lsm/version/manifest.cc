#include "lsm/version/manifest.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/status.h"
#include "lsm/log/log_reader.h"
#include "lsm/version/file_names.h"

namespace tinykv::lsm {
namespace {

absl::Status CheckNumbersOfEdit(const VersionEdit& edit) {
  constexpr uint64_t kNumberMax = 50'000'000'000'000'000;
  uint64_t largest =
      std::max({edit.next_file_number.value_or(0), edit.last_sequence.value_or(0),
                edit.oldest_log_number.value_or(0), edit.closed_log_number.value_or(0),
                edit.synced_log ? edit.synced_log->number : 0});
  for (const AddedTable& added : edit.added) {
    largest = std::max({largest, added.table.number, added.table.global_sequence});
  }
  if (largest <= kNumberMax) return absl::OkStatus();
  return DataLoss("the sequence or file number ", largest, " is too large");
}

absl::Status ApplyManifestRecord(std::string_view record, bool is_first, ManifestState* state) {
  TKV_ASSIGN_OR_RETURN(const VersionEdit edit, VersionEdit::Decode(record));
  if (is_first && (!edit.format_version || !edit.column_families || edit.closed_log_number)) {
    return DataLoss("the first record is not a snapshot");
  }
  return state->Apply(edit);
}

absl::StatusOr<ManifestState> ReadManifestNumber(FileSystem& file_system,
                                                 const std::string& directory, FileNumber number) {
  const std::string path = ManifestPath(directory, number);
  const auto opened = LogReader::Open(file_system, path, {.log_number = number});
  if (absl::IsNotFound(opened.status())) {
    return DataLoss(path, ": is missing, but ", CurrentPath(directory), " names it");
  }
  TKV_RETURN_IF_ERROR(opened.status());
  LogReader& reader = **opened;
  ManifestState state;
  for (bool is_first = true;; is_first = false) {
    const uint64_t offset = reader.offset();
    TKV_ASSIGN_OR_RETURN(const auto record, reader.ReadRecord());
    // The snapshot was synced before CURRENT named the file, so it cannot be a torn tail.
    if (!record && is_first) return DataLoss(path, ": offset ", offset, ": has no snapshot");
    if (!record) return state;
    const absl::Status status = ApplyManifestRecord(*record, is_first, &state);
    if (!status.ok()) return Annotate(status, Concat(path, ": offset ", offset));
  }
}

}  // namespace

absl::Status ManifestState::Apply(const VersionEdit& edit) {
  TKV_RETURN_IF_ERROR(CheckNumbersOfEdit(edit));
  if (edit.column_families) {
    if (edit.column_families->size() < column_families.size()) {
      return DataLoss("an edit drops a column family");
    }
    column_families = *edit.column_families;
  }
  next_file_number = edit.next_file_number.value_or(next_file_number);
  oldest_log_number = edit.oldest_log_number.value_or(oldest_log_number);
  last_sequence = edit.last_sequence.value_or(last_sequence);
  if (edit.closed_log_number) closed_log_number = edit.closed_log_number;
  if (edit.synced_log) synced_log = edit.synced_log;
  for (const RemovedTable& removed : edit.removed) {
    const auto it = tables.find(removed.number);
    if (it == tables.end() || it->second.column_family != removed.column_family ||
        it->second.level != removed.level) {
      return DataLoss("an edit removes table ", removed.number, ", which is not in level ",
                      removed.level, " of column family ", removed.column_family);
    }
    tables.erase(it);
  }
  for (const AddedTable& added : edit.added) {
    if (added.column_family >= column_families.size()) {
      return DataLoss("an edit adds a table to the unknown column family ", added.column_family);
    }
    if (!tables.emplace(added.table.number, added).second) {
      return DataLoss("an edit adds table ", added.table.number, ", which exists");
    }
  }
  return absl::OkStatus();
}

VersionEdit ManifestState::Snapshot() const {
  VersionEdit edit;
  edit.format_version = kManifestFormatVersion;
  edit.column_families = column_families;
  edit.next_file_number = next_file_number;
  edit.oldest_log_number = oldest_log_number;
  edit.last_sequence = last_sequence;
  edit.synced_log = synced_log;
  for (const auto& [number, added] : tables) edit.added.push_back(added);
  return edit;
}

absl::StatusOr<std::optional<ManifestState>> ReadManifest(FileSystem& file_system,
                                                          const std::string& directory) {
  const std::string path = CurrentPath(directory);
  const absl::StatusOr<std::string> content = ReadFile(file_system, path);
  if (absl::IsNotFound(content.status())) return std::optional<ManifestState>();
  TKV_RETURN_IF_ERROR(content.status());
  const auto name = ParseFileName(std::string_view(*content).substr(0, content->size() - 1));
  if (!name || *content != ManifestName(name->number) + '\n') {
    return DataLoss(path, ": offset 0: ", Quote(*content), " is not the name of a manifest");
  }
  TKV_ASSIGN_OR_RETURN(ManifestState state,
                       ReadManifestNumber(file_system, directory, name->number));
  return std::make_optional(std::move(state));
}

Manifest::Manifest(FileSystem& file_system, std::string directory, ManifestState state)
    : file_system_(file_system), directory_(std::move(directory)), state_(std::move(state)) {}

absl::Status Manifest::Rewrite(FileNumber number) {
  if (error_.ok()) error_ = SwitchTo(number);
  return error_;
}

absl::Status Manifest::Append(const VersionEdit& edit) {
  if (error_.ok()) error_ = Commit(edit);
  return error_;
}

absl::Status Manifest::Close(FileNumber closed_log_number) {
  if (error_.ok()) error_ = Seal(closed_log_number);
  return error_;
}

absl::Status Manifest::SwitchTo(FileNumber number) {
  state_.next_file_number = std::max(state_.next_file_number, number + 1);
  TKV_ASSIGN_OR_RETURN(auto file, file_system_.Create(ManifestPath(directory_, number)));
  auto next = std::make_unique<OpenFile>(number, std::move(file));
  TKV_RETURN_IF_ERROR(next->writer.WriteHeader());
  TKV_RETURN_IF_ERROR(next->writer.AddRecord(state_.Snapshot().Encode()));
  TKV_RETURN_IF_ERROR(next->writer.Sync());
  next->snapshot_bytes = next->writer.size();
  TKV_RETURN_IF_ERROR(file_system_.SyncDirectory(directory_));
  TKV_RETURN_IF_ERROR(
      WriteFileAtomically(file_system_, CurrentPath(directory_), ManifestName(number) + '\n'));

  const FileNumber previous = current_ ? current_->number : number;
  current_ = std::move(next);
  // If this fails, the file wastes disk space until the next Open().
  if (previous != number) file_system_.Remove(ManifestPath(directory_, previous)).IgnoreError();
  return absl::OkStatus();
}

absl::Status Manifest::Commit(const VersionEdit& edit) {
  TKV_CHECK(current_ != nullptr && "Rewrite() comes first");
  const std::string record = edit.Encode();
  if (record.empty()) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(current_->writer.AddRecord(record));
  TKV_RETURN_IF_ERROR(current_->writer.Sync());
  VersionEdit witness;
  witness.next_file_number = edit.next_file_number.value_or(state_.next_file_number);
  TKV_RETURN_IF_ERROR(current_->writer.AddRecord(witness.Encode()));
  return state_.Apply(edit);
}

absl::Status Manifest::Seal(FileNumber closed_log_number) {
  TKV_CHECK(current_ != nullptr && "Rewrite() comes first");
  VersionEdit edit;
  edit.closed_log_number = closed_log_number;
  TKV_RETURN_IF_ERROR(current_->writer.AddRecord(edit.Encode()));
  TKV_RETURN_IF_ERROR(current_->writer.Finish());  // The end mark is the witness.
  TKV_RETURN_IF_ERROR(current_->file->Close());
  return state_.Apply(edit);
}

}  // namespace tinykv::lsm
