#include "common/client/txn/services.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/client/failed_attempts.h"
#include "common/client/txn/run_scope.h"
#include "common/client/txn/txn_status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"

namespace tinykv {
namespace {

// A call to an overloaded store may take 5 s. If it gets no answer, a commit needs time to ask for
// its outcome.
constexpr Duration kOverloadedCallMin = std::chrono::seconds(7);

TransactionOptions WithTxnDeadline(TransactionOptions options) {
  if (options.deadline == Duration::zero()) options.deadline = kUsualTxnDeadline;
  return options;
}

}  // namespace

struct Services::Shared {
  explicit Shared(Services& services)
      : turns(services.executor),
        locking(ClientLocking::Make(services)),
        background(std::in_place, services.executor) {}

  Turns turns;
  const std::shared_ptr<RunScopes> scopes = std::make_shared<RunScopes>();
  const std::unique_ptr<ClientLocking> locking;
  std::atomic<uint64_t> schedules = 0;
  std::optional<Background> background;
};

Services::Services(Cluster& cluster_used, const Clock& clock_used, Executor& executor_used,
                   const TransactionOptions& options_used)
    : cluster(cluster_used),
      clock(clock_used),
      executor(executor_used),
      options(WithTxnDeadline(options_used)),
      resolver(cluster_used),
      owned_(std::make_unique<Shared>(*this)),
      turns(owned_->turns),
      scopes(owned_->scopes),
      schedules(owned_->schedules),
      background(*owned_->background),
      locking(owned_->locking.get()) {}

Services::Services(Services& shared, Cluster& cluster_used, const std::atomic<Duration>* end)
    : cluster(cluster_used),
      clock(shared.clock),
      executor(shared.executor),
      options(shared.options),
      resolver(cluster_used, shared.resolver),
      end_(end),
      turns(shared.turns),
      scopes(shared.scopes),
      schedules(shared.schedules),
      background(shared.background),
      locking(shared.locking) {}

Services::~Services() {
  // Wait for the background tasks first, because they use all other members.
  if (owned_ != nullptr) owned_->background.reset();
}

ClientOptions Services::Limits() const {
  return {.deadline = options.deadline,
          .attempts_max = std::numeric_limits<int>::max(),
          .backoff_min = options.backoff_min,
          .backoff_max = options.backoff_max,
          .seed = options.seed,
          .time_limit = cluster.time_limit()};
}

Duration Services::EndFromNow() const { return EndOfCall(Limits(), clock.Now()); }

RetrySchedule Services::NewSchedule(Duration limit) {
  std::optional<Duration> until;
  if (end_ != nullptr) until = end_->load();
  if (limit != Duration::max()) until = std::min(limit, until.value_or(EndFromNow()));
  return RetrySchedule(Limits(), options.seed + schedules.fetch_add(1, std::memory_order_relaxed),
                       clock.Now(), until);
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
  const bool is_overloaded = BackoffOf(result) > Duration::zero();
  // A call tries a full store for most of its deadline. A short repetition would add nothing.
  if (IsDiskFull(result) && schedule.Remaining(now) < options.deadline / 2) co_return result;
  // A late request would only add to an overload, and its result could remain unknown.
  std::optional<Duration> pause;
  if (!is_overloaded ||
      schedule.Remaining(now) >= std::min(options.deadline / 2, kOverloadedCallMin)) {
    pause = IsDiskFull(result) || is_overloaded ? schedule.PauseAfter(result, now)
                                                : schedule.NextPause(now);
  }
  if (!pause && MessageOf(result) == "the keys belong to several regions") {
    co_return Unavailable("the deadline has passed while the region of the keys was being split");
  }
  // The error of a real cluster tells only the time of the last call.
  if (!pause && schedule.attempts() > 1 && cluster.time_limit() != nullptr && !IsDiskFull(result)) {
    co_return WithMessage(result, Concat(MessageOf(result), "; in all, the operation has waited ",
                                         SecondsText(schedule.Elapsed(now))));
  }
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
  const Duration waited = schedule.Elapsed(clock.Now());
  return locking->ResolveOrPass(*this, std::move(*error.mutable_locked()), timestamp, waited,
                                context);
}

}  // namespace tinykv
