#include "common/client/call_gate.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "common/base/limit.h"
#include "common/base/strings.h"
#include "common/client/failed_attempts.h"
#include "common/env/burst.h"
#include "common/storage/region_error.h"

namespace tinykv {
namespace {

// A stream to a store takes 1,024 calls. Further ones need rpcs of their own, which cost far more.
constexpr Limit<double> kRunningMax = {"running calls of a client", 1000, 64};
constexpr double kRunningMin = 4;
// If reads are slow with fewer running calls, the cause is not their number.
constexpr double kRunningForSlowReads = 64;
// The limit grows by this much with each call, and faster after some time without a refusal. The
// store may still be busy then, and a steep rise would flood it before its first refusal arrives.
constexpr double kGrowth = 1.0 / 32;
constexpr double kGrowthAfterOverload = 1.0 / 8;
constexpr Duration kOverloadMemory = std::chrono::seconds(3);
// A store that fails soon after a refusal leaves the others with even more work. This covers the
// time until its regions have new leaders.
constexpr Duration kCautionTime = std::chrono::seconds(10);
constexpr Duration kCautiousPauseMax = std::chrono::seconds(2);
constexpr Duration kExpiryInterval = std::chrono::milliseconds(100);

absl::Status NotBegun(Duration waited) {
  return ServerIsOverloaded(Concat("the cluster is overloaded, so this call has waited ",
                                   SecondsText(waited), " behind others, and was not begun"));
}

}  // namespace

CallGate::CallGate(const Clock& clock, Executor& executor, uint64_t seed)
    : clock_(clock),
      executor_(executor),
      limit_max_(kRunningMax),
      random_(seed),
      limit_(limit_max_) {}

bool CallGate::TryEnter() {
  MutexLock lock(mutex_);
  if (!waiters_.empty() || !HasRoom()) return false;
  ++running_;
  return true;
}

void CallGate::Wait(Duration end, absl::AnyInvocable<void(absl::Status)> done) {
  const Duration now = clock_.Now();
  {
    MutexLock lock(mutex_);
    if (waiters_.size() < kWaitersMax) {
      waiters_.push_back({now, now + (end - now) / 3 * 2, std::move(done)});
      AdmitSoon();  // A call may have ended since TryEnter().
      ExpireLater();
      return;
    }
  }
  done(NotBegun(Duration::zero()));
}

void CallGate::Enter() {
  MutexLock lock(mutex_);
  ++running_;
}

void CallGate::Leave() {
  MutexLock lock(mutex_);
  --running_;
  if (limit_ < limit_max_) {
    const bool is_over = clock_.Now() > backoff_end_ + kOverloadMemory;
    limit_ = std::min(limit_ + (is_over ? kGrowthAfterOverload : kGrowth), limit_max_);
  }
  AdmitSoon();
}

void CallGate::NoteRefusal(Duration backoff) {
  MutexLock lock(mutex_);
  limit_ = std::max(std::min(limit_, static_cast<double>(running_)) - 1, kRunningMin);
  backoff_ = std::min(backoff, kCautiousPauseMax);
  backoff_end_ = clock_.Now() + backoff;
}

void CallGate::NoteSlowRead() {
  MutexLock lock(mutex_);
  if (limit_ > kRunningForSlowReads && 2 * static_cast<double>(running_) > limit_) --limit_;
}

Duration CallGate::PauseMin() {
  MutexLock lock(mutex_);
  if (clock_.Now() > backoff_end_ + kCautionTime) return {};
  return Duration(random_.Between(backoff_.count() / 2, backoff_.count()));
}

bool CallGate::HasRoom() const { return static_cast<double>(running_ + 1) <= limit_; }

void CallGate::AdmitSoon() {
  if (waiters_.empty() || !HasRoom() || std::exchange(will_admit_, true)) return;
  executor_.Post([self = shared_from_this()] { self->Admit(); });
}

void CallGate::Admit() {
  std::vector<Waiter> admitted;
  {
    MutexLock lock(mutex_);
    will_admit_ = false;
    for (; !waiters_.empty() && HasRoom(); takes_newest_ = !takes_newest_) {
      ++running_;
      admitted.push_back(std::move(takes_newest_ ? waiters_.back() : waiters_.front()));
      takes_newest_ ? waiters_.pop_back() : waiters_.pop_front();
    }
  }
  const Burst burst;
  for (Waiter& waiter : admitted) waiter.done(absl::OkStatus());
}

void CallGate::ExpireLater() {
  if (std::exchange(will_expire_, true)) return;
  executor_.PostAfter(kExpiryInterval, [self = shared_from_this()] { self->Expire(); });
}

void CallGate::Expire() {
  std::vector<Waiter> late;
  Duration now = {};
  {
    MutexLock lock(mutex_);
    will_expire_ = false;
    if (waiters_.empty()) {  // The client and its clock may be gone.
      longest_wait_ = Duration::zero();
      return;
    }
    now = clock_.Now();
    longest_wait_ = now - waiters_.front().since;
    for (Waiter& waiter : waiters_) {
      if (waiter.until <= now) late.push_back(std::exchange(waiter, {}));
    }
    std::erase_if(waiters_, [](const Waiter& waiter) { return waiter.done == nullptr; });
    ExpireLater();
  }
  for (Waiter& waiter : late) waiter.done(NotBegun(now - waiter.since));
}

}  // namespace tinykv
