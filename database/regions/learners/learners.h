// With learners, a new peer counts for the majority only when it has caught up (Raft thesis 4.2.1).
// So a store that is slow, full or unreachable cannot stop a region by joining it.
//
// 1. ChangePeer adds the peer as a learner. This increases conf_ver, like any addition.
// 2. The leader's LearnerReplication sends it a snapshot and the committed entries.
// 3. A second ChangePeer makes it a voter. This leaves the epoch as it is, so the scheduler sees
//    one change, and a peer that is pending for a while.
//
// A learner gets only committed entries. Otherwise, its log could be longer than those of the
// voters when their leader fails. They would need its vote, and it would refuse them, but would not
// know that it may campaign itself.
#pragma once

#include <functional>

#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::control {

// Adds learners to the result of RegionExtensions(). New peers begin as learners while `is_allowed`
// returns true. It is called on any thread.
void AddLearners(raftstore::Extensions& extensions, std::function<bool()> is_allowed);

}  // namespace tinykv::control
