#include "common/server/admission/admission_queue.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace tinykv {
namespace {

using std::chrono::seconds;

constexpr double kLimitMin = 8;
// A limit that is not used falls to this number, unless the server is fast enough for a higher one.
// Otherwise, a slow server would admit too much at the beginning of an overload.
constexpr uint64_t kUntriedLimit = 64;
// Some requests get no place, or get it only when they are answered. So one end starts two.
constexpr uint64_t kStartsPerEnd = 2;
// An answer and the next request take about the target time each, if the server is overloaded.
constexpr int kTargetsPerBooking = 2;
constexpr Duration kStallTime = seconds(1);
// All clients are back this long after an overload. With a shorter time, a crowd that needs seven
// seconds of work would return so often that its refusals took half of the processor.
constexpr Duration kBackoffMax = seconds(10);
// The rate of starts covers about the last second, and is unknown in its first quarter.
constexpr double kFading = 0.95;
constexpr double kTicksOfRateMin = 5;
// A server is overloaded if requests have waited this long, again and again for kOverloadTime.
constexpr Duration kLongWait = std::chrono::milliseconds(100);
constexpr Duration kOverloadTime = seconds(3);

double Ratio(Duration a, Duration b) {
  return static_cast<double>(a.count()) / static_cast<double>(std::max(b, Duration(1)).count());
}

}  // namespace

AdmissionQueue::AdmissionQueue(const Options& options, const Clock& clock)
    : options_(options), clock_(clock), progress_at_(clock.Now()) {
  MutexLock lock(mutex_);
  SetLimit(static_cast<double>(options.first_limit));
}

void AdmissionQueue::TakePlace() {
  if (running_++ == 0) progress_at_.store(clock_.Now(), std::memory_order_relaxed);
}

void AdmissionQueue::BookPlace() {
  MutexLock lock(mutex_);
  TakePlace();
  bookings_.push_back(clock_.Now());
}

bool AdmissionQueue::UseBooking() {
  MutexLock lock(mutex_);
  if (bookings_.empty()) return false;
  bookings_.pop_front();
  return true;
}

void AdmissionQueue::EndOldBookings(Duration now) {
  const Duration oldest = now - kTargetsPerBooking * options_.target;
  for (; !bookings_.empty() && bookings_.front() <= oldest; bookings_.pop_front()) {
    // If all places are only booked, no request measures the load, and so there is none.
    if (running_-- == bookings_.size() && waiting_ > 0) SetLimit(exact_limit_ + 1);
  }
}

void AdmissionQueue::Leave(std::optional<Duration> began) {
  const uint64_t running = running_--;
  const uint64_t limit = limit_;
  const bool is_limit_used = 2 * running >= limit;
  if (began) {
    const Duration now = clock_.Now();
    progress_at_.store(now, std::memory_order_relaxed);
    if (is_limit_used || now - *began > options_.target) {
      MutexLock lock(mutex_);
      Adjust(now - *began, running);
    } else if (limit > kUntriedLimit && limit * (now - *began) > running * options_.target) {
      MutexLock lock(mutex_);
      SetLimit(exact_limit_ - 1);
    }
  }
  if (waiting_ > 0) Start(kStartsPerEnd);
}

// In the time of one request, about `limit` requests end. So the limit doubles in this time if all
// are fast, and otherwise moves to the number at which they take the target time.
void AdmissionQueue::Adjust(Duration latency, uint64_t running) {
  constexpr int kSmoothing = 8;
  // The latency that remains at the lowest limit does not come from a queue.
  if (latency < unavoidable_) {
    unavoidable_ = latency;
  } else if (exact_limit_ <= kLimitMin) {
    unavoidable_ += (latency - unavoidable_) / kSmoothing;
  }
  const double change = Ratio(std::max(options_.target, 2 * unavoidable_), latency) - 1;
  // If a few costly requests are too many, the limit must not first fall through its unused part.
  const double used = std::min(exact_limit_, 2 * static_cast<double>(running));
  if (change < 0 || used == exact_limit_) SetLimit(used + std::min(change, 1.0));
}

void AdmissionQueue::SetLimit(double limit) {
  exact_limit_ = std::max(std::min(limit, static_cast<double>(options_.limit_max)), kLimitMin);
  limit_ = static_cast<uint64_t>(exact_limit_);
}

void AdmissionQueue::Wait(Waiter waiter) {
  waiter.arrival = clock_.Now();
  std::optional<Waiter> refused;
  {
    MutexLock lock(mutex_);
    refused = Add(std::move(waiter));
  }
  if (refused) Refuse(*std::move(refused));
  Start(1);  // The last running request may have ended since the caller has looked.
}

std::optional<AdmissionQueue::Waiter> AdmissionQueue::Add(Waiter waiter) {
  const uint64_t number = waiter.number;
  highest_ = std::max(highest_, number);
  const auto [known, is_new] = flow_of_.try_emplace(waiter.connection);
  if (is_new) known->second = flows_.emplace(number, Flow{waiter.connection, {}});
  auto flow = known->second;
  // In the time for this request and those of its connection, all other connections get turns, too.
  const uint64_t turns = (flow->second.waiters.size() + 1) * flows_.size();
  const bool is_too_late = waiter.backs_off && ticks_ >= kTicksOfRateMin &&
                           static_cast<double>(std::min<uint64_t>(waiting_, turns)) >
                               started_ / ticks_ * Ratio(waiter.wait_max / 2, kTickInterval);
  const bool refuses = is_too_late || waiter.is_queue_full;
  flow->second.waiters.emplace(number, std::move(waiter));
  ++waiting_;
  if (!refuses) return std::nullopt;
  if (!is_too_late && turns < waiting_) {
    const auto size = [](const auto& one) { return one.second.waiters.size(); };
    flow = std::ranges::max_element(flows_, {}, size);
  } else if (is_new) {
    flow = std::prev(flows_.end());
  }
  return Remove(flow, std::prev(flow->second.waiters.end()));
}

AdmissionQueue::Waiter AdmissionQueue::Remove(Flows::iterator flow,
                                              std::multimap<uint64_t, Waiter>::iterator waiter) {
  Waiter removed = std::move(flow->second.waiters.extract(waiter).mapped());
  --waiting_;
  if (flow->second.waiters.empty()) {
    flow_of_.erase(flow->second.connection);
    flows_.erase(flow);
  }
  return removed;
}

void AdmissionQueue::Start(uint64_t count) {
  while (count > 0) {
    Waiter next;
    bool is_late = false;  // Its wait may be shorter than a tick.
    {
      MutexLock lock(mutex_);
      if (flows_.empty() || running_ >= limit_) return;
      auto first = flows_.extract(flows_.begin());
      first.key() = highest_;
      const auto flow = flows_.insert(std::move(first));
      flow_of_[flow->second.connection] = flow;
      next = Remove(flow, flow->second.waiters.begin());
      is_late = clock_.Now() - next.arrival > next.wait_max;
      if (is_late) next.place = Place::kNone;
      started_ += is_late ? 0 : 1;
      if (next.place != Place::kNone) TakePlace();
      if (next.place == Place::kBooked) bookings_.push_back(clock_.Now());
    }
    if (is_late) {
      Refuse(std::move(next));
    } else if (next.done(Verdict::kStart)) {
      --count;
    } else if (next.place == Place::kOwn || (next.place == Place::kBooked && UseBooking())) {
      --running_;
    }
  }
}

void AdmissionQueue::Refuse(Waiter waiter) {
  ++refusals_;
  const Duration now = clock_.Now();
  if (waiter.backs_off) {
    MutexLock lock(mutex_);
    const auto interval =
        std::chrono::duration_cast<Duration>(kTickInterval * ticks_ / (started_ + 1));
    returns_end_ = std::min(std::max(returns_end_.load(), now) + interval, now + kBackoffMax);
  }
  waiter.done(IsStalled(now) ? Verdict::kStalled : Verdict::kOverloaded);
}

bool AdmissionQueue::IsStalled(Duration now) const {
  return now - progress_at_.load(std::memory_order_relaxed) > kStallTime;
}

bool AdmissionQueue::Tick() {
  const Duration now = clock_.Now();
  std::vector<Waiter> late;
  Duration longest = {};
  {
    MutexLock lock(mutex_);
    for (auto next_flow = flows_.begin(); next_flow != flows_.end();) {
      const auto flow = next_flow++;
      auto next = flow->second.waiters.begin();
      for (size_t left = flow->second.waiters.size(); left > 0; --left) {
        const auto waiter = next++;
        const Duration wait = now - waiter->second.arrival;
        longest = std::max(longest, wait);
        if (wait >= waiter->second.wait_max) late.push_back(Remove(flow, waiter));
      }
    }
    EndOldBookings(now);
    // The running requests may wait for one region that has no majority. Others must get a chance.
    const Duration unchanged = now - std::max(progress_at_.load(), widened_at_);
    if (unchanged > options_.widening_time && longest > kLongWait) {
      widened_at_ = now;
      SetLimit(static_cast<double>(running_) + kLimitMin);
    }
    const double kept = waiting_ == 0 ? 0 : kFading;
    started_ *= kept;
    ticks_ = (ticks_ + 1) * kept;
  }
  longest_wait_ = longest;
  NoteWait(longest);
  for (Waiter& waiter : late) Refuse(std::move(waiter));
  const uint64_t limit = limit_;
  Start(limit - std::min<uint64_t>(running_, limit));
  MutexLock lock(mutex_);
  return waiting_ > 0 || !bookings_.empty();
}

void AdmissionQueue::NoteWait(Duration wait) {
  if (wait <= kLongWait) return;
  const Duration now = clock_.Now();
  if (IsStalled(now)) return;
  MutexLock lock(mutex_);
  if (!late_at_ || now - *late_at_ > kOverloadTime) late_since_ = now;
  late_at_ = now;
  late_wait_ = wait;
}

AdmissionQueue::Figures AdmissionQueue::figures() const {
  const Duration now = clock_.Now();
  MutexLock lock(mutex_);
  const bool is_overloaded =
      late_at_ && now - *late_at_ <= kOverloadTime && *late_at_ - late_since_ >= kOverloadTime;
  return {limit_, waiting_, refusals_, is_overloaded ? late_wait_ : Duration(0)};
}

}  // namespace tinykv
