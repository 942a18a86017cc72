#include "database/compaction/tiered_planner.h"

#include <algorithm>
#include <utility>

#include "database/compaction/early_merges.h"
#include "database/compaction/output_size.h"
#include "database/compaction/tiered_picker.h"
#include "lsm/db/lost_keys.h"

namespace tinykv::lsm {
namespace {

// A tick is quiet if it would take this many such ticks to fill the memtable.
constexpr uint64_t kQuietTicksPerMemtable = 1024;
// A period is this many times the idle time. A busy database sweeps once in each.
constexpr uint64_t kIdleTimesPerPeriod = 3;

// The log of a memtable may take this part of the free disk space. A flush then still fits, and it
// frees the log, which is larger than the table.
constexpr uint64_t kLogShareOfFreeSpace = 8;
constexpr uint64_t kEarlyFlushBytesMin = 1 << 20;

// Returns whether a flush would free a noticeable log, or let compactions drop something.
bool IsWorthAFlush(const MemTable& memtable, const Options& options) {
  if (memtable.memory_bytes() > options.memtable_bytes / 64) return true;
  for (ColumnFamilyId id = 0; id < memtable.column_families(); ++id) {
    if (!memtable.Tombstones(id).empty()) return true;
    const auto entry = memtable.NewIterator(id);
    for (entry->SeekToFirst(); entry->Valid(); entry->Next()) {
      ParsedInternalKey key;
      if (ParseInternalKey(entry->key(), &key) && key.type == ValueType::kDelete) return true;
    }
  }
  return false;
}

// Estimates the cost of dropping the deletions in `range`, in steps of a scan.
uint64_t CostOfClearing(const ReadState& state, ColumnFamilyId column_family, const KeyRange& range,
                        const Options& options) {
  constexpr uint64_t kBytesPerStep = 64;
  // The second term stands for the syncs.
  uint64_t bytes = state.memtable->memory_bytes() + options.table_bytes / 8;
  const Levels& levels = state.version->levels(column_family);
  for (size_t level = 0; level < levels.size(); ++level) {
    for (const auto& table : levels[level]) {
      if (level == 0 || Overlaps(*table, range)) bytes += table->table().properties().raw_bytes;
    }
  }
  return bytes / kBytesPerStep;
}

}  // namespace

TieredPlanner::TieredPlanner(PlannerHost host, Environment environment)
    : host_(std::move(host)),
      options_(host_.context.options),
      environment_(std::move(environment)),
      watches_(options_.column_families.size()),
      scans_before_(watches_.size()),
      credit_bytes_(watches_.size()),
      may_work_early_(watches_.size()),
      sweeps_(watches_.size()),
      lacks_space_(watches_.size()) {
  if (!environment_.free_bytes) environment_.free_bytes = std::numeric_limits<uint64_t>::max;
}

void TieredPlanner::Tick() {
  const uint64_t written = TakeWrittenBytes();
  period_bytes_ += written;
  quiet_ticks_ = written > options_.memtable_bytes / kQuietTicksPerMemtable ? 0 : quiet_ticks_ + 1;
  if (++ticks_ % (kIdleTimesPerPeriod * environment_.idle_ticks) == 0) EndPeriod();
  WatchDiskSpace();
  BeginReclaim();
  ClearScannedRanges();
  if (quiet_ticks_ < environment_.idle_ticks) return;
  quiet_ticks_ = 0;
  const bool flushes = IsWorthAFlush(*host_.state.Load()->memtable, options_);
  if (flushes) Flush();
  Settle();
}

void TieredPlanner::WatchDiskSpace() {
  const uint64_t bytes = host_.state.Load()->memtable->memory_bytes();
  if (bytes > kEarlyFlushBytesMin && bytes > environment_.free_bytes() / kLogShareOfFreeSpace) {
    Flush();
  }
  if (ticks_ % environment_.idle_ticks != 0) return;
  {
    MutexLock lock(mutex_);
    if (std::ranges::count(lacks_space_, true) == 0) return;
    lacks_space_.assign(lacks_space_.size(), false);
  }
  host_.wake();
}

void TieredPlanner::Settle() {
  for (ColumnFamilyId id = 0; id < watches_.size(); ++id) Begin(id, {Sweep::Goal::kSettle});
}

void TieredPlanner::Begin(ColumnFamilyId column_family, const Sweep& sweep) {
  {
    MutexLock lock(mutex_);
    sweeps_[column_family].try_emplace(sweep.goal, sweep);
  }
  host_.wake();
}

void TieredPlanner::Start() {
  if (environment_.timer != nullptr) TickLater(*environment_.timer);
}

double TieredPlanner::Score(ColumnFamilyId column_family, const Levels& levels) {
  const double tiered = TieredScore({options_, levels});
  MutexLock lock(mutex_);
  const double score = lacks_space_[column_family] && MayWait(levels) ? 0 : tiered;
  const bool has_other_work = may_work_early_[column_family] || !sweeps_[column_family].empty();
  return has_other_work ? std::max(score, 1.0) : score;
}

PlannedCompaction TieredPlanner::Pick(ColumnFamilyId column_family, const Levels& levels) {
  const Tree tree = {options_, levels, environment_.free_bytes()};
  const std::vector<SequenceNumber> snapshots = host_.snapshots.Sequences();
  PlannedCompaction plan = PickForWrites(column_family, tree);
  const bool lacks_space =
      plan.compaction && MayWait(levels) && !OutputFits(tree, *plan.compaction, snapshots);
  if (lacks_space) {
    plan = {};
    may_work_early_[column_family] = false;
  }
  MutexLock lock(mutex_);
  lacks_space_[column_family] = lacks_space;
  auto& sweeps = sweeps_[column_family];
  // A compaction that needs a damaged block would fail again and again.
  if (!DamagedTables(levels).empty()) sweeps.clear();
  while (!plan.compaction && !sweeps.empty()) {
    const auto first = sweeps.begin();
    mutex_.Unlock();  // The search can be long, and writers may wait for Score().
    plan = NextOfSweep(tree, snapshots.empty() ? kMaxSequenceNumber : snapshots.front(),
                       first->second);
    mutex_.Lock();
    plan.is_optional = true;
    if (!plan.compaction) sweeps.erase(first);
  }
  return plan;
}

PlannedCompaction TieredPlanner::PickForWrites(ColumnFamilyId column_family, const Tree& tree) {
  int64_t& credit = credit_bytes_[column_family];
  const bool is_behind =
      std::cmp_greater_equal(LoadOfLevel0(tree.levels), options_.l0_compact_tables);
  if (may_work_early_[column_family] && !is_behind && DamagedTables(tree.levels).empty()) {
    if (auto move = FillGaps(tree)) return {std::move(move)};
    std::optional<Compaction> column = credit > 0 ? MergeOfColumn(tree) : std::nullopt;
    if (column && InputFits(tree, *column)) {
      credit -= static_cast<int64_t>(TotalBytes(InputsOf(*column)));
      return {.compaction = column, .cuts = ColumnBounds(tree, *column), .is_optional = true};
    }
  }
  may_work_early_[column_family] = false;
  PlannedCompaction plan = PickTiered(tree);
  if (!plan.compaction || plan.compaction->trivial_move) return plan;
  if (plan.cuts.empty()) plan.cuts = ColumnBounds(tree, *plan.compaction);
  if (const Compaction::Input& first = plan.compaction->inputs.front(); first.level == 0) {
    // Credit that was not used is lost, because it would allow a burst.
    credit = std::min<int64_t>(credit, 0) + static_cast<int64_t>(EarlyBytesFor(tree));
    may_work_early_[column_family] = true;
  }
  return plan;
}

bool TieredPlanner::MayWait(const Levels& levels) const {
  return std::cmp_less(LoadOfLevel0(levels), options_.l0_slowdown_tables);
}

uint64_t TieredPlanner::PendingBytes(const Levels& levels) const {
  return TieredPendingBytes({options_, levels});
}

size_t TieredPlanner::Level0Load(const Levels& levels) const { return LoadOfLevel0(levels); }

std::unique_ptr<Iterator> TieredPlanner::Watch(ColumnFamilyId column_family,
                                               std::unique_ptr<Iterator> versions,
                                               const TombstoneLists& tombstones) {
  return watches_[column_family].Watch(std::move(versions), tombstones);
}

bool TieredPlanner::IsReclaiming() {
  return reclaims_begun_ != reclaims_wanted_ || HasSweep(Sweep::Goal::kEverything);
}

void TieredPlanner::TickLater(Executor& timer) {
  timer.PostAfter(std::chrono::seconds(1), [this, &timer] {
    Tick();
    TickLater(timer);
  });
}

uint64_t TieredPlanner::TakeWrittenBytes() {
  const Counters& counters = host_.context.counters;
  const uint64_t total = counters.write_bytes.load() + counters.ingested_bytes.load();
  return total - std::exchange(written_bytes_, total);
}

void TieredPlanner::Flush() {
  const bool fits = FlushFits(*host_.state.Load()->memtable, host_.snapshots.Sequences(),
                              environment_.free_bytes());
  // An error stops all writes, which then report it.
  if (fits) host_.db.Flush().IgnoreError();
}

void TieredPlanner::BeginReclaim() {
  const uint64_t wanted = reclaims_wanted_;
  // A running sweep may have passed the newest deletions, so another one must follow it.
  if (wanted == reclaims_begun_ || HasSweep(Sweep::Goal::kEverything)) return;
  Flush();
  for (ColumnFamilyId id = 0; id < watches_.size(); ++id) Begin(id, {Sweep::Goal::kEverything});
  reclaims_begun_ = wanted;
}

void TieredPlanner::ClearScannedRanges() {
  bool has_flushed = false;
  for (ColumnFamilyId id = 0; id < watches_.size(); ++id) {
    {
      MutexLock lock(mutex_);
      if (sweeps_[id].contains(Sweep::Goal::kClearRange)) continue;
    }
    const auto waste = watches_[id].Take([&, state = host_.state.Load()](const auto& range) {
      return range.steps >= CostOfClearing(*state, id, {range.begin, range.end}, options_);
    });
    if (!waste) continue;
    if (!std::exchange(has_flushed, true)) Flush();
    Begin(id, {.goal = Sweep::Goal::kClearRange, .begin = waste->begin, .end = waste->end});
  }
}

void TieredPlanner::EndPeriod() {
  // A scan reads a block in each level. With few levels, a write is rewritten about this often.
  const uint64_t rewritten = std::exchange(period_bytes_, 0) * options_.level_multiplier;
  for (ColumnFamilyId id = 0; id < watches_.size(); ++id) {
    const uint64_t total = watches_[id].scans();
    const uint64_t scans = total - std::exchange(scans_before_[id], total);
    const bool is_mostly_scanned = scans * options_.block_bytes > rewritten;
    Begin(id, {is_mostly_scanned ? Sweep::Goal::kSettle : Sweep::Goal::kDropGarbage});
  }
}

bool TieredPlanner::HasSweep(Sweep::Goal goal) {
  MutexLock lock(mutex_);
  return std::ranges::any_of(sweeps_, [goal](const auto& sweeps) { return sweeps.contains(goal); });
}

void UseTieredPlanner(Options& options, std::function<void(TieredPlanner&)> created) {
  options.l0_compact_tables = 8;
  options.l0_slowdown_tables = 32;
  options.l0_stop_tables = 56;
  options.new_planner = [created = std::move(created)](const PlannerHost& host) {
    TieredPlanner::Environment environment = {.timer = MakeThreadExecutor({.name = "planner"})};
    // A directory that exists only in memory has no limit here.
    environment.free_bytes = [directory = host.context.directory] {
      return FreeBytes(directory).value_or(std::numeric_limits<uint64_t>::max());
    };
    auto planner = std::make_unique<TieredPlanner>(host, std::move(environment));
    if (created) created(*planner);
    return planner;
  };
}

}  // namespace tinykv::lsm
