// A sweep chooses the compactions that return disk space or make reads faster. It visits the levels
// of a column family once from top to bottom, each in key order. So it ends even if writes go on.
#pragma once

#include <optional>
#include <string>

#include "database/compaction/merges.h"

namespace tinykv::lsm {

struct Sweep {
  enum class Goal {
    kClearRange,   // drops the deletions in [begin, end)
    kEverything,   // drops all deletions, and merges all tables that overlap
    kDropGarbage,  // rewrites tables if about half of their data is deleted
    kSettle,       // does so from a tenth on, and merges levels up to Options::level_multiplier
  };
  Goal goal = Goal::kDropGarbage;
  std::string begin = {};
  std::string end = {};

  int level = 0;
  std::string cursor = {};  // the largest internal key that was visited in `level`
};

// Returns the next compaction and advances `sweep`, or returns none at the end. Leaves out
// deletions after `oldest_snapshot`, and merges whose result may not fit on the disk.
PlannedCompaction NextOfSweep(const Tree& tree, SequenceNumber oldest_snapshot, Sweep& sweep);

}  // namespace tinykv::lsm
