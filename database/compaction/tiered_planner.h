// TieredPlanner is the planner of the database's servers. While much is written, it rewrites as
// little as it can (tiered_picker.h), and spreads the large merges over time (early_merges.h). It
// also starts sweeps (sweep.h), which run when nothing else is due:
//   1. when scans have wasted more time on deleted entries than it takes to drop them;
//   2. when the database is idle, or is scanned much more than written;
//   3. from time to time, for tables that are mostly deleted;
//   4. after DB::Reclaim().
//
// Thread-safety: safe, but only one thread at a time may call Tick().
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/mutex.h"
#include "database/compaction/scan_watch.h"
#include "database/compaction/sweep.h"
#include "lsm/db/planner.h"

namespace tinykv::lsm {

class TieredPlanner final : public Planner {
 public:
  struct Environment {
    // This executor calls Tick() once per second. If it is null, the owner must call it.
    std::unique_ptr<Executor> timer = {};
    // Returns the free space on the disk. If this is empty, there is always enough.
    std::function<uint64_t()> free_bytes = {};
    // The database is idle after this many ticks with nearly no writes.
    uint64_t idle_ticks = 20;
  };

  TieredPlanner(PlannerHost host, Environment environment);

  // Starts the sweeps that are due. It may wait for a flush.
  void Tick();
  // Starts the sweeps of an idle database now.
  void Settle();
  // Adds a sweep, unless the column family has one with this goal.
  void Begin(ColumnFamilyId column_family, const Sweep& sweep);

  void Start() override;
  void Stop() override { environment_.timer.reset(); }
  double Score(ColumnFamilyId column_family, const Levels& levels) override;
  PlannedCompaction Pick(ColumnFamilyId column_family, const Levels& levels) override;
  uint64_t PendingBytes(const Levels& levels) const override;
  size_t Level0Load(const Levels& levels) const override;
  std::unique_ptr<Iterator> Watch(ColumnFamilyId column_family, std::unique_ptr<Iterator> versions,
                                  const TombstoneLists& tombstones) override;
  void Reclaim() override { ++reclaims_wanted_; }
  bool IsReclaiming() override;

 private:
  void TickLater(Executor& timer);
  // Returns the bytes that were written or ingested since the last call.
  uint64_t TakeWrittenBytes();
  // Flushes the memtable, unless its table may not fit on the disk.
  void Flush();
  // Flushes early if the disk is nearly full, and retries compactions that have lacked space.
  void WatchDiskSpace();
  // Returns whether a compaction can be put off without stalling the writers.
  bool MayWait(const Levels& levels) const;
  // Returns the next compaction that writes make necessary, or an early one.
  PlannedCompaction PickForWrites(ColumnFamilyId column_family, const Tree& tree);
  void BeginReclaim();
  void ClearScannedRanges();
  void EndPeriod();
  bool HasSweep(Sweep::Goal goal);

  const PlannerHost host_;
  const Options& options_;
  Environment environment_;
  std::deque<ScanWatch> watches_;  // by column family
  std::atomic<uint64_t> reclaims_wanted_ = 0;
  std::atomic<uint64_t> reclaims_begun_ = 0;

  // Only Tick() uses these members.
  uint64_t ticks_ = 0;
  uint64_t quiet_ticks_ = 0;
  uint64_t written_bytes_ = 0;
  uint64_t period_bytes_ = 0;           // written in this period
  std::vector<uint64_t> scans_before_;  // this period, by column family

  // Early merges may rewrite as many bytes as leave level 0. These are the bytes that remain, by
  // column family. Only Pick() uses them.
  std::vector<int64_t> credit_bytes_;
  // Says for each column family whether Pick() should look for early work.
  std::vector<std::atomic<bool>> may_work_early_;

  Mutex mutex_;
  // Each column family runs its sweeps in the order of their goals. Only Pick() changes or removes
  // a sweep.
  std::vector<std::map<Sweep::Goal, Sweep>> sweeps_ ABSL_GUARDED_BY(mutex_);
  // Says for each column family whether a compaction is due, but has not fitted on the disk.
  std::vector<bool> lacks_space_ ABSL_GUARDED_BY(mutex_);
};

// Makes `options` use a TieredPlanner with a thread of its own, and the limits for level 0 that
// suit it. `created` is called with each new planner, if it is not empty.
void UseTieredPlanner(Options& options, std::function<void(TieredPlanner&)> created = {});

}  // namespace tinykv::lsm
