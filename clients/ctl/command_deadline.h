// CommandDeadline decides how long the calls of a command may take.
//
// All calls of a short command share one deadline. A long job has a deadline for each call. Unless
// the user has chosen one, a job waits much longer once a store has answered. So it survives a
// stall, but fails soon if the address is wrong.
//
// Thread-safety: NoteAttempt() may be called on any thread, and the other methods on one.
#pragma once

#include <atomic>
#include <chrono>
#include <ostream>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/client/time_limit.h"
#include "common/env/clock.h"

namespace tinykv::ctl {

class CommandDeadline {
 public:
  static constexpr std::chrono::minutes kJobDeadline{2};

  // `is_chosen` says whether the user has set `deadline`. A job that has to wait says so on
  // `notes`. `clock` and `notes` must outlive this object.
  CommandDeadline(const Clock& clock, Duration deadline, bool is_chosen, std::ostream& notes)
      : clock_(&clock), deadline_(deadline), is_chosen_(is_chosen), notes_(&notes) {}

  // All clients of the command need this in their options, and must call NoteAttempt().
  const TimeLimit& limit() const { return limit_; }
  void NoteAttempt(const absl::Status& status);

  bool is_chosen() const { return is_chosen_; }
  // Returns whether the time is too short for another call.
  bool IsOver() const;
  // Calls `attempt` again while a server is silent and a step of a job may still wait. Other errors
  // end the step, because a server that has restarted has forgotten its work.
  void RepeatWhileSilent(absl::FunctionRef<absl::Status()> attempt);

  // Begins a short command.
  void Begin();
  // Does not count the time since the last attempt, in which the command has read its input.
  void SkipLocalWork();
  // Gives each further call its own deadline.
  void ForEachCall();
  // Makes the command a long job.
  void BeginJob();
  // Does the same for a job that repeats a failed step by itself, and so never gives up.
  void BeginEndlessJob();
  // Calls `work`, whose calls share `time`.
  void RunFor(Duration time, absl::FunctionRef<void()> work);

 private:
  // Returns how long a step of a job may wait.
  Duration OfStep() const;
  void MaybeExtend();

  const Clock* clock_;
  Duration deadline_;
  bool is_chosen_;
  std::ostream* notes_;
  TimeLimit limit_;
  std::atomic<bool> is_job_ = false;
  std::atomic<bool> is_endless_ = false;
  std::atomic<bool> has_answer_ = false;
  std::atomic<bool> has_noted_ = false;
  std::atomic<Duration> last_attempt_ = Duration::zero();  // when it has ended
  std::atomic<Duration> failing_since_ = Duration::max();  // the maximum after a success
};

}  // namespace tinykv::ctl
