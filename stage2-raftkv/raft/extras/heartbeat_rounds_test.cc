#include "stage2-raftkv/raft/extras/heartbeat_rounds.h"

#include <gtest/gtest.h>

namespace tinykv::raft {
namespace {

using std::chrono::milliseconds;

const Membership kThreeMembers = {1, 2, 3};
constexpr Duration kLength = milliseconds(100);  // of a lease

TEST(HeartbeatRounds, ReturnsNothingBeforeTheFirstRound) {
  const HeartbeatRounds rounds;
  EXPECT_EQ(rounds.last(), 0u);
  EXPECT_EQ(rounds.Confirmed({1}, 1), 0u);
  EXPECT_EQ(rounds.LeaseEnd({1}, 1, kLength), std::nullopt);
}

TEST(HeartbeatRounds, ConfirmsARoundWithAMajorityThatIncludesTheLeader) {
  HeartbeatRounds rounds;
  const uint64_t one = rounds.Begin(milliseconds(10));
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), 0u);
  rounds.Acknowledge(2, one, kLength);
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), one);
  EXPECT_EQ(rounds.LeaseEnd(kThreeMembers, 1, kLength), milliseconds(110));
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
  rounds.Acknowledge(2, three, kLength);
  rounds.Acknowledge(3, two, kLength);
  EXPECT_EQ(rounds.Confirmed({1, 2, 3, 4, 5}, 1), two);
  EXPECT_EQ(rounds.LeaseEnd({1, 2, 3, 4, 5}, 1, kLength), milliseconds(120));
}

TEST(HeartbeatRounds, ALeaseLastsOnlyAsLongAsTheFollowersHavePromised) {
  HeartbeatRounds rounds;
  const uint64_t one = rounds.Begin(milliseconds(10));
  rounds.Acknowledge(2, one);
  EXPECT_EQ(rounds.LeaseEnd(kThreeMembers, 1, kLength), std::nullopt);
  rounds.Acknowledge(3, one, milliseconds(30));
  EXPECT_EQ(rounds.LeaseEnd(kThreeMembers, 1, kLength), milliseconds(40));
  // An answer without a promise neither renews the earlier one, nor takes it back.
  rounds.Acknowledge(3, rounds.Begin(milliseconds(20)));
  EXPECT_EQ(rounds.LeaseEnd(kThreeMembers, 1, kLength), milliseconds(40));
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
  for (int i = 0; i < 1000; ++i) rounds.Begin(milliseconds(20));
  rounds.Acknowledge(2, one, kLength);
  EXPECT_EQ(rounds.Confirmed(kThreeMembers, 1), one);
  EXPECT_EQ(rounds.LeaseEnd(kThreeMembers, 1, kLength), std::nullopt);
}

}  // namespace
}  // namespace tinykv::raft
