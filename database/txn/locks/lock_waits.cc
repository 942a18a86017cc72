#include "database/txn/locks/lock_waits.h"

#include <algorithm>
#include <iterator>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"

namespace tinykv::txn {
namespace {

// One report has all changes of this time. Shorter waits cost the detector nothing.
constexpr Duration kReportDelay = std::chrono::milliseconds(10);
constexpr Duration kTimerStep = std::chrono::milliseconds(10);
constexpr Limit<size_t> kSentBackMax = {"waiters that were sent back", 4096};
// A larger request gets turns only at keys that have a queue.
constexpr size_t kKeptKeysMax = 64;
// An owner counts as alive for this long after it has got its key, and after each check.
constexpr Duration kOwnerCheckInterval = std::chrono::milliseconds(200);
// This many requests stay in a queue and keep its key busy, while later ones pause.
constexpr size_t kStayingRequests = 16;
constexpr size_t kAwayMax = 4096;
// A refused request is repeated unchanged, so a longer pause would use up the life of its lock.
constexpr Duration kRefusalPauseMax = std::chrono::seconds(1);

}  // namespace

bool LockWaits::IsContended(const KeyList& keys) const {
  if (IsIdle()) return false;
  MutexLock lock(mutex_);
  size_t contended = 0;
  for (const std::string& key : keys) contended += queues_.count(key);
  return contended > 0;
}

bool LockWaits::MustYield(const std::string& key, uint64_t start) const {
  if (IsIdle()) return false;
  MutexLock lock(mutex_);
  const auto queue = queues_.find(key);
  if (queue == queues_.end()) return false;
  return queue->second.turn.is_exclusive && queue->second.turn.start < start;
}

absl::StatusOr<LockWaits::Ticket> LockWaits::Join(Wish wish, const KeyList& keys) {
  const uint64_t start = wish.start;
  if (note_) note_(wish.key);
  Ticket ticket = 0;
  {
    MutexLock lock(mutex_);
    const auto queue = queues_.find(wish.key);
    const bool is_next = queue == queues_.end() || queue->second.order.empty() ||
                         queue->second.order.begin()->first >= start;
    // Without its turns, a request for several busy keys might never find all of them free.
    const bool keeps_turns = is_next && wish.passable == nullptr;
    TKV_ASSIGN_OR_RETURN(ticket, Enqueue(std::move(wish)));
    if (keeps_turns) return ticket;
  }
  EndTurns(keys, start);
  return ticket;
}

absl::StatusOr<std::optional<LockWaits::Ticket>> LockWaits::JoinIfOwned(Wish wish) {
  if (IsIdle()) return std::nullopt;
  Ticket ticket = 0;
  {
    MutexLock lock(mutex_);
    auto queue = FindOwned(wish);
    if (queue == queues_.end()) queue = FindOwned({&wish.key, 1}, wish.start);
    if (queue == queues_.end()) return std::nullopt;
    wish.key = queue->first;
    wish.owner = queue->second.owner;
    TKV_ASSIGN_OR_RETURN(ticket, Enqueue(wish));
  }
  if (note_) note_(wish.key);
  if (wish.passable != nullptr) EndTurns(*wish.passable, wish.start);
  return ticket;
}

std::optional<LockWaits::Advice> LockWaits::Advise(const KeyList& keys, uint64_t start,
                                                   Duration time_left, bool may_pause) {
  if (IsIdle()) return std::nullopt;
  MutexLock lock(mutex_);
  const Duration now = clock_.Now();
  for (const std::string& key : keys) {
    const auto at = queues_.find(key);
    if (at == queues_.end()) continue;
    Queue& queue = at->second;
    const bool yields = queue.turn.is_exclusive && queue.turn.start < start;
    const uint64_t owner = yields ? queue.turn.start : queue.owner;
    if (owner == 0 || owner == start) continue;
    const Duration pause = may_pause ? PauseFor(queue, start, now) : Duration::zero();
    if (pause > time_left) {
      if (queue.away.size() < kAwayMax) queue.away[start] = now + pause;
      return Advice{.owner = owner, .pause = pause};
    }
    if (time_left > Duration::zero()) return std::nullopt;
    if (yields || now < queue.next_check) return Advice{.owner = owner};
    queue.next_check = now + kOwnerCheckInterval;
    return std::nullopt;
  }
  return std::nullopt;
}

// Transactions get a key in the order of their start timestamps. A wrong estimate changes only this
// order, and not the rate, because enough requests stay.
Duration LockWaits::PauseFor(Queue& queue, uint64_t start, Duration now) {
  if (queue.order.size() < kStayingRequests) return {};
  std::erase_if(queue.away, [now](const auto& one) { return one.second < now; });
  const int64_t older = std::distance(queue.order.begin(), queue.order.lower_bound({start, 0})) +
                        std::distance(queue.away.begin(), queue.away.lower_bound(start));
  if (older < int64_t{kStayingRequests}) return {};
  // The longer an owner has had the key, the longer it will probably keep it.
  return (older - int64_t{kStayingRequests}) * queue.interval + (now - queue.owned_at) / 2;
}

absl::StatusOr<LockWaits::Ticket> LockWaits::Enqueue(Wish wish) {
  if (waiters_.size() >= waiters_max_) {
    return ServerIsOverloaded(Concat(waiters_.size(), " requests wait for locks"));
  }
  const Duration now = clock_.Now();
  const auto at = queues_.try_emplace(wish.key, Queue{.owned_at = now}).first;
  Queue& queue = at->second;
  if (2 * queue.order.size() >= waiters_max_) {
    const Duration pause = std::min(PauseFor(queue, wish.start, now), kRefusalPauseMax);
    return ServerIsOverloaded(
        Concat(queue.order.size(), " requests wait for the lock of key ", Quote(wish.key)),
        std::chrono::duration_cast<std::chrono::milliseconds>(pause));
  }
  const Ticket ticket = ++last_id_;
  queue.owner = wish.owner;
  queue.order.emplace(wish.start, ticket);
  waiters_[ticket] = {.wish = std::move(wish), .joined = now};
  Settle(at);
  return ticket;
}

LockWaits::Queues::iterator LockWaits::FindOwned(std::span<const std::string> keys,
                                                 uint64_t start) {
  for (const std::string& key : keys) {
    const auto queue = queues_.find(key);
    if (queue == queues_.end()) continue;
    if (queue->second.owner != 0 && queue->second.owner != start) return queue;
  }
  return queues_.end();
}

LockWaits::Queues::iterator LockWaits::FindOwned(const Wish& wish) {
  if (wish.passable == nullptr || clock_.Now() - wish.since >= kPassingTime) return queues_.end();
  return FindOwned(*wish.passable, wish.start);
}

void LockWaits::PassBlocked(Queue& queue) {
  while (!queue.order.empty()) {
    Wish& wish = waiters_.at(queue.order.begin()->second).wish;
    const auto other = FindOwned(wish);
    if (other == queues_.end()) return;
    wish.key = other->first;
    other->second.order.insert(queue.order.extract(queue.order.begin()));
    if (!wish.is_first_lock) ReportSoon(wish.key);
  }
}

void LockWaits::SetOwner(const std::string& key, uint64_t owner) {
  MutexLock lock(mutex_);
  const auto queue = queues_.find(key);
  if (queue == queues_.end() || queue->second.owner == owner) return;
  Queue& state = queue->second;
  const Duration now = clock_.Now();
  state.owner = owner;
  state.next_check = now + kOwnerCheckInterval;
  if (owner != 0) {
    // One slow owner must not send everybody away for long.
    constexpr int kSmoothing = 16;
    const Duration time =
        std::min(now - std::exchange(state.owned_at, now), 2 * state.interval + kTurn);
    state.interval += (time - state.interval) / kSmoothing;
  }
  Settle(queue);
}

void LockWaits::ExpectAgain(const KeyList& keys, uint64_t start) {
  MutexLock lock(mutex_);
  const bool has_come_back = sent_back_.contains(start);
  if (!has_come_back && sent_back_.size() == kSentBackMax) sent_back_.erase(sent_back_.begin());
  sent_back_.insert(start);
  const bool keeps_all = has_come_back && keys.size() <= kKeptKeysMax;
  for (const std::string& key : keys) {
    const auto queue = keeps_all ? queues_.try_emplace(key).first : queues_.find(key);
    if (queue == queues_.end() || queue->second.owner != 0) continue;
    Turn& turn = queue->second.turn;
    if (has_come_back && (!turn.is_exclusive || turn.start >= start)) BeginTurn(queue, start);
    if (turn.start == start) turn.is_exclusive = has_come_back;
  }
  is_idle_ = queues_.empty();
}

asio::awaitable<bool> LockWaits::Wait(Ticket ticket, Duration timeout) {
  return AwaitCallback<bool>([this, ticket, timeout](absl::AnyInvocable<void(bool)> resume) {
    {
      MutexLock lock(mutex_);
      if (Waiter& waiter = waiters_.at(ticket); !waiter.is_woken) {
        waiter.resume = std::move(resume);
        return After(timeout, [ticket](LockWaits& self) { self.OnWaitTimeout(ticket); });
      }
    }
    resume(true);
  });
}

std::optional<lockpb::Deadlock> LockWaits::Leave(Ticket ticket) {
  MutexLock lock(mutex_);
  Waiter waiter = std::move(waiters_.extract(ticket).mapped());
  if (!waiter.is_woken) {
    const auto queue = queues_.find(waiter.wish.key);
    queue->second.order.erase({waiter.wish.start, ticket});
    Settle(queue);
  }
  if (waiter.deadlock) ++deadlocks_;
  ++ended_waits_;
  wait_nanoseconds_ += (clock_.Now() - waiter.joined).count();
  return std::move(waiter.deadlock);
}

void LockWaits::ForgetOwner(const std::string& key, uint64_t start) {
  MutexLock lock(mutex_);
  const auto queue = queues_.find(key);
  if (queue == queues_.end() || queue->second.owner != start) return;
  queue->second.owner = 0;
  Settle(queue);
}

void LockWaits::EndTurns(const KeyList& keys, uint64_t start) {
  if (IsIdle()) return;
  MutexLock lock(mutex_);
  for (const std::string& key : keys) {
    const auto queue = queues_.find(key);
    if (queue == queues_.end() || queue->second.turn.start != start) continue;
    queue->second.turn = {};
    Settle(queue);
  }
}

void LockWaits::Close() {
  MutexLock lock(mutex_);
  is_closed_ = true;
}

kvextpb::LockWaitsResponse LockWaits::List() const {
  kvextpb::LockWaitsResponse response;
  MutexLock lock(mutex_);
  for (const auto& [key, queue] : queues_) {
    for (const auto& [start, ticket] : queue.order) {
      kvextpb::LockWait& wait = *response.add_waits() = Describe(waiters_.at(ticket).wish);
      wait.set_key(key);
      wait.set_owner(std::max(queue.owner, queue.turn.start));
    }
  }
  return response;
}

size_t LockWaits::waiting() const {
  MutexLock lock(mutex_);
  return waiters_.size();
}

void LockWaits::After(Duration delay, absl::AnyInvocable<void(LockWaits&)> step) {
  // Most timers find nothing to do. Those that are due together wake the thread only once.
  if (delay > kTimerStep) delay += (kTimerStep - (clock_.Now() + delay) % kTimerStep) % kTimerStep;
  executor_.PostAfter(delay, [weak = weak_from_this(), step = std::move(step)]() mutable {
    if (const auto self = weak.lock()) step(*self);
  });
}

void LockWaits::OnWaitTimeout(Ticket ticket) {
  absl::AnyInvocable<void(bool)> resume;
  {
    MutexLock lock(mutex_);
    const auto waiter = waiters_.find(ticket);
    if (waiter == waiters_.end() || waiter->second.is_woken) return;
    resume = std::exchange(waiter->second.resume, nullptr);
    ReportSoon(waiter->second.wish.key);  // The detector forgets a wait that is not repeated.
  }
  resume(false);
}

void LockWaits::OnTurnTimeout(const std::string& key, uint64_t id) {
  MutexLock lock(mutex_);
  const auto at = queues_.find(key);
  if (at == queues_.end() || at->second.turn.id != id) return;
  Queue& queue = at->second;
  // No request has taken the key although each one could. The next client may not come back either.
  while (!queue.turn.is_exclusive && !queue.order.empty()) Wake(queue, queue.order.begin()->second);
  queue.turn = {};
  Settle(at);
}

void LockWaits::Settle(Queues::iterator queue) {
  Queue& state = queue->second;
  if (state.owner == 0 && state.turn.id == 0) PassBlocked(state);
  if (state.owner != 0) {
    state.turn = {};
    WakeTransaction(state, state.owner, std::nullopt);  // These requests are repetitions.
  } else if (state.turn.id == 0 && !state.order.empty()) {
    BeginTurn(queue, state.order.begin()->first);
    Wake(state, state.order.begin()->second);
  }
  ReportSoon(queue->first);
  if (state.order.empty() && state.turn.id == 0) queues_.erase(queue);
  is_idle_ = queues_.empty();
}

void LockWaits::BeginTurn(Queues::iterator queue, uint64_t start) {
  const uint64_t id = ++last_id_;
  queue->second.turn = {.start = start, .id = id, .is_exclusive = true};
  After(kTurn, [key = queue->first, id](LockWaits& self) { self.OnTurnTimeout(key, id); });
}

void LockWaits::Wake(Queue& queue, Ticket ticket) {
  Waiter& waiter = waiters_.at(ticket);
  queue.order.erase({waiter.wish.start, ticket});
  waiter.is_woken = true;
  if (waiter.resume == nullptr) return;
  woken_.Post([resume = std::exchange(waiter.resume, nullptr)]() mutable { resume(true); });
}

void LockWaits::WakeTransaction(Queue& queue, uint64_t start,
                                const std::optional<lockpb::Deadlock>& deadlock) {
  auto at = queue.order.lower_bound({start, 0});
  while (at != queue.order.end() && at->first == start) {
    const Ticket ticket = (at++)->second;
    waiters_.at(ticket).deadlock = deadlock;
    Wake(queue, ticket);
  }
}

kvextpb::LockWait LockWaits::Describe(const Wish& wish) const {
  kvextpb::LockWait wait;
  wait.set_waiter(wish.start);
  wait.set_tag(wish.tag);
  wait.set_waited_ms((clock_.Now() - wish.since) / std::chrono::milliseconds(1));
  return wait;
}

void LockWaits::ReportSoon(const std::string& key) {
  changed_.insert(key);
  if (!std::exchange(is_reporting_, true)) After(kReportDelay, &LockWaits::Report);
}

lockpb::DetectRequest LockWaits::TakeChanges() {
  lockpb::DetectRequest request;
  MutexLock lock(mutex_);
  for (const std::string& key : changed_) {
    lockpb::ContendedKey contended;
    contended.set_key(key);
    if (const auto queue = queues_.find(key); queue != queues_.end() && queue->second.owner != 0) {
      contended.set_owner(queue->second.owner);
      for (const auto& [start, ticket] : queue->second.order) {
        const Wish& wish = waiters_.at(ticket).wish;
        if (!wish.is_first_lock) *contended.add_waits() = Describe(wish);
      }
    }
    if (!contended.waits().empty()) {
      reported_.insert(key);
    } else if (reported_.erase(key) == 0) {
      continue;
    }
    *request.add_keys() = std::move(contended);
  }
  changed_.clear();
  is_reporting_ = !request.keys().empty();
  return request;
}

void LockWaits::Report() {
  lockpb::DetectRequest request = TakeChanges();
  if (request.keys().empty()) return;
  StartCoroutine(InlineExecutor(), Send(weak_from_this(), detect_, std::move(request)));
}

asio::awaitable<void> LockWaits::Send(std::weak_ptr<LockWaits> weak, DetectDeadlocks detect,
                                      lockpb::DetectRequest request) {
  const absl::StatusOr<lockpb::DetectResponse> response = co_await detect(request);
  // An error needs no retry, because waits are reported again while they last.
  if (const auto self = weak.lock()) self->OnReported(response.value_or(lockpb::DetectResponse()));
}

void LockWaits::OnReported(const lockpb::DetectResponse& response) {
  MutexLock lock(mutex_);
  if (is_closed_) return;
  for (const lockpb::Deadlock& deadlock : response.deadlocks()) {
    const auto queue = queues_.find(deadlock.lock_key());
    if (queue == queues_.end() || queue->second.owner != deadlock.lock_ts()) continue;
    if (deadlock.wait_chain().empty()) continue;
    WakeTransaction(queue->second, deadlock.wait_chain().rbegin()->waiter(), deadlock);
    Settle(queue);
  }
  is_reporting_ = !changed_.empty();
  if (is_reporting_) After(kReportDelay, &LockWaits::Report);
}

}  // namespace tinykv::txn
