#include "database/compaction/early_merges.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace tinykv::lsm {
namespace {

constexpr size_t kColumnLevelsMin = 3;
constexpr uint64_t kColumnTablesMax = 12;
// The lowest level of a column may be this many times as large as the others together.
constexpr uint64_t kColumnBaseRatio = 2;
// A merge ignores the bounds of a level that is more than this many times as large as its input.
constexpr uint64_t kBoundsRatioMax = 8;

// Returns the merge of `base`, which is in `base_level`, with the tables above it.
Compaction ColumnAbove(const Tree& tree, int base_level, const TableList::value_type& base) {
  Compaction column = {.inputs = {}, .output_level = base_level};
  TableList span = {base};
  for (int level = 1; level <= base_level; ++level) {
    TableList tables = TablesUnder(span, tree.levels[level]);
    if (tables.empty()) continue;
    span.insert(span.end(), tables.begin(), tables.end());
    column.inputs.push_back({level, std::move(tables)});
  }
  return column;
}

bool IsWorthMerging(const Tree& tree, const Compaction& column) {
  const uint64_t all = TotalBytes(InputsOf(column));
  const uint64_t base = TotalBytes(column.inputs.back().tables);
  return column.inputs.size() >= kColumnLevelsMin && base <= kColumnBaseRatio * (all - base) &&
         all <= kColumnTablesMax * tree.options.table_bytes;
}

}  // namespace

uint64_t EarlyBytesFor(const Tree& tree) {
  uint64_t all = 0;
  for (const TableList& tables : tree.levels) all += TotalBytes(tables);
  const double arriving = std::max(1.0, static_cast<double>(TotalBytes(tree.levels.front())));
  // Each doubling of the data makes a byte cost about half a rewrite more.
  const double rewrites = std::log2(static_cast<double>(all) / arriving) / 2;
  return static_cast<uint64_t>(arriving * std::max(1.0, rewrites));
}

std::vector<std::string> ColumnBounds(const Tree& tree, const Compaction& merge) {
  const TableList inputs = InputsOf(merge);
  std::vector<std::string> bounds;
  for (int level = tree.last_level(); level > merge.output_level && bounds.empty(); --level) {
    const TableList under = TablesUnder(inputs, tree.levels[level]);
    if (TotalBytes(under) > kBoundsRatioMax * TotalBytes(inputs)) continue;
    for (size_t i = 1; i < under.size(); ++i) {
      // The bounds of small tables would cut the output into tiny ones.
      const uint64_t bytes = std::min(under[i - 1]->meta().file_bytes, under[i]->meta().file_bytes);
      if (bytes >= tree.options.table_bytes / 4) bounds.emplace_back(under[i]->smallest_user_key());
    }
  }
  return bounds;
}

std::optional<Compaction> FillGaps(const Tree& tree) {
  for (int level = tree.last_level() - 1; level > 0; --level) {
    TableList moved;
    for (const auto& table : tree.levels[level]) {
      if (TablesUnder({table}, tree.levels[level + 1]).empty()) moved.push_back(table);
    }
    if (moved.empty()) continue;
    return Compaction{
        .inputs = {{level, std::move(moved)}}, .output_level = level + 1, .trivial_move = true};
  }
  return std::nullopt;
}

std::optional<Compaction> MergeOfColumn(const Tree& tree) {
  std::optional<Compaction> best;
  for (int level = tree.last_level(); std::cmp_greater_equal(level, kColumnLevelsMin); --level) {
    for (const auto& table : tree.levels[level]) {
      Compaction column = ColumnAbove(tree, level, table);
      if (best && column.inputs.size() <= best->inputs.size()) continue;
      if (IsWorthMerging(tree, column)) best = std::move(column);
    }
  }
  return best;
}

}  // namespace tinykv::lsm
