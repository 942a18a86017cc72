// These tests run the features of stage 3 on a group of three members.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "graders/sim/sim_clock.h"
#include "stage2-raftkv/raft/raft_test_util.h"
#include "stage3-multiraft/raft/leader_transfer.h"
#include "stage3-multiraft/raft/membership_change.h"

namespace tinykv::raft {
namespace {

class FeaturesTest : public testing::Test {
 protected:
  static constexpr int kElectionTicks = 10;

  FeaturesTest() {
    for (const PeerId id : {1, 2, 3}) {
      const RaftOptions options{
          .id = id, .random_seed = id, .election_ticks = kElectionTicks, .check_quorum = true};
      RaftNode node(options, {.members = {1, 2, 3}}, clock_);
      node.AddFeature(std::make_unique<LeaderTransfer>());
      node.AddFeature(std::make_unique<MembershipChange>());
      group_.Add(id, std::move(node));
    }
    group_.Elect(1);
  }

  absl::Status Propose(PeerId member, EntryType type = EntryType::kNormal) {
    return group_[member].Propose(type, {Payload("x")});
  }
  void AskForTransfer(PeerId asked, PeerId target) {
    ASSERT_TRUE(group_[asked].Step({.from = target, .to = asked, .body = TransferLeader{}}).ok());
  }
  Role RoleOf(PeerId member) { return group_[member].core().role(); }

  sim::SimClock clock_;
  TestNetwork<RaftNode> group_;
};

TEST_F(FeaturesTest, TheLeadershipMovesWithoutATick) {
  AskForTransfer(1, 3);
  group_.Settle();
  EXPECT_EQ(RoleOf(3), Role::kLeader);
  EXPECT_EQ(RoleOf(1), Role::kFollower);
  EXPECT_TRUE(Propose(3).ok());
}

TEST_F(FeaturesTest, AFollowerPassesTheRequestToTheLeader) {
  AskForTransfer(2, 3);
  group_.Settle();
  EXPECT_EQ(RoleOf(3), Role::kLeader);
}

TEST_F(FeaturesTest, ATargetThatLacksEntriesGetsThemFirst) {
  group_.Cut(3);
  ASSERT_TRUE(Propose(1).ok());
  group_.Settle();
  AskForTransfer(1, 3);
  EXPECT_TRUE(absl::IsUnavailable(Propose(1)));
  group_.Settle();
  EXPECT_EQ(RoleOf(1), Role::kLeader);
  group_.Reconnect(3);
  group_.Tick(2);
  EXPECT_EQ(RoleOf(3), Role::kLeader);
}

TEST_F(FeaturesTest, ATransferToASilentMemberEndsAndTheLeaderContinues) {
  group_.Cut(3);
  ASSERT_TRUE(Propose(1).ok());
  group_.Settle();
  AskForTransfer(1, 3);
  group_.Tick(kElectionTicks - 1);
  EXPECT_TRUE(absl::IsUnavailable(Propose(1)));
  group_.Tick();
  EXPECT_EQ(RoleOf(1), Role::kLeader);
  EXPECT_TRUE(Propose(1).ok());
}

TEST_F(FeaturesTest, ASecondRequestForTheSameTargetDoesNotExtendTheTransfer) {
  group_.Cut(3);
  ASSERT_TRUE(Propose(1).ok());
  group_.Settle();
  for (int tick = 0; tick < kElectionTicks; ++tick) {
    AskForTransfer(1, 3);
    group_.Tick();
  }
  EXPECT_TRUE(Propose(1).ok());
}

TEST_F(FeaturesTest, AnotherTargetReplacesTheFirst) {
  group_.Cut(3);
  ASSERT_TRUE(Propose(1).ok());
  group_.Settle();
  AskForTransfer(1, 3);
  AskForTransfer(1, 2);
  group_.Settle();
  EXPECT_EQ(RoleOf(2), Role::kLeader);
}

TEST_F(FeaturesTest, ALeaderThatIsTheTargetEndsTheTransfer) {
  group_.Cut(3);
  ASSERT_TRUE(Propose(1).ok());
  group_.Settle();
  AskForTransfer(1, 3);
  AskForTransfer(1, 1);
  EXPECT_TRUE(Propose(1).ok());
}

// The target may start an election later, so the old leader must not keep its lease in this term.
TEST_F(FeaturesTest, AfterAFailedTransferTheLeaderIsElectedAgain) {
  const Term term = group_[1].core().term();
  AskForTransfer(1, 3);  // Peer 3 has all entries, so it is told at once.
  group_.Cut(3);
  group_.Tick(kElectionTicks);
  EXPECT_EQ(RoleOf(1), Role::kLeader);
  EXPECT_GT(group_[1].core().term(), term);
  EXPECT_TRUE(Propose(1).ok());
}

TEST_F(FeaturesTest, APeerThatIsNoMemberCannotBecomeTheLeader) {
  AskForTransfer(1, 9);
  EXPECT_TRUE(Propose(1).ok());
}

TEST_F(FeaturesTest, TheMembersChangeOneAtATime) {
  EXPECT_TRUE(Propose(1, EntryType::kConfChange).ok());
  EXPECT_TRUE(absl::IsUnavailable(Propose(1, EntryType::kConfChange)));
  group_.Settle();
  EXPECT_TRUE(Propose(1, EntryType::kConfChange).ok());
}

TEST_F(FeaturesTest, ANewLeaderCommitsAnEntryBeforeItChangesTheMembers) {
  group_.Cut(3);
  group_[2].StartElection(true);
  Message request;
  for (const Message& message : Flush(group_[2]).messages) {
    if (message.to == 1) request = message;
  }
  ASSERT_TRUE(group_[1].Step(request).ok());
  for (const Message& message : Flush(group_[1]).messages) {
    ASSERT_TRUE(group_[2].Step(message).ok());
  }
  ASSERT_EQ(RoleOf(2), Role::kLeader);
  EXPECT_TRUE(absl::IsUnavailable(Propose(2, EntryType::kConfChange)));
  group_.Settle();
  EXPECT_TRUE(Propose(2, EntryType::kConfChange).ok());
}

}  // namespace
}  // namespace tinykv::raft
