// SeededSchedule runs threads in an order that a seed determines.
//
// Only one thread runs at a time. At some sync points (common/base/sync_point.h), the schedule
// holds this thread until others have passed some sync points, or until no other thread can run. So
// a thread is interrupted at places where an operating system would hardly ever interrupt it, and a
// seed repeats the run exactly.
//
//   SeededSchedule schedule(seed);
//   schedule.Start("writer", [&] { Write(); });
//   schedule.Start("reader", [&] { Read(); });
//   schedule.Run();
//
// If all threads wait for each other, the schedule prints their names and aborts.
//
// Thread-safety: Start() and executor() are safe. Only one thread may call Run().
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "common/base/thread_schedule.h"
#include "common/env/executor.h"
#include "graders/lsm/threads/held_thread.h"

namespace tinykv::grading {

class SeededSchedule final : public ThreadSchedule {
 public:
  explicit SeededSchedule(uint64_t seed);
  // REQUIRES: all threads have ended.
  ~SeededSchedule() override;

  // Adds a thread, which begins in Run(). A thread of the schedule may call this, too.
  void Start(std::string name, std::function<void()> body);
  // Runs all threads until they have ended.
  void Run();

  // Often holds the calling thread at one of its next sync points, while others do many operations.
  // Call this when an operation starts, so that others can change the data that it is reading.
  void HoldSoon();

  // Returns an executor that runs each task on a new thread. If a database is opened or closed
  // outside of these threads, it waits for its tasks with RunOne(), which runs them all.
  Executor& executor() { return *executor_; }

  // Returns the number of sync points so far.
  uint64_t points() const { return points_; }

  // These methods implement ThreadSchedule.
  void Pass() override;
  void Sleep(const void* object) override;
  void Wake(const void* object, bool all) override;

 private:
  class TaskExecutor;
  struct Thread {
    std::string name;
    std::unique_ptr<HeldThread> thread;
    const void* sleeps_on = nullptr;
    uint64_t held_until = 0;    // the hold ends at this value of points_
    uint64_t long_hold_in = 0;  // its own sync points until a long hold; 0 means none
  };

  // Returns the thread that continues, or null if all have ended.
  Thread* Choose();
  [[noreturn]] void ReportDeadlock() const;

  Random random_;
  const uint64_t distance_max_;  // sync points between two short holds
  std::vector<std::unique_ptr<Thread>> threads_;
  Thread* running_ = nullptr;
  uint64_t points_ = 0;
  uint64_t next_hold_ = 0;        // the value of points_ at the next short hold
  uint64_t long_hold_until_ = 0;  // the long hold ends at this value of points_; there is only one
  std::unique_ptr<Executor> executor_;
};

}  // namespace tinykv::grading
