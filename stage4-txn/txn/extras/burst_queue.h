// BurstQueue passes tasks to an executor. Those that are posted during one Burst run in one Burst,
// too. So the waiters that a batch of writes has woken get their answers in one message.
//
// Thread-safety: safe.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/env/burst.h"
#include "common/env/executor.h"

namespace tinykv {

class BurstQueue {
 public:
  // `executor` must outlive all bursts that post a task.
  explicit BurstQueue(Executor& executor) : executor_(executor) {}

  void Post(Task task) {
    {
      MutexLock lock(state_->mutex);
      state_->tasks.push_back(std::move(task));
      if (std::exchange(state_->is_started, true)) return;
    }
    const auto start = [executor = &executor_, state = state_] {
      executor->Post([state] { state->Run(); });
    };
    if (!Burst::Defer(start)) start();
  }

 private:
  struct State {
    // Tasks may post others. Only a few rounds share a burst, so that no answer waits for long.
    void Run() {
      constexpr int kRounds = 8;
      const Burst burst;
      for (int round = 1; round <= kRounds; ++round) {
        std::vector<Task> taken;
        {
          MutexLock lock(mutex);
          taken.swap(tasks);
          is_started = !taken.empty() && round < kRounds;
        }
        if (taken.empty()) return;
        for (Task& task : taken) task();
      }
    }

    Mutex mutex;
    std::vector<Task> tasks ABSL_GUARDED_BY(mutex);
    bool is_started ABSL_GUARDED_BY(mutex) = false;
  };

  Executor& executor_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace tinykv
