// The data of a simulation is too small for the batches and pages of the product, so each seed
// shrinks them. This file replaces LimitOf() of common/base/limit.h.
#pragma once

#include <cstdint>

#include "common/env/clock.h"

namespace tinykv::simulation {

// Lets `seed` determine all limits. A limit is drawn and logged when a program first needs it.
// Pages are larger if `round_trip` is long, so that the cluster reaches its goals in time.
void DrawLimits(uint64_t seed, Duration round_trip);
// Gives all limits the values that they have in the real programs.
void KeepUsualLimits();

}  // namespace tinykv::simulation
