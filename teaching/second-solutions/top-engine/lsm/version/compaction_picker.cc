#include "lsm/version/compaction_picker.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace tinykv::lsm {
namespace {

// Span is the key range of some tables.
struct Span {
  std::string_view smallest;
  const TableFile* last = nullptr;  // the table with the largest upper bound
};

Span SpanOf(const TableList& tables) {
  Span span{tables.front()->smallest_user_key(), tables.front().get()};
  for (const auto& table : tables) {
    span.smallest = std::min(span.smallest, table->smallest_user_key());
    if (CompareLargest(table->meta().largest, span.last->meta().largest) > 0) {
      span.last = table.get();
    }
  }
  return span;
}

TableList Overlapping(const TableList& tables, const Span& span) {
  TableList result;
  for (const auto& table : tables) {
    if (!span.last->EndsBeforeKey(table->smallest_user_key()) &&
        !table->EndsBeforeKey(span.smallest)) {
      result.push_back(table);
    }
  }
  return result;
}

// Returns `picked` and every other table of level 0 that overlaps it, directly or through other
// tables. The remaining tables have no key in common with the returned ones. So all versions of a
// key in level 0 move together, and newer ones never get below older ones.
TableList WithConnected(const TableList& tables, TableList picked) {
  while (true) {
    TableList wider = Overlapping(tables, SpanOf(picked));
    if (wider.size() == picked.size()) return picked;
    picked = std::move(wider);
  }
}

// Returns the compaction that moves `picked` from a level to the next one.
Compaction CompactionOf(const Levels& levels, int from, TableList picked) {
  Compaction compaction;
  compaction.output_level = from + 1;
  TableList below = Overlapping(levels[from + 1], SpanOf(picked));
  compaction.trivial_move = picked.size() == 1 && below.empty();
  compaction.inputs.push_back({from, std::move(picked)});
  if (!below.empty()) compaction.inputs.push_back({from + 1, std::move(below)});
  return compaction;
}

// The levels have no target sizes. Each table of level 0 and each deeper level is a sorted run, and
// runs are merged only if there are too many, or if they may hold too much garbage.
constexpr int kExtraRuns = 1;
constexpr uint64_t kNewerPercentMax = 40;  // of the oldest run

// Returns the compaction of all tables down to level `last`. Its output goes as deep as possible,
// so that the levels above it are free for later runs.
Compaction MergeDownTo(const Levels& levels, int last) {
  Compaction compaction{.inputs = {}, .output_level = last};
  for (int level = 0; level <= last; ++level) {
    if (!levels[level].empty()) compaction.inputs.push_back({level, levels[level]});
  }
  while (compaction.output_level + 1 < std::ssize(levels) &&
         levels[compaction.output_level + 1].empty()) {
    ++compaction.output_level;
  }
  return compaction;
}

// Returns the move of the oldest table of level 0 to the last level, if it meets no older table.
std::optional<Compaction> FreeMove(const Levels& levels) {
  const TableList oldest = {levels.front().back()};
  const auto is_apart = [&](const TableList& tables) {
    return Overlapping(tables, SpanOf(oldest)).empty();
  };
  if (!std::all_of(levels.begin() + 1, levels.end(), is_apart)) return std::nullopt;
  return Compaction{.inputs = {{0, oldest}},
                    .output_level = static_cast<int>(levels.size()) - 1,
                    .trivial_move = true};
}

std::optional<Compaction> Plan(const Options& options, const Levels& levels) {
  if (levels.size() < 2 || levels.front().empty()) return std::nullopt;
  int runs = static_cast<int>(levels.front().size());
  int deepest = 0;
  uint64_t newer_bytes = 0;
  for (int level = 1; level < std::ssize(levels); ++level) {
    if (levels[level].empty()) continue;
    ++runs;
    newer_bytes += TotalBytes(levels[std::exchange(deepest, level)]);
  }
  if (runs < options.l0_compact_tables) return std::nullopt;
  if (auto move = FreeMove(levels)) return move;
  if (newer_bytes * 100 >= TotalBytes(levels[deepest]) * kNewerPercentMax) {
    return MergeDownTo(levels, deepest);
  }
  const bool slows_writers = std::ssize(levels.front()) >= options.l0_slowdown_tables;
  if (runs <= options.l0_compact_tables + kExtraRuns && !slows_writers) return std::nullopt;

  // A run is rewritten only together with at least as much newer data. But a merge needs two runs,
  // and a level for its output.
  int last = 0;
  size_t merged = levels.front().size();
  uint64_t bytes = TotalBytes(levels.front());
  for (; last < deepest; ++last) {
    const uint64_t next = TotalBytes(levels[last + 1]);
    if (last > 0 && merged > 1 && next > bytes) break;
    merged += next > 0 ? 1 : 0;
    bytes += next;
  }
  return MergeDownTo(levels, last);
}

}  // namespace

double CompactionScore(const Options& options, const Levels& levels, int level) {
  return level == 0 && Plan(options, levels) ? 1 : 0;
}

double CompactionScore(const Options& options, const Levels& levels) {
  return CompactionScore(options, levels, 0);
}

uint64_t PendingCompactionBytes(const Options& options, const Levels& levels) {
  const std::optional<Compaction> next = Plan(options, levels);
  return next ? TotalBytes(next->inputs.front().tables) : 0;
}

std::optional<Compaction> PickCompaction(const Options& options, const Levels& levels,
                                         const CompactionCursors& /*cursors*/) {
  return Plan(options, levels);
}

std::optional<Compaction> PickCompaction(const Levels& levels, RangeCompaction* rest) {
  const auto overlaps = [rest](const auto& table) { return Overlaps(*table, rest->range); };
  const auto is_old = [rest](const auto& table) {
    return table->meta().number < rest->first_new_table;
  };
  if (rest->level == 0) {
    rest->level = 1;
    TableList picked;
    std::copy_if(levels.front().begin(), levels.front().end(), std::back_inserter(picked),
                 [&](const auto& table) { return overlaps(table) && is_old(table); });
    if (!picked.empty()) return CompactionOf(levels, 0, WithConnected(levels.front(), picked));
  }
  for (; rest->level < static_cast<int>(levels.size()); ++rest->level, rest->cursor.clear()) {
    const int level = rest->level;
    const bool is_deepest =
        std::none_of(levels.begin() + level + 1, levels.end(), [&](const TableList& tables) {
          return std::any_of(tables.begin(), tables.end(), overlaps);
        });
    for (const auto& table : levels[level]) {
      const std::string& end = table->meta().largest;
      const bool is_done = !rest->cursor.empty() && CompareLargest(end, rest->cursor) <= 0;
      if (is_done || !overlaps(table) || (is_deepest && !is_old(table))) continue;
      rest->cursor = end;
      if (!is_deepest) return CompactionOf(levels, level, {table});
      return Compaction{.inputs = {{level, {table}}}, .output_level = level};
    }
  }
  return std::nullopt;
}

}  // namespace tinykv::lsm
