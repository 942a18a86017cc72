// Turns runs two threads one at a time, and switches between them at sync points that a seed
// chooses. The sync points are the beginning and the end of each function that was compiled with
// -finstrument-functions. So only that code is interrupted, and a seed repeats a run exactly.
//
// Thread-safety: none.
#pragma once

#include <semaphore.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "common/base/random.h"

namespace tinykv::lsm::track {

class Turns {
 public:
  explicit Turns(uint64_t seed);
  ~Turns();

  Turns(const Turns&) = delete;
  Turns& operator=(const Turns&) = delete;

  // Runs both functions to their ends. They must not throw. REQUIRES: this is the first call.
  void Run(const std::function<void()>& first, const std::function<void()>& second);

  // The next two methods are for the thread that has the turn. The second one ends the turn.
  void PassPoint();
  void WaitForLock();

  // Returns whether a thread has needed a lock that the other one held.
  bool has_waited_for_lock() const { return has_waited_for_lock_; }

 private:
  void RunThread(size_t number, const std::function<void()>& body);
  void Switch();
  void WaitForTurn(size_t number);

  Random random_;
  // std::binary_semaphore would call sched_yield(), which takes long on a busy machine.
  std::array<sem_t, 2> may_run_ = {};
  size_t running_ = 0;
  uint64_t points_left_ = 1;  // in this turn
  bool one_has_ended_ = false;
  bool has_waited_for_lock_ = false;
};

}  // namespace tinykv::lsm::track
