// This file decides when a peer stays out of elections, beyond the rules of the Raft core.
//
// The core counts ticks: it grants no vote and starts no election until an election timeout has
// passed without a message from a leader. So a peer keeps it out of elections by giving it no
// ticks.
#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "stage2-raftkv/raftstore/extras/handover.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

// A leader that was stuck lets the other members send this many requests for votes. If they still
// have no leader then, they need it.
constexpr uint32_t kVoteRequestsToSitOut = 6;

// Returns for how long the core withholds its vote at least. Its first tick may come at once.
Duration WithholdingTime(const StoreOptions& options) {
  return options.tick_interval * (options.raft.election_ticks - 1);
}

// Returns the last entry of a candidate, or null if `message` asks for no vote.
const raft::EntryId* LastEntryOfCandidate(const raft::Message& message) {
  if (const auto* request = std::get_if<raft::RequestVote>(&message.body)) return &request->last;
  const auto* request = std::get_if<raft::PreVote>(&message.body);
  return request != nullptr ? &request->last : nullptr;
}

// Returns whether the other members have a majority that could go on without the leader.
bool OthersCanTakeOver(const raft::RaftCore& leader) {
  const auto is_up_to_date = [&](const auto& member) {
    const auto& [id, progress] = member;
    return id != leader.id() && leader.HearsFrom(id) &&
           AssumedLastIndex(progress) >= leader.log().committed();
  };
  const auto others = std::ranges::count_if(leader.progress(), is_up_to_date);
  return std::cmp_greater_equal(others, raft::MajorityOf(leader.members()));
}

// Returns whether the sender of `message` has taken part in an election after the bootstrap.
bool ShowsEarlierElection(const raft::Message& message) {
  if (message.term <= raft::kBootstrapEntry.term || IsAboutRejoin(message)) return false;
  // The term of this answer may be that of the request, or that of a candidate which never won.
  if (raft::Is<raft::PreVoteResponse>(message)) return false;
  const raft::EntryId* last = LastEntryOfCandidate(message);
  return last == nullptr || last->term > raft::kBootstrapEntry.term;
}

}  // namespace

// ---- leases ----

Duration Peer::Promise() const {
  const StoreOptions& options = services_.options;
  if (!options.raft.lease) return Duration(0);
  return std::min(WithholdingTime(options), options.promise_max.value_or(Duration::max()));
}

void Peer::WithholdVoteFor(Duration time) {
  const Duration first_tick = services_.clock.Now() + time - WithholdingTime(services_.options);
  no_ticks_before_ = std::max(no_ticks_before_, first_tick);
}

void Peer::NoteForElections(const Incoming& incoming) {
  if (requests_to_sit_out_ > 0 && LastEntryOfCandidate(incoming.message) != nullptr) {
    --requests_to_sit_out_;
  }
  if (!raft::IsFromLeader(incoming.message) || core().leader() != incoming.from.id()) return;
  requests_to_sit_out_ = 0;
  stuck_ticks_ = 0;
}

bool Peer::StaysOutOfElections() const {
  return !IsLeader() && (requests_to_sit_out_ > 0 || services_.clock.Now() < no_ticks_before_);
}

// ---- a leader that commits nothing ----

void Peer::StepDownIfStuck() {
  if (services_.options.stuck_ticks_max == 0) return;
  const raft::Term led_term = std::exchange(led_term_, IsLeader() ? core().term() : 0);
  if (!IsLeader()) {
    // The core has stepped down, because no majority has answered. The votes may still arrive, and
    // then this peer would be elected again and again. So the others time out first.
    if (led_term != 0 && led_term == core().term())
      WithholdVoteFor(3 * WithholdingTime(services_.options));
    return;
  }
  const raft::RaftLog& log = core().log();
  // The count goes on if this peer is elected again, because its long log makes that likely.
  if (std::exchange(stuck_at_, log.committed()) != log.committed()) stuck_ticks_ = 0;
  if (log.committed() == log.last_index() || !OthersCanTakeOver(core())) return;
  // With full disks, no successor could commit either, and only this leader can still serve reads.
  if (!services_.disk_space.MayReplicate(region_, self_.store_id()).ok()) return;
  if (++stuck_ticks_ < services_.options.stuck_ticks_max) return;
  log::Warning("gives up the leadership because it can commit nothing", {{"region", region_.id()}});
  Resign(FindSuccessor());
  stuck_ticks_ = 0;
  requests_to_sit_out_ = kVoteRequestsToSitOut;
}

// ---- a member that may have lost its disk ----

bool Peer::MayHaveLostDisk() const {
  return began_as_new_ && core().term() == raft::kBootstrapEntry.term;
}

// The next peer would have no data, and would vote in the place of one whose disk is lost.
bool Peer::MustOutlive(const Incoming& incoming) const {
  return MayHaveLostDisk() && !incoming.to.is_learner();
}

bool Peer::CheckFirstElection(const Incoming& incoming) {
  if (!MayHaveLostDisk()) return true;
  if (!rejoin_ && ShowsEarlierElection(incoming.message)) {
    log::Warning(
        "the cluster has begun without this member, which votes once it has the others' data",
        {{"remedy", incoming.known.region_epoch().conf_ver() > 1
                        ? "the members have changed, so if this lasts, replace this one; see "
                          "docs/operate/recovery.md"
                        : "let all other members run"}});
    BeginRejoin({});
  }
  // A refused pre-vote would raise the term, and so end the doubt without any proof.
  const auto* answer = std::get_if<raft::PreVoteResponse>(&incoming.message.body);
  return answer == nullptr || answer->is_granted;
}

}  // namespace tinykv::raftstore
