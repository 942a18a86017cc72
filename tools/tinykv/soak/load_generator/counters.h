// Counters counts the calls that a SoakLoad makes and their results, for each phase of a soak test.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"

namespace tinykv::soak {

class Counters {
 public:
  explicit Counters(const Clock& clock)
      : clock_(clock), begin_(clock.Now()), writes_{.at = begin_}, timestamps_{.at = begin_} {}

  // Counts a call that has ended. `what` is "put", "delete", "get", "scan" or "probe". `writes` is
  // true for the first two.
  void Call(const std::string& what, bool writes, const absl::Status& status);

  // Counts a failed attempt. A client may make several attempts for one call.
  void FailedAttempt(const absl::Status& status);

  // Counts an answer of the scheduler with timestamps.
  void Timestamps();

  // Returns the number of acknowledged writes since the start, over all phases.
  uint64_t written() const;
  // Returns the same for answers with timestamps.
  uint64_t timestamps() const;

  // Returns the counters since the start, or since the last StartPhase().
  nlohmann::json ToJson() const;
  void StartPhase();

 private:
  // Progress counts successful events since the start.
  struct Progress {
    uint64_t count = 0;
    Duration at{};  // the time of the last event
    // The longest time without an event in this phase. It may have begun in the previous one.
    Duration longest_gap{};

    void Add(Duration now);
    double LongestGapSeconds(Duration now) const;
  };

  const Clock& clock_;
  mutable Mutex mutex_;
  Duration begin_ ABSL_GUARDED_BY(mutex_);  // of the current phase
  Progress writes_ ABSL_GUARDED_BY(mutex_);
  Progress timestamps_ ABSL_GUARDED_BY(mutex_);
  // The members below belong to the current phase.
  std::map<std::string, uint64_t> calls_ ABSL_GUARDED_BY(mutex_);            // successful calls
  std::map<std::string, uint64_t> failed_calls_ ABSL_GUARDED_BY(mutex_);     // by type of call
  std::map<std::string, uint64_t> failed_attempts_ ABSL_GUARDED_BY(mutex_);  // by reason
  std::string first_failure_ ABSL_GUARDED_BY(mutex_);
};

// Returns true if the store has answered. The attempt then cannot take effect after a later write.
bool IsAnswer(const absl::Status& attempt);

}  // namespace tinykv::soak
