// This file implements appends, heartbeats and the commit index (Raft paper 5.3, 5.4.2).
#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/your_code_here.h"
#include "stage2-raftkv/raft/raft_core.h"
#include "stage2-raftkv/raft/skipped_holes.h"

namespace tinykv::raft {

// Appends one entry of this term to the log for each element of `data`, and sends the entries to
// the other members. REQUIRES: this member is the leader.
void RaftCore::AppendAndSend(EntryType type, std::vector<Payload> data) {
  // >>> SOLUTION 2A-propose: first the log, then the others
  for (Payload& payload : data) {
    log_.Append({.type = type, .term = term_, .data = std::move(payload)});
  }
  BroadcastAppend();
  // <<< SOLUTION
}

// Sends an Append with the entries from the member's `next` on, as many as one message may have,
// and records it in the member's Progress. An Append without entries is useful, too: it tells the
// commit index. If the log no longer knows the term of the entry before `next`, sends nothing and
// records that the member needs a snapshot. Does nothing if the member has no Progress, or if its
// Progress does not allow a message now.
void RaftCore::SendAppend(PeerId to) {
  // >>> SOLUTION 2A-append-send: the entries from `next` on, or a snapshot
  Progress* progress = ProgressOf(to);
  if (progress == nullptr || !progress->MaySend()) return;
  const Index previous = progress->next() - 1;
  const std::optional<Term> previous_term = log_.TermAt(previous);
  if (!previous_term) {
    progress->NeedSnapshot();
    return;
  }
  Append append{.previous = {previous, *previous_term},
                .entries = log_.EntriesFrom(progress->next(), options_.flow.message_bytes_max),
                .commit = log_.committed()};
  size_t bytes = 0;
  for (const Entry& entry : append.entries) bytes += entry.data.size();
  progress->Sent(previous + append.entries.size(), bytes);
  Send(to, std::move(append));
  // <<< SOLUTION
}

bool Progress::Acknowledge(Index index) {
  // >>> SOLUTION 2A-progress: an answer moves `match` and `next`, and may change the state
  while (!in_flight_.empty() && in_flight_.front().last <= index) {
    in_flight_bytes_ -= in_flight_.front().bytes;
    in_flight_.pop_front();
  }
  const bool is_news = index > match_;
  match_ = std::max(match_, index);
  next_ = std::max(next_, index + 1);
  // A late answer about earlier entries does not answer the probe.
  if (state_ == State::kProbe && index == match_) {
    EnterState(State::kReplicate);
    next_ = match_ + 1;
  }
  if (state_ == State::kSnapshot && snapshot_index_ != 0 && match_ >= snapshot_index_) {
    EnterState(State::kReplicate);
  }
  return is_news;
  // <<< SOLUTION
}

// Follows the leader and starts a new election timeout. If the log does not contain the previous
// entry, answers with RefuseAppend(). Otherwise adds the entries, commits what the leader has
// committed, and answers with an AppendAck. Commits and acknowledges entries only as far as the
// message proves that the two logs agree.
void RaftCore::OnAppend(PeerId leader, const Append& append) {
  // >>> SOLUTION 2A-append: follow; append or refuse; commit what both logs have
  ChangeRole(Follower{.leader = leader}, term_);
  ResetElectionTimer();
  const std::optional<Index> match = log_.TryAppend(append.previous, append.entries);
  if (!match) {
    RefuseAppend(leader, append);
    return;
  }
  // The entries after `match` may be from another leader (Figure 2, "index of last new entry").
  CommitTo(std::min(append.commit, *match));
  Send(leader, AppendAck{.match = *match});
  // <<< SOLUTION
}

// Updates the member's Progress. If a majority now has more entries, commits them and tells the
// others (TellCommit()). Otherwise sends the next entries to this member. If there are none, but
// the Progress did not allow a message before this answer, sends an Append without entries, because
// the member may have missed a commit index. REQUIRES: this leader has a Progress for `from`.
void RaftCore::OnAppendAck(PeerId from, const AppendAck& ack) {
  // >>> SOLUTION 2A-append-response: learn, commit, tell, continue
  Progress* progress = ProgressOf(from);
  const bool was_held_back = !progress->MaySend();
  progress->Acknowledge(ack.match);
  if (MaybeCommit()) {
    TellCommit();
  } else if (was_held_back || progress->next() <= log_.last_index()) {
    SendAppend(from);
  }
  // <<< SOLUTION
}

// Follows the leader and starts a new election timeout. Answers with the round of the heartbeat and
// this member's commit index. A heartbeat proves nothing about the log, so it commits nothing.
void RaftCore::OnHeartbeat(PeerId leader, const Heartbeat& heartbeat) {
  // >>> SOLUTION 2A-heartbeat: follow, and tell the commit index
  ChangeRole(Follower{.leader = leader}, term_);
  ResetElectionTimer();
  Send(leader, HeartbeatResponse{.commit = log_.committed(), .round = heartbeat.round});
  // <<< SOLUTION
}

// Sends an Append to a member that lacks entries or does not know the commit index. Earlier
// messages to it may be lost, so this calls Progress::Nudge() first. REQUIRES: this leader has a
// Progress for `from`.
void RaftCore::OnHeartbeatResponse(PeerId from, const HeartbeatResponse& response) {
  // >>> SOLUTION 2A-heartbeat-response: a member that is not up to date gets an append
  Progress* progress = ProgressOf(from);
  progress->Nudge();
  if (progress->match() < log_.last_index() || response.commit < log_.committed()) {
    SendAppend(from);
  }
  // <<< SOLUTION
}

// Commits the entries that a majority of the members has stored, if the last of them is of this
// term (5.4.2; Figure 8 shows why). Returns whether the commit index has changed. REQUIRES: this
// member is the leader.
bool RaftCore::MaybeCommit() {
  // >>> SOLUTION 2A-commit: the index that a majority has, if its entry is of this term
  std::vector<Index> matches;
  for (const PeerId member : members_) matches.push_back(progress().at(member).match());
  std::sort(matches.begin(), matches.end(), std::greater<>());
  const Index index = matches[MajorityOf(members_) - 1];
  if (index <= log_.committed() || log_.TermAt(index) != term_) return false;
  CommitTo(index);
  return true;
  // <<< SOLUTION
}

}  // namespace tinykv::raft
