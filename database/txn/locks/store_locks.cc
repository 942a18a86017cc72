#include "database/txn/locks/store_locks.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/base/log.h"
#include "common/server/batch_stream.h"
#include "database/upgrades/format_level.h"

namespace tinykv::txn {
namespace {

constexpr Monitor::Job kDetectJob = {
    .name = "detect_deadlocks",
    .trouble = "cannot detect deadlocks, so they last until a timeout",
    .remedy = "start the scheduler, or upgrade it",
    .is_remote = true};

}  // namespace

StoreLocks::StoreLocks(const StoreParts& parts) : parts_(parts) {
  if (parts.config.cluster.scheduler.empty()) return;
  scheduler_.emplace(ClientOptions{.address = parts.config.cluster.scheduler,
                                   .credentials = parts.server.credentials(),
                                   .deadline = std::chrono::seconds(1)});
  detecting_ = MakeThreadExecutor({.name = "deadlocks"});
}

TxnHandlers::MakeLocks StoreLocks::Maker(StatusHandler ask_primary, MemoryLocks& memory) {
  const size_t calls_max = parts_.config.limits.requests_in_flight;
  LockEnvironment environment = {
      .clock = SystemClock(),
      .ask_primary = std::move(ask_primary),
      .check_format =
          std::bind_front(parts_.check_level, control::kLevelOfLockFields, "a pessimistic lock"),
      .waiters_max = std::min<size_t>(kBatchedCallsMax, calls_max) / 2,
      .memory = &memory,
      .monitor = monitor_,
      .note_contention = parts_.note_contention};
  if (scheduler_) {
    environment.detect = [this](const lockpb::DetectRequest& request) {
      return ranges::RunOn(*detecting_, [this, &request] { return Detect(request); });
    };
  }
  return PessimisticLocks::With(std::move(environment));
}

void StoreLocks::Drain(TxnHandlers& handlers, Executor& timers, Duration timeout) {
  Handovers& handovers = *PessimisticLocks::Of(handlers).handovers();
  const absl::Status status =
      WaitFor(InlineExecutor(), handovers.Drain(SystemClock(), timers, timeout));
  if (status.ok()) return;
  log::Warning("cannot store all pessimistic locks before the stop, so transactions may fail",
               {{"error", status}});
}

void StoreLocks::Collect(TxnHandlers& handlers, MetricSink& sink) {
  const LockWaits& waits = PessimisticLocks::Of(handlers).waits();
  sink.Gauge("tinykv_txn_lock_waiters", "Requests that wait for a lock of another transaction.",
             static_cast<double>(waits.waiting()));
  sink.Counter("tinykv_txn_lock_waits_total", "Waits for a lock that have ended.",
               static_cast<double>(waits.ended_waits()));
  sink.Counter("tinykv_txn_lock_wait_seconds_total", "Time spent in waits for a lock.",
               std::chrono::duration<double>(waits.wait_time()).count());
  sink.Counter("tinykv_txn_deadlocks_total", "Requests for locks that have ended in a deadlock.",
               static_cast<double>(waits.deadlocks()));
  const MemoryLocks& memory = PessimisticLocks::Of(handlers).handovers()->memory();
  sink.Counter("tinykv_txn_lock_handovers_total", "Requests that got their locks without Raft.",
               static_cast<double>(memory.groups()));
  sink.Gauge("tinykv_txn_locks_in_memory", "Pessimistic locks that are not stored yet.",
             static_cast<double>(memory.size()));
}

absl::StatusOr<lockpb::DetectResponse> StoreLocks::Detect(const lockpb::DetectRequest& request) {
  lockpb::DetectResponse response;
  absl::Status asked = WaitFor(
      InlineExecutor(), scheduler_->AskScheduler("/lockpb.Deadlocks/Detect", request, response));
  monitor_.Report(kDetectJob, asked);
  if (!asked.ok()) return asked;
  return response;
}

}  // namespace tinykv::txn
