// Rewrite is the input and the output of a flush or a compaction of one column family. It checks
// the five rules of lsm/db/garbage_filter.h by asking what each reader sees.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "graders/track-engine/history.h"

namespace tinykv::lsm::track {

// Draws ascending snapshots for these events. Some may be equal.
std::vector<SequenceNumber> DrawSnapshots(Random& random, const History& history, Lines& done);

struct Rewrite {
  // Draws the keys of the deeper levels. If these are unknown, they have all keys.
  void DrawBelow(Random& random, const Shape& shape, Lines& done);

  bool NothingBelow(const History::Event& event) const;
  // Returns the oldest reader that sees what was written at `sequence`.
  SequenceNumber FirstReader(SequenceNumber sequence) const;
  // Returns true if every reader sees the event, and no deeper level has one of its keys.
  bool IsAtBottom(const History::Event& event) const;

  // Returns a finding if a newer event hides `kept` from all readers.
  Result CheckIsSeen(const History::Event& kept) const;
  // Returns a finding if `kept` is a deletion or a range delete that has nothing to hide.
  Result CheckHidesSomething(const History::Event& kept) const;
  // Returns a finding unless each reader sees the same in `before` and in `after`. Counts the work
  // "reads" and "dropped versions".
  Result CheckReaders(const Shape& shape) const;

  History before = {};
  History after = {};
  std::vector<SequenceNumber> snapshots = {};
  bool knows_below = true;
  std::set<std::string> below = {};  // keys that have an older value in a deeper level
};

}  // namespace tinykv::lsm::track
