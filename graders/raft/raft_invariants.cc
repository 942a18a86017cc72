#include "graders/raft/raft_invariants.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/coding.h"
#include "common/base/strings.h"
#include "graders/raft/promises.h"

namespace tinykv::grading {
namespace {

using raft::EntryId;
using raft::Index;
using raft::PeerId;
using raft::Role;
using raft::Term;

template <typename... Parts>
RaftInvariants::Result Broken(const char* invariant, const Promise& promise,
                              const Parts&... parts) {
  return RaftViolation{invariant, Concat(parts...), promise};
}

const RaftMemberView& Find(const RaftGroupView& group, PeerId id) {
  const auto found = std::find_if(group.begin(), group.end(),
                                  [id](const RaftMemberView& view) { return view.id == id; });
  TKV_CHECK(found != group.end());
  return *found;
}

std::string DescribeEntry(const raft::Entry& entry) {
  return Concat(Quote(entry.data.view(), 16), " of term ", entry.term);
}

bool IsOnDisk(const RaftDisk& disk, const EntryId& id) {
  return id.index <= disk.last_included.index || disk.TermAt(id.index) == id.term;
}

}  // namespace

Finding FindingOf(const RaftViolation& violation) {
  return Wrong(violation.promise, violation.invariant, ": ", violation.sentence);
}

RaftInvariants::Result RaftInvariants::OnStart(const RaftGroupView& group, PeerId id) {
  const RaftMemberView& view = Find(group, id);
  const Term told = told_[id];
  if (view.member->core().term() < told) {
    return Broken("Monotony", promise::kPromisesAreStored, "member ", id, " is in term ",
                  view.member->core().term(), " after its restart, but has told others of term ",
                  told, " before: a term that others know must be on disk");
  }
  absl::erase_if(reads_, [id](const auto& read) { return read.second.asked == id; });
  if (seen_[id].was_alone) ForgetUnwritten(view);
  // Compare the later states with this one, not with those of the previous process, which may have
  // known a higher commit index.
  seen_[id] = {.term = view.member->core().term()};
  return OnEvent(group, id);
}

void RaftInvariants::ForgetUnwritten(const RaftMemberView& view) {
  // The only member of a group needs no other vote. It may become the leader, crash before anything
  // is on disk, and become the leader of the same term again. No other member has seen the lost
  // entries, so the new ones may differ from them.
  absl::erase_if(known_, [&](const auto& known) {
    return known.second.at == view.id && view.disk->TermAt(known.first.first) != known.first.second;
  });
}

RaftInvariants::Result RaftInvariants::OnEvent(const RaftGroupView& group, PeerId id) {
  const RaftMemberView& view = Find(group, id);
  Seen& seen = seen_[id];
  const raft::RaftCore& core = view.member->core();
  if (auto broken = CheckMonotony(view, seen)) return broken;
  if (core.term() == seen.term && seen.vote != raft::kNone && core.vote() != seen.vote) {
    return Broken("OneVoteATerm", promise::kOneVoteATerm, "member ", id, " has voted for member ",
                  seen.vote, " in term ", seen.term, ", and changes its vote to ",
                  core.vote() == raft::kNone ? "none" : Concat("member ", core.vote()));
  }
  if (auto broken = CheckLeader(view, seen)) return broken;
  if (auto broken = CheckLog(view, seen)) return broken;
  if (core.log().committed() != seen.committed) {
    if (auto broken = CheckCommit(group, view, seen)) return broken;
  }
  if (auto broken = CheckApplied(view)) return broken;
  Remember(view, seen);
  return std::nullopt;
}

RaftInvariants::Result RaftInvariants::CheckMonotony(const RaftMemberView& view,
                                                     const Seen& seen) const {
  const raft::RaftCore& core = view.member->core();
  const auto back = [&](const char* what, uint64_t before, uint64_t now) {
    return Broken("Monotony", promise::kMonotony, "the ", what, " of member ", view.id,
                  " goes back from ", before, " to ", now);
  };
  if (core.term() < seen.term) return back("term", seen.term, core.term());
  if (core.log().committed() < seen.committed) {
    return back("commit index", seen.committed, core.log().committed());
  }
  if (view.member->applied().index < seen.applied) {
    return back("applied index", seen.applied, view.member->applied().index);
  }
  return std::nullopt;
}

RaftInvariants::Result RaftInvariants::CheckVote(PeerId voter, Term term, PeerId candidate) {
  const auto [vote, is_new] = votes_.try_emplace({voter, term}, candidate);
  if (is_new || vote->second == candidate) return std::nullopt;
  return Broken("OneVoteATerm", promise::kOneVoteATerm, "member ", voter, " votes for member ",
                candidate, " in term ", term, ", but has already voted for member ", vote->second,
                " in that term");
}

RaftInvariants::Result RaftInvariants::CheckLeader(const RaftMemberView& view, const Seen& seen) {
  const raft::RaftCore& core = view.member->core();
  if (core.role() != Role::kLeader) return std::nullopt;
  // The only member of a group becomes the leader before its vote is on disk. If it crashes then,
  // the term may get another leader: the other members have not noticed anything.
  const bool is_durable = view.disk->hard_state.term >= core.term();
  const PeerId leader =
      is_durable ? leaders_.try_emplace(core.term(), view.id).first->second : view.id;
  if (leader != view.id) {
    return Broken("ElectionSafety", promise::kElectionSafety, "members ", leader, " and ", view.id,
                  " have both become leader of term ", core.term());
  }
  if (seen.role == Role::kLeader && seen.term == core.term()) {
    const Index last = seen.last_included.index + seen.terms.size();
    if (core.log().last_index() >= last) return std::nullopt;
    return Broken("LeaderAppendOnly", promise::kLeaderAppendOnly, "member ", view.id,
                  " leads term ", core.term(), " and has removed entry ", last, " of its own log");
  }
  // A new leader must have all entries that were committed in earlier terms. If it has the last of
  // them, it also has the others (LogMatching).
  for (auto chosen = chosen_.rbegin(); chosen != chosen_.rend(); ++chosen) {
    const auto& [index, what] = *chosen;
    if (what.in_term >= core.term()) continue;
    if (index <= core.log().last_included().index) break;
    if (core.log().TermAt(index) == what.entry.term) break;
    return Broken("LeaderCompleteness", promise::kLeaderCompleteness, "member ", view.id,
                  " becomes leader of term ", core.term(), " without entry ", index, ", ",
                  DescribeEntry(what.entry), ", which member ", what.by, " committed in term ",
                  what.in_term);
  }
  return std::nullopt;
}

RaftInvariants::Result RaftInvariants::CheckLog(const RaftMemberView& view, const Seen& seen) {
  const raft::RaftLog& log = view.member->core().log();
  const auto term_before = [&seen](Index index) -> std::optional<Term> {
    if (index == seen.last_included.index) return seen.last_included.term;
    const Index last = seen.last_included.index + seen.terms.size();
    if (index < seen.last_included.index || index > last) return std::nullopt;
    return seen.terms[index - seen.last_included.index - 1];
  };
  bool has_changed = false;
  for (Index index = log.first_index(); index <= log.last_index(); ++index) {
    const Term term = log.At(index).term;
    const bool is_same = term_before(index) == term;
    if (is_same && !has_changed) continue;
    // Also check the entry after a changed one, because its predecessor is new.
    has_changed = !is_same;
    if (!is_same && seen.role == Role::kLeader && seen.term == view.member->core().term() &&
        term_before(index).has_value()) {
      return Broken("LeaderAppendOnly", promise::kLeaderAppendOnly, "member ", view.id,
                    " leads term ", seen.term, " and has replaced entry ", index,
                    " of its own log");
    }
    if (auto broken = CheckEntry(view, index)) return broken;
  }
  return std::nullopt;
}

RaftInvariants::Result RaftInvariants::CheckEntry(const RaftMemberView& view, Index index) {
  const raft::RaftLog& log = view.member->core().log();
  const raft::Entry& entry = log.At(index);
  if (entry.index != index) {
    return Broken("LogMatching", promise::kLogMatching, "member ", view.id,
                  " has an entry with index ", entry.index, " at index ", index);
  }
  const std::optional<Term> previous = log.TermAt(index - 1);
  const auto [at, is_new] =
      known_.try_emplace({index, entry.term}, Known{entry.data, previous, view.id});
  const Known& known = at->second;
  if (!(known.data == entry.data)) {
    return Broken("LogMatching", promise::kLogMatching, "member ", view.id, " has ",
                  DescribeEntry(entry), " at index ", index, ", but member ", known.at, " had ",
                  Quote(known.data.view(), 16), " there in the same term");
  }
  if (known.previous_term && previous && *known.previous_term != *previous) {
    return Broken("LogMatching", promise::kLogMatching, "members ", known.at, " and ", view.id,
                  " have the same entry ", index, " of term ", entry.term,
                  ", but the entries before it have terms ", *known.previous_term, " and ",
                  *previous);
  }
  const auto chosen = chosen_.find(index);
  if (index <= view.member->core().log().committed() && chosen != chosen_.end() &&
      chosen->second.entry.term != entry.term) {
    return Broken("StateMachineSafety", promise::kStateMachineSafety, "member ", view.id, " has ",
                  DescribeEntry(entry), " committed at index ", index, ", where member ",
                  chosen->second.by, " has committed ", DescribeEntry(chosen->second.entry));
  }
  return std::nullopt;
}

RaftInvariants::Result RaftInvariants::CheckCommit(const RaftGroupView& group,
                                                   const RaftMemberView& view, const Seen& seen) {
  const raft::RaftCore& core = view.member->core();
  const Index first = std::max(seen.committed + 1, core.log().first_index());
  for (Index index = first; index <= core.log().committed(); ++index) {
    const raft::Entry& entry = core.log().At(index);
    const auto [at, is_new] = chosen_.try_emplace(index, Chosen{entry, core.term(), view.id});
    const Chosen& chosen = at->second;
    if (chosen.entry.term != entry.term || !(chosen.entry.data == entry.data)) {
      return Broken("StateMachineSafety", promise::kStateMachineSafety, "member ", view.id,
                    " commits ", DescribeEntry(entry), " at index ", index, ", where member ",
                    chosen.by, " has committed ", DescribeEntry(chosen.entry));
    }
  }
  return CheckStored(group, view);
}

RaftInvariants::Result RaftInvariants::CheckStored(const RaftGroupView& group,
                                                   const RaftMemberView& view) const {
  const raft::RaftCore& core = view.member->core();
  if (core.role() != Role::kLeader || core.log().committed() < core.log().first_index()) {
    return std::nullopt;
  }
  const raft::Entry& last = core.log().At(core.log().committed());
  size_t count = 0;
  for (const RaftMemberView& other : group) {
    const bool counts =
        core.members().contains(other.id) && IsOnDisk(*other.disk, {last.index, last.term});
    count += counts ? 1 : 0;
  }
  if (count < raft::MajorityOf(core.members())) {
    return Broken("CommittedIsStored", promise::kCommittedIsStored, "member ", view.id,
                  ", the leader of term ", core.term(), ", commits entry ", last.index, ", ",
                  DescribeEntry(last), ", which is on ", Counted(count, "disk"), " of ",
                  core.members().size());
  }
  for (const RaftMemberView& other : group) {
    if (other.member == nullptr || other.member->core().role() != Role::kLeader) continue;
    const raft::RaftLog& log = other.member->core().log();
    if (other.member->core().term() <= core.term() || last.index <= log.last_included().index)
      continue;
    if (log.TermAt(last.index) == last.term) continue;
    return Broken("LeaderCompleteness", promise::kLeaderCompleteness, "member ", view.id,
                  " commits entry ", last.index, ", ", DescribeEntry(last), ", in term ",
                  core.term(), ", but member ", other.id, ", which leads term ",
                  other.member->core().term(), ", does not have it");
  }
  return std::nullopt;
}

RaftInvariants::Result RaftInvariants::CheckApplied(const RaftMemberView& view) {
  const AppliedState& applied = view.member->applied();
  const auto [at, is_new] = chains_.try_emplace(applied.index, applied.chain, view.id);
  if (at->second.first != applied.chain) {
    return Broken("StateMachineSafety", promise::kStateMachineSafety,
                  "the state machines of members ", at->second.second, " and ", view.id,
                  " differ after entry ", applied.index);
  }
  if (applied.index > view.disk->last_index()) {
    return Broken("AppliedIsStored", promise::kAppliedIsStored, "member ", view.id,
                  " has applied entry ", applied.index, ", but the log on its disk ends with ",
                  view.disk->last_index());
  }
  return std::nullopt;
}

void RaftInvariants::Remember(const RaftMemberView& view, Seen& seen) {
  const raft::RaftCore& core = view.member->core();
  seen.term = core.term();
  seen.role = core.role();
  seen.vote = core.vote();
  seen.was_alone = core.members().size() == 1;
  seen.committed = core.log().committed();
  seen.applied = view.member->applied().index;
  seen.last_included = core.log().last_included();
  seen.terms.clear();
  for (Index index = core.log().first_index(); index <= core.log().last_index(); ++index) {
    seen.terms.push_back(core.log().At(index).term);
  }
}

RaftInvariants::Result RaftInvariants::OnSend(const raft::Message& message, const RaftDisk& disk) {
  const bool is_pre_vote =
      raft::Is<raft::PreVote>(message) || raft::Is<raft::PreVoteResponse>(message);
  if (is_pre_vote || raft::MaySendBeforeSync(message)) return std::nullopt;
  Term& told = told_[message.from];
  told = std::max(told, message.term);
  if (disk.hard_state.term < message.term) {
    return Broken("PromisesAreStored", promise::kPromisesAreStored, "member ", message.from,
                  " sends ", raft::NameOf(message), " in term ", message.term,
                  ", but the term on its disk is ", disk.hard_state.term);
  }
  // A Ready may acknowledge entries in a message of an older term, and replace the same entries in
  // a newer term. That is safe, because the leader of the newer term has all entries that these
  // acknowledgements can commit.
  if (disk.hard_state.term > message.term) return std::nullopt;
  const auto* ack = std::get_if<raft::AppendAck>(&message.body);
  if (ack != nullptr && ack->match > disk.last_index()) {
    return Broken("PromisesAreStored", promise::kPromisesAreStored, "member ", message.from,
                  " tells member ", message.to, " that it has all entries up to ", ack->match,
                  ", but the log on its disk ends with ", disk.last_index());
  }
  const auto* vote = std::get_if<raft::Vote>(&message.body);
  const bool grants = vote != nullptr && vote->is_granted;
  if (!grants && !raft::Is<raft::RequestVote>(message)) return std::nullopt;
  const PeerId candidate = grants ? message.to : message.from;
  if (disk.hard_state.vote != candidate) {
    return Broken("PromisesAreStored", promise::kPromisesAreStored, "member ", message.from,
                  " gives its vote of term ", message.term, " to member ", candidate,
                  ", but the vote on its disk is for ",
                  disk.hard_state.vote == raft::kNone ? "no member"
                                                      : Concat("member ", disk.hard_state.vote));
  }
  return CheckVote(message.from, message.term, candidate);
}

RaftInvariants::Result RaftInvariants::OnReady(PeerId id, const raft::Ready& ready,
                                               const RaftDisk& disk) {
  if (disk.NeedsSync(ready) && !ready.must_sync) {
    return Broken("PromisesAreStored", promise::kPromisesAreStored, "member ", id,
                  " has a Ready without must_sync, but with ",
                  ready.snapshot          ? "a snapshot"
                  : ready.entries.empty() ? "a new term or vote"
                                          : "entries",
                  ": after a power loss it would not be on disk");
  }
  if (ready.committed.empty() || ready.committed.back().index <= disk.last_index()) {
    return std::nullopt;
  }
  return Broken("AppliedIsStored", promise::kAppliedIsStored, "member ", id, " hands out entry ",
                ready.committed.back().index, ", but the log on its disk ends with ",
                disk.last_index());
}

RaftInvariants::Result RaftInvariants::NoEnd(PeerId id, int readys) {
  return Broken("ReadysEnd", promise::kReadysEnd, "after one input, member ", id,
                " still has a Ready after ", readys,
                " others: perhaps the core repeats work that Advance() has confirmed");
}

RaftInvariants::Result RaftInvariants::OnProposal(const raft::RaftCore& core, size_t uncommitted,
                                                  size_t bytes, bool is_accepted) {
  const size_t bytes_max = core.options().uncommitted_bytes_max;
  const bool fits = uncommitted == 0 || uncommitted + bytes <= bytes_max;
  if (is_accepted == fits) return std::nullopt;
  return Broken("ProposalsAreLimited", promise::kProposalsAreLimited, "member ", core.id(),
                is_accepted ? " accepts" : " refuses", " a proposal of ", bytes, " bytes while ",
                uncommitted, " bytes are uncommitted; uncommitted_bytes_max is ", bytes_max);
}

void RaftInvariants::OnReadAsked(PeerId id, uint64_t request) {
  reads_[request] = {.asked = id, .committed = committed()};
}

RaftInvariants::Result RaftInvariants::OnReadAnswered(PeerId id, const raft::ReadState& read) {
  const auto asked = reads_.find(read.request);
  if (asked == reads_.end()) {
    return Broken("ReadsAreCurrent", promise::kReadsAreCurrent, "member ", id, " answers read ",
                  read.request, ", which was not requested or is already answered");
  }
  const Index committed = asked->second.committed;
  reads_.erase(asked);
  if (read.index >= committed) return std::nullopt;
  return Broken("ReadsAreCurrent", promise::kReadsAreCurrent, "member ", id,
                " serves a read at entry ", read.index, ", although entry ", committed,
                " was committed before the read was requested");
}

RaftInvariants::Result RaftInvariants::OnReadRefused(PeerId id, uint64_t request) {
  if (reads_.erase(request) == 1) return std::nullopt;
  return Broken("ReadsEnd", promise::kReadsEnd, "member ", id, " refuses read ", request,
                ", which has ended before");
}

RaftInvariants::Result RaftInvariants::CheckReadsEnd() const {
  if (reads_.empty()) return std::nullopt;
  const auto& [request, read] = *reads_.begin();
  return Broken("ReadsEnd", promise::kReadsEnd, "member ", read.asked, " has accepted read ",
                request, ", and has neither served nor refused it");
}

void RaftInvariants::EncodeTo(std::string& out) const {
  for (const auto& [term, leader] : leaders_) {
    PutVarint64(&out, term);
    PutVarint64(&out, leader);
  }
  out += '/';
  for (const auto& [voter, candidate] : votes_) {
    PutVarint64(&out, voter.first);
    PutVarint64(&out, voter.second);
    PutVarint64(&out, candidate);
  }
  out += '/';
  for (const auto& [index, chosen] : chosen_) {
    PutVarint64(&out, chosen.entry.term);
    PutVarint64(&out, chosen.in_term);
  }
}

}  // namespace tinykv::grading
