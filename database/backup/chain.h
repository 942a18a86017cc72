// These functions read backups. They never write, so the folders may be read-only.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/file_system.h"
#include "database/backup/chunk.h"
#include "database/backup/manifest.h"
#include "database/backup/records.h"

namespace tinykv::ctl::backup {

// A reader keeps one chunk of each backup in memory, so the length of a chain is limited.
inline constexpr size_t kChainLengthMax = 64;

struct Backup {
  std::string folder = {};
  Manifest manifest = {};
  // If this is set, the backup has no files, and this returns its records from a position on.
  std::function<RecordSource(const Position&)> read = nullptr;
};

// A Chain is a backup, its base, the base of that, and so on. The last one is a full backup.
using Chain = std::vector<Backup>;

// Reads the manifests of the backup in `folder` and of its bases. `moved` has the folders of those
// bases that are no longer where the manifests expect them.
// Errors: kDataLoss if a backup is damaged or unfinished, or a base is missing; kInvalidArgument if
// a given folder has no backup, or one that is not needed; those of ReadManifest().
absl::StatusOr<Chain> OpenChain(FileSystem& disk, const std::string& folder,
                                const std::vector<std::string>& moved);

// Reads the tables of a chunk, and verifies their checksums. Errors: kDataLoss, naming the file;
// those of the file system.
absl::StatusOr<Chunk> ReadChunk(FileSystem& disk, const Backup& backup, size_t index);

enum class Depth {
  kChecksums,
  kRecords,  // also decodes all records, and compares them with the manifest
};

// Reads all tables. Returns an error for each chunk that is damaged or cannot be read.
std::vector<absl::Status> FindDamage(FileSystem& disk, const Chain& chain, Depth depth);

// Verifies the checksums of all tables. Errors: the first one of FindDamage().
absl::Status VerifyChecksums(FileSystem& disk, const Chain& chain);

// Returns the names in the folder that do not belong to the backup.
absl::StatusOr<std::vector<std::string>> OtherFiles(FileSystem& disk, const Backup& backup);

// Returns the data of the first backup from `start` on. `disk` and `chain` must outlive the source.
RecordSource ReadChain(FileSystem& disk, const Chain& chain, const Position& start);

// Returns the index of the first chunk with records from `start` on, or the number of chunks.
size_t FirstChunkFrom(const Manifest& manifest, const Position& start);

}  // namespace tinykv::ctl::backup
