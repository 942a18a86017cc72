// EarlyStarts keeps the spare timestamps of a Database, and decides which attempts start with one.
//
// Thread-safety: safe. A std::shared_ptr must own the object.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "common/base/mutex.h"
#include "common/client/txn/services.h"

namespace tinykv {

class EarlyStarts : public std::enable_shared_from_this<EarlyStarts> {
 public:
  explicit EarlyStarts(Services& services) : services_(services) {}

  // These methods implement those of ClientLocking.
  void AddSpare(SpareTimestamp spare);
  std::shared_ptr<EarlyStart> StartEarly();
  std::shared_ptr<EarlyStart> FindRevealed(uint64_t timestamp);
  void Stop();

 private:
  class Attempt;

  // Notes an early start that has saved nothing.
  void NoteMiss();

  Services& services_;
  Mutex mutex_;
  std::deque<SpareTimestamp> spares_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, std::weak_ptr<EarlyStart>> running_ ABSL_GUARDED_BY(mutex_);  // by spare
  int credit_ ABSL_GUARDED_BY(mutex_) = 0;  // Each commit raises it, and each miss lowers it.
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv
