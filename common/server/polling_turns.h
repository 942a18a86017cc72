// PollingTurns lets one of several threads wait for events, while the others sleep.
//
// If several threads wait in a completion queue of gRPC, each event wakes one of them to take over
// the polling, and often another one for nothing. A thread that waits alone wakes no other. It
// handles its event, and then polls again. Another thread polls in its place:
//
//   1. at once, after Relieve();
//   2. after at most one tick, if the event keeps the thread busy;
//   3. always, while the process uses most of a processor, because one thread may not be enough.
//
// One sleeping thread watches for the second case. It has no timer while there are no events.
//
// Thread-safety: safe.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>

#include "common/env/clock.h"

namespace tinykv {

class PollingTurns {
 public:
  struct Options {
    const Clock& clock;                        // must outlive the object
    std::function<Duration()> processor_time;  // of the whole process, since its start
    Duration tick = std::chrono::milliseconds(5);
  };

  explicit PollingTurns(Options options);

  // Blocks until the calling thread may poll.
  void Begin();
  // Ends the turn of the calling thread.
  void End();
  // Lets another thread poll now, because the caller may not come back soon. REQUIRES: after End().
  void Relieve();

 private:
  // Updates `is_loaded_` from time to time. REQUIRES: the caller holds the mutex.
  void MeasureLoad();

  const Options options_;
  std::mutex mutex_;  // guards the members below; Mutex cannot wait with a timeout
  std::condition_variable turn_;
  int pollers_ = 0;
  bool is_watched_ = false;  // A sleeping thread has a timer.
  bool has_events_ = false;  // A turn has ended since the last timer was set.
  bool is_loaded_ = false;
  Duration measured_at_;
  Duration processor_time_;  // at that moment
};

}  // namespace tinykv
