// Task 2a-budget limits the messages that a leader may send to a member that must catch up, or that
// does not answer. This file has the fixed cases, and raft_flow_task.cc has the random ones.
#include <algorithm>

#include "common/base/strings.h"
#include "graders/raft/lone_member.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/promises.h"
#include "graders/raft/raft_group.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"

namespace tinykv::grading {
namespace raft_budget {

using raft::Message;

// One in this many seeds also runs the fixed cases. The task has at least as many seeds.
constexpr uint64_t kFixedEvery = 500;
constexpr uint64_t kEntries = 2000;
constexpr size_t kEntryBytes = 100;
// Case stops after delivering this many messages. The solution needs only a tenth of them.
constexpr int kDeliveriesMax = 20'000;

raft::StoredState Stored(raft::Term term, uint64_t entries) {
  raft::StoredState stored{.hard_state = {.term = term}, .members = {1, 2, 3}};
  for (raft::Index index = 1; index <= entries; ++index) {
    stored.entries.push_back(
        {.term = term, .index = index, .data = raft::Payload(std::string(kEntryBytes, 'x'))});
  }
  return stored;
}

raft::RaftOptions Options() {
  raft::RaftOptions options;
  options.flow = {.in_flight_messages_max = 8,
                  .in_flight_bytes_max = 64 * kEntryBytes,
                  .message_bytes_max = 16 * kEntryBytes};
  return options;
}

// Case runs a group: peer 1 leads, peer 2 has the same log, and appends to peer 3 are counted.
class Case {
 public:
  explicit Case(const raft::StoredState& third) : group_(Options()) {
    group_.Add(Stored(1, kEntries));
    group_.Add(Stored(1, kEntries));
    group_.Add(third);
    scene_.Step("three members start");
    for (raft::PeerId id = 1; id <= 3; ++id) group_.Start(id);
    scene_.Step("member 1 starts an election");
    group_.Input(1, [](raft::RaftNode& node) { node.StartElection(); });
  }

  // Delivers all messages in order. Drops those from and to peer 3 unless it `answers`.
  void Deliver(bool answers) {
    for (int i = 0; i < kDeliveriesMax && !group_.flight().empty(); ++i) {
      const Message& message = *group_.flight().front().message;
      const bool is_third = message.to == 3 || message.from == 3;
      Pass(message, is_third && !answers);
    }
  }

  void Beat() {
    scene_.Step("BroadcastHeartbeat");
    group_.Input(1, [](raft::RaftNode& node) { node.BroadcastHeartbeat(); });
  }
  // Sends heartbeats, and delivers all messages except for the appends to peer 3, which are lost.
  void AnswerHeartbeatOnly() {
    Beat();
    for (int i = 0; i < kDeliveriesMax && !group_.flight().empty(); ++i) {
      const Message& message = *group_.flight().front().message;
      Pass(message, message.to == 3 && raft::Is<raft::Append>(message));
    }
  }
  void Propose() {
    scene_.Step("Propose");
    group_.Input(1, [](raft::RaftNode& node) {
      node.Propose(raft::EntryType::kNormal, {raft::Payload(std::string(kEntryBytes, 'y'))})
          .IgnoreError();
    });
  }

  RaftGroup& group() { return group_; }
  uint64_t entries_sent() const { return entries_sent_; }
  uint64_t appends_sent() const { return appends_sent_; }
  void ForgetCounts() {
    scene_.Step("the task begins to count anew");
    entries_sent_ = appends_sent_ = 0;
  }
  Result violation() const {
    if (!group_.flight().empty()) {
      return Stuck(promise::kMessagesEnd, "after ", kDeliveriesMax,
                   " messages, there is still one in flight: ",
                   raft::ToString(*group_.flight().front().message));
    }
    if (!group_.violation()) return std::nullopt;
    return FindingOf(*group_.violation());
  }

 private:
  // Delivers or drops `message`, which is the oldest one in flight.
  void Pass(const Message& message, bool is_lost) {
    scene_.Step([&] { return Concat(is_lost ? "lost: " : "", Describe(message)); });
    Count(message);
    if (is_lost) {
      group_.Drop(0);
    } else {
      group_.Deliver(0);
    }
  }

  void Count(const Message& message) {
    const auto* append = std::get_if<raft::Append>(&message.body);
    if (message.to != 3 || append == nullptr) return;
    ++appends_sent_;
    entries_sent_ += append->entries.size();
  }

  RaftGroup group_;
  uint64_t entries_sent_ = 0;
  uint64_t appends_sent_ = 0;
  const Scene scene_{[this](Picture& picture) {
    picture.Add(group_);
    picture.AddRow({.name = "sent to member 3",
                    .facts = Concat("appends: ", appends_sent_, ", entries: ", entries_sent_)});
  }};
};

Result CatchUp(const char* who, const raft::StoredState& third, uint64_t missing, uint64_t bound) {
  Case test(third);
  test.Deliver(true);
  for (int i = 0; i < 3; ++i) {
    test.Beat();
    test.Deliver(true);
  }
  if (Result finding = test.violation()) return finding;
  const raft::Index last = test.group().member(1).core().log().last_index();
  if (test.group().disk(3).last_index() != last) {
    return Stuck(promise::kCatchUp, who, " has entries up to ", test.group().disk(3).last_index(),
                 " after three heartbeats on a network that loses nothing; the leader has ", last);
  }
  if (test.entries_sent() <= bound) return std::nullopt;
  return Wrong(promise::kBudget, who, " lacks ", missing, " entries, but the leader has sent it ",
               test.entries_sent(), "; at most ", bound,
               " are allowed, because a leader must not repeat acknowledged entries after a "
               "refusal");
}

// Checks that a leader soon stops sending entries to a member that does not answer. If the member
// answers only heartbeats, each of these answers may cause only a few entries.
Result Silent() {
  Case test(Stored(1, kEntries));
  test.Deliver(true);
  test.ForgetCounts();
  for (int i = 0; i < 500; ++i) {
    test.Propose();
    test.Deliver(false);
  }
  const size_t in_flight = test.group().member(1).core().progress().at(3).in_flight_bytes();
  const uint64_t sent = test.entries_sent();
  if (sent > 100) {
    return Wrong(promise::kWindow, "a leader sends ", sent,
                 " of 500 entries to a member that acknowledges nothing; at most 64 may be in "
                 "flight, so it must stop earlier (it counts ",
                 in_flight, " bytes in flight)");
  }
  test.ForgetCounts();
  constexpr uint64_t kBeats = 50;
  for (uint64_t i = 0; i < kBeats; ++i) test.AnswerHeartbeatOnly();
  if (Result finding = test.violation()) return finding;
  if (test.appends_sent() > 2 * kBeats || test.entries_sent() > 20 * kBeats) {
    return Wrong(promise::kNudge, "a member whose appends are all lost answers ", kBeats,
                 " heartbeats, and the leader sends it ", test.appends_sent(), " appends with ",
                 test.entries_sent(),
                 " entries; one append of 16 entries for each answer is enough to find out "
                 "which entries the member has");
  }
  return std::nullopt;
}

Result RunFixed() {
  // Each limit is 50 entries higher than necessary, because the first append may be refused.
  if (Result finding = CatchUp("a member with half of the log", Stored(1, kEntries / 2),
                               kEntries / 2, kEntries / 2 + 50)) {
    return finding;
  }
  if (Result finding =
          CatchUp("a member with all but ten entries", Stored(1, kEntries - 10), 10, 60)) {
    return finding;
  }
  if (Result finding =
          CatchUp("a member with an empty log", Stored(1, 0), kEntries, kEntries + 50)) {
    return finding;
  }
  Result finding = Silent();
  if (!finding) CountWork("fixed cases", 4);
  return finding;
}

Result RunSeed(uint64_t seed) {
  Result finding = seed % kFixedEvery == 1 ? RunFixed() : std::nullopt;
  if (!finding) finding = CheckProgress(seed);
  if (!finding) finding = CheckFlow(seed);
  if (finding || !IsLoneSeed(seed)) return finding;
  using enum LoneStep;
  return CheckLoneMember(seed, {.steps = {kAppend, kHeartbeat, kElect, kElect, kElect, kVotes,
                                          kRound, kPropose, kPropose, kPropose, kPropose, kAnswers,
                                          kAnswers, kAnswers, kAnswers, kAnswers},
                                .programs = 8});
}

}  // namespace raft_budget

Task RaftBudget() { return {.id = "2a-budget", .run = raft_budget::RunSeed}; }

}  // namespace tinykv::grading
