#include "graders/raft/leader_watch.h"

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/promises.h"

namespace tinykv::grading {
namespace leader_watch {

template <typename Body>
const Body* AnswerOf(raft::PeerId id, const raft::Message* message) {
  return message != nullptr && message->from == id ? std::get_if<Body>(&message->body) : nullptr;
}

bool HasRoom(const raft::RaftCore& core, size_t messages, size_t bytes) {
  const raft::FlowLimits& limits = core.options().flow;
  return messages < limits.in_flight_messages_max && bytes < limits.in_flight_bytes_max;
}

std::string DescribeWindow(const raft::RaftCore& core, size_t messages, size_t bytes) {
  const raft::FlowLimits& limits = core.options().flow;
  return Concat(Counted(messages, "append"), " with ", bytes, " bytes in flight, and the limits ",
                limits.in_flight_messages_max, " and ", limits.in_flight_bytes_max);
}

size_t CountHolders(const raft::RaftCore& core, raft::Index index) {
  size_t count = 0;
  for (const auto& [id, progress] : core.progress()) count += progress.match() >= index ? 1 : 0;
  return count;
}

}  // namespace leader_watch

LeaderWatch::Window LeaderWatch::WindowOf(const raft::Progress& progress) {
  return {progress.state(), progress.next(), progress.MaySend(), progress.in_flight_messages(),
          progress.in_flight_bytes()};
}

void LeaderWatch::Begin(const raft::RaftCore& core) {
  term_ = core.term();
  first_own_ = core.log().last_index();
  committed_ = old_commit_ = core.log().committed();
  old_last_ = first_own_ - 1;
  peers_.clear();
  for (const raft::PeerId id : core.members()) {
    if (id == core.id()) continue;
    peers_[id] = {.sent = {.next = first_own_},
                  .is_sent_known = true,
                  .reason = {promise::kNoOpIsSent, "it is new"}};
  }
}

Result LeaderWatch::OnInput(const raft::RaftCore& core, const Input& input) {
  if (core.role() != raft::Role::kLeader) {
    peers_.clear();
    return std::nullopt;
  }
  if (core.term() != term_) Begin(core);
  const auto is_same = [](raft::PeerId id, const auto& entry) { return id == entry.first; };
  if (!std::equal(core.members().begin(), core.members().end(), core.progress().begin(),
                  core.progress().end(), is_same)) {
    return Wrong(promise::kAllProgress,
                 "the leader must have a Progress for each member, and for no other peer");
  }
  std::erase_if(peers_, [&](const auto& peer) { return !core.members().contains(peer.first); });
  for (const raft::PeerId id : core.members()) {
    if (id == core.id()) continue;
    if (Result finding = CheckPeer(core, id, input)) return finding;
  }
  Result finding = CheckCommit(core, input);
  committed_ = core.log().committed();
  return finding;
}

Result LeaderWatch::CheckPeer(const raft::RaftCore& core, raft::PeerId id, const Input& input) {
  using State = raft::Progress::State;
  const raft::Progress& progress = core.progress().at(id);
  Peer& peer = peers_[id];
  if (input.has_switched) {
    peer = {.match = progress.match() == 0 ? 0 : peer.match, .told_commit = peer.told_commit};
  }
  if (const auto* ack = leader_watch::AnswerOf<raft::AppendAck>(id, input.message)) {
    peer.match = std::max(peer.match, ack->match);
  }
  if (progress.match() != peer.match) {
    return Wrong(promise::kMatch, "match of member ", id, " is ", progress.match(),
                 ", but this member has acknowledged the entries up to ", peer.match);
  }
  const Window now = WindowOf(progress);
  const bool has_room = now.messages == 0 || leader_watch::HasRoom(core, now.messages, now.bytes);
  if (now.state == State::kReplicate && now.may_send != has_room) {
    return Wrong(promise::kWindow, "MaySend() is ", now.may_send ? "true" : "false", " for member ",
                 id, " with ", leader_watch::DescribeWindow(core, now.messages, now.bytes));
  }
  NoteDueAppends(core, id, input);
  const bool has_answered = input.message != nullptr && input.message->from == id;
  if (has_answered || now.state != peer.sent.state) peer.is_sent_known = false;
  if (now.state == State::kSnapshot) {
    peer.reason = {};
    peer.due_commit = 0;
  }
  peer.silent_ticks += input.is_tick ? 1 : 0;
  peer.window = now;
  return std::nullopt;
}

void LeaderWatch::NoteDueAppends(const raft::RaftCore& core, raft::PeerId id, const Input& input) {
  Peer& peer = peers_[id];
  const Window& before = peer.window;
  const Window now = WindowOf(core.progress().at(id));
  const raft::RaftLog& log = core.log();
  const bool is_idle = now.may_send && now.messages == 0;
  const bool has_acked = leader_watch::AnswerOf<raft::AppendAck>(id, input.message) != nullptr;
  if (input.has_entries && before.may_send && (before.messages == 0 || peer.match >= committed_)) {
    peer.reason = {promise::kPropose, "there are new entries"};
  }
  if (has_acked && is_idle && now.next <= log.last_index()) {
    peer.reason = {promise::kAfterAck, "that member has answered, and lacks entries"};
  }
  const bool may_lack_commit = log.committed() > committed_ || (has_acked && !before.may_send);
  if (may_lack_commit && is_idle && !core.options().commit_rides_along && !input.has_switched) {
    peer.due_commit = log.committed();
  }
  // Nudge() takes one append out of a full window. That may not be enough to allow another one.
  const bool has_room = before.messages <= 1 || leader_watch::HasRoom(core, 0, before.bytes);
  const auto* response = leader_watch::AnswerOf<raft::HeartbeatResponse>(id, input.message);
  if (response == nullptr || !has_room) return;
  if (peer.match < log.last_index() || response->commit < log.committed()) {
    peer.reason = {promise::kCatchUp,
                   "that member has answered a heartbeat, and is not up to date"};
  }
}

Result LeaderWatch::CheckCommit(const raft::RaftCore& core, const Input& input) const {
  const raft::RaftLog& log = core.log();
  if (const raft::Index own = core.progress().at(core.id()).match(); own > log.stable()) {
    return Wrong(promise::kOwnMatch, "the leader's own match is ", own, ", but stable is ",
                 log.stable());
  }
  const auto wrong = [&](const char* verb, raft::Index index) {
    return Wrong(promise::kLeaderCommit, "the leader ", verb, " entry ", index, ", which ",
                 leader_watch::CountHolders(core, index), " of ", core.members().size(),
                 " members have; its own term begins with entry ", first_own_);
  };
  const auto has_majority = [&](raft::Index index) {
    return leader_watch::CountHolders(core, index) >= raft::MajorityOf(core.members());
  };
  const raft::Index commit = log.committed();
  if (commit != committed_ &&
      (commit < first_own_ || !(input.has_switched || has_majority(commit)))) {
    return wrong("commits", commit);
  }
  const raft::Index next = std::max(commit + 1, first_own_);
  return has_majority(next) ? wrong("does not commit", next) : Result();
}

Result LeaderWatch::OnMessages(const raft::RaftCore& core,
                               const std::vector<const raft::Message*>& messages) {
  for (const raft::Message* message : messages) {
    if (!raft::IsFromLeader(*message)) continue;
    if (message->term > term_) {
      return Wrong(promise::kOnlyLeaders, "it sends ", Describe(*message),
                   ", but has not led that term");
    }
    const auto peer = peers_.find(message->to);
    if (message->term < term_ || peer == peers_.end()) continue;
    if (raft::Is<raft::Heartbeat>(*message)) peer->second.silent_ticks = 0;
    if (!raft::Is<raft::Append>(*message)) continue;
    if (Result finding = CheckAppend(core, *message)) return finding;
    if (Result finding = CheckWindow(core, *message)) return finding;
  }
  for (const auto& [id, peer] : peers_) {
    if (Result finding = CheckAllSent(core, id)) return finding;
  }
  old_commit_ = core.log().committed();
  old_last_ = core.log().last_index();
  return std::nullopt;
}

Result LeaderWatch::CheckAppend(const raft::RaftCore& core, const raft::Message& message) const {
  const auto& append = std::get<raft::Append>(message.body);
  const raft::RaftLog& log = core.log();
  const auto says = [&](const std::string& why) {
    return Concat("the leader sends ", Describe(message), ", but ", why);
  };
  raft::Index end = append.previous.index;
  if (end >= log.last_included().index && log.TermAt(end) != append.previous.term) {
    return Wrong(promise::kAppendContent, says("its log does not have this previous entry"));
  }
  size_t bytes = 0;
  for (const raft::Entry& entry : append.entries) {
    bytes += raft::SizeOf(entry);
    if (++end < log.first_index() || (end <= log.last_index() && entry == log.At(end))) continue;
    return Wrong(promise::kAppendContent,
                 says(Concat("entry ", end, " differs from the one in its log")));
  }
  if (append.commit < old_commit_ || append.commit > log.committed()) {
    return Wrong(promise::kAppendContent, says(Concat("its commit index is ", log.committed())));
  }
  const size_t bytes_max = core.options().flow.message_bytes_max;
  if (append.entries.size() > 1 && bytes > bytes_max) {
    return Wrong(promise::kMessageBytes,
                 says(Concat("this has ", bytes, " bytes, and message_bytes_max is ", bytes_max)));
  }
  if (end >= old_last_ || end < log.last_included().index) return std::nullopt;
  if (!append.entries.empty() && bytes + raft::SizeOf(log.At(end + 1)) > bytes_max) {
    return std::nullopt;
  }
  return Remark(promise::kAppendContent,
                says(Concat("entry ", end + 1, " would fit into this message, too")));
}

Result LeaderWatch::CheckWindow(const raft::RaftCore& core, const raft::Message& message) {
  const auto& append = std::get<raft::Append>(message.body);
  Peer& peer = peers_.at(message.to);
  peer.reason = {};
  peer.told_commit = std::max(peer.told_commit, append.commit);
  Window& sent = peer.sent;
  const bool is_replicating = sent.state == raft::Progress::State::kReplicate;
  if (append.entries.empty() && !is_replicating) peer.is_sent_known = false;
  if (append.entries.empty() || !peer.is_sent_known) return std::nullopt;
  if (!sent.may_send) {
    return Wrong(is_replicating ? promise::kWindow : promise::kProbe, "the leader sends ",
                 Describe(message), ", although ",
                 is_replicating
                     ? "it has " + leader_watch::DescribeWindow(core, sent.messages, sent.bytes)
                     : "it still waits for an answer of this member");
  }
  if (append.previous.index + 1 != sent.next) {
    return Wrong(promise::kPipelining, "the leader sends ", Describe(message),
                 ", but the next entry for this member is ", sent.next);
  }
  sent.next += append.entries.size();
  ++sent.messages;
  for (const raft::Entry& entry : append.entries) sent.bytes += entry.data.size();
  sent.may_send = is_replicating && leader_watch::HasRoom(core, sent.messages, sent.bytes);
  return std::nullopt;
}

Result LeaderWatch::CheckAllSent(const raft::RaftCore& core, raft::PeerId id) {
  Peer& peer = peers_.at(id);
  if (peer.silent_ticks >= core.options().heartbeat_ticks) {
    return Wrong(promise::kHeartbeats, "the leader has sent no heartbeat to member ", id, " for ",
                 Counted(peer.silent_ticks, "tick"), "; heartbeat_ticks is ",
                 core.options().heartbeat_ticks);
  }
  const Window now = peer.window = WindowOf(core.progress().at(id));
  const bool takes_appends = now.state != raft::Progress::State::kSnapshot;
  if (const Reason reason = std::exchange(peer.reason, {});
      reason.text != nullptr && takes_appends) {
    return Wrong(reason.promise, "the leader sends no append to member ", id, ", although ",
                 reason.text);
  }
  if (std::exchange(peer.due_commit, 0) > peer.told_commit && takes_appends) {
    return Wrong(promise::kTellCommit, "the leader does not tell member ", id, " its commit index ",
                 core.log().committed(), ", although no append is in flight");
  }
  const Window sent = std::exchange(peer.sent, now);
  if (!std::exchange(peer.is_sent_known, true) || now.state != sent.state) return std::nullopt;
  if (now.state != raft::Progress::State::kReplicate) {
    if (now.may_send == sent.may_send) return std::nullopt;
    return Wrong(promise::kAppendContent, "the Progress of member ", id,
                 " does not show whether a probe was sent");
  }
  if (now.next == sent.next && now.bytes == sent.bytes) return std::nullopt;
  const std::string sentence =
      Concat("the Progress of member ", id, " has next ", now.next, " and ", now.bytes,
             " bytes in flight; after the appends that were sent, it must have ", sent.next,
             " and ", sent.bytes);
  return now.next == sent.next && now.bytes > sent.bytes ? Remark(promise::kAppendContent, sentence)
                                                         : Wrong(promise::kAppendContent, sentence);
}

}  // namespace tinykv::grading
