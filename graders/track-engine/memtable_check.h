// This file fills memtables from a History, and compares them with it.
#pragma once

#include <span>

#include "graders/track-engine/history.h"
#include "lsm/memtable/memtable.h"

namespace tinykv::lsm::track {

// Draws and returns the number of column families. Lets `shape` write to up to three of them.
size_t DrawFamilies(Random& random, Shape& shape);

// Returns the events before the first gap in their sequence numbers.
std::span<const History::Event> WithoutGap(std::span<const History::Event> events);

// REQUIRES: the sequence numbers of the events have no gap.
WriteBatch BatchOf(std::span<const History::Event> events);

// Checks largest_sequence(), and so many random calls of Get(). Counts the work "gets".
Result CheckReads(const MemTable& memtable, const Shape& shape, const History& history,
                  Random& random, int gets);

// Checks the entries of all column families. The iterators make the random `moves` first.
Result CheckIterators(const MemTable& memtable, const Shape& shape, const History& history,
                      std::span<const uint64_t> moves, Lines& done);

}  // namespace tinykv::lsm::track
