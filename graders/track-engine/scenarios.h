// This file declares the checks of parts e3 and e5 that have files of their own.
#pragma once

#include "graders/track-engine/script.h"

namespace tinykv::lsm::track {

// These are in block_tasks.cc.
Result CheckBlockBuilder(const Script& script, Lines& done);
Result CheckBlockIterator(const Script& script, Lines& done);
Result CheckLargeBlock(uint64_t seed);
Result CheckDamagedBlocks(const Script& script, Lines& done);

// This is in filter_task.cc.
Result CheckFilter(uint64_t seed);

// These are in manifest_tasks.cc.
Result CheckManifestAfterFaults(const Script& script, Lines& done);
Result CheckDamagedManifests(const Script& script, Lines& done);

// This is in replay_task.cc.
Result CheckReplay(const Script& script, Lines& done);

}  // namespace tinykv::lsm::track
