#include "database/backup/chain.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "common/base/status.h"

namespace tinykv::ctl::backup {
namespace {

absl::Status ExplainMissingManifest(FileSystem& disk, const std::string& folder) {
  if (!disk.Exists(folder)) return InvalidArgument(folder, " does not exist");
  const auto names = disk.List(folder);
  if (!names.ok()) {
    return WithMessage(names.status(), Concat(MessageOf(names.status()),
                                              "; a backup is a folder, and load reads a dump"));
  }
  if (std::ranges::contains(*names, kProgressName)) {
    return DataLoss("the backup in ", folder,
                    " is unfinished; to finish it, repeat the command that has begun it");
  }
  if (std::ranges::contains(*names, "BACKUP")) {
    return InvalidArgument(folder,
                           " has the files of a single region, from backup NAME; start a "
                           "standalone server with --cluster.restore, and back that up with "
                           "backup --to FOLDER (docs/operate/backup.md)");
  }
  if (std::ranges::any_of(*names, [](const auto& name) { return name.ends_with(".sst"); })) {
    return DataLoss(JoinPath(folder, kManifestName), " is missing");
  }
  return InvalidArgument(folder, " is no backup: it has no file ", kManifestName);
}

absl::StatusOr<Backup> OpenBackup(FileSystem& disk, const std::string& folder) {
  const std::string path = JoinPath(folder, kManifestName);
  if (!disk.Exists(path)) return ExplainMissingManifest(disk, folder);
  TKV_ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(disk, path));
  if (manifest.id.empty()) {
    return DataLoss(path, " is damaged or cut off in line ", manifest.chunks.size() + 2);
  }
  return Backup{folder, std::move(manifest)};
}

// Returns the base of `backup`. Takes it out of `moved` if it is there.
absl::StatusOr<Backup> OpenBase(FileSystem& disk, const Backup& backup, Chain& moved) {
  const std::string& id = backup.manifest.base_id;
  const auto found =
      std::ranges::find(moved, id, [](const Backup& one) { return one.manifest.id; });
  if (found != moved.end()) {
    Backup base = std::move(*found);
    moved.erase(found);
    return base;
  }
  absl::StatusOr<Backup> base =
      OpenBackup(disk, JoinPath(backup.folder, backup.manifest.base_path));
  if (base.ok() && base->manifest.id == id) return base;
  std::string causes = base.ok() ? Concat(base->folder, " has the backup ", base->manifest.id)
                                 : std::string(MessageOf(base.status()));
  for (const Backup& other : moved) {
    causes += Concat(", and ", other.folder, " has the backup ", other.manifest.id);
  }
  return DataLoss(backup.folder, " is based on the backup ", id, ", but ", causes,
                  "; if the base was moved, name its folder with --base");
}

absl::StatusOr<std::string> ReadTable(FileSystem& disk, const std::string& path,
                                      const TableEntry& entry) {
  const auto size = disk.FileSize(path);
  if (absl::IsNotFound(size.status())) return DataLoss(path, " is missing");
  TKV_RETURN_IF_ERROR(size.status());
  if (*size != entry.file_bytes) {
    return DataLoss(path, " has ", *size, " bytes instead of ", entry.file_bytes);
  }
  TKV_ASSIGN_OR_RETURN(std::string bytes, ReadFile(disk, path));
  if (ChecksumText(bytes) != entry.checksum) return DataLoss(path, " has a wrong checksum");
  return bytes;
}

std::string PathOfChunk(const Backup& backup, size_t index) {
  return JoinPath(backup.folder, TableName(index, backup.manifest.chunks[index].tables[0].family));
}

absl::Status VerifyChunk(FileSystem& disk, const Backup& backup, size_t index, Depth depth) {
  TKV_ASSIGN_OR_RETURN(Chunk chunk, ReadChunk(disk, backup, index));
  if (depth == Depth::kChecksums) return absl::OkStatus();
  const std::string path = PathOfChunk(backup, index);
  TKV_ASSIGN_OR_RETURN(const Records records, RecordsOf(std::move(chunk), path));
  const ChunkEntry& entry = backup.manifest.chunks[index];
  if (records.empty() || Totals::Of(records) != entry.totals ||
      records.front().position != entry.first || records.back().position != entry.last ||
      std::ranges::adjacent_find(records, std::greater_equal(), &Record::position) !=
          records.end()) {
    return DataLoss(path, " does not have the records that the manifest describes");
  }
  return absl::OkStatus();
}

RecordSource ReadBackup(FileSystem& disk, const Backup& backup, const Position& start) {
  if (backup.read) return backup.read(start);
  return [&disk, &backup, start, next = FirstChunkFrom(backup.manifest, start),
          source = RecordSource()]() mutable -> absl::StatusOr<std::optional<Record>> {
    while (true) {
      if (source == nullptr) {
        if (next == backup.manifest.chunks.size()) return std::nullopt;
        TKV_ASSIGN_OR_RETURN(Chunk chunk, ReadChunk(disk, backup, next));
        TKV_ASSIGN_OR_RETURN(source, DecodeChunk(std::move(chunk), PathOfChunk(backup, next)));
        ++next;
      }
      TKV_ASSIGN_OR_RETURN(std::optional<Record> record, source());
      if (!record) {
        source = nullptr;
      } else if (record->position >= start) {
        return record;
      }
    }
  };
}

}  // namespace

absl::StatusOr<Chain> OpenChain(FileSystem& disk, const std::string& folder,
                                const std::vector<std::string>& moved) {
  Chain chain(1);
  TKV_ASSIGN_OR_RETURN(chain[0], OpenBackup(disk, folder));
  Chain unused;
  for (const std::string& other : moved) {
    TKV_ASSIGN_OR_RETURN(unused.emplace_back(), OpenBackup(disk, other));
  }
  while (!chain.back().manifest.base_id.empty()) {
    if (chain.size() == kChainLengthMax) {
      return DataLoss(folder, " needs more than ", kChainLengthMax, " backups");
    }
    TKV_ASSIGN_OR_RETURN(Backup base, OpenBase(disk, chain.back(), unused));
    chain.push_back(std::move(base));
  }
  if (!unused.empty()) return InvalidArgument(unused[0].folder, " is no base of ", folder);
  return chain;
}

absl::StatusOr<Chunk> ReadChunk(FileSystem& disk, const Backup& backup, size_t index) {
  const ChunkEntry& entry = backup.manifest.chunks[index];
  Chunk chunk = {backup.manifest.encoding, entry.first.key, entry.last.key};
  for (const TableEntry& table : entry.tables) {
    const std::string path = JoinPath(backup.folder, TableName(index, table.family));
    TKV_ASSIGN_OR_RETURN(std::string bytes, ReadTable(disk, path, table));
    chunk.tables.push_back({table.family, std::move(bytes)});
  }
  return chunk;
}

std::vector<absl::Status> FindDamage(FileSystem& disk, const Chain& chain, Depth depth) {
  std::vector<absl::Status> errors;
  for (const Backup& backup : chain) {
    for (size_t index = 0; index < backup.manifest.chunks.size(); ++index) {
      absl::Status status = VerifyChunk(disk, backup, index, depth);
      if (!status.ok()) errors.push_back(std::move(status));
    }
  }
  return errors;
}

absl::Status VerifyChecksums(FileSystem& disk, const Chain& chain) {
  const std::vector<absl::Status> errors = FindDamage(disk, chain, Depth::kChecksums);
  if (errors.empty()) return absl::OkStatus();
  if (errors.size() == 1) return errors[0];
  return WithMessage(errors[0], Concat(MessageOf(errors[0]), "; verify-backup lists all ",
                                       errors.size(), " problems"));
}

absl::StatusOr<std::vector<std::string>> OtherFiles(FileSystem& disk, const Backup& backup) {
  std::set<std::string> own = {kManifestName};
  for (size_t index = 0; index < backup.manifest.chunks.size(); ++index) {
    for (const TableEntry& table : backup.manifest.chunks[index].tables) {
      own.insert(TableName(index, table.family));
    }
  }
  TKV_ASSIGN_OR_RETURN(std::vector<std::string> names, disk.List(backup.folder));
  std::erase_if(names, [&](const std::string& name) { return own.contains(name); });
  return names;
}

RecordSource ReadChain(FileSystem& disk, const Chain& chain, const Position& start) {
  std::vector<RecordSource> sources;
  for (const Backup& backup : chain) sources.push_back(ReadBackup(disk, backup, start));
  return Merge(std::move(sources));
}

size_t FirstChunkFrom(const Manifest& manifest, const Position& start) {
  return std::ranges::lower_bound(manifest.chunks, start, {}, &ChunkEntry::last) -
         manifest.chunks.begin();
}

}  // namespace tinykv::ctl::backup
