// VersionEdit is one record of the manifest: a change to the set of tables
// (docs/formats/manifest.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "lsm/format/internal_key.h"

namespace tinykv::lsm {

// Increase this version if the format of the manifest changes, or if a database gets other kinds of
// files. The engine reads all versions from 1 on.
inline constexpr uint32_t kManifestFormatVersion = 2;

// TableMeta is the description of one table in the manifest.
struct TableMeta {
  FileNumber number = 0;
  uint64_t file_bytes = 0;
  // These internal keys are the bounds of the entries and range tombstones
  // (lsm/format/range_tombstone.h).
  std::string smallest;
  std::string largest;
  // If this is not 0, it is the sequence number of every entry. Ingested tables have it, because
  // their files contain no sequence numbers.
  SequenceNumber global_sequence = 0;

  bool operator==(const TableMeta&) const = default;
};

struct AddedTable {
  ColumnFamilyId column_family = 0;
  int level = 0;
  TableMeta table;

  bool operator==(const AddedTable&) const = default;
};

struct RemovedTable {
  ColumnFamilyId column_family = 0;
  int level = 0;
  FileNumber number = 0;

  bool operator==(const RemovedTable&) const = default;
};

// SyncedLog identifies the newest write-ahead log that was synced.
struct SyncedLog {
  FileNumber number = 0;
  uint64_t stamp = 0;  // Options::log_stamp, which the first record of this log repeats

  bool operator==(const SyncedLog&) const = default;
};

// If a field is absent, its value in the database does not change. A table that is both removed and
// added moves to another level.
struct VersionEdit {
  std::optional<uint32_t> format_version;
  std::optional<std::vector<std::string>> column_families;  // all, in the order of their ids
  std::optional<FileNumber> next_file_number;
  std::optional<FileNumber> oldest_log_number;  // older logs are no longer needed
  std::optional<SequenceNumber> last_sequence;  // of the data in tables
  // Closing the database sets this to the newest log, which then has an end mark. The first edit of
  // a manifest never contains this field, because only an open database starts a manifest.
  std::optional<FileNumber> closed_log_number;
  std::optional<SyncedLog> synced_log;
  std::vector<RemovedTable> removed;
  std::vector<AddedTable> added;

  std::string Encode() const;
  // Decodes an edit.
  // Errors: kDataLoss if `encoded` is malformed; kFailedPrecondition if the format version is
  // unknown.
  static absl::StatusOr<VersionEdit> Decode(std::string_view encoded);

  bool operator==(const VersionEdit&) const = default;
};

}  // namespace tinykv::lsm
