#include "common/server/memory_budget.h"

#include <utility>
#include <vector>

#include <grpc/grpc.h>

namespace tinykv {

void MemoryBudget::Reservation::Release() {
  MemoryBudget* const budget = std::exchange(budget_, nullptr);
  if (budget == nullptr) return;
  MutexLock lock(budget->mutex_);
  budget->bytes_ -= entry_->bytes;
  budget->entries_.erase(entry_);
}

bool MemoryBudget::Reserve(uint64_t bytes, grpc_call* call, Reservation& reservation) {
  if (bytes <= kSmallBytes) return true;
  std::vector<grpc_call*> slow;
  {
    MutexLock lock(mutex_);
    const Duration now = clock_.Now();
    if (bytes_ == 0 || bytes_ + bytes <= bytes_max_) {
      bytes_ += bytes;
      reservation.budget_ = this;
      reservation.entry_ = entries_.insert(entries_.end(), {bytes, now, call});
      return true;
    }
    for (Entry& entry : entries_) {
      if (now - entry.since < timeout_) break;
      if (entry.call == nullptr) continue;
      grpc_call_ref(entry.call);
      slow.push_back(std::exchange(entry.call, nullptr));
    }
  }
  // Cancel without the lock, because a call may end on this thread and release its reservation.
  for (grpc_call* const one : slow) {
    grpc_call_cancel_with_status(one, GRPC_STATUS_UNAVAILABLE,
                                 "the client has not read its response in time", nullptr);
    grpc_call_unref(one);
  }
  return false;
}

uint64_t MemoryBudget::reserved_bytes() const {
  MutexLock lock(mutex_);
  return bytes_;
}

}  // namespace tinykv
