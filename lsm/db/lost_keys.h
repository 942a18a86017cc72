// This file decides whether damaged blocks still matter. A block does not matter any more if newer
// range tombstones cover all keys that it may contain (lsm/damage.h).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "lsm/damage.h"
#include "lsm/version/compaction_picker.h"
#include "lsm/version/version.h"

namespace tinykv::lsm {

// FamilyView is one column family of a version, as a reader at `sequence` sees it.
struct FamilyView {
  const Version& version;
  ColumnFamilyId column_family = 0;
  SequenceNumber sequence = kMaxSequenceNumber;
};

// Returns the keys for which the reader may need `blocks`, which are damaged blocks of `table`. The
// ranges are in ascending order, and neither overlap nor touch.
std::vector<LostKeys> FindLostKeys(const FamilyView& view, const TableFile& table,
                                   const std::vector<DamagedBlock>& blocks);

// SkippedBlocks contains the offsets of blocks, by the number of their table.
using SkippedBlocks = std::map<FileNumber, std::set<uint64_t>>;

// Adds the damaged blocks that `compaction` may leave out to `skipped`. `view` must be that of the
// oldest reader. Errors: that of a damaged table which the reader may still need.
absl::Status FindSkippedBlocks(const FamilyView& view, const Compaction& compaction,
                               SkippedBlocks* skipped);

// Returns whether `error` comes from a damaged block in the input of `compaction`.
bool IsDamageOfInput(const absl::Status& error, const Compaction& compaction);

// Returns the tables of `levels` in which damage was found.
TableList DamagedTables(const Levels& levels);

}  // namespace tinykv::lsm
