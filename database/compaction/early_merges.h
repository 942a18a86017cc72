// This file merges levels before it is necessary, a narrow key range at a time. Otherwise all
// levels fill up, and one large merge slows the writers down. Its functions are pure.
//
// A column is a table together with the tables above it, except for those of level 0. It is narrow
// only if the tables of all levels end at the same keys. So merges cut their output there.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "database/compaction/merges.h"

namespace tinykv::lsm {

// Returns the bytes that early merges may rewrite after the next merge of level 0.
uint64_t EarlyBytesFor(const Tree& tree);

// Returns the keys at which the output of `merge` must be cut to match the tables below it.
std::vector<std::string> ColumnBounds(const Tree& tree, const Compaction& merge);

// Returns a move of tables into the gaps that merged columns have left below them, if there is one.
std::optional<Compaction> FillGaps(const Tree& tree);

// Returns the merge of the column with the most levels, if one is worth it.
std::optional<Compaction> MergeOfColumn(const Tree& tree);

}  // namespace tinykv::lsm
