// CallGate makes new work wait while a client has too many calls running.
//
// A transaction or a snapshot waits here before it takes its timestamp, and a lone read or a raw
// call before its request. Later calls count, but never wait. So work that has begun is finished,
// and an open transaction that makes no call holds nothing up.
//
// The limit falls by one for each request that an overloaded store refuses or answers late, and
// grows slowly with the calls that end. So the store has a full queue, and few requests are
// repeated.
//
// The oldest and the newest waiter take turns. With only the oldest, new work would wait for the
// whole backlog of a spike that is over. With only the newest, a steady crowd would starve some.
//
// clients/python/tinykv_client/_gate.py has the same rule, except for late answers.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/env/clock.h"
#include "common/env/executor.h"

namespace tinykv {

// A std::shared_ptr must own the gate, because its timer may outlive the client.
class CallGate : public std::enable_shared_from_this<CallGate> {
 public:
  static constexpr size_t kWaitersMax = 100'000;

  // `clock` and `executor` must outlive all calls.
  CallGate(const Clock& clock, Executor& executor, uint64_t seed);

  // Counts the first call of new work as running. Returns false if it must Wait() instead.
  bool TryEnter();
  // Calls `done` on the executor when the call counts as running. Calls it with "server is busy"
  // after two thirds of the time until `end`, or at once if too many wait.
  void Wait(Duration end, absl::AnyInvocable<void(absl::Status)> done);
  // Counts a call as running, whatever the limit is.
  void Enter();
  // Ends a call that counts as running.
  void Leave();

  // Records that an overloaded store has refused a request, and has asked for this pause.
  void NoteRefusal(Duration backoff);
  // Records that the read of one key has used a large part of its timeout. Requests then wait in
  // the buffers of the connection, where the store cannot refuse them.
  void NoteSlowRead();
  // Returns how long a failed request must pause before it tries another store. After an overload,
  // a crowd that searches for a new leader at the usual speed would keep it from being elected.
  Duration PauseMin();

  // Returns how long the oldest waiter has waited.
  Duration longest_wait() const { return longest_wait_; }

 private:
  struct Waiter {
    Duration since = {};
    Duration until = {};
    absl::AnyInvocable<void(absl::Status)> done = nullptr;
  };

  bool HasRoom() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AdmitSoon() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Admit();
  void ExpireLater() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Expire();

  const Clock& clock_;
  Executor& executor_;
  const double limit_max_;
  std::atomic<Duration> longest_wait_ = Duration::zero();
  Mutex mutex_;
  Random random_ ABSL_GUARDED_BY(mutex_);
  double limit_ ABSL_GUARDED_BY(mutex_);
  int64_t running_ ABSL_GUARDED_BY(mutex_) = 0;
  std::deque<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
  Duration backoff_ ABSL_GUARDED_BY(mutex_) = {};                   // of the last refusal
  Duration backoff_end_ ABSL_GUARDED_BY(mutex_) = Duration::min();  // the end of that pause
  bool takes_newest_ ABSL_GUARDED_BY(mutex_) = false;
  bool will_admit_ ABSL_GUARDED_BY(mutex_) = false;
  bool will_expire_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv
