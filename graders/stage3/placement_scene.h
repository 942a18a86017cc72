// PlacementScene is a region in a random cluster, for tasks about the places of its peers.
//
// The scene also measures stores and peers. For this, it uses only its own numbers, and not the
// code of the scheduler.
#pragma once

#include <rapidcheck.h>

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <iosfwd>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "graders/task/finding.h"
#include "stage3-multiraft/scheduler/store_table.h"

namespace tinykv::grading {

struct PlacedStore {
  Duration silence{0};  // the time since its last report
  metapb::StoreState state = metapb::Up;
  bool is_busy = false;
  bool is_stopping = false;  // It has said so in its last report.
  bool is_lost = false;      // It will not come back.
  uint64_t disk_mib = 1000;
  uint64_t others_mib = 0;      // the data of other regions
  uint64_t others_leaders = 0;  // the number of other, idle regions that it leads
  uint64_t hot_requests = 0;    // per second, to one more region that it leads; 0 if there is none
  uint64_t zone = 0;            // 0 if its location is unknown
  uint64_t rack = 0;
  uint64_t host = 0;
};

// PlannedChange is an operator without its details. All members are stores, or 0.
struct PlannedChange {
  StoreId add = 0;
  StoreId leader = 0;
  StoreId remove = 0;

  auto operator<=>(const PlannedChange&) const = default;
};

struct PlacementScene {
  std::vector<PlacedStore> stores = {};  // with the numbers 1, 2, …
  size_t replicas = 3;
  std::set<StoreId> peers = {};  // the stores that have one
  StoreId leader = 1;
  std::vector<bool> lacks_data = {};  // for each store, whether its peer still waits for data
  uint64_t size_mib = 10;
  uint64_t requests = 0;  // per second
  scheduler::StoreLimits limits = {};
  // The scheduler sees ids and a conf_ver that are higher by this, and peers in a random order.
  uint64_t origin = 0;
  uint64_t order = 0;

  const PlacedStore& At(StoreId id) const { return stores.at(id - 1); }
  bool LacksData(StoreId id) const { return peers.contains(id) && lacks_data.at(id - 1); }
  bool IsConnected(StoreId id) const;
  bool IsDead(StoreId id) const;
  bool Works(StoreId id) const { return peers.contains(id) && !LacksData(id) && IsConnected(id); }
  // Returns whether the store has a follower that works.
  bool CanLead(StoreId id) const { return id != leader && Works(id); }
  // Returns whether all peers work.
  bool IsHealthy() const;
  // Returns the load of leading this region, and that of a store with all regions that it leads.
  uint64_t LeaderLoad() const { return std::max<uint64_t>(requests, 100); }
  uint64_t LeaderLoadOf(StoreId id) const;
  // Returns how full the disk is with or without a peer of this region; 1 means full.
  double FillOf(StoreId id, bool with_peer) const;
  // Counts the other peers in the same zone, on the same rack, and on the same host. Fewer are
  // better. The peer on `except` does not count.
  std::array<int, 3> Closeness(StoreId id, StoreId except) const;

  // Returns the stores that may get a new peer.
  std::set<StoreId> Targets() const;

  // Makes a change. A new peer gets its data at once.
  void Execute(const PlannedChange& change);
};

std::ostream& operator<<(std::ostream& out, const PlacementScene& scene);
// Returns random scenes. If `is_healthy` is true, all peers have data and are on connected stores.
rc::Gen<PlacementScene> AnyPlacementScene(bool is_healthy);

// These functions return what the scheduler knows about a scene.
scheduler::RegionReport ReportOf(const PlacementScene& scene);
scheduler::StoreTable TableOf(const PlacementScene& scene);

PlannedChange ChangeOf(const std::optional<scheduler::Operator>& plan, const PlacementScene& scene);
// Returns what is wrong with the details of a plan that `function` has returned, if anything.
Result FlawOf(const std::string& function, const scheduler::Operator& plan,
              const PlacementScene& scene);
// Returns a text such as "add a peer on store 4 and remove the one on store 1".
std::string Describe(const PlannedChange& change);

}  // namespace tinykv::grading
