#include "common/server/polling_turns.h"

#include <utility>

namespace tinykv {

PollingTurns::PollingTurns(Options options)
    : options_(std::move(options)),
      measured_at_(options_.clock.Now()),
      processor_time_(options_.processor_time()) {}

void PollingTurns::Begin() {
  std::unique_lock lock(mutex_);
  while (pollers_ > 0 && !is_loaded_) {
    if (is_watched_ || !has_events_) {
      turn_.wait(lock);
    } else {
      is_watched_ = true;
      has_events_ = false;
      turn_.wait_for(lock, options_.tick);
      is_watched_ = false;
    }
  }
  ++pollers_;
}

void PollingTurns::End() {
  std::unique_lock lock(mutex_);
  --pollers_;
  has_events_ = true;
  MeasureLoad();
  const bool wakes_another = is_loaded_ || !is_watched_;
  lock.unlock();
  if (wakes_another) turn_.notify_one();
}

void PollingTurns::Relieve() {
  std::unique_lock lock(mutex_);
  if (pollers_ > 0) return;
  lock.unlock();
  turn_.notify_one();
}

void PollingTurns::MeasureLoad() {
  constexpr Duration kInterval = std::chrono::milliseconds(100);
  const Duration passed = options_.clock.Now() - measured_at_;
  if (passed < kInterval) return;
  const Duration used = options_.processor_time() - processor_time_;
  is_loaded_ = used > passed * 3 / 4;
  measured_at_ += passed;
  processor_time_ += used;
}

}  // namespace tinykv
