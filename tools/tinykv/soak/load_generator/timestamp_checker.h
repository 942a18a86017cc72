// TimestampChecker checks the timestamps of the scheduler, while faults occur.
//
// Timestamps must increase in the order of real time: if a request begins after another one has
// ended, its timestamps are higher. Requests that overlap may get theirs in any order, but no two
// requests get the same one.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "common/base/mutex.h"

namespace tinykv::soak {

class TimestampChecker {
 public:
  // A request gets all numbers from `first` to `last`.
  struct Range {
    uint64_t first = 0;
    uint64_t last = 0;
  };

  // Returns the highest timestamp of all requests that have ended. Call this when a request begins.
  uint64_t Begin() const;

  // Checks the answer of `server` to a request. `above` is the result of Begin(). If the answer is
  // impossible, returns a sentence that explains why.
  std::optional<std::string> End(uint64_t above, const Range& answer, const std::string& server);

 private:
  struct Given {
    uint64_t first = 0;
    std::string server;
  };

  mutable Mutex mutex_;
  // The last answers, by their highest timestamp. There are enough to compare each answer with all
  // requests that overlap with it.
  std::map<uint64_t, Given> given_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::soak
