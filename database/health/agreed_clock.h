// AgreedClock is the clock of a scheduler. It tells the date of its machine, unless that is far
// ahead of the date on which most servers agree. Timestamps never go back, so a date that is ahead
// would delete old versions at once, and would stay in the timestamps for a long time.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "database/health/causes.h"

namespace tinykv::control {

class AgreedClock final : public Clock {
 public:
  // `machine` must outlive this object.
  explicit AgreedClock(const Clock& machine) : machine_(machine) {}

  Duration Now() const override { return machine_.Now(); }
  int64_t UnixMillis() const override;

  // Notes the date that another server has just sent. Ignores 0.
  void Hear(ServerId server, int64_t unix_ms);
  // Returns how far the machine's date is ahead of the last one that a majority has agreed on.
  int64_t LeadMillis() const;
  // Returns whether the servers that were heard so far have no majority for any date.
  bool IsDisputed() const;

 private:
  // An epoch is the date at which Now() was 0, so it does not change while a clock runs.
  struct Vote {
    int64_t epoch_ms = 0;
    Duration at{0};
  };

  int64_t EpochOf(int64_t unix_ms) const;

  const Clock& machine_;
  mutable Mutex mutex_;
  std::map<ServerId, Vote> votes_ ABSL_GUARDED_BY(mutex_);
  // This is set while most servers disagree with the machine, and stays while they are silent.
  std::optional<int64_t> agreed_epoch_ms_ ABSL_GUARDED_BY(mutex_);
  bool is_disputed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv::control
