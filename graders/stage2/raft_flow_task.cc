// This is the random part of task 2a-budget. A leader sends entries to two followers, and must
// respect the limits of its in-flight windows (progress.h).
#include <algorithm>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/promises.h"
#include "graders/raft/raft_group.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace raft_flow {

namespace gen = rc::gen;
using raft::Message;
using raft::PeerId;

constexpr PeerId kLeader = 1;
// After losses, the leader must bring the followers up to date within this many heartbeats.
constexpr int kBeatsToCatchUp = 3;
// DeliverAll() fails after this many messages. The solution needs only a hundredth of them.
constexpr int kDeliveriesMax = 20'000;

struct Step {
  enum class Kind { kPropose, kDeliver, kLose, kRepeat, kBeat };
  Kind kind = Kind::kDeliver;
  uint64_t a = 0;  // the size of a proposal, or the index of a message in flight (modulo)
};

struct Program {
  // On a calm network, no message is lost, repeated or overtaken, and there are no heartbeats.
  bool is_calm = true;
  raft::FlowLimits limits = {};
  std::vector<Step> steps = {};
};

// Sent counts what the leader has sent to a follower since the last heartbeat or new answer.
struct Sent {
  raft::Index match = 0;  // the last entry that the follower has acknowledged
  raft::Index last = 0;   // the last entry that was sent
  size_t messages = 0;    // appends with entries
  size_t bytes = 0;       // the data of these entries

  void Forget() { *this = {.match = match}; }
};

class Session {
 public:
  Session(const Program& program, std::vector<std::string>& done)
      : program_(program), group_(Options(program)), done_(done) {
    for (PeerId id = 1; id <= 3; ++id) group_.Add({.members = {1, 2, 3}});
    scene_.Step("three members start", {"group"});
    for (PeerId id = 1; id <= 3; ++id) group_.Start(id);
    scene_.Step("member 1 starts an election", {"campaign 1"});
    group_.Input(kLeader, [](raft::RaftNode& node) { node.StartElection(); });
    while (!group_.flight().empty() && core().role() != raft::Role::kLeader) {
      const Message& message = *group_.flight().front().message;
      scene_.Step([&] { return grading::Describe(message); }, {"deliver first", &message});
      group_.Deliver(0);
    }
  }

  Result Do(const Step& step) {
    if (step.kind == Step::Kind::kPropose) return Propose(step.a);
    if (step.kind == Step::Kind::kBeat) return program_.is_calm ? std::nullopt : Beat();
    if (group_.flight().empty()) return std::nullopt;
    const size_t chosen = step.a % group_.flight().size();
    if (program_.is_calm) return Deliver(FirstOfLink(chosen));
    if (step.kind == Step::Kind::kDeliver) return Deliver(chosen);
    const Message& message = *group_.flight()[chosen].message;
    if (step.kind == Step::Kind::kLose) {
      Note("lost: " + grading::Describe(message), {"drop first", &message});
      group_.Drop(chosen);
    } else {
      Note("repeated: " + grading::Describe(message), {"duplicate first", &message});
      group_.Duplicate(chosen);
      checked_ = group_.flight().back().number;
    }
    return std::nullopt;
  }

  // Delivers everything. Then both followers must have the log and the commit index of the leader.
  Result Finish() {
    if (Result finding = DeliverAll()) return finding;
    for (int i = 0; i < kBeatsToCatchUp && !program_.is_calm; ++i) {
      if (Result finding = Beat()) return finding;
      if (Result finding = DeliverAll()) return finding;
    }
    for (const PeerId id : {2, 3}) {
      const raft::RaftLog& log = group_.member(id).core().log();
      const bool has_entries = log.last_index() == core().log().last_index();
      if (has_entries && log.committed() == core().log().committed()) continue;
      const Promise& promise = !program_.is_calm ? promise::kCatchUp
                               : has_entries     ? promise::kTellCommit
                                                 : promise::kAfterAck;
      return Stuck(promise, "all messages have arrived",
                   program_.is_calm ? "" : " after heartbeats", ", and member ", id,
                   " has entries up to ", log.last_index(), " and knows that those up to ",
                   log.committed(), " are committed; at the leader, it is ",
                   core().log().last_index(), " and ", core().log().committed());
    }
    return std::nullopt;
  }

 private:
  void Note(std::string text, const SceneMove& move) {
    scene_.Step(text, move);
    done_.push_back(std::move(text));
  }

  static raft::RaftOptions Options(const Program& program) {
    raft::RaftOptions options;
    options.flow = program.limits;
    return options;
  }

  const raft::RaftCore& core() const { return group_.member(kLeader).core(); }

  // Returns the index of the first message in flight with the sender and receiver of message `i`.
  size_t FirstOfLink(size_t i) const {
    const Message& chosen = *group_.flight()[i].message;
    const auto first = std::find_if(
        group_.flight().begin(), group_.flight().end(), [&](const RaftGroup::Flying& flying) {
          return flying.message->from == chosen.from && flying.message->to == chosen.to;
        });
    return static_cast<size_t>(first - group_.flight().begin());
  }

  Result Propose(uint64_t bytes) {
    const std::string line = Scene::IsWatched() ? Concat("fill 1 ", bytes) : "";
    Note(Concat("Propose ", bytes, " bytes"), {line});
    group_.Input(kLeader, [bytes](raft::RaftNode& node) {
      node.Propose(raft::EntryType::kNormal, {raft::Payload(std::string(bytes, 'x'))})
          .IgnoreError();
    });
    return CheckNew();
  }

  Result Beat() {
    Note("BroadcastHeartbeat", {"beat 1"});
    for (auto& [id, sent] : sent_) sent.Forget();
    group_.Input(kLeader, [](raft::RaftNode& node) { node.BroadcastHeartbeat(); });
    return CheckNew();
  }

  Result Deliver(size_t i) {
    const Message message = *group_.flight()[i].message;
    Note(grading::Describe(message), {"deliver first", &message});
    std::optional<raft::Progress> before;
    if (message.to == kLeader && core().role() == raft::Role::kLeader) {
      before = core().progress().at(message.from);
    }
    if (message.to == kLeader) Hear(message);
    group_.Deliver(i);
    const Result finding = CheckNew();
    return finding || !before ? finding : CheckReaction(message, *before);
  }

  // Checks what the leader does at once with an answer. A later heartbeat would hide a mistake.
  Result CheckReaction(const Message& answer, const raft::Progress& before) {
    if (core().role() != raft::Role::kLeader)
      return Wrong(promise::kRoles, "the leader has stepped down");
    const raft::Progress& now = core().progress().at(answer.from);
    if (now.match() < before.match()) {
      return Wrong(promise::kMatch, "match of member ", answer.from, " goes back from ",
                   before.match(), " to ", now.match());
    }
    const bool is_freed = raft::Is<raft::AppendAck>(answer) && !before.MaySend() && now.MaySend();
    if (!is_freed || now.next() > core().log().last_index() || sent_[answer.from].messages > 0) {
      return std::nullopt;
    }
    return Stuck(promise::kAfterAck, "this answer allows another append to member ", answer.from,
                 ", which lacks entry ", now.next(), ", but the leader sends none");
  }

  Result DeliverAll() {
    for (int i = 0; i < kDeliveriesMax; ++i) {
      if (group_.flight().empty()) return std::nullopt;
      if (Result finding = Deliver(0)) return finding;
    }
    return Stuck(promise::kMessagesEnd, "after ", kDeliveriesMax,
                 " messages there is still one in flight");
  }

  // Notes an answer that the leader is about to get.
  void Hear(const Message& message) {
    Sent& sent = sent_[message.from];
    if (const auto* ack = std::get_if<raft::AppendAck>(&message.body)) {
      if (ack->match < sent.match) return;  // The leader knows that already.
      sent.match = ack->match;
    }
    sent.Forget();
  }

  // Checks the appends that were sent since the last call.
  Result CheckNew() {
    if (group_.violation()) return FindingOf(*group_.violation());
    for (const RaftGroup::Flying& flying : group_.flight()) {
      const auto* append = std::get_if<raft::Append>(&flying.message->body);
      if (flying.number <= checked_ || append == nullptr || append->entries.empty()) continue;
      if (Result finding = Check(flying.message->to, append->entries)) return finding;
    }
    if (!group_.flight().empty()) checked_ = std::max(checked_, group_.flight().back().number);
    return std::nullopt;
  }

  Result Check(PeerId to, const std::vector<raft::Entry>& entries) {
    const raft::FlowLimits& limits = program_.limits;
    size_t size = 0;
    size_t bytes = 0;
    for (const raft::Entry& entry : entries) {
      size += raft::SizeOf(entry);
      bytes += entry.data.size();
    }
    if (entries.size() > 1 && size > limits.message_bytes_max) {
      return Wrong(promise::kMessageBytes, "an append has ", entries.size(), " entries with ", size,
                   " bytes; message_bytes_max is ", limits.message_bytes_max);
    }
    Sent& sent = sent_[to];
    if (entries.front().index <= sent.last) {
      return Wrong(promise::kPipelining, "the leader sends entry ", entries.front().index,
                   " to member ", to, " again, though it has heard nothing new from it");
    }
    if (sent.messages > 0 && (sent.messages >= limits.in_flight_messages_max ||
                              sent.bytes >= limits.in_flight_bytes_max)) {
      return Wrong(promise::kWindow, "the leader sends entries to member ", to, " while ",
                   sent.messages, " appends with ", sent.bytes,
                   " bytes are in flight; in_flight_messages_max is ",
                   limits.in_flight_messages_max, ", and in_flight_bytes_max is ",
                   limits.in_flight_bytes_max);
    }
    sent.last = entries.back().index;
    ++sent.messages;
    sent.bytes += bytes;
    return std::nullopt;
  }

  const Program program_;
  RaftGroup group_;
  std::map<PeerId, Sent> sent_;
  uint64_t checked_ = 0;  // the number of the last message that was checked
  std::vector<std::string>& done_;
  const Scene scene_{[this](Picture& picture) { picture.Add(group_); }};
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "in_flight_messages_max " << program.limits.in_flight_messages_max
      << ", in_flight_bytes_max " << program.limits.in_flight_bytes_max << ", message_bytes_max "
      << program.limits.message_bytes_max << '\n';
  return DescribeSteps<Session>(out, program);
}

rc::Gen<Program> AnyProgram() {
  using Kind = Step::Kind;
  const auto limits = Build<raft::FlowLimits>(
      Set(&raft::FlowLimits::in_flight_messages_max, gen::element<size_t>(64, 1, 2, 5)),
      Set(&raft::FlowLimits::in_flight_bytes_max, gen::element<size_t>(4 << 20, 1, 100, 300)),
      Set(&raft::FlowLimits::message_bytes_max, gen::element<size_t>(1 << 20, 1, 100, 300)));
  const auto step = Build<Step>(Set(&Step::kind, gen::weightedElement<Kind>({{6, Kind::kDeliver},
                                                                             {4, Kind::kPropose},
                                                                             {1, Kind::kLose},
                                                                             {1, Kind::kRepeat},
                                                                             {1, Kind::kBeat}})),
                                Set(&Step::a, InRange<uint64_t>(0, 100)));
  return Build<Program>(
      Set(&Program::is_calm, gen::element(true, false)), Set(&Program::limits, limits),
      Set(&Program::steps, gen::resize(60, gen::container<std::vector<Step>>(step))));
}

}  // namespace raft_flow

Result CheckFlow(uint64_t seed) {
  return CheckSteps<raft_flow::Session>(seed, raft_flow::AnyProgram());
}

}  // namespace tinykv::grading
