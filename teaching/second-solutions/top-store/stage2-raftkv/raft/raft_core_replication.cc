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
namespace {

// Returns whether the next entries should wait for the member's answer. A majority is ahead of it,
// so no commit waits for them.
bool IsPaced(const Progress& progress, const RaftLog& log) {
  constexpr Index kLagMin = 8;  // A member that is almost level may be needed at any moment.
  constexpr Index kWaitingMax = 256;
  return progress.in_flight_messages() > 0 && progress.match() + kLagMin <= log.committed() &&
         log.last_index() < progress.next() + kWaitingMax;
}

// Returns the next append for a member, and records it. Returns nothing if none can be sent.
std::optional<Append> NextAppend(Progress& progress, const RaftLog& log, size_t bytes_max) {
  if (!progress.MaySend()) return std::nullopt;
  const Index previous = progress.next() - 1;
  const std::optional<Term> previous_term = log.TermAt(previous);
  if (!previous_term) {
    progress.NeedSnapshot();
    return std::nullopt;
  }
  Append append{.previous = {previous, *previous_term},
                .entries = log.EntriesFrom(progress.next(), bytes_max),
                .commit = log.committed()};
  size_t bytes = 0;
  for (const Entry& entry : append.entries) bytes += entry.data.size();
  progress.Sent(previous + append.entries.size(), bytes);
  return append;
}

}  // namespace

// Appends one entry of this term to the log for each element of `data`, and sends the entries to
// the other members. REQUIRES: this member is the leader.
void RaftCore::AppendAndSend(EntryType type, std::vector<Payload> data) {
  for (Payload& payload : data) {
    log_.Append({.type = type, .term = term_, .data = std::move(payload)});
  }
  BroadcastAppend();
}

// Sends an Append with the entries from the member's `next` on, as many as one message may have,
// and records it in the member's Progress. An Append without entries is useful, too: it tells the
// commit index. If the log no longer knows the term of the entry before `next`, sends nothing and
// records that the member needs a snapshot. Does nothing if the member has no Progress, or if its
// Progress does not allow a message now.
void RaftCore::SendAppend(PeerId to) {
  Progress* progress = ProgressOf(to);
  if (progress == nullptr || IsPaced(*progress, log_)) return;
  if (auto append = NextAppend(*progress, log_, options_.flow.message_bytes_max)) {
    Send(to, *std::move(append));
  }
}

bool Progress::Acknowledge(Index index) {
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
}

// Follows the leader and starts a new election timeout. If the log does not contain the previous
// entry, answers with RefuseAppend(). Otherwise adds the entries, commits what the leader has
// committed, and answers with an AppendAck. Commits and acknowledges entries only as far as the
// message proves that the two logs agree.
void RaftCore::OnAppend(PeerId leader, const Append& append) {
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
}

// Updates the member's Progress. If a majority now has more entries, commits them and tells the
// others (TellCommit()). Otherwise sends the next entries to this member. If there are none, but
// the Progress did not allow a message before this answer, sends an Append without entries, because
// the member may have missed a commit index. REQUIRES: this leader has a Progress for `from`.
void RaftCore::OnAppendAck(PeerId from, const AppendAck& ack) {
  Progress* progress = ProgressOf(from);
  const bool was_held_back = !progress->MaySend();
  const bool was_paced = IsPaced(*progress, log_);
  progress->Acknowledge(ack.match);
  const bool has_committed = MaybeCommit();
  if (has_committed) TellCommit();
  if (was_held_back && IsPaced(*progress, log_)) {
    // A full window means that the member needs all the speed that it can get.
    if (auto append = NextAppend(*progress, log_, options_.flow.message_bytes_max)) {
      Send(from, *std::move(append));
    }
  } else if (!has_committed && (was_held_back || progress->next() <= log_.last_index() ||
                                (was_paced && !options_.commit_rides_along))) {
    SendAppend(from);
  }
}

// Follows the leader and starts a new election timeout. Answers with the round of the heartbeat and
// this member's commit index. A heartbeat proves nothing about the log, so it commits nothing.
void RaftCore::OnHeartbeat(PeerId leader, const Heartbeat& heartbeat) {
  ChangeRole(Follower{.leader = leader}, term_);
  ResetElectionTimer();
  Send(leader, HeartbeatResponse{.commit = log_.committed(), .round = heartbeat.round});
}

// Sends an Append to a member that lacks entries or does not know the commit index. Earlier
// messages to it may be lost, so this calls Progress::Nudge() first. REQUIRES: this leader has a
// Progress for `from`.
void RaftCore::OnHeartbeatResponse(PeerId from, const HeartbeatResponse& response) {
  Progress* progress = ProgressOf(from);
  progress->Nudge();
  if (progress->match() < log_.last_index() || response.commit < log_.committed()) {
    // The append in flight may be lost, so this one must not wait for its answer.
    if (auto append = NextAppend(*progress, log_, options_.flow.message_bytes_max)) {
      Send(from, *std::move(append));
    }
  }
}

// Commits the entries that a majority of the members has stored, if the last of them is of this
// term (5.4.2; Figure 8 shows why). Returns whether the commit index has changed. REQUIRES: this
// member is the leader.
bool RaftCore::MaybeCommit() {
  std::vector<Index> matches;
  for (const PeerId member : members_) matches.push_back(progress().at(member).match());
  std::sort(matches.begin(), matches.end(), std::greater<>());
  const Index index = matches[MajorityOf(members_) - 1];
  if (index <= log_.committed() || log_.TermAt(index) != term_) return false;
  CommitTo(index);
  return true;
}

}  // namespace tinykv::raft
