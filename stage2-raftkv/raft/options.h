// RaftOptions determine how a member behaves. In the course, all members of a group have the same
// options, except for `id` and the seed. RaftOptions{.id = 1} describes exactly the algorithm of
// the Raft paper; every extra feature has its own option.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

#include "absl/status/status.h"
#include "common/env/clock.h"
#include "stage2-raftkv/raft/progress.h"
#include "stage2-raftkv/raft/types.h"

namespace tinykv::raft {

// LeaseOptions configures the leader lease, during which the leader serves reads without a quorum
// round trip (thesis 6.4.1). The lease begins with the last heartbeats that a majority has
// answered, and ends before another member can win an election.
struct LeaseOptions {
  // The time between two ticks must never be shorter than this. So after a late tick, the owner
  // must not call Tick() early to catch up.
  Duration tick_interval = {};
  // A member's clock may be faster or slower than true time by at most this much.
  uint32_t clock_drift_percent = 10;
  // If this is false, ReadIndex() asks a majority even during the lease. The owner then combines
  // LeaseEnd() with a condition that needs no clock (raftstore/region_view.h).
  bool trusts_clocks = true;
};

struct RaftOptions {
  PeerId id = kNone;
  // Determines the election timeouts.
  uint64_t random_seed = 0;

  // A member that does not hear from a leader starts an election after a random number of ticks,
  // between election_ticks and 2 * election_ticks - 1 (Raft paper 5.2).
  uint32_t election_ticks = 10;
  // A leader sends heartbeats every heartbeat_ticks.
  uint32_t heartbeat_ticks = 1;

  FlowLimits flow = {};
  // Limits the total SizeOf() of the committed entries in one Ready. A single entry may be larger.
  size_t apply_bytes_max = 4 << 20;

  // ---- extras ----

  // Before a member starts an election, it asks the others whether it could win (thesis 9.6). So a
  // member that was cut off does not raise the term of a healthy group.
  bool pre_vote = false;
  // A leader steps down if no majority answers it for election_ticks. A member that hears from its
  // leader does not vote for another one (thesis 6.2 and 4.2.3).
  bool check_quorum = false;
  // Switches on the leader lease. REQUIRES: check_quorum at every member.
  std::optional<LeaseOptions> lease = {};
  // Skips whole terms instead of single entries to find the last entry that two logs share
  // (conflict_hint.h).
  bool fast_back_off = false;
  // If there are no entries to send, a new commit index waits for the next append. This halves the
  // number of messages, but followers learn the commit index later, at the latest after they have
  // answered the next heartbeat.
  bool commit_rides_along = false;
  // Limits the uncommitted entries of a leader. Further proposals are refused.
  size_t uncommitted_bytes_max = std::numeric_limits<size_t>::max();
  // Limits the waiting reads of a leader.
  size_t waiting_reads_max = 4096;
  // A sent snapshot counts as lost if the leader hears nothing about it for this many ticks.
  uint32_t snapshot_ticks_max = 200;
};

// Checks the options. Errors: kInvalidArgument, which names the option and its valid values.
absl::Status Validate(const RaftOptions& options);

// Returns how long a lease lasts, measured by the leader's clock from the moment when the leader
// sent the heartbeats. A follower that gets a heartbeat refuses its vote to others for
// election_ticks. The result assumes the worst case: the first of these ticks comes at once, the
// follower's clock is as fast as allowed, and the leader's clock is as slow as allowed.
Duration LeaseDuration(const LeaseOptions& lease, uint32_t election_ticks);
// Does the same for a follower that refuses its vote for the time `promise`, by its own clock.
Duration LeaseDuration(const LeaseOptions& lease, Duration promise);

}  // namespace tinykv::raft
