// This file merges the tables of a compaction into new tables.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lsm/db/context.h"
#include "lsm/db/lost_keys.h"
#include "lsm/version/compaction_picker.h"
#include "lsm/version/version.h"

namespace tinykv::lsm {

struct CompactionRequest {
  ColumnFamilyId column_family = 0;
  const Compaction& compaction;
  // `compaction` was picked from these levels.
  const Levels& levels;
  std::vector<SequenceNumber> snapshots = {};
  std::function<bool()> cancelled = {};  // called from time to time
  std::function<void()> table_written = {};
  SkippedBlocks skipped = {};          // damaged blocks that no reader needs
  std::vector<std::string> cuts = {};  // see PlannedCompaction
};

// Merges the tables and returns the output tables. Their files and names are durable.
// Errors: kAborted if cancelled() returned true; kDataLoss if an input is damaged; the errors of
// the file system. After an error, no output file remains.
absl::StatusOr<TableList> RunCompaction(Context& context, const CompactionRequest& request);

// Returns the edit that replaces the inputs with `outputs`.
VersionEdit EditOf(ColumnFamilyId column_family, const Compaction& compaction,
                   const TableList& outputs);

}  // namespace tinykv::lsm
