// Thread is a thread of a simulated process. It has its own stack and its own thread_local
// variables, and may block. But all of them share one real thread: each runs as an event of the
// world until it blocks. So the seed determines their order.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <csetjmp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "common/env/executor.h"

namespace tinykv::simulation {

class Process;

class Thread {
 public:
  // A real thread has 8 MiB. The stacks shrink with the data, so that a recursion whose depth
  // follows the input still overflows them.
  static constexpr size_t kStackBytes = 256 << 10;
  static constexpr Duration kForever = Duration::max();

  // Starts a thread, which runs until `body` returns or `process` ends.
  static void Start(Process& process, std::string name, Task body);

  // Returns the running thread, or null in an event of the world itself.
  static Thread* Current();

  // The next three functions block the running thread. Times are those of its machine.

  // Waits for a notification of `address`. Returns false after the timeout.
  static bool Wait(const void* address, Duration timeout = kForever);
  static void Sleep(Duration time);
  // Looks at `condition` again and again. Returns false if it is still false after the timeout.
  static bool Await(absl::FunctionRef<bool()> condition, Duration timeout = kForever,
                    Duration interval = std::chrono::milliseconds(50));

  // Wake the thread that has waited longest for `address`, or all of them. NotifyOne() returns
  // whether there was one.
  static bool NotifyOne(const void* address);
  static void NotifyAll(const void* address);

  Process& process() const { return process_; }
  const std::string& name() const { return name_; }
  // Counts the steps of Process::Compute(). Returns true each time that a time slice is used up.
  bool AddSteps(int steps) {
    constexpr int kStepsOfSlice = 32;
    steps_ += steps;
    return steps_ >= kStepsOfSlice && std::exchange(steps_, 0) > 0;
  }
  // Returns whether an access to `address` means that the stack has overflowed.
  bool IsBelowStack(const void* address) const;

 private:
  Thread(Process& process, std::string name, Task body);

  [[noreturn]] static void RunBody();
  // Continues on this thread's stack, at RunBody().
  [[noreturn]] void Begin();
  // Lets the thread continue after `delay`, unless it has continued before.
  void ResumeAfter(Duration delay);
  void Resume();
  void Suspend();

  Process& process_;
  const std::string name_;
  Task body_;
  Executor& lane_;
  char* const stack_;
  std::jmp_buf suspended_ = {};
  std::vector<char> locals_;  // the thread_local variables while the thread does not run
  uint64_t resumptions_ = 0;
  int steps_ = 0;
  bool is_notified_ = false;
  bool is_done_ = false;
};

}  // namespace tinykv::simulation
