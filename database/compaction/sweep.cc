#include "database/compaction/sweep.h"

#include <algorithm>
#include <span>
#include <utility>

#include "database/compaction/output_size.h"
#include "database/compaction/tiered_picker.h"

namespace tinykv::lsm {
namespace {

bool HasDroppable(const TableFile& table, SequenceNumber oldest_snapshot) {
  const TableProperties& properties = table.table().properties();
  return (properties.deletions > 0 || table.tombstones() != nullptr) &&
         properties.largest_sequence <= oldest_snapshot;
}

// Returns the bytes of `table` that lie in the ranges of `tombstones`.
uint64_t CoveredBytes(const FragmentedTombstones& tombstones, const TableFile& table) {
  const auto offset_of = [&table](std::string_view key) {
    return table.table().ApproximateOffsetOf(
        EncodeInternalKey({key, kMaxSequenceNumber, kMaxValueType}));
  };
  uint64_t bytes = 0;
  for (const auto& fragment : tombstones.fragments()) {
    if (table.EndsBeforeKey(fragment.begin)) break;
    if (!IsBeforeEnd(table.smallest_user_key(), fragment.end)) continue;
    const uint64_t end = fragment.end.empty() ? table.meta().file_bytes : offset_of(fragment.end);
    bytes += end - std::min(end, offset_of(fragment.begin));
  }
  return bytes;
}

// Estimates which part of `tables` a merge would drop. Newer tables come first.
double GarbageShare(const TableList& tables, SequenceNumber oldest_snapshot) {
  uint64_t entries = 1;
  uint64_t deletions = 0;
  uint64_t covered = 0;
  for (size_t i = 0; i < tables.size(); ++i) {
    const TableFile& table = *tables[i];
    entries += table.table().properties().entries;
    if (!HasDroppable(table, oldest_snapshot)) continue;
    deletions += table.table().properties().deletions;
    if (table.tombstones() == nullptr) continue;
    // The table itself counts, because a snapshot may have kept deleted entries in it.
    for (const auto& older : std::span(tables).subspan(i)) {
      covered += CoveredBytes(*table.tombstones(), *older);
    }
  }
  // Each deletion goes together with one value.
  return 2 * static_cast<double>(deletions) / static_cast<double>(entries) +
         static_cast<double>(covered) / static_cast<double>(TotalBytes(tables));
}

// SweepStep decides about one seed: all of level 0, or table `index` of a deeper level.
struct SweepStep {
  const Tree& tree;
  const Sweep& sweep;
  SequenceNumber oldest_snapshot;
  size_t index;

  Compaction::Input Seed() const {
    const TableList& tables = tree.levels[sweep.level];
    return {sweep.level, sweep.level == 0 ? tables : TableList{tables[index]}};
  }
  Compaction::Input Widened() const {
    return sweep.level == 0 ? Seed() : WideSeed(tree, sweep.level, index);
  }
  PlannedCompaction Push(Compaction::Input seed, double ratio) const {
    if (seed.level == 0) return {MergeOf(tree, std::move(seed), ratio)};
    return PushDown(tree, std::move(seed), ratio);
  }
  bool HasDeletions(const KeyRange& range) const {
    return std::ranges::any_of(Seed().tables, [&](const auto& table) {
      return Overlaps(*table, range) && HasDroppable(*table, oldest_snapshot);
    });
  }
  bool HasGarbage(double share) const {
    return HasDeletions({}) && GarbageShare(WithAllBelow(tree, Seed()), oldest_snapshot) >= share;
  }
  bool HasOverlap() const { return DepthOf(WithAllBelow(tree, Seed())) > 1; }

  PlannedCompaction Settle() const {
    if (HasGarbage(0.1)) return Push(Seed(), kAnyRatio);
    if (!HasOverlap()) return {};
    Compaction merge = MergeOf(tree, Widened(), tree.options.level_multiplier);
    if (DepthOf(InputsOf(merge)) == 1) return {};
    return {std::move(merge)};
  }

  PlannedCompaction Plan() const {
    switch (sweep.goal) {
      case Sweep::Goal::kClearRange:
        if (HasDeletions({sweep.begin, sweep.end})) return Push(Seed(), kCheapRatio);
        break;
      case Sweep::Goal::kEverything:
        if (HasOverlap()) return Push(Widened(), kAnyRatio);
        if (HasDeletions({})) return Push(Seed(), kAnyRatio);
        break;
      case Sweep::Goal::kDropGarbage:
        if (HasGarbage(0.5)) return Push(Seed(), kAnyRatio);
        break;
      case Sweep::Goal::kSettle:
        return Settle();
    }
    return {};
  }
};

// Only the sweeps that are meant to free space may read their input twice. The others come often.
bool FitsOnDisk(const Tree& tree, const Compaction& compaction, Sweep::Goal goal,
                SequenceNumber oldest_snapshot) {
  if (goal != Sweep::Goal::kEverything && goal != Sweep::Goal::kDropGarbage) {
    return InputFits(tree, compaction);
  }
  return OutputFits(tree, compaction, {oldest_snapshot});
}

}  // namespace

PlannedCompaction NextOfSweep(const Tree& tree, SequenceNumber oldest_snapshot, Sweep& sweep) {
  for (; sweep.level <= tree.last_level(); ++sweep.level, sweep.cursor.clear()) {
    const TableList& tables = tree.levels[sweep.level];
    const size_t seeds = sweep.level == 0 ? std::min<size_t>(tables.size(), 1) : tables.size();
    for (size_t i = 0; i < seeds; ++i) {
      const std::string& largest = tables[i]->meta().largest;
      if (!sweep.cursor.empty() && CompareLargest(largest, sweep.cursor) <= 0) continue;
      PlannedCompaction plan = SweepStep{tree, sweep, oldest_snapshot, i}.Plan();
      if (!plan.compaction || !FitsOnDisk(tree, *plan.compaction, sweep.goal, oldest_snapshot))
        continue;
      if (!plan.cuts.empty()) return plan;  // The sweep continues with the parts of this seed.
      if (sweep.level == 0) {
        sweep.level = 1;
      } else {
        sweep.cursor = plan.compaction->inputs.front().tables.back()->meta().largest;
      }
      AddTinyNeighbours(tree, *plan.compaction);
      // With tables of its own, the range goes down without the data on both of its sides.
      if (sweep.goal == Sweep::Goal::kClearRange) plan.cuts = {sweep.begin, sweep.end};
      return plan;
    }
  }
  return {};
}

}  // namespace tinykv::lsm
