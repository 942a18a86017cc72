// These classes measure for how long work has stood still, whatever the cause is. ReplicaWaits
// looks at replicas, and ActorWaits at the threads that serve requests.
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
#include "proto/carepb.pb.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv {
class GrpcTransport;
}

namespace tinykv::care {

// Backlog is one step of one replica that has not reached the index that it should have.
struct Backlog {
  carepb::Wait::Step step = carepb::Wait::APPLY;
  uint64_t follower = 0;  // the store at the other end, if there is one
  uint64_t region = 0;
  raft::Index done = 0;
  raft::Index due = 0;
  bool has_snapshot = false;  // One is being built, sent or installed.
};

// Returns the backlogs of a store's peers, and of the followers of those that lead.
std::vector<Backlog> BacklogsOf(const raftstore::Peers& peers);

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
  // All arguments must outlive this object, and `clock` also the store's actor.
  StoreWaits(raftstore::Store& store, const GrpcTransport& transport, const Clock& clock)
      : store_(store), transport_(transport), clock_(clock) {}

  // Adds the waits of the last look, and asks for the next one. Call this once per second.
  // `is_engine_busy` says whether writes may have to wait for a flush or a compaction.
  void AddTo(carepb::Health& own, bool is_engine_busy);
  // Tells the waits that the leaders have reported whether this store is busy with earlier work.
  void NoteArrivals(carepb::Health& own) const;

 private:
  // The actor may use this when the object is gone.
  struct Shared {
    Mutex mutex;
    ReplicaWaits replicas ABSL_GUARDED_BY(mutex);
    std::vector<carepb::Wait> waits ABSL_GUARDED_BY(mutex);
    Duration looked_at ABSL_GUARDED_BY(mutex){0};
    std::atomic<uint64_t> learned = 0;
    std::atomic<bool> is_asked = false;
  };
  // Flow counts the bytes of snapshots in one direction, and the entries that follow them.
  struct Flow {
    uint64_t bytes = 0;
    Duration flows_until{0};
  };

  raftstore::Store& store_;
  const GrpcTransport& transport_;
  const Clock& clock_;
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  Flow sent_;
  Flow received_;
  uint64_t whole_snapshots_ = 0;
  Duration engine_busy_until_{0};
  Duration applier_busy_until_{0};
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

}  // namespace tinykv::care
