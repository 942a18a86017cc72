// TableChecker verifies all tables of some databases: from time to time at a limited rate, and on
// request at full speed. So damage is found while other copies of the data still exist, even in
// tables that no client reads. The databases remember the damage (damage.h).
//
// Thread-safety: safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/env/executor.h"
#include "common/env/inbox.h"
#include "lsm/db.h"

namespace tinykv::lsm {

class TableChecker {
 public:
  struct Options {
    // This is the pause between two checks. Zero means that checks run only on request.
    Duration interval = {};
    uint64_t bytes_per_second = 8 << 20;  // must not be 0
  };

  // Progress describes the current check, or the last one.
  struct Progress {
    bool is_running = false;
    uint64_t bytes = 0;
    std::map<std::string, absl::Status> damaged = {};  // the first error of each table, by its path
    uint64_t finished_checks = 0;
  };

  // The first check begins after this time at the latest, because a server may not run for a whole
  // interval.
  static constexpr Duration kFirstPauseMax = std::chrono::minutes(10);

  // The databases and `executor` must outlive the checker. Its tasks block on the disk.
  TableChecker(const Options& options, std::vector<DB*> databases, Executor& executor);
  ~TableChecker() { inbox_->Close(); }

  TableChecker(const TableChecker&) = delete;
  TableChecker& operator=(const TableChecker&) = delete;

  // Begins a check without a rate limit. It replaces a check that is running.
  void Begin();

  Progress progress() const;

 private:
  // Each check has a number. Steps of a check that was replaced do nothing.
  using CheckNumber = uint64_t;

  // Verifies a part of one table, and posts the next step.
  void Step(CheckNumber check);
  // Begins the check if this is its first step. Returns false if the check was replaced.
  bool Enter(CheckNumber check);

  const Options options_;
  const std::vector<DB*> databases_;

  // Only the steps use these members.
  CheckNumber begun_ = 0;
  size_t database_ = 0;
  VerifyCursor cursor_;

  mutable Mutex mutex_;
  CheckNumber check_ ABSL_GUARDED_BY(mutex_) = 1;  // the current check, or the next one
  bool is_requested_ ABSL_GUARDED_BY(mutex_) = false;
  Progress progress_ ABSL_GUARDED_BY(mutex_);

  const std::shared_ptr<Inbox<CheckNumber>> inbox_;
};

}  // namespace tinykv::lsm
