// This file implements what goes beyond Figure 2 of the Raft paper, except for snapshots.
#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "stage2-raftkv/raft/extras/conflict_hint.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {
namespace {

// Returns whether a membership change is among the entries after log.applied(), up to entry `last`.
bool HasChange(const RaftLog& log, Index last) {
  for (Index index = log.applied() + 1; index <= last; ++index) {
    if (log.At(index).type == EntryType::kConfChange) return true;
  }
  return false;
}

// Returns whether `message` comes from a candidate that would get the vote of `core`, if `core` had
// not voted for itself, and that `core` does not know as a member yet.
//
// Two candidates usually hear each other's requests. Then the later one follows, and the one that
// can win soon gets its turn. But `core` never asks this candidate. If its clock is a little
// faster, it is the first to enter every term, and neither wins. So it must let the other go first.
bool IsUnknownRival(const RaftCore& core, const Message& message) {
  const auto* request = std::get_if<RequestVote>(&message.body);
  return request != nullptr && core.hard_state().vote == core.id() &&
         !core.members().contains(message.from) && core.log().IsUpToDate(request->last);
}

// Returns the length of the lease that an answer to a heartbeat gives. See Message::promise.
Duration LeaseOf(const RaftOptions& options, std::optional<Duration> promise = {}) {
  if (!options.lease) return Duration::zero();
  return promise ? LeaseDuration(*options.lease, *promise)
                 : LeaseDuration(*options.lease, options.election_ticks);
}

}  // namespace

// ---- Refusals of appends (end of 5.3; conflict_hint.h) ----

// Refuses an Append, and tells the leader after which entry it should try again.
void RaftCore::RefuseAppend(PeerId leader, const Append& append) {
  const auto [index, term] = append.previous;
  const Index before = index == 0 ? 0 : index - 1;
  EntryId hint{std::min(before, log_.last_index()), 0};
  if (options_.fast_back_off) hint = LastAtMost(log_, before, term);
  Send(leader, AppendRefusal{.rejected = index, .hint = hint});
}

// Tries again with an earlier entry.
void RaftCore::OnAppendRefusal(PeerId from, const AppendRefusal& refusal) {
  Progress* progress = ProgressOf(from);
  if (progress == nullptr) return;
  Index hint = refusal.hint.index;
  if (refusal.hint.term > 0) hint = LastAtMost(log_, hint, refusal.hint.term).index;
  if (progress->BackOff(refusal.rejected, hint)) SendAppend(from);
}

// ---- Pre-vote (thesis 9.6) ----
//
// A member first asks the others whether they would vote for it, and only campaigns if a majority
// would. This changes no term. Members that hear from a leader say no.

void RaftCore::StartElection(bool by_leader) {
  if (role() == Role::kLeader || !IsMember(id())) return;
  // A committed change of membership must be applied first. Otherwise this member would count the
  // votes of the wrong members.
  if (elections_are_held_ || HasChange(log_, log_.committed())) return;
  // While a leader may have a lease, this member must not vote, not even for itself.
  const bool hears_leader = ticks_since_leader_ < options_.election_ticks;
  if (options_.lease && hears_leader && !by_leader) return;
  election_by_leader_ = by_leader;
  if (options_.pre_vote && !by_leader) {
    StartPreVote();
  } else {
    Campaign();
  }
}

// Becomes a pre-candidate and sends a PreVote to each other member.
void RaftCore::StartPreVote() {
  ChangeRole(Candidate{.is_pre_candidate = true}, term_);
  ResetElectionTimer();
  if (CountVote(id(), true)) return Campaign();  // This member is alone.
  ForEachPeer([&](PeerId peer) {
    messages_.push_back({id(), peer, term_ + 1, PreVote{.last = log_.last()}});
  });
}

// Answers whether this member would vote for the sender in `message.term`.
void RaftCore::OnPreVote(const Message& message) {
  const bool hears_leader =
      role() == Role::kLeader || ((leader() != kNone || options_.check_quorum) &&
                                  ticks_since_leader_ < options_.election_ticks);
  const bool is_granted = !hears_leader && message.term > term_ &&
                          log_.IsUpToDate(std::get<PreVote>(message.body).last);
  // A refusal has this member's own term. A sender in an older term learns the newer one from it.
  const Term term = is_granted ? message.term : term_;
  messages_.push_back({id(), message.from, term, PreVoteResponse{.is_granted = is_granted}});
}

// Campaigns once a majority would vote for this pre-candidate.
void RaftCore::OnPreVoteResponse(const Message& message) {
  if (role() != Role::kPreCandidate) return;
  const bool is_granted = std::get<PreVoteResponse>(message.body).is_granted;
  if (is_granted && message.term != term_ + 1) return;  // This answers an earlier attempt.
  if (CountVote(message.from, is_granted)) Campaign();
}

// ---- Check-quorum (thesis 6.2, 4.2.3) ----
//
// A leader without contact to a majority steps down, so that its clients look for another leader. A
// member that hears from its leader does not vote for another one. A restarted member may have
// heard from a leader just before the restart, so at first it does not vote either.

// Remembers that the sender of `message` is alive. REQUIRES: AdmitTerm(message) has returned true.
void RaftCore::NoteContact(const Message& message) {
  if (IsFromLeader(message)) ticks_since_leader_ = 0;
  if (IsUnknownRival(*this, message)) {
    election_elapsed_ = 0;
    election_timeout_ = 3 * options_.election_ticks - 1;  // Even a slower clock is then first.
  }
  if (!IsResponse(message) || ProgressOf(message.from) == nullptr) return;
  LeaderExtras& extras = std::get<Leader>(role_).extras;
  extras.heard.insert(message.from);
  if (const auto* response = std::get_if<HeartbeatResponse>(&message.body)) {
    extras.rounds.Acknowledge(message.from, response->round, LeaseOf(options_, message.promise));
    UpdateLease();
    ServeReads();
  }
}

// Counts one tick of a leader. Every options.election_ticks, a leader steps down if no majority has
// answered since the last check.
void RaftCore::CheckQuorum() {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || !options_.check_quorum) return;
  LeaderExtras& extras = leader->extras;
  if (++extras.quorum_elapsed < options_.election_ticks) return;
  size_t count = 1;  // the leader itself
  ForEachPeer([&](PeerId peer) { count += extras.heard.contains(peer) ? 1 : 0; });
  extras.quorum_elapsed = 0;
  extras.heard_before = std::exchange(extras.heard, {});
  if (count < MajorityOf(members_)) ChangeRole(Follower{}, term_);
}

// Returns whether `message` requests a vote that would depose a leader which this member still
// hears from. Such a request must not even change the term.
bool RaftCore::ProtectsLeaderFrom(const Message& message) const {
  const auto* request = std::get_if<RequestVote>(&message.body);
  if (!options_.check_quorum || request == nullptr) return false;
  if (request->by_leader || message.term <= term_) return false;
  return role() == Role::kLeader || ticks_since_leader_ < options_.election_ticks;
}

// ---- Reads (thesis 6.4; read_index.h, heartbeat_rounds.h) ----

absl::Status RaftCore::ReadIndex(uint64_t request) {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return FailedPrecondition("peer ", id(), " does not lead");
  ReadIndexQueue& reads = leader->extras.reads;
  if (reads.size() >= options_.waiting_reads_max) {
    return ResourceExhausted("server is busy: ", reads.size(), " reads wait already");
  }
  reads.Add(request);
  ServeReads();
  return absl::OkStatus();
}

// Hands out the reads that may be served now, and begins a round of heartbeats if the other reads
// need one.
void RaftCore::ServeReads() {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->extras.reads.size() == 0 || !has_committed_in_term()) return;
  ReadIndexQueue& reads = leader->extras.reads;
  const HeartbeatRounds& rounds = leader->extras.rounds;
  const uint64_t next_round = rounds.last() + 1;
  reads.Admit(log_.committed(), next_round);
  const std::optional<Duration> lease_end = LeaseEnd();
  const bool has_lease = lease_end && now_ < *lease_end && options_.lease->trusts_clocks;
  if (has_lease) reads.Confirm(next_round, ready_reads_);
  reads.Confirm(rounds.Confirmed(members_, id()), ready_reads_);
  // While a round is under way, new reads wait for its end. Then they share the next round.
  const bool is_under_way = rounds.Confirmed(members_, id()) < rounds.last();
  if (reads.needed_round() == next_round && (!is_under_way || IsAlone())) BroadcastHeartbeat();
  reads.Confirm(rounds.Confirmed(members_, id()), ready_reads_);
}

// ---- Changes of the membership (thesis 4) ----

bool RaftCore::HearsFrom(PeerId member) const {
  const Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return false;
  const LeaderExtras& extras = leader->extras;
  return extras.heard.contains(member) || extras.heard_before.contains(member);
}

// ---- Leader lease (thesis 6.4.1; options.h explains its duration) ----

// Finds the end of the lease. It changes only with the rounds of heartbeats and with the
// members, but the owner asks for the lease much more often. REQUIRES: this member is the leader.
void RaftCore::UpdateLease() {
  LeaderExtras& extras = std::get<Leader>(role_).extras;
  extras.lease_end = extras.rounds.LeaseEnd(members_, id(), LeaseOf(options_));
}

std::optional<Duration> RaftCore::LeaseEnd() const {
  const Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || !options_.lease) return std::nullopt;
  // The member that this leader has told to campaign may win at any time, because the others vote
  // for it although they still hear from this leader (thesis 6.4.1).
  if (leader->extras.has_called_election) return std::nullopt;
  return leader->extras.lease_end;
}

// ---- Members that are far behind or have lost their disk (RaftNode::Check(), rejoin.h) ----

bool RaftCore::HasLeader() const {
  if (role() == Role::kLeader) return options_.check_quorum;
  return ticks_since_leader_ < options_.election_ticks;
}

void RaftCore::EnterTerm(Term term) {
  TKV_CHECK(term > term_);
  ChangeRole(Follower{}, term);
  vote_ = id();
}

}  // namespace tinykv::raft
