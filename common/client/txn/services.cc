#include "common/client/txn/services.h"

#include <limits>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/txn_status.h"
#include "common/env/coroutine.h"

namespace tinykv {

#ifndef TINYKV_CLIENT_EXTRAS
std::unique_ptr<ClientLocking> ClientLocking::Make(Services&) { return nullptr; }
#endif

Services::Services(Cluster& cluster_used, const Clock& clock_used, Executor& executor_used,
                   const TransactionOptions& options_used)
    : cluster(cluster_used), clock(clock_used), executor(executor_used), options(options_used) {}

RetrySchedule Services::NewSchedule() {
  return RetrySchedule({.deadline = options.deadline,
                        .attempts_max = std::numeric_limits<int>::max(),
                        .backoff_min = options.backoff_min,
                        .backoff_max = options.backoff_max},
                       options.seed + schedules.fetch_add(1, std::memory_order_relaxed),
                       clock.Now());
}

asio::awaitable<absl::Status> Services::PauseAfter(absl::Status result, RetrySchedule& schedule) {
  const Duration now = clock.Now();
  if (result.ok()) {
    if (schedule.Remaining(now) > Duration::zero()) co_return absl::OkStatus();
    co_return Unavailable("the time was not enough to remove all locks");
  }
  // The requests of transactions can be repeated even if it is unknown whether a store got them.
  const bool is_worth_it = absl::IsUnavailable(result) || absl::IsDeadlineExceeded(result);
  if (!is_worth_it) co_return result;
  const std::optional<Duration> pause = schedule.NextPause(now);
  if (!pause) co_return result;
  co_await SleepFor(executor, *pause);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Services::Settle(kvrpcpb::KeyError error) {
  if (!error.has_locked()) co_return StatusOf(error);
  co_return co_await resolver.ResolveQuickly(std::move(*error.mutable_locked()));
}

asio::awaitable<absl::Status> Services::SettleOrPass(kvrpcpb::KeyError error, uint64_t timestamp,
                                                     const RetrySchedule& schedule,
                                                     kvrpcpb::Context& context) {
  if (locking == nullptr || !error.has_locked()) return Settle(std::move(error));
  const Duration waited = options.deadline - schedule.Remaining(clock.Now());
  return locking->ResolveOrPass(std::move(*error.mutable_locked()), timestamp, waited, context);
}

}  // namespace tinykv
