#include "graders/raft/other_members.h"

#include <algorithm>

#include "graders/raft/drawn_steps.h"
#include "graders/raft/raft_member.h"

namespace tinykv::grading {
namespace other_members {

// Draws an older term, the present one, or a newer one. Only the present one may be 0.
raft::Term DrawTerm(Random& random, raft::Term present) {
  const uint64_t distance = DrawDistance(random);
  if (random.OneIn(3)) return present + distance;
  return random.OneIn(3) && present > distance ? present - distance : present;
}

}  // namespace other_members

raft::EntryId OtherMembers::Rival::IdAt(size_t count) const {
  return count == 0 ? base : raft::EntryId{base.index + count, entries[count - 1].term};
}

void OtherMembers::Rival::Extend(Random& random, raft::Term of_entries) {
  for (uint64_t i = Draw(random, {.low = 1, .high = 300, .usual = 4, .rare = 24}); i > 0; --i) {
    entries.push_back(DrawEntry(random, {base.index + entries.size() + 1, of_entries}));
  }
}

raft::PeerId OtherMembers::DrawPeer(Random& random, const raft::RaftCore& core) const {
  raft::PeerId peer = raft::kNone;
  for (int i = 0; i < 3 && !core.members().contains(peer); ++i) {
    peer = ids_[random.Uniform(ids_.size())];
  }
  return peer;
}

raft::Message OtherMembers::DrawRequestVote(Random& random, const raft::RaftCore& core) const {
  raft::Message message{DrawPeer(random, core), core.id(),
                        other_members::DrawTerm(random, core.term())};
  if (core.vote() != raft::kNone && core.vote() != core.id() && random.OneIn(2)) {
    message = {core.vote(), core.id(), core.term()};  // The candidate asks again.
  }
  const raft::EntryId last = DrawOtherLast(random, core.log().last());
  // A candidate has no entries of the term in which it wants to lead.
  message.term = std::max(message.term, last.term + 1);
  message.body = raft::RequestVote{.last = last, .by_leader = random.OneIn(3)};
  if (core.options().pre_vote && random.OneIn(4)) message.body = raft::PreVote{.last = last};
  return message;
}

raft::Message OtherMembers::DrawOddMessage(Random& random, const raft::RaftCore& core) const {
  const std::vector<raft::MessageBody> bodies = {
      raft::TimeoutNow{},    raft::TransferLeader{}, raft::Vote{},      raft::PreVoteResponse{},
      raft::AppendRefusal{}, raft::UnknownMessage{}, raft::AppendAck{}, raft::HeartbeatResponse{}};
  raft::Message message{DrawPeer(random, core), core.id(),
                        other_members::DrawTerm(random, core.term()),
                        bodies[random.Uniform(bodies.size())]};
  // Answers must fit the member's requests, and only one peer may act as the leader of a term.
  const bool may_contradict = raft::IsResponse(message) ? core.role() != raft::Role::kFollower
                                                        : raft::Is<raft::TimeoutNow>(message) &&
                                                              core.role() == raft::Role::kLeader;
  if (message.term == core.term() && may_contradict) {
    message.term = core.term() > 1 && random.OneIn(2) ? core.term() - 1 : core.term() + 1;
  }
  message.term = std::max<raft::Term>(message.term, 1);
  return message;
}

raft::Message OtherMembers::FromRival(Random& random, const raft::RaftCore& core) {
  const bool stays = rival_.term == core.term() ? !random.OneIn(6) : random.OneIn(6);
  if (rival_.id != raft::kNone && stays) return {rival_.id, core.id(), rival_.term};
  const raft::RaftLog& log = core.log();
  const bool is_vacant =
      core.leader() == raft::kNone && rival_.term < core.term() && log.last().term < core.term();
  const raft::Term term = core.term() + (is_vacant && random.OneIn(2) ? 0 : DrawDistance(random));
  rival_ = {.id = DrawPeer(random, core), .term = term, .base = log.last_included()};
  // A leader has all committed entries. It may have entries of a term that the member has missed.
  const raft::Index shared = random.Between(log.committed(), log.last_index());
  for (raft::Index index = log.first_index(); index <= shared; ++index) {
    rival_.entries.push_back(log.At(index));
  }
  if (term > core.term() + 1 && random.OneIn(2)) rival_.Extend(random, term - 1);
  rival_.Extend(random, term);
  return {rival_.id, core.id(), term};
}

raft::Message OtherMembers::DrawAppendOrSnapshot(Random& random, const raft::RaftCore& core) {
  raft::Message message = FromRival(random, core);
  if (random.OneIn(3)) rival_.Extend(random, rival_.term);
  const size_t size = rival_.entries.size();
  if (random.OneIn(12)) {
    const raft::EntryId last = rival_.IdAt(random.Between(1, size));
    message.body = AppliedState{.index = last.index}.ToSnapshot(last.term, core.members());
    return message;
  }
  // Most appends begin near the end of the member's log.
  const raft::Index base = rival_.base.index;
  const size_t near = std::min<size_t>(size, std::max(core.log().last_index(), base) - base + 1);
  const size_t first =
      random.OneIn(4) ? random.Between(0, size) : near - Draw(random, {.high = near, .usual = 3});
  const size_t count = Draw(random, {.high = size - first, .usual = 4});
  const auto begin = rival_.entries.begin() + static_cast<ptrdiff_t>(first);
  message.body = raft::Append{.previous = rival_.IdAt(first),
                              .entries = {begin, begin + static_cast<ptrdiff_t>(count)},
                              .commit = base + random.Between(0, size)};
  return message;
}

raft::Message OtherMembers::DrawHeartbeat(Random& random, const raft::RaftCore& core) {
  raft::Message message = FromRival(random, core);
  message.body = raft::Heartbeat{.round = Draw(random, {.low = 1})};
  return message;
}

raft::Message OtherMembers::DrawAnswer(Random& random, const raft::RaftCore& core,
                                       const raft::Message& request) const {
  raft::Message answer{request.to, core.id(), request.term};
  // A peer that was a member long ago may answer, too.
  const raft::PeerId stranger = ids_[random.Uniform(ids_.size())];
  if (!core.members().contains(stranger) && random.OneIn(6)) answer.from = stranger;
  const bool agrees = !random.OneIn(6);
  if (const auto* append = std::get_if<raft::Append>(&request.body)) {
    const raft::Index previous = append->previous.index;
    answer.body = raft::AppendAck{.match = previous + append->entries.size()};
    if (agrees || previous == 0) return answer;
    const raft::Index hint = previous - std::min(previous, DrawDistance(random));
    answer.body = raft::AppendRefusal{.rejected = previous, .hint = {.index = hint}};
  } else if (const auto* snapshot = std::get_if<raft::Snapshot>(&request.body)) {
    answer.body = raft::AppendAck{.match = snapshot->last.index};
  } else if (const auto* heartbeat = std::get_if<raft::Heartbeat>(&request.body)) {
    const raft::Index commit = core.log().committed();
    const raft::Index lag = random.OneIn(2) ? 0 : std::min(commit, DrawDistance(random));
    answer.body = raft::HeartbeatResponse{.commit = commit - lag, .round = heartbeat->round};
  } else if (raft::Is<raft::PreVote>(request)) {
    answer.body = raft::PreVoteResponse{.is_granted = agrees};
    if (!agrees) --answer.term;
  } else {
    answer.body = raft::Vote{.is_granted = agrees};
  }
  return answer;
}

std::vector<raft::Message> OtherMembers::DrawAnswers(Random& random, const raft::RaftCore& core,
                                                     bool to_leader) {
  Requests& requests = to_leader ? of_leader_ : of_candidate_;
  const size_t size = requests.all.size();
  if (size == 0) return {};
  if (requests.seen == size || random.OneIn(4)) {
    const size_t age = Draw(random, {.low = 1, .high = size});
    return {DrawAnswer(random, core, requests.all[size - age])};
  }
  const uint32_t percent = random.OneIn(3) ? 60 : 100;
  std::vector<raft::Message> answers;
  const size_t recent = size - std::min(size, 3 * core.members().size());
  const size_t first = std::max(requests.seen, recent);
  requests.seen = random.OneIn(3) ? random.Between(first + 1, size) : size;
  for (size_t i = first; i < requests.seen; ++i) {
    if (random.Percent(percent)) answers.push_back(DrawAnswer(random, core, requests.all[i]));
  }
  if (random.OneIn(2)) random.Shuffle(answers);
  return answers;
}

void OtherMembers::Hear(const std::vector<raft::Message>& messages) {
  for (const raft::Message& message : messages) {
    if (raft::IsFromLeader(message)) of_leader_.all.push_back(message);
    if (raft::Is<raft::RequestVote>(message) || raft::Is<raft::PreVote>(message)) {
      of_candidate_.all.push_back(message);
    }
  }
}

void OtherMembers::OnRestart(const raft::RaftCore& core) {
  if (rival_.term > core.term()) rival_ = {};
  of_candidate_ = of_leader_ = {};
}

}  // namespace tinykv::grading
