// A LearnerReplication brings the learners of a region up to date, and then makes them voters.
//
// A learner is a peer of the region, but no member of the Raft group (metapb.proto). So the Raft
// core knows nothing of learners, and the course has none. A leader has one while its region
// has learners. peer_learners.cc has the peer's part.
//
// Thread-safety: none. It belongs to a Peer.
#pragma once

#include <functional>
#include <memory>

#include "stage2-raftkv/raft/message.h"

namespace tinykv::raftstore {

class Peer;

class LearnerReplication {
 public:
  virtual ~LearnerReplication() = default;

  virtual void Tick() = 0;
  // Handles a message of any peer, after Raft has handled it.
  virtual void OnMessage(const raft::Message& message) = 0;
};

// Creates the replication for the current term of `leader`, which outlives it.
using MakeLearnerReplication = std::function<std::unique_ptr<LearnerReplication>(Peer& leader)>;

}  // namespace tinykv::raftstore
