// The story is a sequence of messages that random programs hardly ever draw. A region splits while
// a peer of one of its halves is removed. Then three peers of the new region follow each other on
// the store, and late messages for them arrive.
#pragma once

#include <string>
#include <vector>

#include "common/base/random.h"
#include "graders/stage3/region_history.h"
#include "proto/raft_serverpb.pb.h"

namespace tinykv::grading {

// Works like DrawHistory(), but the regions always change in the same way.
ClusterHistory DrawStoryHistory(const DrawnProgram& program, std::vector<std::string>& done);

// Returns the messages for a store that has the first region. `history` is the result of
// DrawStoryHistory().
std::vector<raft_serverpb::RaftMessage> DrawStory(Random& random, const ClusterHistory& history);

}  // namespace tinykv::grading
