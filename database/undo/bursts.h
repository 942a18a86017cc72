// BurstFinder finds the periods in which there were far more changes than usual.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

namespace tinykv::ctl::undo {

struct Burst {
  uint64_t changes = 0;
  uint64_t first = UINT64_MAX;  // the commit timestamps of its first and its last change
  uint64_t last = 0;

  bool operator==(const Burst&) const = default;
};

class BurstFinder {
 public:
  // Counts a change. The timestamps may come in any order.
  void Add(uint64_t commit);

  uint64_t changes() const { return changes_; }
  // Returns the largest bursts, the oldest one first. No change is later than `now`.
  std::vector<Burst> Largest(size_t count, uint64_t now) const;

 private:
  uint64_t changes_ = 0;
  uint64_t slot_ms_ = 1000;          // It doubles whenever there are too many slots.
  std::map<uint64_t, Burst> slots_;  // by their numbers since 1970; none is empty
};

}  // namespace tinykv::ctl::undo
