#include "stage2-raftkv/raft/extras/heartbeat_rounds.h"

#include <gtest/gtest.h>

namespace tinykv::raft {
namespace {

using std::chrono::milliseconds;

const Membership kThreeMembers = {1, 2, 3};

TEST(HeartbeatRounds, ReturnsNothingBeforeTheFirstRound) {
  const HeartbeatRounds rounds;
  EXPECT_EQ(rounds.last(), 0u);
  EXPECT_EQ(rounds.Confirmed({1}, 1), 0u);
  EXPECT_EQ(rounds.ConfirmedAt({1}, 1), std::nullopt);
}

TEST(HeartbeatRounds, ConfirmsARoundWithAMajorityThatIncludesTheLeader) {
  HeartbeatRounds rounds;
  const uint64_t one = rounds.Begin(milliseconds(10));
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), 0u);
  rounds.Acknowledge(2, one);
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), one);
  EXPECT_EQ(rounds.ConfirmedAt(kThreeMembers, 1), milliseconds(10));
  EXPECT_EQ(rounds.Confirmed({1, 2, 3, 4}, 1), 0u);
}

TEST(HeartbeatRounds, ConfirmsAtOnceInAGroupOfOne) {
  HeartbeatRounds rounds;
  const uint64_t one = rounds.Begin(milliseconds(10));
  EXPECT_EQ(rounds.Confirmed({1}, 1), one);
}

TEST(HeartbeatRounds, CountsAnAnswerForAllEarlierRounds) {
  HeartbeatRounds rounds;
  rounds.Begin(milliseconds(10));
  const uint64_t two = rounds.Begin(milliseconds(20));
  const uint64_t three = rounds.Begin(milliseconds(30));
  rounds.Acknowledge(2, three);
  rounds.Acknowledge(3, two);
  EXPECT_EQ(rounds.Confirmed({1, 2, 3, 4, 5}, 1), two);
  EXPECT_EQ(rounds.ConfirmedAt({1, 2, 3, 4, 5}, 1), milliseconds(20));
}

TEST(HeartbeatRounds, IgnoresALateAnswer) {
  HeartbeatRounds rounds;
  const uint64_t one = rounds.Begin(milliseconds(10));
  const uint64_t two = rounds.Begin(milliseconds(20));
  rounds.Acknowledge(2, two);
  rounds.Acknowledge(2, one);
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), two);
}

TEST(HeartbeatRounds, IgnoresAnswersToRoundsThatDoNotExist) {
  HeartbeatRounds rounds;
  const uint64_t one = rounds.Begin(milliseconds(10));
  rounds.Acknowledge(2, 0);
  rounds.Acknowledge(2, one + 1);
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), 0u);
}

TEST(HeartbeatRounds, CountsOnlyMembers) {
  HeartbeatRounds rounds;
  const uint64_t one = rounds.Begin(milliseconds(10));
  rounds.Acknowledge(9, one);
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), 0u);
}

TEST(HeartbeatRounds, ForgetsWhenAnOldRoundBeganButNotThatItIsConfirmed) {
  HeartbeatRounds rounds;
  const uint64_t one = rounds.Begin(milliseconds(10));
  rounds.Acknowledge(2, one);
  for (int i = 0; i < 1000; ++i) rounds.Begin(milliseconds(20));
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), one);
  EXPECT_EQ(rounds.ConfirmedAt(kThreeMembers, 1), std::nullopt);
}

}  // namespace
}  // namespace tinykv::raft
