// These classes measure for how long work has not advanced, whatever the cause is. They judge
// nothing (facts.h). ReplicaWaits looks at replicas, and ActorWaits at threads that serve requests.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/env/executor.h"
#include "database/health/facts.h"
#include "proto/carepb.pb.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv {
class GrpcTransport;
}

namespace tinykv::control {

// Backlog is one step of one replica that has not reached the index, or the round of heartbeats,
// that it should have.
struct Backlog {
  carepb::Wait::Step step = carepb::Wait::APPLY;
  uint64_t follower = 0;  // the store at the other end, if there is one
  uint64_t region = 0;
  uint64_t done = 0;
  uint64_t due = 0;
};

// Thread-safety: none.
class ReplicaWaits {
 public:
  // Compares the backlogs with those of the last look, which should be about a second ago. Returns
  // one wait for each step and follower for which some replica has not advanced since then.
  std::vector<carepb::Wait> Look(const std::vector<Backlog>& backlogs, Duration now);

 private:
  using Group = std::pair<carepb::Wait::Step, uint64_t>;  // a step and a follower
  struct Seen {
    Backlog backlog;
    Duration since;
  };

  std::map<std::pair<Group, uint64_t>, Seen> seen_;  // by group and region
  Duration looked_at_{0};
  // When a replica of a group last advanced that had been behind for a while.
  std::map<Group, Duration> caught_up_at_;
};

// StoreWaits lets the actor of a store look at its replicas, and adds what the transport knows.
//
// Thread-safety: none.
class StoreWaits {
 public:
  // All references must outlive this object, and `clock` also the store's actor.
  StoreWaits(raftstore::Store& store, const GrpcTransport& transport, const Clock& clock)
      : store_(store), transport_(transport), clock_(clock) {}

  // Adds what the last look has found, and asks for the next one. Call this once per second.
  void AddTo(Facts& facts);
  // Returns for how many ticks the heartbeats of another store were missing at the last look.
  uint64_t SilentTicksOf(StoreId store) const;

 private:
  struct Look {
    Duration at{0};
    std::vector<carepb::Wait> waits = {};
    std::vector<uint64_t> regions = {};  // of the replicas that have data
    bool installs_snapshot = false;
    uint64_t entries_of_learners = 0;
    std::map<StoreId, uint64_t> silent_ticks = {};
  };
  // The actor may use this when the object is gone.
  struct Shared {
    // Only the actor uses these two.
    ReplicaWaits replicas;
    Duration had_no_snapshot_at{0};
    std::atomic<bool> is_asked = false;
    Mutex mutex;
    Look last ABSL_GUARDED_BY(mutex);
  };

  static void LookAt(const raftstore::Store& store, Duration now, Shared& shared);

  raftstore::Store& store_;
  const GrpcTransport& transport_;
  const Clock& clock_;
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  // These counters of snapshots were read in the last call.
  uint64_t bytes_sent_ = 0;
  uint64_t bytes_received_ = 0;
  uint64_t snapshots_received_ = 0;
};

// Thread-safety: safe.
class ActorWaits {
 public:
  // Watches `actor` until the result is destroyed. The actor and this object must live as long.
  std::shared_ptr<void> Add(std::string name, Executor& actor);

  // Gives each actor an empty task, and returns those that have not taken any for a while. So an
  // actor with a long queue does not count as long as it advances. Call this once per second.
  std::vector<carepb::Wait> Look(Duration now);

 private:
  struct Actor {
    std::string name;
    Executor* executor = nullptr;
    // The executor may run a task when this object is gone.
    std::shared_ptr<std::atomic<uint64_t>> taken = std::make_shared<std::atomic<uint64_t>>(0);
    uint64_t given = 0;
    uint64_t taken_before = 0;
    Duration since{0};
  };

  Mutex mutex_;
  std::list<Actor> actors_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::control
