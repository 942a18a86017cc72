// The policy is leveled, but uses no cursors. Level 0 gives up its oldest table, with all that are
// entangled with it. A deeper level gives up the table that causes the fewest writes per byte.
#include "lsm/version/compaction_picker.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <utility>

namespace tinykv::lsm {
namespace {

// TableHull is the smallest range of keys that contains some tables.
class TableHull {
 public:
  explicit TableHull(const TableFile& table) : first_(&table), last_(&table) {}
  explicit TableHull(const TableList& tables) : TableHull(*tables.front()) {
    for (const auto& table : tables) Include(*table);
  }

  void Include(const TableFile& table) {
    if (table.smallest_user_key() < first_->smallest_user_key()) first_ = &table;
    if (CompareLargest(table.meta().largest, last_->meta().largest) > 0) last_ = &table;
  }

  bool Touches(const TableFile& table) const {
    return !table.EndsBeforeKey(first_->smallest_user_key()) &&
           !last_->EndsBeforeKey(table.smallest_user_key());
  }

  TableList TouchedIn(const TableList& sorted_level) const {
    const auto begin = sorted_level.begin() + FindTable(sorted_level, first_->smallest_user_key());
    const auto end =
        std::find_if(begin, sorted_level.end(), [this](const auto& t) { return !Touches(*t); });
    return TableList(begin, end);
  }

 private:
  const TableFile* first_;
  const TableFile* last_;
};

double TargetBytesOfLevel(const Options& options, int level) {
  return static_cast<double>(options.level_bytes_base) *
         std::pow(options.level_multiplier, level - 1);
}

// Widens `hull` until each table of level 0 is inside it or apart from it. Returns those inside.
TableList EntangledInLevel0(const TableList& level0, TableHull hull) {
  TableList inside;
  size_t before = 0;
  do {
    before = inside.size();
    inside.clear();
    for (const auto& table : level0) {
      if (!hull.Touches(*table)) continue;
      hull.Include(*table);
      inside.push_back(table);
    }
  } while (inside.size() > before);
  return inside;
}

std::shared_ptr<const TableFile> CheapestToPushDown(const TableList& tables,
                                                    const TableList& below) {
  std::shared_ptr<const TableFile> best;
  double best_cost = std::numeric_limits<double>::infinity();
  for (const auto& table : tables) {
    const double cost = static_cast<double>(TotalBytes(TableHull(*table).TouchedIn(below))) /
                        static_cast<double>(std::max<uint64_t>(table->meta().file_bytes, 1));
    if (cost < best_cost) {
      best = table;
      best_cost = cost;
    }
  }
  return best;
}

Compaction MergeIntoNextLevel(const Levels& levels, int level, TableList tables) {
  TableList below = TableHull(tables).TouchedIn(levels[level + 1]);
  Compaction compaction{.inputs = {{level, std::move(tables)}}, .output_level = level + 1};
  if (!below.empty()) compaction.inputs.push_back({level + 1, std::move(below)});
  return compaction;
}

// Returns the level in which a compaction of `range` ends.
int LastLevelOfRange(const Levels& levels, const KeyRange& range) {
  const auto in_range = [&range](const auto& table) { return Overlaps(*table, range); };
  int level = static_cast<int>(levels.size()) - 1;
  while (level > 1 && std::ranges::none_of(levels[level], in_range)) --level;
  return level;
}

std::optional<Compaction> RangeStepInLevel0(const Levels& levels, const KeyRange& range) {
  TableList tables = levels.front();
  std::erase_if(tables, [&range](const auto& table) { return !Overlaps(*table, range); });
  if (tables.empty()) return std::nullopt;
  return MergeIntoNextLevel(levels, 0, EntangledInLevel0(levels.front(), TableHull(tables)));
}

// Handles the next table after the cursor. It is never a trivial move, which would drop nothing.
std::optional<Compaction> RangeStepInSortedLevel(const Levels& levels, bool is_last,
                                                 RangeCompaction* rest) {
  for (const auto& table : levels[rest->level]) {
    const TableMeta& meta = table->meta();
    if (!Overlaps(*table, rest->range)) continue;
    if (!rest->cursor.empty() && CompareLargest(meta.largest, rest->cursor) <= 0) continue;
    if (is_last && meta.number >= rest->first_new_table) continue;
    rest->cursor = meta.largest;
    if (!is_last) return MergeIntoNextLevel(levels, rest->level, {table});
    return Compaction{.inputs = {{rest->level, {table}}}, .output_level = rest->level};
  }
  return std::nullopt;
}

}  // namespace

double CompactionScore(const Options& options, const Levels& levels, int level) {
  if (level + 1 >= static_cast<int>(levels.size())) return 0;
  if (level == 0) return static_cast<double>(levels.front().size()) / options.l0_compact_tables;
  return static_cast<double>(TotalBytes(levels[level])) / TargetBytesOfLevel(options, level);
}

double CompactionScore(const Options& options, const Levels& levels) {
  double highest = 0;
  for (int level = 0; level < static_cast<int>(levels.size()); ++level) {
    highest = std::max(highest, CompactionScore(options, levels, level));
  }
  return highest;
}

uint64_t PendingCompactionBytes(const Options& options, const Levels& levels) {
  uint64_t moving = 0;  // from the level above
  if (CompactionScore(options, levels, 0) >= 1) {
    // At best, the smallest tables leave, until level 0 is just below its limit.
    std::vector<uint64_t> sizes;
    for (const auto& table : levels.front()) sizes.push_back(table->meta().file_bytes);
    std::ranges::sort(sizes);
    moving = std::accumulate(sizes.begin(), sizes.end() - (options.l0_compact_tables - 1), moving);
  }
  uint64_t pending = moving;
  for (int level = 1; level + 1 < static_cast<int>(levels.size()); ++level) {
    const double excess = static_cast<double>(TotalBytes(levels[level]) + moving) -
                          TargetBytesOfLevel(options, level);
    moving = static_cast<uint64_t>(std::max(excess, 0.0));
    pending += moving;
  }
  return pending;
}

std::optional<Compaction> PickCompaction(const Options& options, const Levels& levels,
                                         const CompactionCursors& /*cursors*/) {
  const double highest = CompactionScore(options, levels);
  if (highest < 1) return std::nullopt;
  int level = 0;
  while (CompactionScore(options, levels, level) < highest) ++level;
  const TableList& tables = levels[level];
  Compaction compaction =
      MergeIntoNextLevel(levels, level,
                         level == 0 ? EntangledInLevel0(tables, TableHull(*tables.back()))
                                    : TableList{CheapestToPushDown(tables, levels[level + 1])});
  compaction.trivial_move =
      compaction.inputs.size() == 1 && compaction.inputs.front().tables.size() == 1;
  return compaction;
}

std::optional<Compaction> PickCompaction(const Levels& levels, RangeCompaction* rest) {
  if (rest->range.empty()) return std::nullopt;
  if (rest->level == 0) {
    rest->level = 1;
    if (auto compaction = RangeStepInLevel0(levels, rest->range)) return compaction;
  }
  const int last = LastLevelOfRange(levels, rest->range);
  for (; rest->level <= last; ++rest->level, rest->cursor.clear()) {
    if (auto step = RangeStepInSortedLevel(levels, rest->level == last, rest)) return step;
  }
  return std::nullopt;
}

}  // namespace tinykv::lsm
