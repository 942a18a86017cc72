// This file has the part of StepWatch that knows the effects of messages and elections.
#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/promises.h"
#include "graders/raft/step_watch.h"

namespace tinykv::grading {
namespace step_watch {

size_t CountMembers(const raft::RaftCore& core, const raft::Membership& peers) {
  size_t count = 0;
  for (const raft::PeerId peer : peers) count += core.members().count(peer);
  return count;
}

bool IsMajority(const raft::RaftCore& core, const raft::Membership& peers) {
  return CountMembers(core, peers) >= raft::MajorityOf(core.members());
}

// Returns whether `sent` says what `due` says. If `may_say_more`, it may also be a later answer.
bool Says(const raft::Message& sent, const raft::Message& due, bool may_say_more) {
  if (sent.to != due.to || sent.body.index() != due.body.index()) return false;
  if (sent.from != due.from || sent.term != due.term) return false;
  if (const auto* ack = std::get_if<raft::AppendAck>(&due.body); ack != nullptr && may_say_more) {
    return std::get<raft::AppendAck>(sent.body).match >= ack->match;
  }
  if (const auto* refusal = std::get_if<raft::AppendRefusal>(&due.body)) {
    const raft::Index rejected = std::get<raft::AppendRefusal>(sent.body).rejected;
    return may_say_more || rejected == 0 || refusal->rejected == 0 || rejected == refusal->rejected;
  }
  if (const auto* response = std::get_if<raft::HeartbeatResponse>(&due.body)) {
    // CheckRound() looks at the round of a refusal.
    if (may_say_more || response->round == 0) return true;
  }
  return sent.body == due.body;
}

// Describes a message with the fields that raft::ToString() leaves out.
std::string DescribeAll(const raft::Message& message) {
  std::string text = Describe(message);
  if (const auto* request = std::get_if<raft::RequestVote>(&message.body)) {
    return Concat(text, " (by_leader is ", request->by_leader ? "true)" : "false)");
  }
  const auto* response = std::get_if<raft::HeartbeatResponse>(&message.body);
  return response == nullptr ? text : Concat(text, " (round ", response->round, ')');
}

bool IsRefusal(const raft::Message& response) {
  const auto* vote = std::get_if<raft::Vote>(&response.body);
  const auto* heartbeat = std::get_if<raft::HeartbeatResponse>(&response.body);
  return raft::Is<raft::AppendRefusal>(response) || (vote != nullptr && !vote->is_granted) ||
         (heartbeat != nullptr && heartbeat->round == 0);
}

}  // namespace step_watch

StepWatch::State StepWatch::StateOf(const raft::RaftCore& core) {
  const raft::RaftLog& log = core.log();
  return {core.hard_state(), core.role(), core.leader(), log.last(), log.stable(), log.applied()};
}

std::string StepWatch::Differences(const State& now, const State& want) {
  std::string text;
  const auto add = [&text](const char* name, const std::string& is, const std::string& must_be) {
    if (is == must_be) return;
    text += Concat(text.empty() ? "" : "; ", name, " is ", is, ", but must be ", must_be);
  };
  add("the term", Concat(now.hard.term), Concat(want.hard.term));
  add("the role", raft::ToString(now.role), raft::ToString(want.role));
  add("the vote", Concat(now.hard.vote), Concat(want.hard.vote));
  add("the leader", Concat(now.leader), Concat(want.leader));
  add("the last entry", raft::ToString(now.last), raft::ToString(want.last));
  add("the commit index", Concat(now.hard.commit), Concat(want.hard.commit));
  add("the stable index", Concat(now.stable), Concat(want.stable));
  add("the applied index", Concat(now.applied), Concat(want.applied));
  return text;
}

Promise StepWatch::PromiseOf(const State& now) const {
  const bool leads = want_.role == raft::Role::kLeader;
  if (now.hard.term != want_.hard.term || now.role != want_.role) return role_promise_;
  if (now.hard.vote != want_.hard.vote) {
    return want_.hard.vote == raft::kNone ? role_promise_ : promise::kOneVote;
  }
  if (now.leader != want_.leader) return role_promise_;
  if (now.last != want_.last) return leads ? promise::kPropose : promise::kEntries;
  if (now.hard.commit != want_.hard.commit) return promise::kFollowerCommit;
  return now.stable > want_.stable ? promise::kStable : promise::kAdvance;
}

bool StepWatch::ExpectTerm(const raft::RaftCore& core, const raft::Message& message) {
  const raft::Term term = want_.hard.term;
  // Given code handles these messages before the rules about terms (RaftCore::Step()).
  const auto* pre_vote = std::get_if<raft::PreVoteResponse>(&message.body);
  if (pre_vote != nullptr && pre_vote->is_granted) {
    const bool counts = want_.role == raft::Role::kPreCandidate && message.term == term + 1;
    if (counts) granted_.insert(message.from);
    return false;
  }
  if (raft::Is<raft::PreVote>(message)) return false;
  if (raft::Is<raft::TransferLeader>(message) && message.term == 0) return true;
  const auto* request = std::get_if<raft::RequestVote>(&message.body);
  const bool is_unwanted = request != nullptr && !request->by_leader && message.term > term;
  if (is_unwanted && core.options().check_quorum && core.HasLeader()) return false;

  if (message.term > term) {
    role_promise_ = promise::kNewerTerm;
    want_.hard = {.term = message.term, .commit = want_.hard.commit};
    want_.role = raft::Role::kFollower;
    want_.leader = raft::kNone;
  }
  if (message.term >= term) return true;
  role_promise_ = promise::kOlderTerm;
  const auto refuse = [&](raft::MessageBody body) {
    ExpectMessage(promise::kOlderTerm, core, message.from, std::move(body));
  };
  if (request != nullptr) {
    refuse(raft::Vote{});
  } else if (raft::Is<raft::Heartbeat>(message)) {
    refuse(raft::HeartbeatResponse{});
  } else if (const auto* append = std::get_if<raft::Append>(&message.body)) {
    refuse(raft::AppendRefusal{.rejected = append->previous.index});
  } else if (raft::Is<raft::Snapshot>(message)) {
    refuse(raft::AppendRefusal{});
  } else if (!raft::IsResponse(message)) {
    may_refuse_.insert(message.from);  // Any other request may be refused, but need not be.
  }
  return false;
}

StepWatch::Effects StepWatch::ExpectHandling(const raft::RaftCore& core,
                                             const raft::Message& message) {
  const raft::PeerId from = message.from;
  Effects effects{.at_leader = {.message = &message}};
  if (raft::Is<raft::TransferLeader>(message) || raft::Is<raft::TimeoutNow>(message)) {
    effects.is_open = effects.by_leader = has_features_;
  } else if (raft::IsFromLeader(message)) {
    if (message.term == core.term()) role_promise_ = promise::kFollows;
    want_.role = raft::Role::kFollower;
    want_.leader = from;
    RestartTimer();
  }
  if (raft::Is<raft::Append>(message)) ExpectAppend(core, message);
  if (const auto* heartbeat = std::get_if<raft::Heartbeat>(&message.body)) {
    ExpectMessage(promise::kHeartbeatAnswer, core, from,
                  raft::HeartbeatResponse{want_.hard.commit, heartbeat->round});
  }
  if (const auto* request = std::get_if<raft::RequestVote>(&message.body)) {
    const bool is_taken = want_.hard.vote != raft::kNone && want_.hard.vote != from;
    const bool is_behind =
        !core.log().IsUpToDate(request->last) && !raft::AskRemovedMember(core, message);
    ExpectMessage(is_behind ? promise::kUpToDate : promise::kOneVote, core, from,
                  raft::Vote{.is_granted = !is_taken && !is_behind});
    if (want_.hard.vote == core.id() && !is_behind && !core.members().contains(from)) {
      ticks_at_least_ = 0;
      yields_ = true;
    }
    if (is_taken || is_behind) return effects;
    want_.hard.vote = from;
    RestartTimer();
  }
  const auto* vote = std::get_if<raft::Vote>(&message.body);
  const bool is_answer = want_.role == raft::Role::kCandidate
                             ? vote != nullptr
                             : raft::Is<raft::PreVoteResponse>(message);
  if (!is_answer || want_.leader != raft::kNone) return effects;
  effects.counts_votes = vote != nullptr && vote->is_granted && core.members().contains(from);
  if (effects.counts_votes && !refused_.contains(from)) granted_first_.insert(from);
  (vote != nullptr && vote->is_granted ? granted_ : refused_).insert(from);
  return effects;
}

void StepWatch::ExpectAppend(const raft::RaftCore& core, const raft::Message& message) {
  const auto& append = std::get<raft::Append>(message.body);
  const auto lacks = [&core](const auto& entry) {
    return entry.index >= core.log().first_index() && core.log().TermAt(entry.index) != entry.term;
  };
  if (lacks(append.previous)) {
    return ExpectMessage(promise::kPrevious, core, message.from,
                         raft::AppendRefusal{.rejected = append.previous.index});
  }
  const raft::Index end = append.previous.index + append.entries.size();
  const auto first_new = std::find_if(append.entries.begin(), append.entries.end(), lacks);
  if (first_new != append.entries.end()) {
    want_.last = {end, append.entries.back().term};
    want_.stable = std::min(want_.stable, first_new->index - 1);
  }
  want_.hard.commit = std::max(want_.hard.commit, std::min(append.commit, end));
  ExpectMessage(promise::kAck, core, message.from, raft::AppendAck{.match = end});
}

void StepWatch::ExpectMessage(const Promise& promise, const raft::RaftCore& core, raft::PeerId to,
                              raft::MessageBody body) {
  due_.push_back({promise, {core.id(), to, want_.hard.term, std::move(body)}});
}

Result StepWatch::CheckElection(const raft::RaftCore& core, const Effects& effects) {
  const bool was_pre_candidate = want_.role == raft::Role::kPreCandidate;
  const bool campaigns = core.term() > want_.hard.term && core.role() != raft::Role::kFollower;
  const bool asks = core.role() == raft::Role::kPreCandidate && !was_pre_candidate;
  if (!campaigns && !asks) {
    return effects.must_elect ? Wrong(role_promise_, "it must start an election, but does not")
                              : Result();
  }
  const bool has_pre_votes = was_pre_candidate && step_watch::IsMajority(core, granted_);
  if (!effects.may_elect && !effects.is_open && !has_pre_votes) {
    return Wrong(role_promise_, "it starts an election, but must not do so now");
  }
  const bool must_ask = core.options().pre_vote && !effects.by_leader && core.members().size() > 1;
  if (campaigns && must_ask && !has_pre_votes)
    return Wrong(promise::kPreVote, "it leaves out the pre-vote");
  RestartTimer();
  role_promise_ = promise::kCampaign;
  granted_ = granted_first_ = {core.id()};
  refused_.clear();
  want_.role = campaigns ? raft::Role::kCandidate : raft::Role::kPreCandidate;
  want_.leader = raft::kNone;
  if (!campaigns) return std::nullopt;
  want_.hard.term = effects.is_open ? core.term() : want_.hard.term + 1;
  want_.hard.vote = core.id();
  for (const raft::PeerId peer : core.members()) {
    if (peer != core.id())
      ExpectMessage(promise::kCampaign, core, peer,
                    raft::RequestVote{want_.last, effects.by_leader});
  }
  return CheckVictory(core, true);
}

Result StepWatch::CheckVictory(const raft::RaftCore& core, bool counts_votes) {
  if (want_.role != raft::Role::kCandidate) return std::nullopt;
  const bool leads = core.role() == raft::Role::kLeader;
  const raft::Membership& votes = leads ? granted_ : granted_first_;
  if (leads != step_watch::IsMajority(core, votes) && (leads || counts_votes)) {
    return Wrong(promise::kVictory, "it has the votes of ", step_watch::CountMembers(core, votes),
                 " of ", core.members().size(), " members, and ",
                 leads ? "becomes" : "does not become", " the leader");
  }
  if (!leads) return std::nullopt;
  RestartTimer();
  want_.role = raft::Role::kLeader;
  want_.leader = core.id();
  want_.last = {want_.last.index + 1, want_.hard.term};
  const raft::Entry no_op{.term = want_.last.term, .index = want_.last.index};
  if (core.log().last() == want_.last && core.log().At(no_op.index) == no_op) return std::nullopt;
  return Wrong(promise::kNoOp, "a new leader must append one entry of type kNormal, without data");
}

Result StepWatch::CheckState(const raft::RaftCore& core, const Effects& effects) {
  const State now = StateOf(core);
  // LeaderWatch checks the commit index of a leader.
  if (want_.role == raft::Role::kLeader && now.role == raft::Role::kLeader) {
    want_.hard.commit = now.hard.commit;
  }
  if (Result finding = CheckElection(core, effects)) return finding;
  if (Result finding = CheckVictory(core, effects.counts_votes)) return finding;
  if (now.role == raft::Role::kFollower && want_.role != raft::Role::kFollower) {
    if (effects.is_open) want_.hard = {now.hard.term, now.hard.vote, want_.hard.commit};
    // A candidate that cannot win any more may give up.
    const size_t others = core.members().size() - step_watch::CountMembers(core, refused_);
    const bool has_lost = want_.leader == raft::kNone && others < raft::MajorityOf(core.members());
    if (effects.is_open || effects.may_step_down || has_lost) {
      want_.role = now.role;
      want_.leader = raft::kNone;
    }
  }
  if (now != want_) return Wrong(PromiseOf(now), Differences(now, want_));
  if (Result finding = leader_.OnInput(core, effects.at_leader)) return finding;
  return core.HasReady() ? std::nullopt : CheckMessages(core, {});
}

// Checks that `sent` confirms no round but that of a heartbeat of its own term.
Result StepWatch::CheckRound(const raft::Message& sent) const {
  const auto* response = std::get_if<raft::HeartbeatResponse>(&sent.body);
  if (response == nullptr || response->round == 0) return std::nullopt;
  for (const auto& [promise, due] : due_) {
    const auto* asked = std::get_if<raft::HeartbeatResponse>(&due.body);
    if (asked != nullptr && asked->round == response->round && step_watch::Says(sent, due, true)) {
      return std::nullopt;
    }
  }
  return Remark(promise::kRoundZero, "the refusal ", step_watch::DescribeAll(sent),
                " must have round 0: its receiver may ",
                "lead this term, and would take it for an answer to a new heartbeat");
}

Result StepWatch::CheckMessages(const raft::RaftCore& core,
                                const std::vector<const raft::Message*>& sent) {
  for (const Due& due : due_) {
    const auto says_it = [&](const auto* one) { return step_watch::Says(*one, due.message, true); };
    if (due.message.term < core.term() || std::any_of(sent.begin(), sent.end(), says_it)) continue;
    return Wrong(due.promise, "it must send ", step_watch::DescribeAll(due.message),
                 ", but does not");
  }
  for (const raft::Message* one : sent) {
    if (may_refuse_.contains(one->to) && step_watch::IsRefusal(*one)) continue;
    if (one->to == core.id()) {
      return Wrong(raft::IsFromLeader(*one) ? promise::kPropose : promise::kCampaign, "it sends ",
                   Describe(*one), " to itself");
    }
    if (!raft::IsResponse(*one) || raft::Is<raft::PreVoteResponse>(*one)) continue;
    const auto is_it = [one](const auto& due) {
      return step_watch::Says(*one, due.message, false);
    };
    if (std::any_of(due_.begin(), due_.end(), is_it)) {
      if (Result finding = CheckRound(*one)) return finding;
      continue;
    }
    const auto is_near = [one](const auto& due) { return due.message.to == one->to; };
    const auto near = std::find_if(due_.rbegin(), due_.rend(), is_near);
    const std::string sends = "it sends " + step_watch::DescribeAll(*one);
    if (near == due_.rend()) return Wrong(promise::kResponse, sends + ", which answers no request");
    return Wrong(near->promise,
                 sends + ", but must send " + step_watch::DescribeAll(near->message));
  }
  due_.clear();
  may_refuse_.clear();
  return leader_.OnMessages(core, sent);
}

void StepWatch::Check(const raft::RaftCore& core, const Effects& effects, Cause cause) {
  if (!finding_) Note(core, CheckState(core, effects), cause);
  role_promise_ = promise::kRoles;
}

void StepWatch::Note(const raft::RaftCore& core, Result finding, Cause cause) {
  if (finding_ || !finding) return;
  finding->sentence = Concat("at member ", core.id(), ", after ", cause(), ": ", finding->sentence);
  finding_ = std::move(finding);
}

}  // namespace tinykv::grading
