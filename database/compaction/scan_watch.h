// ScanWatch finds the ranges of a column family in which scans step over many deleted entries, such
// as the front of a queue. It observes only a sample of the scans, so its numbers are estimates.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "common/base/mutex.h"
#include "lsm/format/fragmented_tombstones.h"
#include "lsm/iterator.h"

namespace tinykv::lsm {

class ScanWatch {
 public:
  // Waste counts the steps over deleted entries with user keys in [begin, end).
  struct Waste {
    std::string begin = {};
    std::string end = {};
    uint64_t steps = 0;
  };

  // See Planner::Watch(). The watch must outlive the result.
  std::unique_ptr<Iterator> Watch(std::unique_ptr<Iterator> versions,
                                  const TombstoneLists& tombstones);

  // Removes and returns the range with the most steps among those that `is_due` accepts.
  std::optional<Waste> Take(absl::FunctionRef<bool(const Waste&)> is_due);

  // Returns the number of scans since the start.
  uint64_t scans() const { return scans_.load(std::memory_order_relaxed); }

 private:
  class Observer;

  void Add(Waste waste);

  std::atomic<uint64_t> scans_ = 0;
  Mutex mutex_;
  std::vector<Waste> ranges_ ABSL_GUARDED_BY(mutex_);  // disjoint; most steps first
};

}  // namespace tinykv::lsm
