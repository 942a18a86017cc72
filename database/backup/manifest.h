// A Manifest describes a backup, and has the checksums of its tables (docs/formats/backup.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/env/file_system.h"
#include "database/backup/chunk.h"
#include "database/backup/records.h"

namespace tinykv::ctl::backup {

inline constexpr char kManifestName[] = "MANIFEST";
// The manifest has this name until the backup is complete.
inline constexpr char kProgressName[] = "PROGRESS";
// This limits the manifest and each table.
inline constexpr uint64_t kFileBytesMax = 256 << 20;

struct TableEntry {
  ColumnFamily family = ColumnFamily::kDefault;
  uint64_t file_bytes = 0;
  std::string checksum = {};
};

struct Totals {
  uint64_t records = 0;  // without deletions
  uint64_t deletions = 0;
  uint64_t bytes = 0;  // of keys and values

  static Totals Of(const Records& batch);
  Totals& operator+=(const Totals& other);
  bool operator==(const Totals&) const = default;
};

struct ChunkEntry {
  Position first = {};
  Position last = {};
  Totals totals = {};
  std::vector<TableEntry> tables = {};

  uint64_t file_bytes() const;
};

struct Manifest {
  Encoding encoding = {};
  uint64_t cluster_id = 0;
  std::string moment = {};     // the time that the user has asked for; empty for the present
  std::string base_id = {};    // empty in a full backup
  std::string base_path = {};  // relative to the folder of this backup
  std::vector<ChunkEntry> chunks = {};
  // The id is the checksum of the whole manifest. It is empty if the manifest is incomplete.
  std::string id = {};

  bool has_raw_records() const {
    return !chunks.empty() && chunks.back().last.family == kRawRecords;
  }
  Totals totals() const;
  uint64_t file_bytes() const;
};

// ManifestLines returns the lines of a manifest, one after the other.
//
// Thread-safety: none.
class ManifestLines {
 public:
  std::string Head(const Manifest& manifest);
  std::string Entry(const ChunkEntry& chunk);
  std::string End(const Manifest& manifest);

  // Returns the checksum of all lines so far.
  std::string id() const;

 private:
  std::string Line(const std::string& json);

  uint64_t checksum_ = 0;
};

// Reads a manifest up to its first damaged line. The result has an id only if nothing is wrong.
// Errors: kDataLoss if the first line is damaged; kFailedPrecondition for an unknown format; those
// of the file system.
absl::StatusOr<Manifest> ReadManifest(FileSystem& disk, const std::string& path);

// Returns the checksum of a table, as the manifest has it.
std::string ChecksumText(std::string_view bytes);

// Returns the file name of a table. The first chunk has the index 0.
std::string TableName(size_t chunk, ColumnFamily family);

}  // namespace tinykv::ctl::backup
