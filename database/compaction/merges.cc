#include "database/compaction/merges.h"

#include <algorithm>
#include <utility>

namespace tinykv::lsm {
namespace {

constexpr uint64_t kMergeTablesMax = 24;

// A merge needs this much more disk space while it runs, and level 0 waits for it.
uint64_t MergeBytesMax(const Tree& tree) {
  const uint64_t table = tree.options.table_bytes;
  return std::clamp(tree.free_bytes / 4, table, kMergeTablesMax * table);
}

// Returns the positions [begin, end) of the result of TablesUnder().
std::pair<size_t, size_t> PlacesUnder(const TableList& upper, const TableList& level) {
  std::string_view smallest = upper.front()->smallest_user_key();
  const TableFile* last = upper.front().get();
  for (const auto& table : upper) {
    smallest = std::min(smallest, table->smallest_user_key());
    if (CompareLargest(table->meta().largest, last->meta().largest) > 0) last = table.get();
  }
  const size_t begin = FindTable(level, smallest);
  size_t end = begin;
  while (end < level.size() && !last->EndsBeforeKey(level[end]->smallest_user_key())) ++end;
  return {begin, end};
}

// Returns the first tables below `seed` that overlap it. There may be none.
Compaction::Input FirstBelow(const Tree& tree, const Compaction::Input& seed) {
  for (int level = seed.level + 1; level <= tree.last_level(); ++level) {
    TableList under = TablesUnder(seed.tables, tree.levels[level]);
    if (!under.empty()) return {level, std::move(under)};
  }
  return {};
}

// Continues the walk below the last input.
Compaction WalkDown(const Tree& tree, std::vector<Compaction::Input> inputs, double ratio) {
  Compaction merge = {.inputs = std::move(inputs)};
  merge.output_level = merge.inputs.back().level;
  for (int level = merge.output_level + 1; level <= tree.last_level(); ++level) {
    const TableList taken = InputsOf(merge);
    TableList under = TablesUnder(taken, tree.levels[level]);
    const uint64_t have = TotalBytes(taken);
    const uint64_t more = TotalBytes(under);
    const bool pays = static_cast<double>(more) <= ratio * static_cast<double>(have) &&
                      have + more <= MergeBytesMax(tree);
    if (level > 1 && more > tree.tiny_bytes() && !pays) break;
    if (!under.empty()) merge.inputs.push_back({level, std::move(under)});
    merge.output_level = level;
  }
  return merge;
}

}  // namespace

TableList TablesUnder(const TableList& upper, const TableList& level) {
  const auto [begin, end] = PlacesUnder(upper, level);
  return {level.begin() + begin, level.begin() + end};
}

TableList WithAllBelow(const Tree& tree, const Compaction::Input& seed) {
  TableList all = seed.tables;
  for (int level = seed.level + 1; level <= tree.last_level(); ++level) {
    const TableList under = TablesUnder(all, tree.levels[level]);
    all.insert(all.end(), under.begin(), under.end());
  }
  return all;
}

Compaction::Input WideSeed(const Tree& tree, int level, size_t first) {
  const TableList& tables = tree.levels[level];
  Compaction::Input seed = {level, {tables[first]}};
  for (size_t i = first + 1; i < std::min<size_t>(tables.size(), first + kMergeTablesMax); ++i) {
    seed.tables.push_back(tables[i]);
    const uint64_t bytes = TotalBytes(seed.tables) + TotalBytes(FirstBelow(tree, seed).tables);
    if (bytes <= MergeBytesMax(tree)) continue;
    seed.tables.pop_back();
    break;
  }
  return seed;
}

Compaction MergeOf(const Tree& tree, Compaction::Input seed, double ratio) {
  return WalkDown(tree, {std::move(seed)}, ratio);
}

PlannedCompaction PushDown(const Tree& tree, Compaction::Input seed, double ratio) {
  Compaction::Input below = FirstBelow(tree, seed);
  if (below.tables.empty()) return {MergeOf(tree, std::move(seed), ratio)};
  std::vector<std::string> cuts;
  uint64_t bytes = 0;
  for (const auto& table : below.tables) {
    if (bytes >= MergeBytesMax(tree)) {
      cuts.emplace_back(table->smallest_user_key());
      bytes = 0;
    }
    bytes += table->meta().file_bytes;
  }
  if (cuts.empty()) return {WalkDown(tree, {std::move(seed), std::move(below)}, ratio)};
  return {Compaction{.inputs = {seed}, .output_level = seed.level}, std::move(cuts)};
}

void AddTinyNeighbours(const Tree& tree, Compaction& compaction) {
  const TableList& level = tree.levels[compaction.output_level];
  auto [begin, end] = PlacesUnder(InputsOf(compaction), level);
  const auto is_tiny = [&](size_t i) { return level[i]->meta().file_bytes < tree.tiny_bytes(); };
  for (int n = 0; n < 2 && begin > 0 && is_tiny(begin - 1); ++n) --begin;
  for (int n = 0; n < 2 && end < level.size() && is_tiny(end); ++n) ++end;
  if (begin == end) return;
  if (compaction.inputs.back().level == compaction.output_level) compaction.inputs.pop_back();
  compaction.inputs.push_back(
      {compaction.output_level, {level.begin() + begin, level.begin() + end}});
}

TableList InputsOf(const Compaction& compaction) {
  TableList all;
  for (const Compaction::Input& input : compaction.inputs) {
    all.insert(all.end(), input.tables.begin(), input.tables.end());
  }
  return all;
}

}  // namespace tinykv::lsm
