// The data of a simulation is too small for the batches and pages of the product, so each seed
// shrinks them. This file replaces LimitOf() of common/base/limit.h.
#pragma once

#include <cstdint>

namespace tinykv::simulation {

// Lets `seed` determine all limits. A limit is drawn and logged when a program first needs it.
void DrawLimits(uint64_t seed);

}  // namespace tinykv::simulation
