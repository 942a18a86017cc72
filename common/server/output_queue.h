// OutputQueue writes lines to a descriptor on its own thread. So a reader that stalls, such as a
// log driver or a terminal after Ctrl-S, cannot stop the threads that produce the lines.
//
// A caller waits until its line is written, so that the line survives kill -9. But all callers
// together wait for at most 50 ms at once, and for 1 % of the time. If the queue is full, it drops
// its oldest lines. It also drops lines that the descriptor refuses.
//
// Thread-safety: safe.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "common/env/clock.h"

namespace tinykv {

class OutputQueue {
 public:
  // Starts the thread. If `descriptor` is a file, all lines go to its end from now on, so that the
  // file can be truncated.
  explicit OutputQueue(int descriptor, size_t bytes_max = 1 << 20);
  // Blocks until all lines are written or refused.
  ~OutputQueue();

  OutputQueue(const OutputQueue&) = delete;
  OutputQueue& operator=(const OutputQueue&) = delete;

  // Adds a line with its newline. After lines were dropped, a line of the log says how many.
  void Add(std::string line);

  // Waits up to `timeout` until the lines that were added so far are written or dropped.
  void Flush(Duration timeout);

  // Makes the next line go to the file that now has the descriptor's original path, and creates
  // that file if necessary. Does nothing if the descriptor is not a file.
  void Reopen();

  // Returns whether no line waits. A signal handler may call this.
  bool is_empty() const { return unfinished_.load() == 0; }
  uint64_t dropped_lines() const;
  // Returns whether lines were dropped since the last write, or a write has hung for seconds.
  bool IsStuck() const;

 private:
  void Run();
  // Returns whether the whole line was written.
  bool Write(std::string_view line);
  void OpenAgain();
  void WaitForLines(std::unique_lock<std::mutex>& lock, Duration timeout);

  const int descriptor_;
  const size_t bytes_max_;
  std::string path_;  // empty unless the descriptor is a file
  mode_t mode_ = 0;
  bool ends_in_line_ = false;  // Only the thread uses this.

  // CondVar has no timeouts, so these are not the usual wrappers. `mutex_` guards all that follows.
  mutable std::mutex mutex_;
  std::condition_variable added_;
  std::condition_variable finished_;
  std::deque<std::string> lines_;
  size_t bytes_ = 0;
  uint64_t last_added_ = 0;  // Lines are numbered from 1.
  uint64_t last_finished_ = 0;
  std::atomic<uint64_t> unfinished_ = 0;
  uint64_t dropped_ = 0;
  uint64_t announced_ = 0;
  Duration writing_since_{0};  // 0 between two writes
  Duration credit_;            // for how long callers may wait
  Duration credited_at_;
  bool reopens_ = false;
  bool is_closing_ = false;

  std::thread thread_;
};

}  // namespace tinykv
