// A Limit is the size of a batch, a page or a cache, which only large data reaches. It reads like a
// constant, and in all programs it is one. The simulation of the database has little data, so it
// draws a smaller value for each seed (docs/internals/simulation.md).
#pragma once

#include <cstdint>

namespace tinykv {

// Returns `usual`. The simulation returns a value from `least` to `usual`, which is the same in all
// calls with this name. `name` must be a literal.
uint64_t LimitOf(const char* name, uint64_t usual, uint64_t least);

template <typename Number>
struct Limit {
  const char* name;
  Number usual;
  Number least = 1;  // Smaller values would be wrong, or would make the simulation slow.

  // NOLINTNEXTLINE(google-explicit-constructor): it stands for a number.
  operator Number() const { return static_cast<Number>(LimitOf(name, usual, least)); }
};

}  // namespace tinykv
