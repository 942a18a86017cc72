#include "database/backup/backup_folder.h"

#include <algorithm>

#include "common/base/status.h"

namespace tinykv::ctl::backup {
namespace {

constexpr char kLockName[] = "LOCK";
constexpr char kNewProgressName[] = "PROGRESS.tmp";

bool IsTableName(const std::string& name) {
  const size_t digits = name.find_first_not_of("0123456789");
  return digits != 0 && digits != std::string::npos &&
         std::ranges::any_of(kColumnFamilyNames, [&](std::string_view family) {
           return name.substr(digits) == Concat('.', family, ".sst");
         });
}

absl::Status WriteTable(FileSystem& disk, const std::string& path, std::string_view bytes) {
  TKV_ASSIGN_OR_RETURN(const auto file, disk.Create(path));
  TKV_RETURN_IF_ERROR(file->Append(bytes));
  TKV_RETURN_IF_ERROR(file->Sync());
  return file->Close();
}

}  // namespace

absl::Status BackupFolder::CheckUsable() const {
  if (!disk_.Exists(backup_.folder)) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const auto names, disk_.List(backup_.folder));
  if (std::ranges::count(names, kManifestName) != 0) {
    return FailedPrecondition(backup_.folder, " already has a backup; choose a new folder");
  }
  if (std::ranges::count(names, kProgressName) != 0) return absl::OkStatus();
  for (const std::string& name : names) {
    if (name == kLockName || name == kNewProgressName || name == "lost+found") continue;
    return FailedPrecondition(backup_.folder, " is not empty: it has ", Quote(name),
                              "; a backup needs a folder of its own");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Manifest>> BackupFolder::Open() {
  TKV_RETURN_IF_ERROR(disk_.CreateDirectories(backup_.folder));
  auto lock = disk_.Lock(PathOf(kLockName));
  if (absl::IsUnavailable(lock.status())) {
    return FailedPrecondition("another backup is writing to ", backup_.folder);
  }
  TKV_ASSIGN_OR_RETURN(lock_, std::move(lock));
  TKV_RETURN_IF_ERROR(CheckUsable());
  if (!disk_.Exists(PathOf(kProgressName))) return std::nullopt;
  auto manifest = ReadManifest(disk_, PathOf(kProgressName));
  if (absl::IsDataLoss(manifest.status())) {
    return DataLoss(MessageOf(manifest.status()), "; choose a new folder");
  }
  TKV_ASSIGN_OR_RETURN(backup_.manifest, std::move(manifest));
  std::vector<ChunkEntry>& chunks = backup_.manifest.chunks;
  for (size_t index = 0; index < chunks.size(); ++index) {
    const absl::Status status = ReadChunk(disk_, backup_, index).status();
    if (!absl::IsDataLoss(status)) TKV_RETURN_IF_ERROR(status);
    if (!status.ok()) chunks.resize(index);
  }
  return backup_.manifest;
}

absl::Status BackupFolder::Begin(Manifest manifest) {
  backup_.manifest = std::move(manifest);
  TKV_ASSIGN_OR_RETURN(const auto others, OtherFiles(disk_, backup_));
  for (const std::string& name : others) {
    if (IsTableName(name)) TKV_RETURN_IF_ERROR(disk_.Remove(PathOf(name)));
  }
  TKV_ASSIGN_OR_RETURN(progress_, disk_.Create(PathOf(kNewProgressName)));
  TKV_RETURN_IF_ERROR(AppendLine(lines_.Head(backup_.manifest)));
  for (const ChunkEntry& chunk : backup_.manifest.chunks) {
    TKV_RETURN_IF_ERROR(AppendLine(lines_.Entry(chunk)));
  }
  TKV_RETURN_IF_ERROR(progress_->Sync());
  TKV_RETURN_IF_ERROR(disk_.Rename(PathOf(kNewProgressName), PathOf(kProgressName)));
  return disk_.SyncDirectory(backup_.folder);
}

absl::Status BackupFolder::Add(const Records& batch) {
  Manifest& manifest = backup_.manifest;
  TKV_ASSIGN_OR_RETURN(const Chunk chunk, EncodeChunk(batch, manifest.encoding));
  ChunkEntry entry = {batch.front().position, batch.back().position, Totals::Of(batch)};
  for (const auto& [family, bytes] : chunk.tables) {
    TKV_RETURN_IF_ERROR(
        WriteTable(disk_, PathOf(TableName(manifest.chunks.size(), family)), bytes));
    entry.tables.push_back({family, bytes.size(), ChecksumText(bytes)});
  }
  // The line needs no sync. If it is lost, the chunk is written again.
  TKV_RETURN_IF_ERROR(AppendLine(lines_.Entry(entry)));
  manifest.chunks.push_back(std::move(entry));
  return absl::OkStatus();
}

absl::StatusOr<Manifest> BackupFolder::Finish() {
  TKV_RETURN_IF_ERROR(AppendLine(lines_.End(backup_.manifest)));
  TKV_RETURN_IF_ERROR(progress_->Sync());
  TKV_RETURN_IF_ERROR(progress_->Close());
  TKV_RETURN_IF_ERROR(disk_.SyncDirectory(backup_.folder));
  TKV_RETURN_IF_ERROR(disk_.Rename(PathOf(kProgressName), PathOf(kManifestName)));
  disk_.Remove(PathOf(kLockName)).IgnoreError();  // Readers ignore the file.
  TKV_RETURN_IF_ERROR(disk_.SyncDirectory(backup_.folder));
  backup_.manifest.id = lines_.id();
  return backup_.manifest;
}

absl::Status BackupFolder::AppendLine(const std::string& line) {
  progress_bytes_ += line.size();
  if (progress_bytes_ > kFileBytesMax) {
    return ResourceExhausted("the manifest of ", backup_.folder, " exceeds the limit of 256 MiB");
  }
  return progress_->Append(line);
}

}  // namespace tinykv::ctl::backup
