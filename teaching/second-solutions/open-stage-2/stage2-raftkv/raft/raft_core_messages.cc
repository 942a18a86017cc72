// Handles the messages of this term.
#include <algorithm>
#include <optional>
#include <variant>

#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {

bool RaftCore::Step(const Message& message) {
  if (const auto request = AskRemovedMember(*this, message)) return Step(*request);
  // A PreVote and a granted answer to it have a term that the sender has not entered yet. So the
  // rules about terms (AdmitTerm()) do not apply to them.
  if (Is<PreVote>(message)) {
    OnPreVote(message);
    return true;
  }
  const auto* pre_vote = std::get_if<PreVoteResponse>(&message.body);
  if (pre_vote != nullptr && pre_vote->is_granted) {
    OnPreVoteResponse(message);
    return true;
  }
  if (Is<TransferLeader>(message) && message.term == 0) return false;
  if (ProtectsLeaderFrom(message)) return true;
  if (!AdmitTerm(message)) return true;
  NoteContact(message);
  return Dispatch(message);
}

// Returns false if the message is of an unknown type.
bool RaftCore::Dispatch(const Message& message) {
  return HandleElection(message) || HandleLeader(message) || HandleFollower(message);
}

// Handles a request for this member's vote, and the answers to such requests.
bool RaftCore::HandleElection(const Message& message) {
  if (const auto* request = std::get_if<RequestVote>(&message.body)) {
    Send(message.from, Vote{.is_granted = GrantVote(message.from, request->last)});
  } else if (const auto* vote = std::get_if<Vote>(&message.body)) {
    if (role() == Role::kCandidate && CountVote(message.from, vote->is_granted)) Lead();
  } else if (Is<PreVoteResponse>(message)) {
    OnPreVoteResponse(message);
  } else {
    return false;
  }
  return true;
}

// Follows the leader of this term, and does what it wants.
bool RaftCore::HandleLeader(const Message& message) {
  if (!IsFromLeader(message) || Is<Sleep>(message)) return false;
  const PeerId leader = message.from;
  ChangeRole(Follower{.leader = leader}, term_);
  ResetElectionTimer();
  if (const auto* snapshot = std::get_if<Snapshot>(&message.body)) OnSnapshot(leader, *snapshot);
  if (const auto* heartbeat = std::get_if<Heartbeat>(&message.body)) {
    Send(leader, HeartbeatResponse{.commit = log_.committed(), .round = heartbeat->round});
  }
  if (const auto* append = std::get_if<Append>(&message.body)) {
    if (const auto match = log_.TryAppend(append->previous, append->entries)) {
      CommitTo(std::min(append->commit, *match));
      Send(leader, AppendAck{.match = *match});
    } else {
      RefuseAppend(leader, *append);
    }
  }
  return true;
}

// Learns from the answer of a follower what it has, and sends what it lacks.
bool RaftCore::HandleFollower(const Message& message) {
  const PeerId from = message.from;
  Progress* progress = ProgressOf(from);
  if (const auto* refusal = std::get_if<AppendRefusal>(&message.body)) {
    OnAppendRefusal(from, *refusal);
  } else if (const auto* ack = std::get_if<AppendAck>(&message.body)) {
    if (progress == nullptr) return true;
    const bool was_held_back = !progress->MaySend();
    progress->Acknowledge(ack->match);
    if (MaybeCommit()) {
      BroadcastAppend();
    } else if (was_held_back || progress->next() <= log_.last_index()) {
      SendAppend(from);
    }
  } else if (const auto* response = std::get_if<HeartbeatResponse>(&message.body)) {
    if (progress == nullptr) return true;
    progress->Nudge();
    const bool lacks_entries = progress->match() < log_.last_index();
    if (lacks_entries || response->commit < log_.committed()) SendAppend(from);
  } else {
    return false;
  }
  return true;
}

}  // namespace tinykv::raft
