// OtherMembers plays all peers of one member. It draws only messages that correct peers could send
// in the member's present state, although they may be late or repeated.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::grading {

class OtherMembers {
 public:
  // `ids` are those of all other peers, including some that are not members.
  explicit OtherMembers(std::vector<raft::PeerId> ids) : ids_(std::move(ids)) {}

  // Draws another peer, which is mostly a member.
  raft::PeerId DrawPeer(Random& random, const raft::RaftCore& core) const;

  raft::Message DrawRequestVote(Random& random, const raft::RaftCore& core) const;
  // Draws a message that the core has no handler for, or a refusal that it has not asked for.
  raft::Message DrawOddMessage(Random& random, const raft::RaftCore& core) const;
  raft::Message DrawAppendOrSnapshot(Random& random, const raft::RaftCore& core);
  raft::Message DrawHeartbeat(Random& random, const raft::RaftCore& core);
  // Draws answers to the member's requests for votes, or to the messages that it sends as a leader.
  std::vector<raft::Message> DrawAnswers(Random& random, const raft::RaftCore& core,
                                         bool to_leader);

  // Records messages that the member has sent.
  void Hear(const std::vector<raft::Message>& messages);
  // Forgets everything that the member may have lost in a crash. `core` has just started.
  void OnRestart(const raft::RaftCore& core);

 private:
  // Rival is the last leader among the other peers.
  struct Rival {
    raft::PeerId id = raft::kNone;
    raft::Term term = 0;
    raft::EntryId base = {};  // the entry before `entries`
    std::vector<raft::Entry> entries = {};

    raft::EntryId IdAt(size_t count) const;  // of the entry `count` places after `base`
    void Extend(Random& random, raft::Term of_entries);
  };
  struct Requests {
    std::vector<raft::Message> all = {};
    size_t seen = 0;  // The requests before this one are answered or lost.
  };

  // Returns a message of the rival, which may be a new one.
  raft::Message FromRival(Random& random, const raft::RaftCore& core);
  raft::Message DrawAnswer(Random& random, const raft::RaftCore& core,
                           const raft::Message& request) const;

  std::vector<raft::PeerId> ids_;
  Rival rival_;
  Requests of_candidate_;
  Requests of_leader_;
};

}  // namespace tinykv::grading
