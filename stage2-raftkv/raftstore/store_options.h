// StoreOptions configures a store and its peers.
#pragma once

#include <cstdint>
#include <optional>

#include "common/env/clock.h"
#include "stage2-raftkv/raft/options.h"
#include "stage2-raftkv/raftstore/compact_log.h"

namespace tinykv::raftstore {

struct StoreOptions {
  uint64_t cluster_id = 0;
  uint64_t store_id = 0;
  // These options apply to all peers. The store sets `id` and the random seed.
  raft::RaftOptions raft = {.election_ticks = 10,
                            .heartbeat_ticks = 2,
                            .pre_vote = true,
                            .check_quorum = true,
                            .fast_back_off = true,
                            .commit_rides_along = true,
                            .uncommitted_bytes_max = 64 << 20};
  Duration tick_interval = std::chrono::milliseconds(100);
  // Determines the election timeouts and Rejoin's random number. Must be different at each start.
  uint64_t random_seed = 0;

  LogLimits log = {};
  // A region is idle if it was neither written nor read for this many ticks. Its log is compacted
  // then.
  uint32_t idle_ticks = 100;
  // If true, idle regions sleep after that (store_watch.h). All stores must have the same value.
  bool idle_regions_sleep = false;
  // A peer takes no Ready while its unapplied committed entries have this many bytes or more.
  uint64_t apply_backlog_bytes_max = 32 << 20;
  // A peer that is not the leader gives up commands and reads that have waited longer than this.
  uint32_t request_timeout_ticks = 50;
  // These limit the size of one command, and of all waiting commands. Beyond the second limit, the
  // store refuses commands with "server is busy".
  uint64_t command_bytes_max = 8 << 20;
  uint64_t waiting_bytes_max = 256 << 20;

  // The course needs none of the following (extras/peer_elections.cc).
  // A follower promises to withhold its vote for at most this time, and does so for this time after
  // a start. So it keeps its promises even if it restarts with a shorter election timeout.
  std::optional<Duration> promise_max = {};
  // A leader steps down if it has committed nothing for this many ticks, although entries wait and
  // a majority could go on without it. With 0, it never does.
  uint32_t stuck_ticks_max = 0;
  // If true, a member of a new cluster rejoins (rejoin.h) if it finds that the others have already
  // held an election. It cannot tell whether it is late, or has lost its disk.
  bool late_members_rejoin = false;
  // If this is not 0, a read keeps a region awake for so many ticks instead of idle_ticks. So a
  // pass over all regions, such as a garbage collection, costs each of them only a few heartbeats.
  uint32_t read_idle_ticks = 0;
  // A store with a stand-in works for so many ticks of one write of its log, and its followers
  // accept so many bytes of entries meanwhile (extras/overlapped_write.h).
  uint32_t write_ticks_max = 40;
  uint64_t unwritten_bytes_max = 32 << 20;
};

}  // namespace tinykv::raftstore
