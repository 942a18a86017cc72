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

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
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

// Answers says which peers of other stores have shown life. Only the store's actor uses it.
struct Answers {
  // These followers have answered a heartbeat of this store since the last look.
  absl::flat_hash_set<raft::PeerId> recent = {};
  // By a peer of this store, the leader whose heartbeat it has got last.
  absl::flat_hash_map<raft::PeerId, raft::PeerId> last_leaders = {};
};
// Returns a feature with which one peer adds to `answers`.
std::unique_ptr<raft::Feature> MakeAnswerListener(std::shared_ptr<Answers> answers);

// Returns the backlogs of a store's peers, and of the followers of those that lead.
std::vector<Backlog> BacklogsOf(const raftstore::Peers& peers, const Answers& answers);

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

// Activity is what a store does while other work may have to wait for its turn.
struct Activity {
  bool is_engine_busy = false;  // with a flush or a compaction
  // These count the bytes of snapshots, and `received` also the entries that follow them.
  uint64_t sent = 0;
  uint64_t received = 0;
  uint64_t whole_snapshots = 0;  // that were received
};

// Turns finds the waits that the store's other activities explain.
//
// Thread-safety: none.
class Turns {
 public:
  // Sets others_advance in those waits. `own` must already have the waits that the leaders have
  // reported about this store. Call this once per second.
  void Explain(carepb::Health& own, const Activity& activity, Duration now);

 private:
  Activity last_;
  // Each kind of work may wait for its turn until this time.
  Duration apply_until_{0};
  Duration follow_until_{0};
  Duration receive_snapshot_until_{0};
  Duration send_snapshot_until_{0};
};

// StoreWaits lets the actor of a store look at its replicas, and adds what the transport knows.
//
// Thread-safety: none.
class StoreWaits {
 public:
  // All references must outlive this object, and `clock` also the store's actor.
  StoreWaits(raftstore::Store& store, const GrpcTransport& transport, const Clock& clock,
             std::shared_ptr<Answers> answers)
      : store_(store), transport_(transport), clock_(clock), answers_(std::move(answers)) {}

  // Adds the waits of the last look, and asks for the next one. Call this once per second.
  void AddTo(carepb::Health& own);
  // See Turns::Explain().
  void Explain(carepb::Health& own, bool is_engine_busy);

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

  raftstore::Store& store_;
  const GrpcTransport& transport_;
  const Clock& clock_;
  const std::shared_ptr<Answers> answers_;
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  Turns turns_;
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
