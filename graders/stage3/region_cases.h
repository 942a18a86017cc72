// These functions test the classes of part 3b one by one. The simulated tasks call them first,
// because their reports are shorter and come closer to the mistake.
#pragma once

#include <cstdint>

#include "graders/task/finding.h"

namespace tinykv::grading {

// Calls the handlers and the features of RegionExtensions(). Defined in region_command_cases.cc.
Result CheckRegionCommands(uint64_t seed);

// Lets an applier begin and end regions. Defined in region_state_cases.cc.
Result CheckRegionStates(uint64_t seed);

// Sends one store messages from all moments of a made-up history. If `with_faults` is true, its
// disk and its power fail, too. Defined in region_life_cases.cc.
Result CheckRegionLife(uint64_t seed, bool with_faults);

// Works like CheckRegionLife(), but sends the messages of life_story.h.
Result CheckLifeStory(uint64_t seed, bool with_faults);

// These check one promise of RegionLife each. Defined in region_life_scenes.cc.
Result CheckCampaignAfterSplit(uint64_t seed);
Result CheckRegionWithoutPeer(uint64_t seed);
Result CheckFloodOfStrangers();

}  // namespace tinykv::grading
