// This file chooses the compactions that writes make necessary. Its functions are pure.
//
// The levels fill from the last one upward. Level 0 is merged into the deepest free level, which
// rewrites no older data. When no level is free, levels of similar size are merged in one step. In
// a large database, each level also has a size limit that follows from the size of the last level.
#pragma once

#include "database/compaction/merges.h"

namespace tinykv::lsm {

// Level 0 may have this many tables side by side for each one that it may have on top of another.
inline constexpr size_t kLevel0Width = 32;

// Returns the largest number of tables that overlap at one key.
size_t DepthOf(const TableList& tables);

// Returns the depth of level 0, or more if it has very many tables.
size_t LoadOfLevel0(const Levels& levels);

// These correspond to the functions of compaction_picker.h.
double TieredScore(const Tree& tree);
uint64_t TieredPendingBytes(const Tree& tree);
PlannedCompaction PickTiered(const Tree& tree);

}  // namespace tinykv::lsm
