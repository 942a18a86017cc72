#include "database/compaction/tiered_picker.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace tinykv::lsm {
namespace {

// Levels are of similar size if the deeper one is at most this many times as large.
constexpr double kSimilarRatio = 2;
// A move costs nearly nothing and frees a level, so it comes before all merges.
constexpr double kScoreOfMove = 1000;

TableList InKeyOrder(TableList tables) {
  std::ranges::stable_sort(tables, {}, &TableFile::smallest_user_key);
  return tables;
}

// Returns the tables of level 0 that overlap no other table in any level, except for tiny ones.
TableList LoneTables(const Tree& tree) {
  const TableList tables = InKeyOrder(tree.levels.front());
  TableList lone;
  const TableFile* farthest = nullptr;  // among the earlier tables
  for (size_t i = 0; i < tables.size(); ++i) {
    const TableFile& table = *tables[i];
    const bool is_apart =
        (farthest == nullptr || farthest->EndsBeforeKey(table.smallest_user_key())) &&
        (i + 1 == tables.size() || table.EndsBeforeKey(tables[i + 1]->smallest_user_key()));
    if (is_apart && table.meta().file_bytes >= tree.tiny_bytes() &&
        WithAllBelow(tree, {0, {tables[i]}}).size() == 1) {
      lone.push_back(tables[i]);
    }
    if (farthest == nullptr || CompareLargest(table.meta().largest, farthest->meta().largest) > 0) {
      farthest = &table;
    }
  }
  return lone;
}

// Returns a compaction that moves tables down without rewriting them, if one is due.
std::optional<Compaction> FindMove(const Tree& tree) {
  int empty = tree.last_level();
  while (empty > 0 && !tree.levels[empty].empty()) --empty;
  for (int level = empty - 1; level > 0; --level) {
    if (tree.levels[level].empty()) continue;
    return Compaction{
        .inputs = {{level, tree.levels[level]}}, .output_level = empty, .trivial_move = true};
  }
  TableList lone = LoneTables(tree);
  if (std::ssize(lone) < tree.options.l0_compact_tables) return std::nullopt;
  return Compaction{
      .inputs = {{0, std::move(lone)}}, .output_level = tree.last_level(), .trivial_move = true};
}

// Returns the size limit of a level between the first and the last one.
double LimitOf(const Tree& tree, int level) {
  const auto base = static_cast<double>(tree.options.level_bytes_base);
  if (level == 1) {
    // Level 1 should be free for level 0, unless it is too small to be worth a rewrite of level 2.
    return std::clamp(static_cast<double>(TotalBytes(tree.levels[2])) / 4, 1.0, base);
  }
  const auto last = static_cast<double>(TotalBytes(tree.levels.back()));
  const double step = std::max(2.0, std::pow(last / base, 1.0 / (tree.last_level() - 1)));
  // Early merges keep smaller levels in shape.
  return std::max(2 * base, last / std::pow(step, tree.last_level() - level));
}

double ScoreOf(const Tree& tree, int level) {
  if (level == 0) {
    return static_cast<double>(LoadOfLevel0(tree.levels)) / tree.options.l0_compact_tables;
  }
  return static_cast<double>(TotalBytes(tree.levels[level])) / LimitOf(tree, level);
}

int FullestLevel(const Tree& tree) {
  int fullest = 0;
  double highest = 0;
  for (int level = 0; level < tree.last_level(); ++level) {
    const double score = ScoreOf(tree, level);
    if (score > highest) fullest = level;
    highest = std::max(highest, score);
  }
  return fullest;
}

// Returns the table that overlaps the fewest bytes of the next level for each of its own.
Compaction::Input LeastOverlapping(const Tree& tree, int level) {
  const auto cost = [&](const auto& table) {
    return static_cast<double>(TotalBytes(TablesUnder({table}, tree.levels[level + 1]))) /
           static_cast<double>(table->meta().file_bytes);
  };
  return {level, {*std::ranges::min_element(tree.levels[level], {}, cost)}};
}

}  // namespace

size_t DepthOf(const TableList& tables) {
  size_t depth = 0;
  std::vector<const TableFile*> open;
  for (const auto& table : InKeyOrder(tables)) {
    std::erase_if(open, [&](const TableFile* earlier) {
      return earlier->EndsBeforeKey(table->smallest_user_key());
    });
    open.push_back(table.get());
    depth = std::max(depth, open.size());
  }
  return depth;
}

size_t LoadOfLevel0(const Levels& levels) {
  return std::max(DepthOf(levels.front()), levels.front().size() / kLevel0Width);
}

double TieredScore(const Tree& tree) {
  return FindMove(tree) ? kScoreOfMove : ScoreOf(tree, FullestLevel(tree));
}

uint64_t TieredPendingBytes(const Tree& tree) {
  uint64_t bytes = ScoreOf(tree, 0) >= 1 ? TotalBytes(tree.levels.front()) : 0;
  for (int level = 1; level < tree.last_level(); ++level) {
    const uint64_t size = TotalBytes(tree.levels[level]);
    bytes += size - std::min(size, static_cast<uint64_t>(LimitOf(tree, level)));
  }
  return bytes;
}

PlannedCompaction PickTiered(const Tree& tree) {
  if (auto move = FindMove(tree)) return {std::move(move)};
  const int level = FullestLevel(tree);
  if (ScoreOf(tree, level) < 1) return {};
  PlannedCompaction plan;
  if (level == 0) {
    plan.compaction = MergeOf(tree, {0, tree.levels.front()}, kCheapRatio);
  } else {
    // Only a merge of the whole level frees it.
    Compaction::Input seed = WideSeed(tree, level, 0);
    if (seed.tables.size() < tree.levels[level].size()) seed = LeastOverlapping(tree, level);
    if (TablesUnder(seed.tables, tree.levels[level + 1]).empty()) {
      return {Compaction{.inputs = {seed}, .output_level = level + 1, .trivial_move = true}};
    }
    plan = PushDown(tree, std::move(seed), kSimilarRatio);
  }
  if (plan.cuts.empty()) AddTinyNeighbours(tree, *plan.compaction);
  return plan;
}

}  // namespace tinykv::lsm
