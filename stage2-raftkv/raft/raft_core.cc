#include "stage2-raftkv/raft/raft_core.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"

namespace tinykv::raft {

RaftCore::RaftCore(const RaftOptions& options, StoredState stored)
    : options_(options),
      random_(options.random_seed),
      log_({.last_included = stored.last_included,
            .entries = std::move(stored.entries),
            .committed = stored.hard_state.commit,
            .applied = stored.applied}),
      members_(std::move(stored.members)),
      term_(stored.hard_state.term),
      vote_(stored.hard_state.vote),
      stored_(stored.hard_state),
      ticks_since_leader_(stored.is_new ? options.election_ticks : 0) {
  TKV_CHECK(Validate(options).ok());
  ResetElectionTimer();
}

// ---- inputs ----

void RaftCore::Tick() {
  ++ticks_since_leader_;
  TickTimers();
  CheckQuorum();
  if (Leader* leader = std::get_if<Leader>(&role_)) {
    for (auto& [peer, progress] : leader->progress) {
      progress.TickSnapshot(options_.snapshot_ticks_max);
    }
  }
}

absl::Status RaftCore::Propose(EntryType type, std::vector<Payload> data) {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return FailedPrecondition("peer ", id(), " does not lead");
  size_t bytes = 0;
  for (const Payload& payload : data) bytes += payload.size();
  size_t& uncommitted = leader->extras.uncommitted_bytes;
  // If nothing is uncommitted, accept a proposal of any size, so that large entries are possible.
  if (uncommitted > 0 && uncommitted + bytes > options_.uncommitted_bytes_max) {
    return ResourceExhausted("server is busy: ", uncommitted,
                             " bytes of entries wait to be committed; the limit is ",
                             options_.uncommitted_bytes_max);
  }
  uncommitted += bytes;
  AppendAndSend(type, std::move(data));
  return absl::OkStatus();
}

void RaftCore::BroadcastHeartbeat() {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  leader->heartbeat_elapsed = 0;
  const uint64_t round = leader->extras.rounds.Begin(now_);
  UpdateLease();
  ForEachPeer([&](PeerId peer) { Send(peer, Heartbeat{.round = round}); });
}

void RaftCore::Send(PeerId to, MessageBody body) {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader != nullptr && std::holds_alternative<TimeoutNow>(body)) {
    leader->extras.has_called_election = true;
  }
  messages_.push_back({.from = id(), .to = to, .term = term_, .body = std::move(body)});
}

void RaftCore::Forward(PeerId to, Message message) {
  message.to = to;
  messages_.push_back(std::move(message));
}

// ---- outputs ----

bool RaftCore::HasReady() const {
  return !messages_.empty() || hard_state() != stored_ || pending_snapshot_.has_value() ||
         log_.stable() < log_.last_index() ||
         log_.applied() < std::min(log_.committed(), log_.stable()) || !ready_reads_.empty() ||
         !refused_reads_.empty();
}

Ready RaftCore::TakeReady() {
  TKV_CHECK(!ready_is_out_ && "the last Ready must be given to Advance() first");
  ready_is_out_ = true;
  Ready ready;
  ready.messages = std::exchange(messages_, {});
  ready.snapshot = std::exchange(pending_snapshot_, std::nullopt);
  ready.reads = std::exchange(ready_reads_, {});
  ready.refused_reads = std::exchange(refused_reads_, {});
  for (const auto& [peer, progress] : progress()) {
    ready.snapshot_wanted = ready.snapshot_wanted || progress.wants_snapshot();
  }
  FillReady(ready);
  ready.must_sync = !ready.entries.empty() || ready.snapshot.has_value() || term_ != stored_.term ||
                    vote_ != stored_.vote;
  return ready;
}

void RaftCore::Advance(const Ready& ready) {
  TKV_CHECK(ready_is_out_ && "there must be a Ready to advance over");
  ready_is_out_ = false;
  FinishReady(ready);
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  // The leader counts towards the majority only with the entries that are on its own disk.
  if (leader->progress.at(id()).Acknowledge(log_.stable()) && MaybeCommit()) BroadcastAppend();
}

// ---- state ----

Role RaftCore::role() const {
  if (std::holds_alternative<Follower>(role_)) return Role::kFollower;
  const auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate == nullptr) return Role::kLeader;
  return candidate->is_pre_candidate ? Role::kPreCandidate : Role::kCandidate;
}

PeerId RaftCore::leader() const {
  if (const auto* follower = std::get_if<Follower>(&role_)) return follower->leader;
  return role() == Role::kLeader ? id() : kNone;
}

const std::map<PeerId, Progress>& RaftCore::progress() const {
  static const std::map<PeerId, Progress> none;
  const auto* leader = std::get_if<Leader>(&role_);
  return leader == nullptr ? none : leader->progress;
}

// ---- helpers ----

// Changes the role, and enters `term`, which must not be older than the current term. If it is
// newer, clears the vote, because this member has not voted in the new term yet.
void RaftCore::ChangeRole(std::variant<Follower, Candidate, Leader> role, Term term) {
  TKV_CHECK(term >= term_ && "terms never decrease");
  if (term > term_) vote_ = kNone;
  term_ = term;
  if (Leader* leader = std::get_if<Leader>(&role_)) {
    leader->extras.reads.Refuse(refused_reads_);
    ResetElectionTimer();  // The timer did not run while this member was the leader.
  }
  role_ = std::move(role);
}

// Starts a new election timeout of random length.
void RaftCore::ResetElectionTimer() {
  election_elapsed_ = 0;
  election_timeout_ = static_cast<uint32_t>(
      random_.Between(options_.election_ticks, 2 * uint64_t{options_.election_ticks} - 1));
}

// Calls `function` for each member except this one, in the order of their ids.
void RaftCore::ForEachPeer(absl::FunctionRef<void(PeerId)> function) const {
  for (const PeerId peer : members_) {
    if (peer != id()) function(peer);
  }
}

// Returns the progress of another member. Returns null if this member is not the leader, or if
// `peer` is not a member.
Progress* RaftCore::ProgressOf(PeerId peer) {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || peer == id()) return nullptr;
  const auto found = leader->progress.find(peer);
  return found == leader->progress.end() ? nullptr : &found->second;
}

// Moves the commit index forward to `index`. Does nothing if this entry is already committed.
void RaftCore::CommitTo(Index index) {
  if (index <= log_.committed()) return;
  if (Leader* leader = std::get_if<Leader>(&role_)) {
    size_t& uncommitted = leader->extras.uncommitted_bytes;
    for (Index i = log_.committed() + 1; uncommitted > 0 && i <= index; ++i) {
      // Propose() has counted only the entries of this leader.
      if (log_.At(i).term != term_) continue;
      uncommitted -= std::min(uncommitted, log_.At(i).data.size());
    }
  }
  log_.CommitTo(index);
  ServeReads();
}

}  // namespace tinykv::raft
