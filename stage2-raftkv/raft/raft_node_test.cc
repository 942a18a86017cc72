#include "stage2-raftkv/raft/raft_node.h"

#include <gtest/gtest.h>

#include <string>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/sim/sim_clock.h"
#include "stage2-raftkv/raft/check_message.h"
#include "stage2-raftkv/raft/raft_test_util.h"

namespace tinykv::raft {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Records all calls of its hooks.
class Witness final : public Feature {
 public:
  Witness(std::string name, std::vector<std::string>& notes)
      : name_(std::move(name)), notes_(notes) {}

  absl::Status BeforePropose(RaftCore& /*core*/, EntryType type,
                             const std::vector<Payload>& data) override {
    notes_.push_back(name_ + " propose");
    if (type == EntryType::kConfChange) return FailedPrecondition("one change at a time");
    EXPECT_FALSE(data.empty());
    return absl::OkStatus();
  }
  bool OnUnhandledMessage(RaftCore& core, const Message& message) override {
    notes_.push_back(Concat(name_, " unhandled ", NameOf(message)));
    if (Is<TimeoutNow>(message)) core.StartElection(true);
    return Is<TimeoutNow>(message);
  }
  void AfterStep(RaftCore& /*core*/, const Message& message) override {
    notes_.push_back(Concat(name_, " after ", NameOf(message)));
  }
  void AfterTick(RaftCore& /*core*/) override { notes_.push_back(name_ + " tick"); }
  void OnRoleChange(RaftCore& core) override {
    notes_.push_back(Concat(name_, " ", ToString(core.role()), " of ", core.term()));
  }
  std::unique_ptr<Feature> Clone() const override { return std::make_unique<Witness>(*this); }
  std::string EncodeState() const override { return name_; }

 private:
  std::string name_;
  std::vector<std::string>& notes_;
};

class RaftNodeTest : public testing::Test {
 protected:
  using Notes = std::vector<std::string>;

  RaftNodeTest() {
    for (const char* name : {"a", "b"}) {
      node_.AddFeature(std::make_unique<Witness>(name, notes_));
    }
  }

  Notes TakeNotes() { return std::exchange(notes_, {}); }

  std::vector<Message> FlushNode(RaftNode& node) {
    std::vector<Message> messages;
    while (node.HasReady()) {
      Ready ready = node.TakeReady();
      node.Advance(ready);
      MoveToEnd(messages, std::move(ready.messages));
    }
    return messages;
  }

  // Gives the node a message from peer 2.
  absl::Status Step(Term term, MessageBody body) {
    return node_.Step({.from = 2, .to = 1, .term = term, .body = std::move(body)});
  }

  void BecomeLeader() {
    node_.StartElection();
    FlushNode(node_);
    ASSERT_TRUE(Step(node_.core().term(), Vote{.is_granted = true}).ok());
    FlushNode(node_);
    TakeNotes();
  }

  sim::SimClock clock_;
  std::vector<std::string> notes_;
  RaftNode node_{{.id = 1}, {.hard_state = {.term = 3}, .members = {1, 2, 3}}, clock_};
};

TEST_F(RaftNodeTest, TellsFeaturesInTheOrderInWhichTheyWereAdded) {
  node_.Tick();
  EXPECT_EQ(TakeNotes(), Notes({"a tick", "b tick"}));
  EXPECT_TRUE(Step(3, Heartbeat{}).ok());
  EXPECT_EQ(TakeNotes(), Notes({"a after Heartbeat", "b after Heartbeat"}));
}

TEST_F(RaftNodeTest, UnhandledMessagesGoToFeaturesUntilOneHandlesThem) {
  EXPECT_TRUE(Step(3, UnknownMessage{42}).ok());
  EXPECT_EQ(TakeNotes(), Notes({"a unhandled message 42", "b unhandled message 42",
                                "a after message 42", "b after message 42"}));
  EXPECT_TRUE(Step(3, TimeoutNow{}).ok());
  EXPECT_EQ(TakeNotes(), Notes({"a unhandled TimeoutNow", "a after TimeoutNow",
                                "b after TimeoutNow", "a candidate of 4", "b candidate of 4"}));
}

TEST_F(RaftNodeTest, UnhandledMessagesOfAnOldTermAreIgnored) {
  EXPECT_TRUE(Step(2, TimeoutNow{}).ok());
  EXPECT_EQ(node_.core().role(), Role::kFollower);
  EXPECT_EQ(TakeNotes(), Notes({"a after TimeoutNow", "b after TimeoutNow"}));
}

TEST_F(RaftNodeTest, ARequestForATransferNeedsNoTermAndGoesToFeatures) {
  EXPECT_TRUE(Step(0, TransferLeader{}).ok());
  EXPECT_EQ(TakeNotes().front(), "a unhandled TransferLeader");
  EXPECT_EQ(node_.core().term(), 3u);
}

TEST_F(RaftNodeTest, FeaturesLearnOfEachRoleChangeOnce) {
  node_.StartElection();
  EXPECT_EQ(TakeNotes(), Notes({"a candidate of 4", "b candidate of 4"}));
  FlushNode(node_);
  EXPECT_TRUE(TakeNotes().empty());
  EXPECT_TRUE(Step(4, Vote{.is_granted = true}).ok());
  EXPECT_EQ(TakeNotes(), Notes({"a after RequestVoteResponse", "b after RequestVoteResponse",
                                "a leader of 4", "b leader of 4"}));
  node_.Tick();
  EXPECT_EQ(TakeNotes(), Notes({"a tick", "b tick"}));
  node_.SwitchMembership({2, 3});
  EXPECT_EQ(TakeNotes(), Notes({"a follower of 4", "b follower of 4"}));
}

TEST_F(RaftNodeTest, ANewTermIsAChangeEvenIfTheRoleIsTheSame) {
  EXPECT_TRUE(Step(9, Heartbeat{}).ok());
  EXPECT_EQ(TakeNotes(), Notes({"a after Heartbeat", "b after Heartbeat", "a follower of 9",
                                "b follower of 9"}));
}

TEST_F(RaftNodeTest, AFeatureCanRefuseAProposal) {
  BecomeLeader();
  EXPECT_TRUE(node_.Propose(EntryType::kNormal, {"data"}).ok());
  EXPECT_EQ(TakeNotes(), Notes({"a propose", "b propose"}));
  const Index last = node_.core().log().last_index();
  const absl::Status status = node_.Propose(EntryType::kConfChange, {"change"});
  EXPECT_EQ(MessageOf(status), "one change at a time");
  EXPECT_EQ(TakeNotes(), Notes({"a propose"}));
  EXPECT_EQ(node_.core().log().last_index(), last);
}

TEST_F(RaftNodeTest, ACopyHasItsOwnCoreAndFeatures) {
  RaftNode copy = node_;
  EXPECT_EQ(copy.EncodeState(), node_.core().EncodeState() + "ab");
  copy.StartElection();
  EXPECT_EQ(TakeNotes(), Notes({"a candidate of 4", "b candidate of 4"}));
  EXPECT_EQ(node_.core().role(), Role::kFollower);
}

TEST_F(RaftNodeTest, OnlyALeaderAcceptsProposals) {
  EXPECT_EQ(node_.Propose(EntryType::kNormal, {"data"}).code(),
            absl::StatusCode::kFailedPrecondition);
}

TEST_F(RaftNodeTest, AnInvalidMessageIsAnErrorAndChangesNothing) {
  const std::string before = node_.core().EncodeState();
  const Message heartbeat{.from = 3, .to = 2, .term = 9, .body = Heartbeat{}};
  EXPECT_EQ(node_.Step(heartbeat).code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(node_.core().EncodeState(), before);
  EXPECT_TRUE(TakeNotes().empty());
}

TEST_F(RaftNodeTest, ATermThatIsTooNewChangesNothingWhileThereIsALeader) {
  EXPECT_TRUE(Step(3, Heartbeat{}).ok());
  const Message jump{.from = 3, .to = 1, .term = Term{1} << 62, .body = Heartbeat{}};
  EXPECT_FALSE(node_.Step(jump).ok());
  EXPECT_EQ(node_.core().term(), 3u);
  EXPECT_EQ(node_.core().leader(), 2u);
}

TEST_F(RaftNodeTest, AMemberWithoutALeaderReachesEveryTermAfterAFewMessages) {
  for (uint32_t i = 0; i < node_.core().options().election_ticks; ++i) node_.Tick();
  const Term term = 4 * kTermJumpMax;
  int refused = 0;
  while (!Step(term, Heartbeat{}).ok()) ASSERT_LT(++refused, 4);
  EXPECT_EQ(node_.core().term(), term);
  EXPECT_EQ(node_.core().leader(), 2u);
}

TEST_F(RaftNodeTest, AMessageForAnotherPeerDoesNotChangeTheTerm) {
  BecomeLeader();
  const Term term = node_.core().term();
  EXPECT_FALSE(node_.Step({.from = 2, .to = 3, .term = 1000 * kTermJumpMax}).ok());
  EXPECT_EQ(node_.core().term(), term);
}

// Without check-quorum, a leader may be cut off and not notice it, so it also moves its term ahead.
TEST_F(RaftNodeTest, ALeaderThatMayBeCutOffReachesNewerTerms) {
  BecomeLeader();
  EXPECT_FALSE(Step(2 * kTermJumpMax, Heartbeat{}).ok());
  EXPECT_EQ(node_.core().role(), Role::kFollower);
  EXPECT_TRUE(Step(2 * kTermJumpMax, Heartbeat{}).ok());
}

// The first entry is committed when peer 4 leaves the group, because peers 1 and 2 have stored it.
// By then, the lease has ended, so the waiting read still needs a new round of heartbeats.
TEST(RaftNode, KnowsTheTimeWhenMembersChange) {
  sim::SimClock clock;
  const RaftOptions options{
      .id = 1, .check_quorum = true, .lease = LeaseOptions{.tick_interval = milliseconds(100)}};
  RaftNode node(options, {.members = {1, 2, 3, 4}}, clock);
  const auto flush = [&node] {
    while (node.HasReady()) node.Advance(node.TakeReady());
  };
  const auto answer = [&](PeerId from, const MessageBody& body) {
    ASSERT_TRUE(node.Step({.from = from, .to = 1, .term = 1, .body = body}).ok());
  };
  node.StartElection(true);
  flush();
  answer(2, Vote{.is_granted = true});
  answer(3, Vote{.is_granted = true});
  flush();
  node.Tick();  // a round of heartbeats
  answer(2, HeartbeatResponse{.round = 1});
  answer(3, HeartbeatResponse{.round = 1});
  answer(2, AppendAck{.match = 1});
  flush();
  ASSERT_TRUE(node.ReadIndex(7).ok());
  ASSERT_FALSE(node.core().has_committed_in_term());
  clock.Advance(seconds(10));  // By now, the leader lease has ended.
  node.SwitchMembership({1, 2, 3});
  ASSERT_TRUE(node.core().has_committed_in_term());
  EXPECT_TRUE(node.TakeReady().reads.empty());
}

}  // namespace
}  // namespace tinykv::raft
