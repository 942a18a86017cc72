// This file reads the write-ahead logs back into a memtable.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/env/file_system.h"
#include "lsm/memtable/memtable.h"

namespace tinykv::lsm {

struct LogReplayRequest {
  FileSystem& file_system;
  std::string directory;
  std::vector<FileNumber> logs = {};  // in ascending order
  // This was the newest log when the database was closed. It is nullopt if the database crashed.
  std::optional<FileNumber> closed_log = std::nullopt;
  // This is the last sequence number in the tables. The first batch in the logs must follow it.
  SequenceNumber last_sequence = 0;
  // Maps each column family id in the logs to its current id.
  std::vector<ColumnFamilyId> column_families = {};
  size_t column_families_now = 0;
};

// Returns a memtable with all batches in the logs. Its log_number() is the number of the last log.
// Changes no files.
//
// Sequence numbers have no gaps, neither between tables and logs nor between logs. This function
// checks that, and so detects a missing log, which checksums inside a file cannot do. It can detect
// that the newest log is truncated only if the database was closed.
//
// A log is synced only after all older ones. So power loss may remove the end of a log but not the
// newer logs. Then this function ignores the newer ones, so that the result is a prefix of the
// writes. But if a mark in them (write_ahead_log.h) says that a missing write was durable, this is
// damage.
// Errors: kDataLoss, with the file and the offset; kFailedPrecondition if the format version is
// unknown.
absl::StatusOr<std::unique_ptr<MemTable>> ReplayLogs(const LogReplayRequest& request);

}  // namespace tinykv::lsm
