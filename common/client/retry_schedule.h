// RetrySchedule decides whether and when a call is retried.
//
// It retries after kUnavailable, that is, if a store is unreachable or returned a region error such
// as "server is busy". It gives up after attempts_max attempts, and also if the next pause would
// last until the deadline or longer. The pauses grow exponentially, with jitter (see
// ClientOptions). Once a store has said that its disk is full, no attempt begins in the last fifth
// of the deadline. Such an attempt could time out, and the result of the write would be unknown.
// An overloaded store names the pause itself, and gets no attempt in the last third.
//
// It does not read a clock. The caller passes in the time.
//
// Thread-safety: none.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "common/base/random.h"
#include "common/client/client_options.h"

namespace tinykv {

// Haste says whether the next attempt may skip the pause. Use kAtOnce if the answer says what to
// do. If stores redirect a client in a circle, kAtOnceMax enforces pauses.
enum class Haste { kAfterPause, kAtOnce };

// Returns the time at which a call ends that begins at `now`. The caller may set an earlier time
// with `until`, which then replaces TimeLimit::end().
Duration EndOfCall(const ClientOptions& options, Duration now,
                   std::optional<Duration> until = std::nullopt);

// Returns the timeout of an attempt if there are other servers to ask.
Duration AttemptTimeout(const ClientOptions& options);

// Returns how long a call that has run for `elapsed` waits for an answer that usually comes at
// once. The time grows, so that a server which is only slow gets enough of it in the end.
inline Duration QuestionTimeout(Duration elapsed) { return std::chrono::seconds(3) + elapsed / 2; }

class RetrySchedule {
 public:
  // After this many attempts without a pause, the next one must wait.
  static constexpr int kAtOnceMax = 2;

  // Starts the schedule of a call at `now`. It ends at EndOfCall().
  // REQUIRES: 0 < options.backoff_min <= options.backoff_max.
  RetrySchedule(const ClientOptions& options, uint64_t seed, Duration now,
                std::optional<Duration> until = std::nullopt);

  // Returns the time until the deadline. The result is zero or negative if the deadline has passed.
  Duration Remaining(Duration now) const { return deadline_ - now; }
  Duration Elapsed(Duration now) const { return now - begin_; }
  Duration end() const { return deadline_; }

  // Records that an attempt ended with `status` at `now`. Returns the pause before the next
  // attempt, which may be zero, or nullopt if the call must not be retried.
  std::optional<Duration> PauseAfter(const absl::Status& status, Duration now,
                                     Haste haste = Haste::kAfterPause);

  // Does the same for an attempt that may be retried, whatever its status is.
  std::optional<Duration> NextPause(Duration now, Haste haste = Haste::kAfterPause);

  // Returns the number of attempts that have ended.
  int attempts() const { return attempts_; }

 private:
  // Does what NextPause() does, after an overloaded store has asked for a pause.
  std::optional<Duration> BackOff(Duration asked, Duration now);
  // Returns a random time between half and all of `longest`.
  Duration Draw(Duration longest);

  Duration begin_;
  Duration deadline_;
  Duration usual_deadline_;  // ClientOptions::deadline
  Duration pauses_end_;      // No pause lasts until this time.
  Duration backoff_;
  Duration backoff_max_;
  Duration overload_pause_ = {};  // the limit of the last pause of BackOff()
  int attempts_max_;
  Random random_;
  int attempts_ = 0;
  int at_once_ = 0;  // attempts without a pause since the last pause
};

}  // namespace tinykv
