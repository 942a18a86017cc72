// StoreWatch tells a store which other stores work. Idle regions need this, because they sleep:
//
//   - When a region was neither written nor read for a while, its leader tells the other members to
//     sleep. From then on, its peers get no ticks and send no heartbeats. So a store can have
//     thousands of idle regions.
//   - Instead, all stores with peers of the same region send heartbeats to each other. If the
//     leader's store is silent for an election timeout, the other members wake and elect a leader.
//   - A peer also wakes when it gets a message, and a leader when it gets a request. Then it sends
//     heartbeats again, which wake the others.
//   - When a store is heard again after a silence or a restart, all regions with a peer there wake,
//     because this peer may have missed something.
//
// All of this only saves work. Peers that sleep or wake at the wrong time are still safe: elections
// and leases obey the same rules as always.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "common/env/clock.h"
#include "common/env/transport.h"

namespace tinykv::raftstore {

class StoreWatch {
 public:
  // A store is silent if it was not heard for `ticks_max` ticks.
  explicit StoreWatch(uint64_t ticks_max) : ticks_max_(ticks_max) {}

  // Begins to watch `store`, unless it is watched already, or kStoresMax stores are.
  void Add(StoreId store);
  std::vector<StoreId> stores() const;

  // Returns how often Tick() was called.
  uint64_t now() const { return now_; }
  // Counts one tick. Returns the stores that have just become silent.
  std::vector<StoreId> Tick();
  // Handles a heartbeat. Returns whether the store was silent before, or was restarted.
  // `running_since` is the time at which it was started.
  bool Hear(StoreId store, uint64_t running_since);

  // Returns how many ticks ago the store was last heard. Returns 0 if it is not watched.
  uint64_t TicksSince(StoreId store) const;
  bool IsSilent(StoreId store) const { return TicksSince(store) >= ticks_max_; }

 private:
  static constexpr size_t kStoresMax = 1000;

  struct Watched {
    uint64_t ticks = 0;          // since the last heartbeat
    uint64_t running_since = 0;  // 0 before the first heartbeat
  };
  const uint64_t ticks_max_;
  uint64_t now_ = 0;
  std::map<StoreId, Watched> watched_;
};

}  // namespace tinykv::raftstore
