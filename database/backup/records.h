// Records are what clients have stored, independent of how stores and backups encode it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/storage/column_family.h"

namespace tinykv::ctl::backup {

// In a cluster with transactions, the raw keys of all column families follow in this one. Their
// keys are those of the raw records (common/storage/raw_records.h), so one pass reads all of them.
inline constexpr auto kRawRecords = static_cast<ColumnFamily>(kColumnFamilyNames.size());

// Position orders the records. The keys of transactions all count as kDefault.
struct Position {
  ColumnFamily family = ColumnFamily::kDefault;
  std::string key = {};

  // Returns the first position after this one.
  Position Next() const { return {family, key + '\0'}; }
  auto operator<=>(const Position&) const = default;
};

struct Record {
  Position position = {};
  std::string value = {};
  int64_t expires_ms = 0;    // since 1970; 0 means never
  bool is_deletion = false;  // The key of an older backup no longer exists.

  uint64_t bytes() const { return position.key.size() + value.size(); }
  bool operator==(const Record&) const = default;
};

using Records = std::vector<Record>;

// A RecordSource returns records in ascending order, and then nullopt.
using RecordSource = absl::AnyInvocable<absl::StatusOr<std::optional<Record>>()>;

// Returns the data that results from `sources`, without deletions. If several sources have a key,
// the first one counts.
RecordSource Merge(std::vector<RecordSource> sources);

// Returns the records and deletions that turn `older` into `newer`. Two times of expiry count as
// equal if they differ by at most `tolerance_ms`.
RecordSource Difference(RecordSource newer, RecordSource older, int64_t tolerance_ms);

// A BatchSource returns consecutive records of one column family, and then an empty batch.
using BatchSource = absl::AnyInvocable<absl::StatusOr<Records>()>;

// Cuts `source` into batches whose tables have at most about `bytes_max` before compression. A
// larger record is a batch of its own.
BatchSource InBatches(RecordSource source, uint64_t bytes_max);

}  // namespace tinykv::ctl::backup
