// Rejoin brings back a peer that has lost its disk. The peer must not break its forgotten promises.
//
// The peer comes back as the same member, which has voted and acknowledged entries before. Raft is
// safe because any two quorums share a member that remembers its promises. This peer must not be
// that member until it knows everything that it once promised:
//   1. It asks ALL other members for their terms, and repeats the question until all have answered.
//      The question contains a random number, new for each start, and the answers repeat it.
//      Meanwhile the peer ignores all other messages. A member that is rejoining itself does not
//      answer.
//   2. Let M be the highest term in the answers, or the peer's own term if that is higher. In one
//      durable write, the peer enters term M + 1, votes for itself in this term, and stores a mark,
//      which says that it rejoins above M. After a crash before this write, it begins again with
//      step 1. After a later crash, it continues with step 3.
//   3. It is a follower. It accepts appends, heartbeats and snapshots and answers them, but it
//      grants no vote and no pre-vote, and does not become a candidate.
//   4. It removes the mark in the same batch that makes an entry of a term above M durable, or a
//      snapshot whose last included entry has such a term. From then on, it is an ordinary member.
//
// This is safe for the following reasons. Let A be the member before the loss, and B the same
// member after it.
//   a. A voted for others, and acknowledged entries, only in terms <= M. The candidate or leader
//      had stored its term before it sent the request, and it has told B a term that is at least as
//      high. (The random number excludes late answers to an earlier rejoin, which may not cover all
//      votes of A.) A was not the leader of a term above M either, since another member would have
//      voted for it. A may have voted for itself in such a term, but only A could have counted this
//      vote.
//   b. So leaders of terms above M were elected without A, and until step 4 without B, by a quorum
//      V of members that have forgotten nothing. What A helped to commit is stored by a quorum Q
//      that contains A. V and Q share a member other than A. So such a leader had all of these
//      entries before it appended its first own entry. When B's log has that entry, it also has all
//      entries before it (log matching). The same is true for leases and reads that A helped to
//      confirm.
//   c. Acknowledgements of A that are still in the network have terms <= M. A leader of such a term
//      may count them until it hears from B, whose term M + 1 makes it step down. Because of (b)
//      they do no harm. The next leader counts from the beginning, and B acknowledges only entries
//      that it has.
//   d. In each term, at most one vote of the member counts. Votes of A count only in terms <= M
//      (see a), and B votes only in terms above M.
//
// Only one store can rejoin at a time, since all others must answer. When the next store loses its
// disk, no message from before the first loss may still be in the network. The group needs at least
// three members, because the others must be able to elect a leader (CheckMayRejoin()).
//
// A member of a new cluster also rejoins if it has missed the first election, because it cannot
// tell this from the loss of its disk (StoreOptions::late_members_rejoin). Several members may be
// late, so such a member answers the questions of the others even while it rejoins.
//
// Thread-safety: none. It belongs to the peer's actor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/metapb.pb.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raft/raft_core.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::raftstore {

// ---- on disk ----

// Returns OK if the region has at least three members (see above). Errors: kFailedPrecondition.
absl::Status CheckMayRejoin(const metapb::Region& region);

// Adds to `batch` that the peer of `region` has forgotten everything and must rejoin.
void BeginRejoin(RegionId region, lsm::WriteBatch& batch);

// Returns the peer's mark (step 2) if the peer is still rejoining. Removes a mark that a crash has
// left behind. `last_term` is the term of the last entry in the peer's log.
absl::StatusOr<std::optional<raft_serverpb::RaftRejoinState>> LoadRejoin(lsm::DB& raft,
                                                                         RegionId region,
                                                                         raft::Term last_term);

// ---- messages ----

// Returns whether the message is an AskTerm or a TellTerm, which the core does not handle.
bool IsAboutRejoin(const raft::Message& message);
// Returns the answer to an AskTerm. REQUIRES: the member of `core` is not rejoining.
raft::Message AnswerTo(const raft::Message& question, const raft::RaftCore& core);

// ---- the rejoining peer ----

// Rejoin is the state of a peer that is rejoining, as described above.
class Rejoin {
 public:
  // Continues from the stored `state`. `others` contains all other members of the region, and
  // `number` is the random number of step 1.
  Rejoin(RegionId region, raft_serverpb::RaftRejoinState state, raft::Membership others,
         uint64_t number);

  // Returns whether the peer is in step 1: some members have not answered yet.
  bool is_asking() const { return state_.above_term() == 0; }
  // Returns M (step 2 above): the peer rejoins above this term. REQUIRES: !is_asking().
  raft::Term above_term() const { return state_.above_term(); }
  // Returns a text for operators that says what the peer is waiting for.
  std::string Describe() const;

  // Returns whether the core may handle `message` while this peer rejoins.
  bool Admits(const raft::Message& message) const;

  // Advances the time by one tick and returns the questions that are due.
  std::vector<raft::Message> Tick(const raft::RaftCore& core);

  // Handles the answer of one member. Returns true if it was the last one: then the node must enter
  // term M + 1, and Save() must get the Ready that makes this durable.
  bool OnAnswer(const raft::Message& answer, const raft::RaftCore& core);

  // Stores or removes the mark (step 2) in `batch`, together with `ready`. Returns true if removed.
  bool Save(const raft::Ready& ready, lsm::WriteBatch& batch);

 private:
  const RegionId region_;
  raft_serverpb::RaftRejoinState state_;
  bool is_saved_ = true;         // whether state_ is on disk
  raft::Membership missing_;     // members that have not answered
  raft::Term highest_term_ = 0;  // in the answers so far
  uint64_t number_;
  // The interval between questions doubles, up to kWaitTicksMax, because a member may be
  // unreachable for a long time.
  uint32_t wait_ticks_ = 1;
  uint32_t ticks_left_ = 1;  // until the next question
};

}  // namespace tinykv::raftstore
