// This file builds compactions that span several levels. Its functions are pure.
//
// A merge begins with a seed: all of level 0, or adjacent tables of a deeper level. It walks down,
// and takes the overlapping tables of each level while they are small compared with what it has
// already. The result goes to the deepest level above the first tables that it does not take.
#pragma once

#include <cstdint>
#include <limits>

#include "lsm/db/planner.h"

namespace tinykv::lsm {

// A merge with this ratio takes all levels that fit its size limit.
inline constexpr double kAnyRatio = std::numeric_limits<double>::infinity();
// A merge with this ratio takes only levels that add little to its cost.
inline constexpr double kCheapRatio = 0.5;

// Tree is a column family with the limits for its compactions.
struct Tree {
  const Options& options;
  const Levels& levels;
  uint64_t free_bytes = std::numeric_limits<uint64_t>::max();  // on the disk

  int last_level() const { return static_cast<int>(levels.size()) - 1; }
  // Returns the size below which a table is not worth a file or a level of its own.
  uint64_t tiny_bytes() const { return options.table_bytes / 32; }
};

// Returns the tables of a sorted level that overlap the keys from the first to the last of `upper`.
TableList TablesUnder(const TableList& upper, const TableList& level);

// Returns `seed`, followed by all tables that a merge down to the last level would read.
TableList WithAllBelow(const Tree& tree, const Compaction::Input& seed);

// Returns table `first` of a sorted level, and as many of the next ones as suit one merge.
Compaction::Input WideSeed(const Tree& tree, int level, size_t first);

// Returns a merge that takes each level with at most `ratio` times the bytes taken so far.
// A seed in level 0 always leaves this level. Other seeds may stay where they are.
Compaction MergeOf(const Tree& tree, Compaction::Input seed, double ratio);

// Does the same for a seed in a sorted level, but always takes the first overlapping level. If that
// is too much for one merge, the result has cuts, and only divides the seed into narrower tables.
PlannedCompaction PushDown(const Tree& tree, Compaction::Input seed, double ratio);

// Adds the tiny tables next to the output, so that they do not accumulate.
void AddTinyNeighbours(const Tree& tree, Compaction& compaction);

TableList InputsOf(const Compaction& compaction);

}  // namespace tinykv::lsm
