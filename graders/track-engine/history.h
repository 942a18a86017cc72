// History is what has been written. It tells what a reader must see, by looking at everything.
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
    ColumnFamilyId family = 0;

    bool Affects(std::string_view user_key) const;
    std::string Text() const;
  };

  struct Rules {
    bool has_gaps = true;    // between sequence numbers
    bool has_zeros = false;  // The oldest value of a key may have the sequence number 0.
  };
  // Returns one event for each number, and those of the burst.
  static History Of(const Shape& shape, std::span<const uint64_t> numbers, const Rules& rules,
                    Lines& done);

  // Returns the events of one column family. The methods below ignore column families.
  History In(ColumnFamilyId family) const;

  // Draws the sequence number of a reader. Most are that of an event, or the one before it.
  SequenceNumber DrawReader(Random& random) const;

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

// Returns whether two results of History::Last() are the same for a reader.
bool IsSameOutcome(const History::Event* a, const History::Event* b);

}  // namespace tinykv::lsm::track
