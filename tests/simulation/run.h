// This is one run of the simulation of the whole product (docs/internals/simulation.md).
#pragma once

#include <cstdint>

#include "tests/simulation/coverage.h"
#include "tests/simulation/plan.h"

namespace tinykv::simulation {

// Runs a plan, logs to standard error, and returns a hash of all events. A finding ends the run
// with EndWithFinding(). A real process may call this once, and must end without running
// destructors.
uint64_t Simulate(const Plan& plan, Coverage& coverage);

}  // namespace tinykv::simulation
