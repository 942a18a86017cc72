// These generators draw the sizes, counts, numbers and keys of all tasks.
//
// Most bugs sit at an edge: at 0 or 1, at a limit of the contract, or where a number no longer fits
// into a smaller type. Evenly drawn values almost never get there. So a task states which values
// the contract allows, and these functions favour the edges:
//
//   Any({.high = 1 << 20, .usual = 30, .limits = {kBlockBytes}})
//
// mostly draws 0 to 30. It also draws kBlockBytes and its neighbours, 255 to 257, 65535 to 65537,
// the maximum, and numbers of every magnitude between them.
#pragma once

#include <rapidcheck.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "graders/task/weighted.h"

namespace tinykv::grading {

// Values describes the numbers from `low` to `high`, both included.
struct Values {
  uint64_t low = 0;
  uint64_t high = std::numeric_limits<uint64_t>::max();
  // Most draws are at most this. Small values collide with each other, and cost little time.
  uint64_t usual = 8;
  // The behaviour of the code changes at these values.
  std::vector<uint64_t> limits = {};
  // One draw in this many may exceed `usual`. Raise it where large values take long.
  uint64_t rare = 4;
};

// Draws one of `values`. REQUIRES: low <= high, and rare > 0.
uint64_t Draw(Random& random, const Values& values);

// Works like Draw(). A failing value shrinks towards `low`.
rc::Gen<uint64_t> Any(Values values);

// Draws the number after which a run counts its indexes, terms, timestamps or ids. Half of the
// results are 0. The others mostly lie up to `span` below a power of two such as 2^32, which the
// run then crosses. The result is at most `high`.
uint64_t DrawOrigin(Random& random, uint64_t span, uint64_t high);

// Works like DrawOrigin(). A failing value shrinks towards 0.
rc::Gen<uint64_t> AnyOrigin(uint64_t span, uint64_t high);

// Draws `size` bytes. It favours 0x00, 0x7f, 0x80 and 0xff, which break C strings, signed
// comparisons and increments.
std::string DrawBytes(Random& random, size_t size);

// Draws `count` different keys, in ascending order. Many are close to each other: one is a prefix
// of another, or two differ only in their last byte. REQUIRES: `sizes` allows that many keys.
std::vector<std::string> DrawKeys(Random& random, size_t count, const Values& sizes);

// CallFaults decides which calls of a run are hit by a fault, such as a delay, an error or a crash.
// It does not know what a call is for, so no phase of the code is spared. Depending on the seed, it
// hits no call, a single one, several in a row, or each with some probability.
//
// Thread-safety: none.
class CallFaults {
 public:
  // `calls` is about the number of calls in a run. The seed 0 hits no call.
  CallFaults(uint64_t seed, uint64_t calls);

  // Counts a call, and returns whether it is hit.
  bool HitsNext();

 private:
  Random random_;
  uint64_t calls_ = 0;
  uint64_t first_ = 0;  // The calls in [first_, end_) are hit with a probability of `percent_`.
  uint64_t end_ = 0;
  uint32_t percent_ = 100;
};

}  // namespace tinykv::grading
