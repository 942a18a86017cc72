// Services are what all transactions of a Database share.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "common/client/retry_schedule.h"
#include "common/client/txn/background.h"
#include "common/client/txn/cluster.h"
#include "common/client/txn/lock_resolver.h"
#include "common/client/txn/locking.h"
#include "common/client/txn/transaction_options.h"
#include "common/client/txn/turns.h"
#include "common/env/clock.h"
#include "common/env/executor.h"

namespace tinykv {

class RunScopes;

struct Services {
  // `cluster_used`, `clock_used` and `executor_used` must outlive the services. The executor runs
  // timers and background work.
  Services(Cluster& cluster_used, const Clock& clock_used, Executor& executor_used,
           const TransactionOptions& options_used);
  // Creates the services of one operation (timed_operation.h). They use `cluster_used`, and share
  // everything else with `shared`. No schedule lasts beyond `*end`, unless `end` is null. All
  // arguments must outlive the services.
  Services(Services& shared, Cluster& cluster_used, const std::atomic<Duration>* end);
  ~Services();

  // Returns the deadline of an operation that starts now.
  Duration EndFromNow() const;

  // Returns a schedule for the attempts of an operation that starts now. It ends at the time
  // `limit` at the latest.
  RetrySchedule NewSchedule(Duration limit = Duration::max());

  // Waits before the next attempt. `result` is that of the last one: if it is OK, an obstacle was
  // removed, and the next attempt can start at once. Returns `result` if there must be no other
  // attempt, because it would be useless or the time is over.
  asio::awaitable<absl::Status> PauseAfter(absl::Status result, RetrySchedule& schedule);

  // Removes the obstacle that a request has met at a key, if possible. Returns OK if the request
  // can be repeated at once. Errors: kUnavailable if a lock is still in use; otherwise StatusOf().
  asio::awaitable<absl::Status> Settle(kvrpcpb::KeyError error);
  // Does the same for a read at `timestamp` that follows `schedule`. If the read may pass the lock,
  // notes this in `context`, which the next attempt must send.
  asio::awaitable<absl::Status> SettleOrPass(kvrpcpb::KeyError error, uint64_t timestamp,
                                             const RetrySchedule& schedule,
                                             kvrpcpb::Context& context);

  Cluster& cluster;
  const Clock& clock;
  Executor& executor;
  const TransactionOptions options;
  LockResolver resolver;

 private:
  // Returns the limits of the attempts of an operation.
  ClientOptions Limits() const;

  struct Shared;
  const std::unique_ptr<Shared> owned_;  // null in the services of one operation
  const std::atomic<Duration>* const end_ = nullptr;

 public:
  Turns& turns;
  const std::shared_ptr<RunScopes>& scopes;
  std::atomic<uint64_t>& schedules;  // the number of schedules so far
  Background& background;
  ClientLocking* const locking;  // may be null
};

}  // namespace tinykv
