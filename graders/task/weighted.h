// These functions draw a named action from a table of weights. values.h includes this file. It is
// separate so that code without shrinking does not have to compile RapidCheck.
#pragma once

#include <cstdint>
#include <initializer_list>

#include "common/base/check.h"
#include "common/base/random.h"

namespace tinykv::grading {

// Weighted is one row in a table of actions. An action with the weight 0 is never drawn.
template <typename Action>
struct Weighted {
  Action action;
  int weight;
};

template <typename Action>
uint64_t TotalWeight(std::initializer_list<Weighted<Action>> table) {
  uint64_t total = 0;
  for (const Weighted<Action>& row : table) total += row.weight;
  TKV_CHECK(total > 0);
  return total;
}

// Returns the action that `number` stands for, if a program stores numbers. With the weights 3 and
// 1, the numbers 0 to 2 stand for the first action, 3 for the second, and 4 for the first again.
// REQUIRES: no weight is negative, and at least one is positive.
template <typename Action>
Action DecodeWeighted(uint64_t number, std::initializer_list<Weighted<Action>> table) {
  auto rest = static_cast<int>(number % TotalWeight(table));
  const Weighted<Action>* row = table.begin();
  for (; rest >= row->weight; ++row) rest -= row->weight;
  return row->action;
}

// Draws an action. This example writes three times as often as it crashes:
//
//   enum Action { kWrite, kCrash };
//   switch (DrawWeighted<Action>(random, {{kWrite, 3}, {kCrash, 1}})) { ... }
//
// If you change a weight or the order of the rows, every seed gives another run.
// REQUIRES: the same as for DecodeWeighted().
template <typename Action>
Action DrawWeighted(Random& random, std::initializer_list<Weighted<Action>> table) {
  return DecodeWeighted(random.Uniform(TotalWeight(table)), table);
}

}  // namespace tinykv::grading
