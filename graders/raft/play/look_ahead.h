// These functions find out what would happen next, by trying it on a copy. They use only the public
// interface of a core, so they also work at the open level, where its fields are the student's.
#pragma once

#include <cstdint>
#include <optional>

#include "graders/raft/raft_group.h"

namespace tinykv::grading {

// Returns a number of ticks that is greater than every election timeout of `core`.
inline uint32_t TimerLimitOf(const raft::RaftCore& core) {
  return 2 * core.options().election_ticks;
}

// Returns the number of ticks after which `core` starts an election, if no message arrives. Returns
// nothing for a leader, and for a core that fails or starts none within TimerLimitOf().
std::optional<uint32_t> TicksUntilElection(const raft::RaftCore& core);

// Returns whether a message in flight, or an answer to one, could change a member.
bool CanMessagesChange(const RaftGroup& group);

}  // namespace tinykv::grading
