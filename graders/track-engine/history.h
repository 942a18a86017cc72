// History is what has been written to one column family. It tells what a reader must see, by
// looking at everything.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "graders/track-engine/entries.h"
#include "lsm/format/fragmented_tombstones.h"

namespace tinykv::lsm::track {

struct History {
  struct Event {
    SequenceNumber sequence = 0;
    ValueType type = ValueType::kPut;
    std::string key = {};
    std::string value = {};  // for a range delete, its end

    bool Affects(std::string_view user_key) const;
    std::string Text() const;
  };
  static Event DrawEvent(Random& random, SequenceNumber sequence);

  // Returns the last event up to `sequence` that affects the key, or null.
  const Event* Last(std::string_view user_key, SequenceNumber sequence) const;

  // Returns the keys of all events, and the ends of the ranges.
  std::set<std::string> Keys() const;
  // Returns the puts and deletions, sorted by internal key.
  Entries Versions() const;
  // Returns the range deletes, which point into `events`.
  std::vector<RangeTombstone> Tombstones() const;

  std::vector<Event> events;
};

// Returns the value, "deleted" or "nothing", for a result of History::Last().
std::string Outcome(const History::Event* event);

}  // namespace tinykv::lsm::track
