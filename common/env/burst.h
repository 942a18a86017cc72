// A Burst marks the time in which a thread resumes many callers, one after the other. Each of them
// will probably send something. Senders can wait for the end of the burst, and then need only one
// message. So they batch without a timer, and a lone request is never delayed.
//
// Thread-safety: none. Each thread has its own bursts, which must not span a co_await.
#pragma once

#include <utility>
#include <vector>

#include "common/env/executor.h"

namespace tinykv {

class Burst {
 public:
  // If this is inlined, g++ takes the pointer for a dangling one.
  [[gnu::noinline]] Burst() {
    if (current == nullptr) current = this;
  }
  ~Burst() {
    if (current == this) End();
  }
  Burst(const Burst&) = delete;
  Burst& operator=(const Burst&) = delete;

  // Runs `task` at the end of this thread's burst. Returns false, and drops it, if there is none.
  static bool Defer(Task task) {
    if (current != nullptr) current->tasks_.push_back(std::move(task));
    return current != nullptr;
  }

  // Ends this thread's burst early. A thread must do this before it blocks for an answer.
  static void End() {
    if (current == nullptr) return;
    for (Task& task : std::exchange(current, nullptr)->tasks_) task();
  }

 private:
  static inline thread_local Burst* current = nullptr;
  std::vector<Task> tasks_;
};

}  // namespace tinykv
