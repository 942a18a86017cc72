// Planner chooses the compactions of one database, in place of compaction_picker.h. The course
// needs none. database/compaction/ has that of the database's servers; hand-outs lack this folder.
//
// Thread-safety: safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lsm/db.h"
#include "lsm/db/context.h"
#include "lsm/db/read_state.h"
#include "lsm/db/snapshot_list.h"
#include "lsm/version/compaction_picker.h"

namespace tinykv::lsm {

// PlannerHost contains the parts of the database that a planner may use.
struct PlannerHost {
  DB& db;
  const Context& context;
  const ReadStateHolder& state;
  const SnapshotList& snapshots;
  std::function<void()> wake;  // tells the database that a score has risen
};

struct PlannedCompaction {
  std::optional<Compaction> compaction = {};
  std::vector<std::string> cuts = {};  // A new table begins at each of these ascending user keys.
  // If this is true, a damaged input ends the compaction, but does not stop the writes.
  bool is_optional = false;
};

class Planner {
 public:
  virtual ~Planner() = default;

  // The planner may call its host by itself only between these two calls. Stop() may be repeated.
  virtual void Start() = 0;
  virtual void Stop() = 0;

  // These replace the functions of compaction_picker.h. The database may hold its lock, except
  // during Pick(). If Pick() returns no compaction, the score must fall below 1.
  virtual double Score(ColumnFamilyId column_family, const Levels& levels) = 0;
  virtual PlannedCompaction Pick(ColumnFamilyId column_family, const Levels& levels) = 0;
  virtual uint64_t PendingBytes(const Levels& levels) const = 0;
  // Returns the number that is compared with Options::l0_stop_tables and l0_slowdown_tables.
  virtual size_t Level0Load(const Levels& levels) const = 0;

  // Returns `versions`, which is the input of a new scan, or an iterator that observes it.
  virtual std::unique_ptr<Iterator> Watch(ColumnFamilyId column_family,
                                          std::unique_ptr<Iterator> versions,
                                          const TombstoneLists& tombstones) = 0;

  // See DB::Reclaim().
  virtual void Reclaim() = 0;
  virtual bool IsReclaiming() = 0;
};

}  // namespace tinykv::lsm
