// MemoryBudget limits the memory that the messages of all calls use together.
//
// A response stays in memory until its client has received it. So slow clients could use up the
// budget, and block all others. To prevent this, the budget cancels old calls when it is exhausted.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <list>

#include "common/base/mutex.h"
#include "common/env/clock.h"

struct grpc_call;

namespace tinykv {

class MemoryBudget {
 private:
  struct Entry {
    uint64_t bytes;
    Duration since;
    grpc_call* call;  // null if it cannot be cancelled, or was cancelled already
  };

 public:
  // A message of this size or less needs no reservation, because its call needs more memory anyway.
  static constexpr uint64_t kSmallBytes = 4 << 10;

  // Reservation is a part of the budget, which it returns when it is destroyed.
  class Reservation {
   public:
    Reservation() = default;
    ~Reservation() { Release(); }
    Reservation(const Reservation&) = delete;
    Reservation& operator=(const Reservation&) = delete;

    void Release();

   private:
    friend MemoryBudget;
    MemoryBudget* budget_ = nullptr;  // null if nothing is reserved
    std::list<Entry>::iterator entry_;
  };

  // `clock` must outlive the budget, and the budget must outlive its reservations.
  MemoryBudget(uint64_t bytes_max, Duration timeout, const Clock& clock)
      : bytes_max_(bytes_max), timeout_(timeout), clock_(clock) {}

  // Reserves `bytes` in an empty `reservation`. A message that is larger than the whole budget gets
  // it alone. If there is not enough memory, returns false, and cancels the calls that have had
  // their reservations for `timeout`. `call` may be null, and must outlive the reservation.
  bool Reserve(uint64_t bytes, grpc_call* call, Reservation& reservation);

  uint64_t reserved_bytes() const;
  uint64_t bytes_max() const { return bytes_max_; }

 private:
  const uint64_t bytes_max_;
  const Duration timeout_;
  const Clock& clock_;
  mutable Mutex mutex_;
  uint64_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::list<Entry> entries_ ABSL_GUARDED_BY(mutex_);  // the oldest first
};

}  // namespace tinykv
