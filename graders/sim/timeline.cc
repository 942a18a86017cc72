#include "graders/sim/timeline.h"

#include <algorithm>

#include "common/base/check.h"
#include "graders/sim/lane.h"

namespace tinykv::sim {
// Turn is the execution of one task. It also ends if the task throws, as code that students have
// not written yet does. Otherwise, the world could not be destroyed.
class Timeline::Turn {
 public:
  // If `awaited` is true, the task that is running now waits for the new one.
  Turn(Timeline& timeline, Lane& lane, bool awaited)
      : timeline_(timeline),
        lane_(lane),
        waiting_(timeline.running_),
        awaited_(awaited),
        charged_before_(timeline.charged_) {
    timeline_.running_ = &lane;
    ++lane.depth_;
  }

  ~Turn() {
    // Set busy_until_ only if the task took time. If it were always set, the due tasks of a paused
    // lane would get new times, and lose their order among the tasks of other lanes.
    if (timeline_.charged_ > Duration::zero()) {
      lane_.busy_until_ = std::max(lane_.busy_until_, timeline_.Now());
    }
    --lane_.depth_;
    timeline_.running_ = waiting_;
    if (!awaited_ || waiting_ == nullptr) timeline_.charged_ = charged_before_;
    timeline_.Update(lane_);
  }

  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  Timeline& timeline_;
  Lane& lane_;
  Lane* const waiting_;
  const bool awaited_;
  const Duration charged_before_;
};

void Timeline::Charge(Duration delay) {
  TKV_CHECK(running_ != nullptr);
  // A task runs at one point of the world's time, so it does not notice when a slow disk is
  // repaired. Without this bound, a task with many syncs would suffer from a short fault for
  // minutes.
  constexpr Duration kChargedMax = std::chrono::seconds(10);
  if (charged_ < kChargedMax) charged_ += delay;
}

uint64_t Timeline::RunFirst() {
  TKV_CHECK(running_ == nullptr);
  TKV_CHECK(!heap_.empty());
  now_ = std::max(now_, next_time());
  Lane& lane = DrawLane();
  const uint64_t number = lane.tasks_.front().sequence;
  const Turn turn(*this, lane, /*awaited=*/false);
  RunFirstOf(lane);
  return number;
}

void Timeline::AdvanceTo(Duration time) {
  TKV_CHECK(running_ == nullptr);
  now_ = std::max(now_, time);
}

void Timeline::RunInside(Lane& lane) {
  TKV_CHECK(!lane.tasks_.empty());
  const Turn turn(*this, lane, /*awaited=*/true);
  const Duration begin = std::max(lane.tasks_.front().time, lane.busy_until_);
  charged_ = std::max(charged_, begin - now_);
  RunFirstOf(lane);
}

void Timeline::RunAs(Lane& lane, absl::FunctionRef<void()> action) {
  const Turn turn(*this, lane, /*awaited=*/false);
  action();
}

void Timeline::RunApart(absl::FunctionRef<void()> action) {
  Lane* const running = running_;
  const Duration charged = charged_;
  running_ = nullptr;
  action();
  running_ = running;
  charged_ = charged;
}

void Timeline::RunMeanwhile(absl::FunctionRef<void()> run_others) {
  TKV_CHECK(running_ != nullptr);
  Lane* const held = std::exchange(running_, nullptr);
  const Duration resumed = now_ + std::exchange(charged_, {});
  // The lane must not run meanwhile. The end of its turn puts it back into the heap.
  if (held->place_ != Lane::kNowhere) Remove(*held);
  run_others();
  TKV_CHECK(now_ >= resumed);
  running_ = held;
}

void Timeline::Update(Lane& lane) {
  // If the lane is running, the end of its turn updates it.
  if (lane.depth_ > 0) return;
  if (!lane.MayRun()) {
    if (lane.place_ != Lane::kNowhere) Remove(lane);
    return;
  }
  const Duration time = std::max(lane.tasks_.front().time, lane.busy_until_);
  if (lane.place_ == Lane::kNowhere) {
    lane.place_ = heap_.size();
    heap_.emplace_back();
  } else if (heap_[lane.place_].time == time) {
    return;
  }
  Settle(lane.place_, {time, &lane});
}

void Timeline::Remove(Lane& lane) {
  const size_t place = lane.place_;
  lane.place_ = Lane::kNowhere;
  const Item last = heap_.back();
  heap_.pop_back();
  if (place < heap_.size()) Settle(place, last);
}

void Timeline::Settle(size_t place, const Item& item) {
  while (place > 0 && item.time < heap_[(place - 1) / 2].time) {
    Put(place, heap_[(place - 1) / 2]);
    place = (place - 1) / 2;
  }
  while (2 * place + 1 < heap_.size()) {
    size_t child = 2 * place + 1;
    if (child + 1 < heap_.size() && heap_[child + 1].time < heap_[child].time) ++child;
    if (heap_[child].time >= item.time) break;
    Put(place, heap_[child]);
    place = child;
  }
  Put(place, item);
}

void Timeline::Put(size_t place, const Item& item) {
  heap_[place] = item;
  item.lane->place_ = place;
}

void Timeline::ReportStuck() {
  if (stuck_hook_) stuck_hook_();
}

Lane& Timeline::DrawLane() {
  // The lanes that are ready at the earliest time are at the top of the heap.
  tied_.assign(1, 0);
  for (size_t i = 0; i < tied_.size(); ++i) {
    for (const size_t child : {2 * tied_[i] + 1, 2 * tied_[i] + 2}) {
      if (child < heap_.size() && heap_[child].time == next_time()) tied_.push_back(child);
    }
  }
  const size_t chosen = tied_.size() == 1 ? 0 : random_.Uniform(tied_.size());
  return *heap_[tied_[chosen]].lane;
}

void Timeline::RunFirstOf(Lane& lane) {
  // Destroy the task within its turn, because destroying its captures may post tasks.
  Task task = lane.TakeFirst();
  task();
}

}  // namespace tinykv::sim
