#include "common/client/retry_schedule.h"

#include <algorithm>
#include <random>

#include "common/base/check.h"
#include "common/storage/region_error.h"

namespace tinykv {

uint64_t RandomSeed() { return std::random_device()(); }

Duration EndOfCall(const ClientOptions& options, Duration now, std::optional<Duration> until) {
  const TimeLimit* const limit = options.time_limit;
  if (limit == nullptr) return std::min(now + options.deadline, until.value_or(Duration::max()));
  return std::min(now + std::max(options.deadline, limit->deadline_min()),
                  until.value_or(limit->end()));
}

Duration AttemptTimeout(const ClientOptions& options) {
  // A call has time to try all servers of a usual cluster, which has three.
  constexpr int kAttemptShare = 3;
  // A long job should not wait much longer than this for one server that hangs.
  constexpr Duration kLongTimeout = std::chrono::seconds(10);
  const Duration usual = options.deadline / kAttemptShare;
  if (options.time_limit == nullptr) return usual;
  return std::max(usual,
                  std::min(options.time_limit->deadline_min() / kAttemptShare, kLongTimeout));
}

RetrySchedule::RetrySchedule(const ClientOptions& options, uint64_t seed, Duration now,
                             std::optional<Duration> until)
    : begin_(now),
      deadline_(EndOfCall(options, now, until)),
      usual_deadline_(options.deadline),
      pauses_end_(deadline_),
      backoff_(options.backoff_min),
      backoff_max_(options.backoff_max),
      attempts_max_(options.attempts_max),
      random_(seed) {
  TKV_CHECK(backoff_.count() > 0);
  TKV_CHECK(backoff_ <= backoff_max_);
}

std::optional<Duration> RetrySchedule::PauseAfter(const absl::Status& status, Duration now,
                                                  Haste haste) {
  if (IsDiskFull(status)) {
    const Duration end = std::min(deadline_, now + usual_deadline_);
    pauses_end_ = std::min(pauses_end_, end - usual_deadline_ / 5);
  }
  if (const Duration asked = BackoffOf(status); asked > Duration::zero())
    return BackOff(asked, now);
  if (absl::IsUnavailable(status)) return NextPause(now, haste);
  ++attempts_;
  return std::nullopt;
}

std::optional<Duration> RetrySchedule::NextPause(Duration now, Haste haste) {
  ++attempts_;
  if (attempts_ >= attempts_max_) return std::nullopt;
  if (haste == Haste::kAtOnce && at_once_ < kAtOnceMax && now < pauses_end_) {
    ++at_once_;
    return Duration::zero();
  }
  at_once_ = 0;
  const Duration pause = Draw(backoff_);
  backoff_ = std::min(2 * backoff_, backoff_max_);
  if (now + pause >= pauses_end_) return std::nullopt;
  return pause;
}

std::optional<Duration> RetrySchedule::BackOff(Duration asked, Duration now) {
  constexpr Duration kDoubledPauseMax = std::chrono::seconds(2);
  constexpr Duration kPauseMin = std::chrono::milliseconds(50);
  overload_pause_ = std::max(asked, std::min(2 * overload_pause_, kDoubledPauseMax));
  const Duration last_attempt = deadline_ - std::min(usual_deadline_, deadline_ - begin_) / 3;
  const Duration pause = std::min(Draw(overload_pause_), last_attempt - now);
  if (++attempts_ >= attempts_max_ || pause < kPauseMin) return std::nullopt;
  return pause;
}

Duration RetrySchedule::Draw(Duration longest) {
  const auto nanos = static_cast<uint64_t>(longest.count());
  return Duration(random_.Between(nanos - nanos / 2, nanos));
}

}  // namespace tinykv
