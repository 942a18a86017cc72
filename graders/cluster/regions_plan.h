// RegionsPlan contains all decisions about a simulated run of stores whose regions split and move.
#pragma once

#include <rapidcheck.h>

#include <cstdint>
#include <iosfwd>
#include <string>
#include <vector>

#include "graders/raft/world_faults.h"
#include "graders/sim/network.h"

namespace tinykv::grading {

struct RegionsPlan {
  uint64_t seed = 0;
  uint64_t stores = 4;  // Stores 1 to 3 have the first region at the beginning.
  // The members of a scheduler, which moves the regions. They have the numbers after the stores.
  // The stores then begin without regions. 0: regions move at random.
  uint64_t schedulers = 0;
  // With a scheduler: this share of its orders arrives up to 30 s late.
  uint32_t late_percent = 20;
  // With a scheduler: one store is destroyed forever at this time, or as soon as each region has
  // three peers. 0: never.
  uint32_t death_ms = 0;

  bool lease = true;
  uint32_t drift_percent = 0;  // largest error of the clocks' rates
  bool calm_links = true;      // if false, delays and losses are drawn from `seed`
  uint32_t sync_ms = 1;        // duration of a sync

  uint64_t clients = 3;
  uint64_t keys = 8;
  uint32_t pause_ms = 30;        // longest pause of a client between two requests
  uint32_t loss_percent = 0;     // share of requests and of replies that get lost
  uint32_t log_entries_max = 0;  // a log of this length is compacted; 0: never

  // At these intervals, a random region splits, changes its leader, or gets or loses a peer. A
  // scheduler is asked to scatter the region instead, because only it changes the peers.
  uint32_t change_ms = 300;
  // After half of the splits, the store of the leader applies nothing for this time. This ends when
  // the faults are repaired.
  uint32_t hold_ms = 0;

  // If this is set, regions change as ScriptedPlan() says, and not at random.
  bool is_scripted = false;
  // The power of this store fails at this change of its disk, counted from 1. 0: of no store.
  uint64_t cut_store = 0;
  uint64_t cut_write = 0;

  // A region sleeps after this many ticks without reads and writes (store_watch.h). A tick takes
  // 100 ms.
  uint32_t idle_ticks = 100;

  // Faults and changes occur during this time. Afterwards, all faults are repaired.
  uint32_t faulty_ms = 6000;
  std::vector<WorldFault> faults = {};

  // This is added to the ids of new regions and peers. REQUIRES: it is 0 with a scheduler.
  uint64_t id_origin = 0;
};

// Returns key `number` of the clients. Regions are split at such keys.
std::string RegionKey(uint64_t number);

sim::LinkOptions LinksOf(const RegionsPlan& plan);

struct RegionsPlanKind {
  WorldFaultKind faults = {};
  bool bad_links = false;
  bool compaction = false;  // Logs are short, so that a lagging store needs a snapshot.
  bool large_ids = false;
};
rc::Gen<RegionsPlan> AnyRegionsPlan(const RegionsPlanKind& kind);

// Returns a plan with few requests, in which a region splits, gets a peer on store 4, loses one,
// gets it back, and splits again. Each store changes its disk at most kScriptedWritesMax times.
RegionsPlan ScriptedPlan(uint64_t seed, uint64_t cut_store, uint64_t cut_write);
inline constexpr uint64_t kScriptedWritesMax = 300;

// Returns plans with a scheduler.
rc::Gen<RegionsPlan> AnyScheduledPlan();

std::ostream& operator<<(std::ostream& out, const RegionsPlan& plan);

}  // namespace tinykv::grading
