#include "database/client/throttle.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/env/burst.h"
#include "common/storage/region_error.h"

namespace tinykv {
namespace {

using google::protobuf::Message;

// A CallStream takes 1,024 calls. Further ones would need rpcs of their own, which cost far more.
constexpr Limit<double> kWindowMax = {"requests of a client at a store", 1000, 16};
constexpr double kGrowthPerAnswer = 0.1;
constexpr Duration kDoubledPauseMax = std::chrono::seconds(2);
constexpr Duration kPauseMax = std::chrono::seconds(10);  // whatever the store says
// So many requests for locks may be sent beside a full window of others.
constexpr uint64_t kSpareLocks = 16;
// After this time without a refusal, the overload is over.
constexpr Duration kRefusalMemory = std::chrono::seconds(3);
// A store that fails soon after a refusal leaves the others with even more work. This covers the
// time until its regions have new leaders.
constexpr Duration kCautionTime = std::chrono::seconds(10);
// While so many requests wait, new transactions are held back.
constexpr Limit<size_t> kBacklogMax = {"requests that wait before transactions do", 1000, 16};
// A transaction that was held for long may begin until the backlog is this many times as large.
constexpr size_t kLateBacklogFactor = 2;
// The requests for a store that is silent for this time must not stop those for other stores.
constexpr Duration kSilenceMax = std::chrono::seconds(1);
constexpr Duration kTickInterval = std::chrono::milliseconds(50);

absl::Status NotSent(const StoreRoute& store) {
  return Annotate(ServerIsOverloaded("it is overloaded, so the request was not sent"),
                  store.address);
}

}  // namespace

bool Throttle::TakeTurn(const StoreRoute& store, const Message& request, Duration wait_max,
                        Shortcuts::Turn& turn, Shortcuts::OnTurn done) {
  const RequestKind kind = KindOf(request);
  if (kind == RequestKind::kUrgent) return true;
  turn = {.is_for_lock = kind == RequestKind::kLock};
  MutexLock lock(mutex_);
  const Key key = {store.place, turn.is_for_lock};
  Window& window = windows_[key];
  const bool has_room = window.waiters.empty() && HasRoom(key);
  const bool is_late = wait_max < Duration::zero() && (is_ticking_ || window.size < kWindowMax);
  if ((has_room && !is_late) || HoldsUpOthers(request)) {
    ++window.sent;
    turn.store = &store;
    return true;
  }
  window.waiters.emplace(order_.NumberOf(request),
                         Waiter{&store, &request, &turn, clock_.Now(), wait_max, std::move(done)});
  TickLater();
  return false;
}

void Throttle::EndTurn(Shortcuts::Turn& turn, const absl::Status& result) {
  const Key key = {std::exchange(turn.store, nullptr)->place, turn.is_for_lock};
  const Duration backoff = BackoffOf(result);
  {
    MutexLock lock(mutex_);
    Window& window = windows_[key];
    --window.sent;
    if (backoff > Duration(0)) {
      window.refused_at = clock_.Now();
      cautious_until_ = window.refused_at + backoff + kCautionTime;
      last_backoff_ = backoff;
      window.size = std::max(1.0, std::min(window.size, static_cast<double>(window.sent)));
      if (window.sent == 0) {
        window.pause = std::clamp(backoff, std::min(2 * window.pause, kDoubledPauseMax), kPauseMax);
        window.paused_until = window.refused_at + Draw(window.pause);
      }
    } else if (result.ok()) {
      window.pause = {};
      window.size = std::min<double>(window.size + kGrowthPerAnswer, kWindowMax);
    }
    if (!is_ticking_) return;  // No request waits.
    if (result.ok() || backoff > Duration(0)) window.answered_at = clock_.Now();
  }
  Wake({key.first, false});
  Wake({key.first, true});
  if (is_backed_up_) Release(1);  // Each transaction needs at least one turn.
}

Duration Throttle::PauseMin(const Message& request) {
  if (clock_.Now() >= cautious_until_.load()) return {};
  if (KindOf(request) == RequestKind::kUrgent || HoldsUpOthers(request)) return {};
  MutexLock lock(mutex_);
  return Draw(std::min(last_backoff_, kDoubledPauseMax));
}

Duration Throttle::Draw(Duration longest) {
  const auto nanos = static_cast<uint64_t>(longest.count());
  return Duration(random_.Between(nanos / 2, nanos));
}

void Throttle::AwaitRoom(Duration wait_max, Shortcuts::OnTurn done) {
  const Duration now = clock_.Now();
  MutexLock lock(mutex_);
  held_.push_back({now + wait_max / 3 * 2, now + wait_max, std::move(done)});
  TickLater();
}

bool Throttle::HasRoom(Key key) {
  Window& window = windows_[key];
  if (window.size < kWindowMax) {
    const Duration now = clock_.Now();
    if (now < window.paused_until) return false;
    const bool is_over = now - std::max(window.refused_at, window.paused_until) > kRefusalMemory;
    if (window.size == 0 || is_over) window.size = kWindowMax;  // A new window has the size 0.
  }
  if (static_cast<double>(window.sent + 1) > window.size) return false;
  // Each lock leads to a prewrite that cannot be held back.
  return !key.second || window.sent < kSpareLocks ||
         static_cast<double>(window.sent + windows_[{key.first, false}].sent) < kWindowMax;
}

// A request that goes on may end its turn at once, because its region has moved. One loop serves
// all of them, so that the stack does not grow.
void Throttle::Wake(Key key) {
  for (bool is_first = true;; is_first = false) {
    Waiter next;
    Duration wait = {};
    {
      MutexLock lock(mutex_);
      Window& window = windows_[key];
      if (is_first && window.is_waking) return;
      window.is_waking = !window.waiters.empty() && HasRoom(key);
      if (!window.is_waking) return;
      auto first = window.waiters.extract(window.waiters.begin());
      next = std::move(first.mapped());
      wait = clock_.Now() - next.since;
      if (wait < next.wait_max) {
        ++window.sent;
        next.turn->store = next.store;
        next.turn->wait = wait;
      }
    }
    next.done(wait < next.wait_max ? absl::OkStatus() : NotSent(*next.store));
  }
}

size_t Throttle::Backlog(Duration now) const {
  size_t backlog = 0;
  for (const auto& [key, window] : windows_) {
    if (now - window.answered_at < kSilenceMax) backlog += window.waiters.size();
  }
  return backlog;
}

void Throttle::Release(size_t count) {
  const Duration now = clock_.Now();
  std::vector<Shortcuts::OnTurn> released;
  std::vector<Shortcuts::OnTurn> refused;
  {
    MutexLock lock(mutex_);
    const size_t backlog = Backlog(now);
    for (; !held_.empty(); held_.pop_front()) {
      Held& first = held_.front();
      const size_t limit = kBacklogMax * (now < first.late_at ? 1 : kLateBacklogFactor);
      const bool begins = released.size() < count && backlog + released.size() < limit;
      if (!begins && now < first.until) break;
      (begins ? released : refused).push_back(std::move(first.done));
    }
    is_backed_up_ = backlog >= kBacklogMax || !held_.empty();
  }
  for (auto& done : released) done(absl::OkStatus());
  if (refused.empty()) return;
  const absl::Status busy = ServerIsOverloaded("it is overloaded, so no transaction was begun");
  for (auto& done : refused) done(busy);
}

void Throttle::TickLater() {
  if (!std::exchange(is_ticking_, true)) timers_().PostAfter(kTickInterval, [this] { Tick(); });
}

void Throttle::Tick() {
  const Duration now = clock_.Now();
  std::vector<Waiter> late;
  std::vector<Key> keys;
  {
    MutexLock lock(mutex_);
    is_ticking_ = false;
    for (auto& [key, window] : windows_) {
      for (auto next = window.waiters.begin(); next != window.waiters.end();) {
        const auto waiter = next++;
        if (now - waiter->second.since >= waiter->second.wait_max)
          late.push_back(std::move(window.waiters.extract(waiter).mapped()));
      }
      if (!window.waiters.empty()) keys.push_back(key);
    }
    if (!keys.empty() || !held_.empty()) TickLater();
  }
  const Burst burst;
  for (const Key& key : keys) Wake(key);
  Release(kBacklogMax);
  for (Waiter& waiter : late) waiter.done(NotSent(*waiter.store));
}

}  // namespace tinykv
