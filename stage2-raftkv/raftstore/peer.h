// Peer is one replica of a region. It consists of a Raft node, its storage, and the requests that
// wait for an answer.
//
// The store's actor drives the peer in turns. In each turn, the actor first passes all waiting
// messages to the peer (Step(), Accept(), …). Then
//   1. BeginWrite() takes a Ready. It adds everything that must be stored to the store's batch,
//      hands out committed entries, and sends messages that need not wait for the disk;
//   2. the store gives the committed entries of all its peers to the applier, and writes the batch
//      with one sync;
//   3. EndWrite() sends the other messages.
// The database also has turns during step 2 (extras/overlapped_write.h).
//
// Thread-safety: none.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "stage2-raftkv/raft/raft_node.h"
#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage2-raftkv/raftstore/extras/overlapped_write.h"
#include "stage2-raftkv/raftstore/extras/rejoin.h"
#include "stage2-raftkv/raftstore/extras/ticket_gate.h"
#include "stage2-raftkv/raftstore/peer_services.h"
#include "stage2-raftkv/raftstore/peer_storage.h"
#include "stage2-raftkv/raftstore/proposals.h"
#include "stage2-raftkv/raftstore/snapshots/snapshot_sender.h"
#include "stage2-raftkv/raftstore/waiting_reads.h"

namespace tinykv::raftstore {

// Sends a question from `from` to `to`: was the peer `asking` removed from the region? `from` may
// forward the question for `asking`. `known` is the region as `from` knows it.
void SendRemovalQuestion(Transport& transport, const metapb::Peer& from, const metapb::Peer& to,
                         const metapb::Peer& asking, const metapb::Region& known);

class Peer {
 public:
  // `services` must outlive the peer. If `loaded.region` has no peers, this peer waits for a
  // snapshot with its region.
  Peer(const PeerServices& services, const metapb::Peer& self, LoadedPeer loaded);
  ~Peer();
  // REQUIRES: the peer has handled no message yet.
  void AddFeatures(std::vector<std::unique_ptr<raft::Feature>> features);

  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  RegionId region_id() const { return region_.id(); }
  const metapb::Region& region() const { return region_; }
  const metapb::Peer& self() const { return self_; }
  // Returns false while this peer waits for the first snapshot, which brings its region.
  bool HasRegion() const { return region_.peers_size() > 0; }
  const raft::RaftCore& core() const { return node_.core(); }
  const raft::EntryId& applied() const { return applied_; }
  // Returns whether the applier has entries or a snapshot of this peer that it has not applied yet.
  // They may split the region.
  bool IsApplying() const {
    return !backlog_.empty() || stage_ == Stage::kInstalling ||
           applied_.index < core().log().last_included().index;
  }
  // Returns null unless this peer is rejoining after the loss of its disk.
  const Rejoin* rejoin() const { return rejoin_ ? &*rejoin_ : nullptr; }
  // Return how many commands are not committed yet, and how many reads are not served yet.
  size_t waiting_commands() const { return proposing_.size() + proposals_.size(); }
  size_t waiting_reads() const { return reads_.size(); }
  // Returns a message to the peer `to` that has no content yet.
  raft_serverpb::RaftMessage EnvelopeTo(const metapb::Peer& to) const;

  // ---- what comes in ----

  void Step(const Incoming& incoming);
  // If `waits_for_disk` is set, this tick brings no election closer.
  void Tick(bool waits_for_disk = false);
  // Handles a command of a client.
  void Accept(Command command);
  void AskToRead(Read read);
  void OnApplied(const Applied& applied);
  SnapshotSender& snapshot_sender() { return snapshot_sender_; }
  Monitor& monitor() const { return services_.monitor; }
  // Starts an election without waiting for a timeout.
  void Campaign() { node_.StartElection(); }

  // ---- peer_sleep.cc ----

  // A peer that sleeps needs no ticks. Messages and requests wake it.
  bool IsAsleep() const { return asleep_since_.has_value(); }
  void Wake();
  // Handles the silence of a store. Wakes this peer and returns true if that store has the leader,
  // or if this is a sleeping leader that no longer hears a majority.
  bool OnSilence(StoreId store);

  // ---- peer_removal.cc ----

  // Asks the members from time to time whether this peer was removed, while it hears no leader.
  void MaybeAskWhetherRemoved();
  void AskWhetherRemoved();
  // Tells the peer `asking` that it was removed, if a majority knows of the removal. A follower
  // passes the question on to the leader.
  void OnRemovalQuestion(const metapb::Peer& asking);

  // ---- extras/peer_elections.cc ----

  // Returns whether `incoming` must not replace this peer, although it may be meant for a later
  // one.
  bool MustOutlive(const Incoming& incoming) const;

  // ---- extras/repairs.cc ----

  // Returns the follower with the longest log among those that are healthy and caught up. Returns
  // null if there is none, or if this peer does not lead.
  const metapb::Peer* FindSuccessor() const;
  // Gives up the leadership, and tells `successor` to take over. If that is null, the members elect
  // a leader after their election timeout. REQUIRES: this peer leads.
  void Resign(const metapb::Peer* successor);
  // Starts an election if `leader` has led the current term until now.
  void OnResignation(raft::PeerId leader, raft::Term term);
  // Makes a follower keep compacted entries in memory, up to LogLimits::bytes_max, or ends this.
  void KeepLog(bool keeps_log);

  // ---- extras/overlapped_write.cc ----

  // Takes the place of EndWrite() while the write still runs. Finishes what needs no disk.
  void OvertakeWrite();
  // Is like BeginWrite(), but stores nothing, so EndWrite() may follow at once. After
  // OvertakeWrite(), a call with `write_has_ended` must come before the next BeginWrite().
  bool BeginOvertaking(bool write_has_ended, std::vector<ApplyEntries>& committed);

  // ---- what goes out ----

  // Takes the next Ready, if there is one and the last one is finished. Adds to `batch` what this
  // peer must store, and sets `must_sync` if it must be synced. Adds to `committed` what the
  // applier must get before the next call to this peer. Returns whether EndWrite() must follow.
  bool BeginWrite(lsm::WriteBatch& batch, bool* must_sync, std::vector<ApplyEntries>& committed);
  // Finishes the Ready. REQUIRES: everything that BeginWrite() has added is written, and synced if
  // necessary.
  void EndWrite();
  // Returns whether BeginWrite() has something to do.
  bool HasWork() const;
  // Sends a message at once.
  void Send(const raft::Message& message);

  // Answers all waiting requests with "stale command" or "not leader".
  void GiveUp(std::string_view why);

 private:
  bool IsLeader() const { return core().role() == raft::Role::kLeader; }
  const metapb::Peer* Leader() const;
  // Return OK if this peer may handle a request with the given header, or the given command.
  // Errors: region errors; for admin commands, also those of the handler.
  absl::Status CheckHeader(const raft_cmdpb::RaftRequestHeader& header) const;
  absl::Status CheckCommand(const raft_cmdpb::RaftCmdRequest& request) const;
  // Queues the command for the next BeginWrite(), or answers it with the error of CheckCommand().
  void Propose(Command command);
  // Appends a membership change to the log, as an entry of type kConfChange.
  void ProposeChange(Command command);
  // Appends all queued commands to the log at once, each as one entry, and adds them to proposals_.
  // If Raft refuses them, answers all with "server is busy", or with "not leader" if this peer does
  // not lead any more; that error names Leader(). REQUIRES: at least one command is queued.
  void ProposeAll();
  // Calls ProposeAll() if a command is queued.
  void ProposeWaiting();

  // ---- peer_sleep.cc ----
  // Checks whether the region was written or read since the last tick.
  void NoteUse();
  // Wakes this peer for as long as a read does.
  void NoteRead();
  // Returns whether the region was neither written nor read for a while.
  bool IsIdle() const;
  // Returns whether all members have the whole log, perhaps except for those on silent stores.
  // REQUIRES: this peer is the leader.
  bool AllHaveTheLog(bool except_silent) const;
  // Returns whether everything in the log is applied, and nothing waits.
  bool HasNothingToDo() const;
  // Puts the region to sleep if it is idle and this peer is the leader. Returns whether it was.
  bool MaybeSleep();
  // Handles the message of the leader that the region is idle.
  void OnSleep(raft::PeerId from, const raft::Sleep& sleep);
  // Returns whether this peer campaigns first if the store of `leader` falls silent.
  bool IsSuccessorOf(const metapb::Peer& leader) const;

  // ---- extras/peer_elections.cc ----
  // Returns for how long this peer votes for no other member after it has answered a heartbeat.
  Duration Promise() const;
  // Makes this peer withhold its vote for `time` from now on, if its election timeout is shorter.
  void WithholdVoteFor(Duration time);
  // Looks at a message that Raft has handled.
  void NoteForElections(const Incoming& incoming);
  // Returns whether Raft must get no ticks now.
  bool StaysOutOfElections() const;
  // See StoreOptions::stuck_ticks_max. Call this at each tick.
  void StepDownIfStuck();
  // Returns whether this peer has begun as a member of a new cluster, and has taken part in no
  // election yet. See StoreOptions::late_members_rejoin.
  bool MayHaveLostDisk() const;
  // Begins to rejoin if `incoming` shows that this peer has missed an election. Returns false if
  // Raft must not get the message.
  bool CheckFirstElection(const Incoming& incoming);

  // ---- extras/overlapped_write.cc ----
  // Leaves in ready_ what needs no disk. Moves the other messages and the snapshot to `later`.
  void SplitReady(raft::Ready& later);
  // Adds to ready_ what has waited for the next write.
  void JoinReady();
  void NoteRepetition(const raft::Message& message);

  // ---- extras/peer_learners.cc ----
  // Tells Raft the members of `region`.
  void SwitchMembers(const metapb::Region& region);
  // Returns null unless this peer leads a region with learners.
  LearnerReplication* CurrentReplication();

  void MaybeCompactLog(uint64_t log_bytes);
  // Returns whether the log in memory must not be compacted now.
  bool KeepsLog();

  // Returns OK if the snapshot has a later state of region_, and overlaps no other region here.
  absl::Status CheckSnapshot(const raft::Snapshot& snapshot) const;

  void BeginRejoin(const raft_serverpb::RaftRejoinState& state);
  // Handle the messages AskTerm and TellTerm, and the ticks while this peer rejoins.
  void StepRejoin(const raft::Message& message);
  void TickRejoin();

  // Sends the messages in ready_ that need not wait for the disk.
  void SendBeforeSync();
  // Sends the other messages in ready_. REQUIRES: the Ready is on disk.
  void SendAfterSync();
  void HandOverCommitted(std::vector<ApplyEntries>& committed);
  // Returns the address of a member, or of a peer that has sent a message.
  const metapb::Peer* FindReceiver(raft::PeerId id) const;
  // Makes the applier replace all data of the region with the snapshot in the Ready.
  void Install();
  void PublishView();

  const PeerServices& services_;
  metapb::Region region_;
  const metapb::Peer self_;
  raft::RaftNode node_;
  PeerStorage storage_;
  SnapshotSender snapshot_sender_;
  std::optional<Rejoin> rejoin_;
  raft::EntryId applied_;
  raft::Index delete_log_to_;  // 0: there is nothing to delete
  bool compaction_proposed_ = false;
  raft::Index truncated_ = 0;  // the log in memory may be compacted to this entry
  bool keeps_log_ = false;
  // Until entry boundary_change_ is applied, this leader has no lease, because the region's keys
  // may change. Until entry membership_change_ is applied, this peer starts no election.
  raft::Index boundary_change_ = 0;
  raft::Index membership_change_ = 0;
  // When this leader has committed the entry at this index, a majority knows that the last
  // membership change is committed.
  raft::Index removal_known_at_ = 0;
  // Peers that have sent a message, but are not members as far as this peer knows.
  std::map<raft::PeerId, metapb::Peer> strangers_;
  uint64_t tick_ = 0;
  raft::Index last_entry_ = 0;   // the last entry of the log at the last tick
  uint64_t last_use_tick_ = 0;   // when the region was last written or read
  uint64_t last_read_tick_ = 0;  // only with StoreOptions::read_idle_ticks
  std::optional<uint64_t> asleep_since_;
  uint64_t campaign_tick_ = 0;  // This peer campaigns at this tick, if it hears no leader.

  // extras/peer_elections.cc uses these.
  bool began_as_new_ = false;
  Duration no_ticks_before_ = Duration::min();
  raft::Index stuck_at_ = 0;  // the commit index at the last tick as a leader
  raft::Term led_term_ = 0;   // the term at the last tick, or 0 if this peer did not lead then
  uint32_t stuck_ticks_ = 0;
  uint32_t requests_to_sit_out_ = 0;  // This peer campaigns only after so many requests for votes.

  bool is_learner_ = false;
  std::unique_ptr<LearnerReplication> learner_replication_;
  raft::Term replication_term_ = 0;

  TicketGate write_ticket_gate_;
  std::vector<Command> proposing_;
  ProposalQueue proposals_;
  WaitingReads reads_;

  // stage_ and ready_ belong to the Ready that is being handled.
  enum class Stage { kNone, kInstalling, kInstalled, kWriting };
  Stage stage_ = Stage::kNone;
  raft::Ready ready_;
  Overtaking overtaking_;
  uint64_t apply_backlog_bytes_ = 0;
  // Contains the groups of entries that the applier has not finished: the last index of each group,
  // and its size in bytes.
  std::map<raft::Index, uint64_t> backlog_;
  LogBytes log_bytes_;

  // received_ contains the files of the snapshots that have arrived since the last Ready.
  struct ReceivedFiles {
    raft::EntryId last;
    std::shared_ptr<const SnapshotFiles> files;
  };
  std::vector<ReceivedFiles> received_;

  std::shared_ptr<RegionView> view_;
  std::optional<raft::Term> view_term_;  // empty if view_ does not show the current region_
  raft::Term elected_in_ = 0;            // the last term in which this peer has led
  Duration leads_since_ = {};            // a time after that election
};

// Peers contains all peers of a store. A B-tree causes fewer cache misses than a std::map.
using Peers = absl::btree_map<RegionId, std::unique_ptr<Peer>>;

}  // namespace tinykv::raftstore
