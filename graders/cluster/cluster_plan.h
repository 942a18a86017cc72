// ClusterPlan contains all decisions about a simulated run of whole stores. It is a plain value,
// which can be drawn, shrunk, printed and run again.
#pragma once

#include <rapidcheck.h>

#include <cstdint>
#include <iosfwd>
#include <vector>

#include "graders/cluster/leader_faults.h"
#include "graders/cluster/situations.h"
#include "graders/raft/world_faults.h"
#include "graders/sim/network.h"
#include "stage2-raftkv/raft/bootstrap.h"

namespace tinykv::grading {

// At these intervals, a random store gets an admin command, and a request that it must refuse.
constexpr uint32_t kAdminCommandMs = 150;

// WrongRequest says why a store must refuse a request (wrong_requests.h).
enum class WrongRequest { kPeer, kVersion, kTerm, kKey, kCommand };

struct ClusterPlan {
  uint64_t seed = 0;
  uint64_t stores = 3;
  raft::EntryId log_begin = raft::kBootstrapEntry;  // All logs begin after this entry.

  bool lease = true;           // if false, every read needs a quorum round trip
  uint32_t drift_percent = 0;  // largest error of the clocks' rates
  bool calm_links = true;      // if false, delays and losses are drawn from `seed` (swarm testing)
  uint32_t sync_ms = 1;        // duration of a sync
  uint32_t write_us = 10;      // duration of any other disk operation
  bool small_tables = false;
  bool first_appends_lost = false;  // loses each leader's first append to each follower
  bool disk_reserve = true;         // stores refuse writes before their disk is full

  uint64_t clients = 3;
  uint64_t keys = 2;
  uint32_t pause_ms = 30;       // longest pause of a client between two requests
  uint32_t loss_percent = 0;    // share of requests and of replies that get lost
  uint32_t patience_ms = 2000;  // how long the first client waits for an answer
  uint32_t stray_percent = 0;   // share of gets that go to a random store
  uint32_t value_bytes = 8;
  uint32_t log_entries_max = 0;  // a log of this length is compacted; 0: never

  // If this is not 0, each store has an additional client that reads only from it. This client
  // pauses for up to this long between two reads.
  uint32_t probe_ms = 0;
  // The first leader suffers the first of these faults, the second leader the second one, and so
  // on.
  std::vector<LeaderFault> leader_faults = {};
  // Request handlers sometimes stand still for up to this long, while everything else goes on.
  uint32_t handler_wait_ms = 0;

  // The receiver of the first snapshot crashes at the disk change with this number (fault_plan.h),
  // counted from the beginning of the transfer. It restarts soon after. 0 disables this.
  uint32_t interrupt_at_change = 0;
  // After a snapshot was first sent to a store, each sync there takes this long, so that the store
  // answers late. The clients pause meanwhile. 0 disables this.
  uint32_t install_sync_ms = 0;
  // If true, a store that was cut off must get at most one snapshot, and other stores none. This
  // needs `faults` that only cut off stores. Interrupted snapshots may be sent again.
  bool few_snapshots = false;

  Situations situations = {};
  // The stores also get these kinds of requests. Only shrinking removes some.
  std::vector<WrongRequest> wrong_requests = {WrongRequest::kPeer, WrongRequest::kVersion,
                                              WrongRequest::kTerm, WrongRequest::kKey,
                                              WrongRequest::kCommand};

  // Faults occur during this time. Afterwards, all of them are repaired.
  uint32_t faulty_ms = 5000;
  std::vector<WorldFault> faults = {};

  bool wipes() const;  // Returns true if a store may lose its disk.
};

// Returns the options of the links, which may depend on the seed.
sim::LinkOptions LinksOf(const ClusterPlan& plan);
// Returns the properties of a disk without faults.
sim::FaultPlan HealthyDiskOf(const ClusterPlan& plan);

struct ClusterPlanKind {
  WorldFaultKind faults = {};
  bool bad_links = false;
  bool drift = false;
  bool compaction = false;  // Logs are short, so that a lagging store needs a snapshot.
};
rc::Gen<ClusterPlan> AnyKvPlan(const ClusterPlanKind& kind);
// Adds clients that read from every store, and faults of the leaders, to about half of `plans`.
rc::Gen<ClusterPlan> WithReadsEverywhere(rc::Gen<ClusterPlan> plans, const ClusterPlanKind& kind);
// Lets the logs of `plans` begin with large indexes and terms, and draws about half of their sizes,
// counts and durations again, from the shared generators. Their faults and situations stay.
rc::Gen<ClusterPlan> WithEdges(rc::Gen<ClusterPlan> plans);
// Returns the same plans. Shrinking first tries each without wrong requests, or with only one kind.
rc::Gen<ClusterPlan> WithFewerWrongRequests(rc::Gen<ClusterPlan> plans);
// Draws plans in which a store is cut off until it needs a snapshot, whose transfer may be
// interrupted.
rc::Gen<ClusterPlan> AnyInterruptedSnapshot();
// Draws plans in which stores lose their disks, one after the other, among other faults.
rc::Gen<ClusterPlan> AnyLostDisks();

std::ostream& operator<<(std::ostream& out, const ClusterPlan& plan);

}  // namespace tinykv::grading
