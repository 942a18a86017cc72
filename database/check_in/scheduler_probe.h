// SchedulerProbe asks the scheduler once per second what a store must ask before it serves a region
// that it begins to lead: a timestamp, the safe point, and the breaks in the history. So the store
// knows whether it could lead before a client depends on that, and whether it could again.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <memory>

#include "common/base/monitor.h"
#include "common/client/txn/timestamp_client.h"
#include "database/client/cluster_caller.h"

namespace tinykv::control {

class SchedulerProbe {
 public:
  // `clock` and `monitor` must outlive the probe.
  SchedulerProbe(const ClientOptions& options, const Clock& clock, Monitor& monitor);
  ~SchedulerProbe();

  // Says whether the scheduler works, as far as the check-ins show. If not, the probe pauses.
  void ExpectAnswers(bool expects);
  // Returns whether the scheduler has left a question unanswered for some seconds. Only the time
  // for which this process is `awake` counts.
  bool LacksAnswers(Duration awake) const;

 private:
  void Probe(Executor& thread);
  absl::Status Ask();

  const Clock& clock_;
  Monitor& monitor_;
  std::atomic<bool> is_closing_ = false;
  std::atomic<bool> expects_answers_ = false;
  std::atomic<Duration> answered_at_ = clock_.Now();  // or when it began to expect answers
  ranges::ClusterCaller scheduler_;
  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.name = "probe-timers"});
  const absl::StatusOr<std::unique_ptr<TimestampClient>> timestamps_;
  const std::unique_ptr<Executor> thread_ = MakeThreadExecutor({.name = "scheduler-probe"});
};

}  // namespace tinykv::control
