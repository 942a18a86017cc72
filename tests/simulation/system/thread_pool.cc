#include "tests/simulation/system/thread_pool.h"

#include <deque>
#include <map>
#include <utility>

#include "tests/simulation/system/process.h"
#include "tests/simulation/system/thread.h"

namespace tinykv::simulation {
namespace {

constexpr int kStepsOfCallback = 10;

// The pool keeps all tasks itself. A lane would destroy them at a crash, and so would run
// destructors of a process that has ended.
class ThreadPool final : public Executor {
 public:
  ThreadPool(Process& process, ThreadExecutorOptions options)
      : process_(process),
        options_(std::move(options)),
        tasks_run_(process.tasks_run[options_.name]),
        alarms_(process.machine().NewExecutor()) {}

  ~ThreadPool() override {
    is_closing_ = true;
    process_.machine().DropTasks(alarms_);
    if (!timers_.empty()) Post([dropped = std::exchange(timers_, {})] {});
    Thread::NotifyAll(&tasks_);
    while (threads_ > 0) Thread::Wait(&threads_);
  }

  void Post(Task task) override {
    tasks_.push_back(std::move(task));
    if (Thread::NotifyOne(&tasks_) || threads_ == options_.threads) return;
    ++threads_;
    Thread::Start(process_, options_.name, [this] { Work(); });
  }

  void PostAfter(Duration delay, Task task) override {
    if (is_closing_) return;
    timers_[++last_timer_] = std::move(task);
    alarms_.PostAfter(delay,
                      [this, id = last_timer_] { Post(std::move(timers_.extract(id).mapped())); });
  }

  bool RunOne() override { return false; }

  bool is_idle() const { return running_ == 0; }

 private:
  void Work() {
    while (!tasks_.empty() || !is_closing_) {
      if (tasks_.empty()) {
        Thread::Wait(&tasks_);
        continue;
      }
      if (!process_.stalled_executor.empty() && process_.stalled_executor == options_.name) {
        ++process_.stall_hits;
        Thread::Sleep(std::chrono::milliseconds(200));
        continue;
      }
      ++tasks_run_;
      Task task = std::move(tasks_.front());
      tasks_.pop_front();
      ++running_;
      process_.Compute(options_.name == "grpc" ? kStepsOfCallback : 1);
      task();
      --running_;
    }
    --threads_;
    Thread::NotifyAll(&threads_);
  }

  Process& process_;
  const ThreadExecutorOptions options_;
  uint64_t& tasks_run_;
  Executor& alarms_;
  std::deque<Task> tasks_;
  std::map<uint64_t, Task> timers_;
  uint64_t last_timer_ = 0;
  int threads_ = 0;  // They start when they are needed.
  int running_ = 0;  // the tasks that have begun, and not ended
  bool is_closing_ = false;
};

}  // namespace

std::unique_ptr<Executor> MakeThreadPool(Process& process, const ThreadExecutorOptions& options) {
  return std::make_unique<ThreadPool>(process, options);
}

bool IsBetweenTasks(const Executor& pool) { return static_cast<const ThreadPool&>(pool).is_idle(); }

}  // namespace tinykv::simulation
