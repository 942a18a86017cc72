// Store runs all peers of one store. They share one actor.
//
// In each turn, the actor takes all waiting messages, passes them to the peers, and writes the
// results of all peers in ONE batch to the raft engine, with ONE sync. So under load, each message
// costs less. In the database, further turns run during a slow sync (extras/overlapped_write.h).
//
//   clients, transport, timer, applier                        other stores
//            |                                                     ^
//            v        Step, Accept, …           BeginWrite, EndWrite
//          inbox  ------------------->  peers  ----------------> transport
//                                         |  \------------------> raft engine (synced)
//                                         v
//                                      applier -----------------> kv engine, answers to clients
//
// Commands and their answers pass through a CommandBatcher, which makes the turns larger. The
// commands of one turn then stay together: the receiving store and the applier get those of all
// regions at once. Otherwise, they would begin with the first regions, and need a second turn for
// the others. Clients would get their answers in smaller batches and out of order, which is slower.
//
// After an error of an engine, the store stops. It ignores all messages, and refuses requests with
// "server is busy" and the reason, until it is opened again. After kResourceExhausted (a full
// disk), the server opens it again automatically (common/server/server_main.h).
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/env/inbox.h"
#include "common/env/transport.h"
#include "stage2-raftkv/raftstore/applier.h"
#include "stage2-raftkv/raftstore/extras/command_batcher.h"
#include "stage2-raftkv/raftstore/extras/copier.h"
#include "stage2-raftkv/raftstore/extras/disk_space.h"
#include "stage2-raftkv/raftstore/extras/merger.h"
#include "stage2-raftkv/raftstore/extras/repairs.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/peer_policy.h"
#include "stage2-raftkv/raftstore/region_life.h"
#include "stage2-raftkv/raftstore/region_view.h"
#include "stage2-raftkv/raftstore/snapshots/snapshots.h"
#include "stage2-raftkv/raftstore/store_options.h"

namespace tinykv::raftstore {

// StoreEnvironment connects a store to the outside world. Everything in it must outlive the store.
// `raft`, `apply` and `snapshot` must each run one task at a time. They may be the same executor.
struct StoreEnvironment {
  Engines engines;
  Clock& clock;
  Transport& transport;
  Snapshots& snapshots;
  Executor& raft;
  Executor& apply;
  Executor& snapshot;
  DiskSpace::Options disk_space = {};
  Monitor& monitor = Monitor::None();
  // This thread runs the actor while `raft` writes the log. If it is null, the actor waits.
  Executor* stand_in = nullptr;
};

// Extensions contains what later stages add to a store.
struct Extensions {
  AdminHandlers handlers = {};
  // Returns the features of a new RaftNode. If this is empty, a node has no features.
  std::function<std::vector<std::unique_ptr<raft::Feature>>()> features = {};
  // If this is empty, the store drops all messages for peers that it does not have.
  PeerPolicy policy = {};
  // Called on the store's actor for each peer that is awake: at each tick, and when its region has
  // changed.
  std::function<void(const Peer&)> observe = {};

  // The course needs none of the following.
  // May change an admin command before it is proposed. It is called on any thread.
  std::function<void(raft_cmdpb::AdminRequest&)> prepare = {};
  MakeLearnerReplication make_learner_replication = {};
  // While this returns true, the peers get no messages and no ticks.
  std::function<bool()> is_suspended = {};
  MakeMerger make_merger = {};
  // Returns the purpose of a put (disk_space.h), and may read the kv engine for this. It is called
  // on the store's actor while a disk is full. If this is empty, all puts add data.
  std::function<Purpose(const raft_cmdpb::PutRequest&, lsm::DB&)> purpose_of = {};
  // If this is true, the server gives the store a StoreEnvironment::stand_in.
  bool wants_stand_in = false;
};

class Store {
 public:
  // Loads all peers and starts the store. REQUIRES: the engines belong to this store
  // (CheckStoreIdent() in bootstrap.h), and the transport has neither receiver nor
  // acceptor. Errors: those of PeerStorage::Load().
  static absl::StatusOr<std::unique_ptr<Store>> Open(const StoreOptions& options,
                                                     const StoreEnvironment& environment,
                                                     Extensions extensions);
  ~Store();  // calls Close()

  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  // Proposes a command to its region. Calls `done` when the command is applied on this store, or
  // with an error. Errors: region errors, such as "server is busy" while the disk is nearly full
  // (disk_space.h); kInvalidArgument if the command is too large.
  void Propose(raft_cmdpb::RaftCmdRequest request, CommandDone done);

  // Calls `done` with a permit as soon as the kv engine contains all writes that were acknowledged
  // before this call. If this store cannot serve the read, calls `done` with a region error.
  void AskToRead(raft_cmdpb::RaftRequestHeader header, PermitDone done);

  // These may be read from any thread.
  const RegionViews& views() const { return views_; }
  RegionViews& views() { return views_; }
  const DiskSpace& disk_space() const { return *disk_space_; }
  Executor& snapshot_actor() const { return environment_.snapshot; }
  StoreId id() const { return options_.store_id; }
  uint64_t repaired_tables() const { return repairs_.repaired_tables(); }
  // Returns for how long the write of the log has run, or 0. Without a stand-in, it is always 0.
  Duration write_wait() const;

  // Returns the peer of a region, or null. REQUIRES: called on the store's actor, or while the
  // actor is idle.
  const Peer* peer(RegionId region) const {
    const auto found = peers_.find(region);
    return found == peers_.end() ? nullptr : found->second.get();
  }

  // Returns all peers. REQUIRES: same as peer().
  const Peers& peers() const { return peers_; }
  // Returns what this store has heard from the others. REQUIRES: same as peer().
  const StoreWatch& watch() const { return watch_; }

  // Calls `look` with all peers, on the store's actor.
  void Inspect(absl::AnyInvocable<void(const Peers&)> look);

  // Handles a message as if another store had sent it.
  void Deliver(Incoming incoming) { Post(std::make_unique<Incoming>(std::move(incoming))); }

  // Returns OK while the store works, or the error that has stopped it.
  absl::Status status() const;

  // Stops the store soon, and makes `why` its status. It then answers all waiting and later
  // requests with an error. So unlike Close(), this may be called while requests still arrive.
  void GiveUp(absl::Status why);

  // Answers all waiting requests with an error, and stops.
  // REQUIRES: not called on one of the store's executors.
  void Close();

 private:
  struct Ticked {};
  struct CommandsWait {};  // in batcher_
  struct Failed {
    absl::Status status;
  };
  struct Built {
    RegionId region;
    raft::PeerId peer;  // the peer that has asked for the snapshot; it may be gone
    absl::StatusOr<BuiltSnapshot> built;
  };
  struct TransferOver {
    RegionId region;
    raft::PeerId peer;  // the sender
    raft::PeerId to;
    absl::Status status;
  };
  struct Look {
    absl::AnyInvocable<void(const Peers&)> look;
  };
  // A message holds an Incoming by pointer, because it is large and slow to move.
  using Message = std::variant<Ticked, std::unique_ptr<Incoming>, CommandsWait, Read,
                               std::vector<Applied>, Failed, Built, TransferOver, Look>;
  // Capture contains a region at one moment, from which a snapshot is built.
  struct Capture {
    AppliedRegion region;
    raft::PeerId peer;
    std::unique_ptr<const lsm::Snapshot> moment;
  };
  // Touched contains the peers that received a message in the current turn. Their order is random.
  using Touched = absl::flat_hash_map<RegionId, Peer*>;

  Store(const StoreOptions& options, const StoreEnvironment& environment, Extensions extensions);

  absl::Status LoadPeers();
  void Start();
  // Proposes a raw write unless an earlier attempt of it is applied (extras/ticket_gate.h).
  void ProposeRetry(raft_cmdpb::RaftCmdRequest retry, CommandDone done);
  void Post(Message message) { inbox_->Post(std::move(message)); }
  void BuildSnapshot(RegionId region, raft::PeerId peer);
  void Build(std::vector<Capture> captures);

  // These run on the store's actor.
  void Handle(std::vector<Message> messages);
  void HandleOne(Message& message, Touched& touched);
  void OnCommand(Command& command, Touched& touched);
  // Returns OK if the disks of the region have enough space for the command.
  absl::Status CheckDiskSpace(const Peer& peer, const raft_cmdpb::RaftCmdRequest& request) const;
  bool IsSuspended() const { return extensions_.is_suspended && extensions_.is_suspended(); }
  void TickAll(Touched& touched);
  // Returns the peer and adds it to `touched`, or returns null if there is no such peer.
  Peer* Touch(RegionId region, Touched& touched);
  // Writes the output of all `peers` with one batch and one sync. Returns those that have more
  // output.
  std::vector<Peer*> WriteReadies(const std::vector<Peer*>& peers);
  std::vector<Peer*> EndWrites(std::vector<Peer*> peers);
  // The next four methods are in extras/overlapped_write.cc. The first one ends WriteReadies().
  std::vector<Peer*> WriteWithStandIn(lsm::WriteBatch& batch, bool must_sync,
                                      std::vector<Peer*> peers);
  // Prepares the peers of the running write, if there is one, for further turns.
  void OvertakeWrite();
  // Handles the output of `peers` that needs no further write.
  void Overtake(const std::vector<Peer*>& peers, bool write_has_ended);
  // Returns whether the entries in `message` may wait for the running write, and counts them.
  bool FitsInMemory(const raft::Message& message);
  void OnIncoming(Incoming& incoming, Touched& touched);
  // Exchange heartbeats with other stores, and wake regions (store_watch.h).
  void WatchStores(Touched& touched);
  void SendHeartbeats();
  void CheckSleeper();
  void OnStoreHeartbeat(const Incoming& heartbeat, Touched& touched);
  void WakeIf(absl::FunctionRef<bool(const Peer&)> matches, Touched& touched);
  void OnApplied(const Applied& applied, Touched& touched);
  void OnRepair(Peer& peer, Incoming incoming);
  RegionLife& Life();
  LifeServices ServicesForLife();
  // LifeServices explains the next three methods.
  absl::StatusOr<bool> StartPeer(const metapb::Region& region, bool campaigns);
  absl::Status StartEmptyPeer(const metapb::Region& known, const metapb::Peer& self);
  void StopPeer(RegionId region);
  absl::Status AddPeer(const metapb::Peer& self, LoadedPeer loaded);
  // Returns the peer that this store has of `region`. Its id is 0 if there is none.
  absl::StatusOr<metapb::Peer> SelfIn(const metapb::Region& region) const;
  void Fail(absl::Status status);
  void Stop(absl::Status status);
  void Refuse(Message& message);

  const StoreOptions options_;
  const StoreEnvironment environment_;
  const Extensions extensions_;
  const std::shared_ptr<DiskSpace> disk_space_;
  const std::shared_ptr<log::LogLimit> refusals_ = std::make_shared<log::LogLimit>();
  RegionViews views_;
  AppliedWrites applied_writes_{environment_.clock};
  Applier applier_;
  RegionMap map_;
  StoreWatch watch_;
  PeerServices services_;
  Peers peers_;
  Repairs repairs_;
  Copier copier_;
  CommandBatcher batcher_;
  // These peers get ticks. TickAll() removes those that have fallen asleep.
  absl::btree_map<RegionId, Peer*> awake_;
  RegionId checked_last_ = 0;  // the region that CheckSleeper() has checked last
  const uint64_t started_at_;  // in milliseconds since 1970

  // Only a store with a stand-in uses these.
  std::optional<RunningWrite> write_;
  std::atomic<Duration> write_began_ = Duration(0);
  bool was_write_slow_ = false;
  std::set<RegionId> overtaken_;  // These peers may have something for the next write.
  std::vector<Applied> ended_;    // The next write deletes the logs of these regions.

  std::unique_ptr<RegionLife> life_;  // null until Life() needs it, which it never does in stage 2
  std::unique_ptr<Merger> merger_;    // null in the course

  mutable Mutex mutex_;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<Inbox<Message>> inbox_;
  std::shared_ptr<Inbox<Capture>> builder_;
};

}  // namespace tinykv::raftstore
