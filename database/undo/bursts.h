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
  // This commit has at least `surplus` changes more than all others together. That is the majority
  // vote of Boyer and Moore, which needs no counter for each commit.
  uint64_t main_commit = 0;
  uint64_t surplus = 0;
  // If the burst stands out from a longer busy time, this is when that has begun and ended.
  uint64_t busy_first = 0;
  uint64_t busy_last = 0;

  // Returns whether `main_commit` surely has most of the changes, but not all.
  bool HasMainCommit() const { return first != last && 2 * surplus > changes; }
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
