#include "graders/lsm/threads/seeded_schedule.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "common/base/check.h"

namespace tinykv::grading {
namespace {

// A run that passes this many sync points counts as stuck.
constexpr uint64_t kPointsMax = 50'000'000;

// A hold lasts this many sync points of other threads. During a long hold, writers can fill a few
// memtables, which are flushed and compacted.
constexpr uint64_t kShortHoldMax = 32;
constexpr uint64_t kLongHoldMin = 200;
constexpr uint64_t kLongHoldMax = 2000;

// A thread passes at most this many sync points between HoldSoon() and its long hold.
constexpr uint64_t kStepsToLongHoldMax = 8;

// Once in this many choices, a sleeping thread wakes for no reason, as with condition variables.
constexpr uint64_t kChoicesPerSpuriousWake = 50;

}  // namespace

// TaskExecutor starts a thread for each task.
//
// Thread-safety: safe.
class SeededSchedule::TaskExecutor final : public Executor {
 public:
  explicit TaskExecutor(SeededSchedule& schedule) : schedule_(schedule) {}

  void Post(Task task) override {
    schedule_.Start("background", [this, task = std::make_shared<Task>(std::move(task))] {
      schedule_.HoldSoon();
      (*task)();
    });
  }
  void PostAfter(Duration, Task) override {
    TKV_CHECK(false && "there is no time in a seeded schedule");
  }
  bool RunOne() override {
    if (ThreadSchedule::Current() != nullptr) return false;
    schedule_.Run();
    return true;
  }

 private:
  SeededSchedule& schedule_;
};

SeededSchedule::SeededSchedule(uint64_t seed)
    : random_(seed),
      distance_max_(uint64_t{4} << random_.Uniform(8)),
      executor_(std::make_unique<TaskExecutor>(*this)) {}

SeededSchedule::~SeededSchedule() = default;

void SeededSchedule::Start(std::string name, std::function<void()> body) {
  auto held = std::make_unique<HeldThread>([this, body = std::move(body)] {
    ThreadSchedule::Current() = this;
    body();
  });
  const Unobserved unobserved;
  threads_.push_back(
      std::make_unique<Thread>(Thread{.name = std::move(name), .thread = std::move(held)}));
}

void SeededSchedule::Run() {
  while ((running_ = Choose()) != nullptr) {
    if (running_->thread->Continue()) continue;
    std::erase_if(threads_, [this](const auto& thread) { return thread.get() == running_; });
  }
}

void SeededSchedule::HoldSoon() {
  const Unobserved unobserved;
  if (random_.OneIn(2)) running_->long_hold_in = random_.Between(1, kStepsToLongHoldMax);
}

void SeededSchedule::Pass() {
  {
    const Unobserved unobserved;
    ++points_;
    TKV_CHECK(points_ < kPointsMax && "the threads make progress");
    const bool is_due = running_->long_hold_in > 0 && --running_->long_hold_in == 0;
    if (is_due && long_hold_until_ <= points_) {
      long_hold_until_ = points_ + random_.Between(kLongHoldMin, kLongHoldMax);
      running_->held_until = long_hold_until_;
    } else if (points_ >= next_hold_) {
      running_->held_until = points_ + random_.Between(1, kShortHoldMax);
    } else {
      return;
    }
    next_hold_ = points_ + random_.Between(1, distance_max_);
  }
  HeldThread::Hold();
}

void SeededSchedule::Sleep(const void* object) {
  {
    const Unobserved unobserved;
    running_->sleeps_on = object;
  }
  HeldThread::Hold();
}

void SeededSchedule::Wake(const void* object, bool all) {
  const Unobserved unobserved;
  std::vector<Thread*> sleepers;
  for (const auto& thread : threads_) {
    if (thread->sleeps_on == object) sleepers.push_back(thread.get());
  }
  random_.Shuffle(sleepers);
  if (!all && sleepers.size() > 1) sleepers.resize(1);
  for (Thread* thread : sleepers) thread->sleeps_on = nullptr;
}

SeededSchedule::Thread* SeededSchedule::Choose() {
  if (threads_.empty()) return nullptr;
  std::vector<Thread*> ready;
  std::vector<Thread*> sleepers;
  for (const auto& thread : threads_) {
    (thread->sleeps_on == nullptr ? ready : sleepers).push_back(thread.get());
  }
  if (ready.empty()) ReportDeadlock();
  if (!sleepers.empty() && random_.OneIn(kChoicesPerSpuriousWake)) {
    sleepers[random_.Uniform(sleepers.size())]->sleeps_on = nullptr;
  }
  std::vector<Thread*> free;
  std::copy_if(ready.begin(), ready.end(), std::back_inserter(free),
               [this](const Thread* thread) { return thread->held_until <= points(); });
  if (!free.empty()) return free[random_.Uniform(free.size())];
  return *std::min_element(ready.begin(), ready.end(), [](const Thread* a, const Thread* b) {
    return a->held_until < b->held_until;
  });
}

void SeededSchedule::ReportDeadlock() const {
  for (const auto& thread : threads_) std::fprintf(stderr, "%s waits\n", thread->name.c_str());
  TKV_CHECK(false && "a thread can continue");
  std::abort();
}

}  // namespace tinykv::grading
