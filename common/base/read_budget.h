// A ReadBudget limits the work and the memory of one request that only reads.
//
// The engine spends a step for each record that it passes, also for a deleted one, and stops the
// read with an error when the budget is refused more. Code that builds a response calls Keep().
// Neither needs an argument for this, so the budget also covers the functions that students write:
// the executor of the request's coroutine makes it the current one (common/env/coroutine.h).
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "common/base/limit.h"

namespace tinykv {

class ReadBudget {
 public:
  // A budget begins with this many steps, and is extended by as many.
  static constexpr Limit<uint64_t> kSteps = {"steps of a short read", 16'384, 512};
  static constexpr uint64_t kStepsOfSeek = 16;
  static constexpr uint64_t kBytesPerStep = 512;
  // A response whose client can ask for the rest ends at this size.
  static constexpr Limit<size_t> kPageBytes = {"bytes of a page", 2 << 20, 8 << 10};

  // A simulation sets this, so that steps take time on its processors.
  static inline void (*on_spend)(uint64_t steps) = nullptr;

  // While a Scope exists, its budget is the current one of this thread. The budget may be null.
  class Scope {
   public:
    explicit Scope(ReadBudget* budget) : outer_(std::exchange(current, budget)) {}
    ~Scope() { current = outer_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    ReadBudget* const outer_;
  };

  virtual ~ReadBudget() = default;

  // Returns null if the running code has no budget.
  static ReadBudget* Current() { return current; }

  // Returns whether the current read should end, if its client can ask for the rest.
  static bool IsHalfSpent() { return current != nullptr && 2 * current->spent_ >= current->steps_; }

  // Asks whether the current read, which has collected `bytes` in total, may collect more.
  // Errors: kResourceExhausted; "server is busy".
  static absl::Status Keep(size_t bytes) {
    return current != nullptr ? current->Reserve(bytes) : absl::OkStatus();
  }

  // Counts work that was just done. Returns false if the read must fail with status(). The work
  // that uses the budget up still succeeds, so a read of one large value is not wasted.
  [[nodiscard]] bool Spend(uint64_t steps, size_t bytes) {
    if (on_spend != nullptr) on_spend(steps);
    if (spent_ >= granted_) {
      if (status_.ok()) status_ = CheckExtension();
      if (!status_.ok()) return false;
      granted_ = spent_ + steps_;
    }
    spent_ += steps + (bytes / kBytesPerStep);
    return true;
  }

  const absl::Status& status() const { return status_; }

 protected:
  // Forgets all work and the error. The next step needs an extension.
  void Reset() {
    spent_ = granted_ = 0;
    status_ = absl::OkStatus();
  }

 private:
  // Returns OK if a read that has spent its steps gets more.
  virtual absl::Status CheckExtension() = 0;
  // Implements Keep().
  virtual absl::Status Reserve(size_t bytes) = 0;

  static inline thread_local ReadBudget* current = nullptr;
  const uint64_t steps_ = kSteps;
  uint64_t granted_ = steps_;
  uint64_t spent_ = 0;
  absl::Status status_;
};

}  // namespace tinykv
