// Terms, votes and timeouts (Raft paper 5.1, 5.2, 5.4.1).
#include <utility>

#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {

// Enters the term of a newer message, and refuses requests of an older term. Returns whether the
// message needs further handling.
bool RaftCore::AdmitTerm(const Message& message) {
  if (message.term > term_) ChangeRole(Follower{}, message.term);
  if (message.term == term_) return true;
  const PeerId from = message.from;
  if (Is<RequestVote>(message)) Send(from, Vote{.is_granted = false});
  if (Is<Heartbeat>(message)) Send(from, HeartbeatResponse{});
  if (Is<Append>(message) || Is<Snapshot>(message)) Send(from, AppendRefusal{});
  return false;
}

void RaftCore::TickTimers() {
  if (Leader* leader = std::get_if<Leader>(&role_)) {
    if (++leader->heartbeat_elapsed % options_.heartbeat_ticks == 0) BroadcastHeartbeat();
  } else {
    ++election_elapsed_;
    if (election_elapsed_ >= election_timeout_) StartElection();
  }
}

void RaftCore::Campaign() {
  ChangeRole(Candidate{}, term_ + 1);
  ResetElectionTimer();
  vote_ = id();
  if (CountVote(id(), true)) return Lead();  // It is the only member.
  const RequestVote request{.last = log_.last(), .by_leader = election_by_leader_};
  ForEachPeer([&](PeerId peer) { Send(peer, request); });
}

// Returns whether a majority has granted its vote. Remembers only granted votes.
bool RaftCore::CountVote(PeerId voter, bool is_granted) {
  auto& granted = std::get<Candidate>(role_).votes;
  if (is_granted && IsMember(voter)) granted[voter] = true;
  return granted.size() > members_.size() / 2;
}

// Votes for `candidate`, whose log ends with `last`, if the rules allow it. Returns whether they
// do.
bool RaftCore::GrantVote(PeerId candidate, const EntryId& last) {
  if (vote_ != kNone && vote_ != candidate) return false;
  if (!log_.IsUpToDate(last)) return false;
  vote_ = candidate;
  ResetElectionTimer();
  return true;
}

// Becomes the leader of this term, and appends an empty entry (5.4.2).
void RaftCore::Lead() {
  Leader leader;
  const Progress progress(log_.last_index() + 1, options_.flow);
  for (const PeerId member : members_) leader.progress.emplace(member, progress);
  leader.progress.at(id()).Acknowledge(log_.stable());
  ChangeRole(std::move(leader), term_);
  AppendAndSend(EntryType::kNormal, {Payload()});
}

}  // namespace tinykv::raft
