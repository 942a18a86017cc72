// LeaderExtras is the state of a leader that only the features in extras/ need.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>

#include "common/env/clock.h"
#include "stage2-raftkv/raft/extras/heartbeat_rounds.h"
#include "stage2-raftkv/raft/extras/read_index.h"
#include "stage2-raftkv/raft/types.h"

namespace tinykv::raft {

struct LeaderExtras {
  size_t uncommitted_bytes = 0;        // the data of this leader's own uncommitted entries
  std::set<PeerId> heard = {};         // the members that have answered since the last quorum check
  std::set<PeerId> heard_before = {};  // the same between the last two quorum checks
  uint32_t quorum_elapsed = 0;         // ticks since the last quorum check
  HeartbeatRounds rounds = {};
  std::optional<Duration> lease_end = {};  // UpdateLease() sets it
  ReadIndexQueue reads = {};
  bool has_called_election = false;  // this leader has told a member to start an election
};

}  // namespace tinykv::raft
