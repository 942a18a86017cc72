// LifeWatch follows the peers of a LoneStore, and checks the promises of region_life.h that must
// hold at every moment. It learns about all messages to the store, and about each restart.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "graders/stage3/lone_store.h"
#include "graders/stage3/region_history.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

class LifeWatch {
 public:
  // Life is what is known about one region on the store. Ids of peers are 0 if there is none.
  struct Life {
    raft::PeerId peer = 0;     // It runs, or must run again after a restart.
    bool has_data = false;     // of `peer`, or else of `ending`
    raft::PeerId ending = 0;   // It has stopped, but a crash may bring it back.
    raft::PeerId removed = 0;  // It is the last one that has ended for good.
    raft::PeerId invited = 0;  // It is the last one that the policy has let begin.
    raft::PeerId dormant = 0;  // It had no data at a restart, and may have saved a vote.
    uint64_t proven_at = 0;    // the highest conf_ver in a message that has proved a removal
    raft::Index snapshot = 0;  // the last entry that was not applied on this store
    // The last message that the policy has kept is for this peer, and has this term.
    std::pair<raft::PeerId, raft::Term> kept = {};
  };

  // Both arguments must outlive the watch.
  LifeWatch(const ClusterHistory& history, LoneStore& lone) : history_(history), lone_(lone) {}

  Life& life(uint64_t region) { return lives_[region]; }
  bool IsProvenRemoved(raft::PeerId peer) const { return proven_.contains(peer); }

  // Notes a message before it is delivered. Returns whether it proves that the region's running
  // peer was removed.
  bool OnMessage(const raft_serverpb::RaftMessage& message);
  // Notes a call of the policy, and checks its argument.
  Result OnStranger(const raftstore::Stranger& stranger, raftstore::Reaction reaction);
  // Notes that the store may now drop the messages that it has kept.
  void OnTick();
  void OnRestart();

  // Checks the peers after a turn of the store.
  Result CheckPeers();
  // Checks both engines. REQUIRES: the store and its applier have nothing to do.
  Result CheckAtRest();

 private:
  Result CheckBegin(const raftstore::Peer& peer, Life& life);
  Result CheckVotes(const raftstore::Peer& peer);
  // Checks that the regions exist that the peer has split off.
  Result CheckSplits(const raftstore::Peer& peer);
  // Returns nothing if the kv engine has no state of the region.
  std::optional<raft_serverpb::PeerState> SavedState(uint64_t region);
  void Bury(Life& life);

  const ClusterHistory& history_;
  LoneStore& lone_;
  std::map<uint64_t, Life> lives_;
  std::set<raft::PeerId> proven_;  // A message has proved the removal of these peers.
  std::set<raft::PeerId> gone_;
  std::map<raft::PeerId, raft::HardState> promised_;
  std::map<raft::PeerId, raft::Term> told_;              // the highest term in a message to a peer
  std::set<std::pair<raft::PeerId, raft::Term>> asked_;  // the requests for votes
  std::map<raft::PeerId, raft::Term> owed_;              // A kept message brings this term.
  bool has_restarted_ = false;
};

// Returns whether the message is from a leader or a candidate.
bool IsForMember(const raft_serverpb::RaftMessage& message);

}  // namespace tinykv::grading
