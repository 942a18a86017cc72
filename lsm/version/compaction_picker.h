// This file decides which tables to merge next. Its functions are pure and work on the levels of
// one column family.
//
// The engine uses leveled compaction. Flushes add tables to level 0. Once it has
// `l0_compact_tables` tables, they are merged into level 1. Each deeper level has a target size,
// which is `level_multiplier` times that of the level above. A level that exceeds its target moves
// one table at a time to the next level. It does this in key order, so that all parts of the key
// space are compacted equally often.
//
// Only one compaction of a column family runs at a time. Flushes may add tables to level 0
// meanwhile.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lsm/options.h"
#include "lsm/version/version.h"

namespace tinykv::lsm {

struct Compaction {
  struct Input {
    int level = 0;
    TableList tables;  // in the order of the level
  };

  std::vector<Input> inputs;  // shallow levels first
  int output_level = 0;
  // True if the only input table can move to the output level without being rewritten.
  bool trivial_move = false;
};

// CompactionCursors contains, for each level, the largest internal key of the last compaction from
// this level. An empty string means the start of the level.
using CompactionCursors = std::vector<std::string>;

// Returns how urgent a compaction from `level` is. A compaction is due if the score is at least 1.
// The score of the deepest level is always 0, because its tables cannot move deeper.
double CompactionScore(const Options& options, const Levels& levels, int level);

// Returns the highest score of all levels.
double CompactionScore(const Options& options, const Levels& levels);

// Returns an estimate of the bytes that must move to deeper levels until no compaction is due.
// Bytes that move through two levels count twice. Compactions also rewrite overlapping tables of
// the deeper level, but these do not count. The result is above 0 if a score exceeds 1.
uint64_t PendingCompactionBytes(const Options& options, const Levels& levels);

// Returns the most urgent compaction, or nullopt if none is due.
std::optional<Compaction> PickCompaction(const Options& options, const Levels& levels,
                                         const CompactionCursors& cursors);

// RangeCompaction is the remaining part of a request to compact all tables with keys in a range. It
// moves them down, level by level, to the deepest level that has such tables. There, it rewrites
// the tables that it has not written itself.
struct RangeCompaction {
  KeyRange range = {};
  FileNumber first_new_table = 0;  // tables from this number on are newer than the request
  int level = 0;
  std::string cursor = {};  // the largest internal key of the last compaction in `level`
};

// Returns the next compaction for `rest`, and removes it from `rest`. Returns nullopt at the end.
// Other compactions may run between two calls. The request ends even if they keep bringing tables.
std::optional<Compaction> PickCompaction(const Levels& levels, RangeCompaction* rest);

}  // namespace tinykv::lsm
