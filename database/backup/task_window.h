// TaskWindow runs a limited number of tasks at a time, and remembers the first error.
//
// Thread-safety: safe.
#pragma once

#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/env/executor.h"

namespace tinykv::ctl::backup {

class TaskWindow {
 public:
  // `executor` must have threads of its own, and must outlive the window.
  TaskWindow(Executor& executor, int tasks_max) : executor_(executor), tasks_max_(tasks_max) {}
  ~TaskWindow() { Finish().IgnoreError(); }

  TaskWindow(const TaskWindow&) = delete;
  TaskWindow& operator=(const TaskWindow&) = delete;

  // Blocks until the window has space, and starts `task`. After an error, returns that instead.
  absl::Status Start(absl::AnyInvocable<absl::Status()> task) {
    MutexLock lock(mutex_);
    while (running_ == tasks_max_) ended_.Wait(mutex_);
    if (!first_error_.ok()) return first_error_;
    ++running_;
    executor_.Post([this, task = std::move(task)]() mutable { End(std::exchange(task, {})()); });
    return absl::OkStatus();
  }

  // Blocks until all tasks have ended. Returns the first error.
  absl::Status Finish() {
    MutexLock lock(mutex_);
    while (running_ > 0) ended_.Wait(mutex_);
    return first_error_;
  }

 private:
  void End(const absl::Status& status) {
    MutexLock lock(mutex_);
    first_error_.Update(status);
    --running_;
    ended_.NotifyAll();
  }

  Executor& executor_;
  const int tasks_max_;
  Mutex mutex_;
  CondVar ended_;
  int running_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status first_error_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::ctl::backup
