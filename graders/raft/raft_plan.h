// RaftPlan determines a simulated run: the group, the network, the load and the faults. A plan is a
// value, so it can be generated, shrunk, printed and run again.
#pragma once

#include <rapidcheck.h>

#include <cstdint>
#include <iosfwd>
#include <vector>

#include "common/env/clock.h"
#include "graders/raft/world_faults.h"
#include "graders/sim/network.h"
#include "stage2-raftkv/raft/options.h"

namespace tinykv::grading {

struct RaftPlan {
  uint64_t seed = 0;
  uint64_t members = 3;
  // The group begins this much after the usual index and term (raft/bootstrap.h).
  uint64_t index_origin = 0;
  uint64_t term_origin = 0;
  // These are options of the core.
  uint64_t election_ticks = raft::RaftOptions().election_ticks;
  uint64_t heartbeat_ticks = raft::RaftOptions().heartbeat_ticks;
  bool pre_vote = false;
  bool check_quorum = false;
  bool lease = false;
  bool fast_back_off = false;
  bool commit_rides_along = false;
  // These are limits of the core. A run reaches them only if they are small.
  raft::FlowLimits flow = {};
  size_t apply_bytes_max = raft::RaftOptions().apply_bytes_max;
  size_t uncommitted_bytes_max = raft::RaftOptions().uncommitted_bytes_max;
  size_t waiting_reads_max = raft::RaftOptions().waiting_reads_max;
  uint32_t snapshot_ticks_max = raft::RaftOptions().snapshot_ticks_max;
  // The largest error of a clock's speed, in either direction.
  uint32_t drift_percent = 0;

  bool calm_links = true;     // false: `seed` determines loss, duplication and delay
  uint32_t ready_ms_max = 0;  // the longest time from an input to its Ready
  uint32_t write_ms_max = 0;  // the longest time of a write to the disk

  uint32_t propose_every_ms = 100;  // a proposal every propose_every_ms * batch_max ms; 0: never
  uint32_t batch_max = 1;           // the largest number of entries in a proposal
  uint32_t entry_bytes_max = 0;     // the largest size of an entry; 0: a few bytes
  uint32_t read_every_ms = 0;       // 0: never
  uint32_t compact_every = 0;       // compact the log after this many entries; 0: never
  uint32_t change_every_ms = 0;     // the time between changes of the membership; 0: never
  uint32_t transfer_every_ms = 0;   // the time between transfers of the leadership; 0: never

  // The length of the safety phase, in which faults are active. Then all faults are repaired.
  uint32_t faulty_ms = 5000;
  std::vector<WorldFault> faults = {};
};

// Returns the properties of the links between the members.
sim::LinkOptions LinksOf(const RaftPlan& plan);

// RaftPlanKind selects the kinds of faults in the plans of a task.
struct RaftPlanKind {
  bool crashes = false;
  bool partitions = false;
  bool bad_links = false;
  bool features = false;  // the leadership is transferred, and members change in most plans
};
rc::Gen<RaftPlan> AnyRaftPlan(const RaftPlanKind& kind);

std::ostream& operator<<(std::ostream& out, const RaftPlan& plan);

}  // namespace tinykv::grading
