// A cost task measures a correct solution for ./tinykv cost. It gives no points.
//
// Its note is a JSON object with the sums of each figure over all seeds so far:
//   {"messages":{"amount":1520,"units":200,"bound":400}, …}
// These are whole numbers from a simulation, so they are the same on every machine.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "graders/task/task.h"

namespace tinykv::grading {

// Cost is one figure of a run: `amount` was spent on `units` of work.
struct Cost {
  uint64_t amount = 0;
  uint64_t units = 0;
  // No correct solution can do this work with a smaller amount.
  std::optional<uint64_t> bound = {};
};

// The keys are the ids of the figures in graders/*/costs.toml.
using CostSheet = std::map<std::string, Cost>;

// Returns the task "cost-LADDER". `run` gets an empty sheet for each seed. It must check that the
// work was really done, because doing nothing is cheap.
Task CostTaskOf(const std::string& ladder, std::function<Result(uint64_t seed, CostSheet&)> run);

}  // namespace tinykv::grading
