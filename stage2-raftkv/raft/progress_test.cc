#include "stage2-raftkv/raft/progress.h"

#include <gtest/gtest.h>

namespace tinykv::raft {
namespace {

using State = Progress::State;

constexpr FlowLimits kLimits = {.in_flight_messages_max = 3, .in_flight_bytes_max = 100};

// Returns a Progress in kReplicate, whose member has all entries up to `match`.
Progress Replicating(Index match, const FlowLimits& limits = kLimits) {
  Progress progress(match + 1, limits);
  progress.Acknowledge(match);
  return progress;
}

TEST(Progress, BeginsWithOneProbe) {
  Progress progress(8, kLimits);
  EXPECT_EQ(progress.state(), State::kProbe);
  EXPECT_EQ(progress.match(), 0u);
  EXPECT_TRUE(progress.MaySend());
  progress.Sent(9, 20);
  EXPECT_FALSE(progress.MaySend());
  EXPECT_EQ(progress.next(), 8u);  // The member has not confirmed the append.
}

TEST(Progress, StartsToReplicateAfterAnAcceptedProbe) {
  Progress progress(8, kLimits);
  progress.Sent(9, 20);
  EXPECT_TRUE(progress.Acknowledge(9));
  EXPECT_EQ(progress.state(), State::kReplicate);
  EXPECT_EQ(progress.match(), 9u);
  EXPECT_EQ(progress.next(), 10u);
  progress.Sent(11, 20);
  EXPECT_EQ(progress.next(), 12u);
  EXPECT_TRUE(progress.MaySend());
}

TEST(Progress, NeverGoesBackOnALateAnswer) {
  Progress progress = Replicating(9);
  progress.Sent(11, 20);
  EXPECT_FALSE(progress.Acknowledge(5));
  EXPECT_EQ(progress.match(), 9u);
  EXPECT_EQ(progress.next(), 12u);
  EXPECT_TRUE(progress.Acknowledge(11));
  EXPECT_FALSE(progress.Acknowledge(11));
}

TEST(Progress, LimitsTheMessagesInFlight) {
  Progress progress = Replicating(9);
  for (const Index last : {10, 11, 12}) {
    EXPECT_TRUE(progress.MaySend());
    progress.Sent(last, 1);
  }
  EXPECT_FALSE(progress.MaySend());
  EXPECT_EQ(progress.in_flight_messages(), 3u);
  progress.Acknowledge(11);  // This acknowledges entry 10, too.
  EXPECT_EQ(progress.in_flight_messages(), 1u);
  EXPECT_EQ(progress.in_flight_bytes(), 1u);
  EXPECT_TRUE(progress.MaySend());
}

TEST(Progress, LimitsTheBytesInFlight) {
  Progress progress = Replicating(9);
  progress.Sent(10, 99);
  EXPECT_TRUE(progress.MaySend());
  progress.Sent(11, 50);  // The last message exceeds the limit.
  EXPECT_FALSE(progress.MaySend());
  EXPECT_EQ(progress.in_flight_bytes(), 149u);
  progress.Acknowledge(10);
  EXPECT_TRUE(progress.MaySend());
}

TEST(Progress, AlwaysAllowsOneMessageInFlight) {
  Progress progress = Replicating(9, {.in_flight_messages_max = 1, .in_flight_bytes_max = 0});
  EXPECT_TRUE(progress.MaySend());
  progress.Sent(10, 1000);
  EXPECT_FALSE(progress.MaySend());
}

TEST(Progress, DoesNotCountAppendsWithoutEntries) {
  Progress progress = Replicating(9);
  for (int i = 0; i < 10; ++i) progress.Sent(9, 0);
  EXPECT_EQ(progress.in_flight_messages(), 0u);
  EXPECT_EQ(progress.next(), 10u);
}

TEST(Progress, ProbesFromTheLastKnownEntryAfterARefusal) {
  Progress progress = Replicating(9);
  progress.Sent(10, 1);
  progress.Sent(11, 1);
  EXPECT_TRUE(progress.BackOff(10, 9));
  EXPECT_EQ(progress.state(), State::kProbe);
  EXPECT_EQ(progress.next(), 10u);
  EXPECT_EQ(progress.in_flight_messages(), 0u);
  EXPECT_TRUE(progress.MaySend());
}

TEST(Progress, IgnoresTheRefusalOfAnEntryThatWasAcceptedSince) {
  Progress progress = Replicating(9);
  progress.Sent(10, 1);
  EXPECT_FALSE(progress.BackOff(9, 3));
  EXPECT_EQ(progress.state(), State::kReplicate);
  EXPECT_EQ(progress.next(), 11u);
}

TEST(Progress, GoesBackToTheHint) {
  Progress progress(20, kLimits);
  progress.Sent(19, 0);
  EXPECT_TRUE(progress.BackOff(19, 12));
  EXPECT_EQ(progress.next(), 13u);
  EXPECT_TRUE(progress.MaySend());
}

TEST(Progress, GoesBackEvenIfTheHintIsTooLarge) {
  Progress progress(20, kLimits);
  EXPECT_TRUE(progress.BackOff(19, 30));
  EXPECT_EQ(progress.next(), 19u);
  EXPECT_TRUE(progress.BackOff(18, ~Index{0}));  // Adding 1 to this hint overflows.
  EXPECT_LT(progress.next(), 19u);
  EXPECT_GT(progress.next(), progress.match());
}

TEST(Progress, NeverGoesBackBeforeTheLastKnownEntry) {
  Progress progress = Replicating(9);
  progress.Sent(12, 1);
  progress.BackOff(12, 11);
  EXPECT_FALSE(progress.BackOff(9, 0));
  EXPECT_GE(progress.next(), 10u);  // A solution may use the hint, and continue at entry 12.
}

TEST(Progress, IgnoresTheRefusalOfAnEarlierProbe) {
  Progress progress(20, kLimits);
  EXPECT_TRUE(progress.BackOff(19, 12));
  progress.Sent(12, 0);
  EXPECT_FALSE(progress.BackOff(19, 5));
  EXPECT_EQ(progress.next(), 13u);
  EXPECT_FALSE(progress.MaySend());  // The last probe has no answer yet.
}

TEST(Progress, TakesARefusalWithoutAnIndexForTheLastMessage) {
  Progress progress(20, kLimits);
  EXPECT_TRUE(progress.BackOff(0, 12));
  EXPECT_EQ(progress.next(), 13u);
  Progress replicating = Replicating(9);
  EXPECT_FALSE(replicating.BackOff(0, 3));  // The member has everything that was sent.
  replicating.Sent(10, 1);
  EXPECT_TRUE(replicating.BackOff(0, 3));
  EXPECT_EQ(replicating.next(), 10u);
}

TEST(Progress, AllowsAnotherProbeAfterANudge) {
  Progress progress(8, kLimits);
  progress.Sent(9, 20);
  progress.Nudge();
  EXPECT_TRUE(progress.MaySend());
  EXPECT_EQ(progress.next(), 8u);
}

TEST(Progress, AllowsAnotherMessageAfterANudge) {
  Progress progress = Replicating(9);
  for (const Index last : {10, 11, 12}) progress.Sent(last, 1);
  progress.Nudge();
  EXPECT_TRUE(progress.MaySend());
  progress.Nudge();  // A window that is not full does not change.
  EXPECT_EQ(progress.in_flight_messages(), 2u);
  EXPECT_EQ(progress.in_flight_bytes(), 2u);
}

TEST(Progress, ForgetsOneMessageForEachNudgeUntilThereIsSpace) {
  Progress progress = Replicating(9);
  progress.Sent(10, 1);
  progress.Sent(11, 200);
  progress.Nudge();
  EXPECT_FALSE(progress.MaySend());
  progress.Nudge();
  EXPECT_TRUE(progress.MaySend());
  EXPECT_EQ(progress.in_flight_bytes(), 0u);
}

TEST(Progress, SendsNothingWhileTheMemberNeedsASnapshot) {
  Progress progress(8, kLimits);
  progress.NeedSnapshot();
  EXPECT_TRUE(progress.wants_snapshot());
  EXPECT_FALSE(progress.MaySend());
  progress.SnapshotSent(30);
  EXPECT_FALSE(progress.wants_snapshot());
  progress.Nudge();
  EXPECT_FALSE(progress.MaySend());
  EXPECT_FALSE(progress.BackOff(7, 3));
  EXPECT_EQ(progress.state(), State::kSnapshot);
}

TEST(Progress, ContinuesAfterTheSnapshot) {
  Progress progress(8, kLimits);
  progress.NeedSnapshot();
  progress.SnapshotSent(30);
  progress.Acknowledge(7);  // This is an answer to an earlier message.
  EXPECT_EQ(progress.state(), State::kSnapshot);
  progress.Acknowledge(30);
  EXPECT_EQ(progress.state(), State::kReplicate);
  EXPECT_EQ(progress.next(), 31u);
}

TEST(Progress, StillWantsASnapshotAfterALateAnswer) {
  Progress progress(8, kLimits);
  progress.NeedSnapshot();
  EXPECT_TRUE(progress.Acknowledge(7));
  EXPECT_TRUE(progress.wants_snapshot());
}

TEST(Progress, ProbesWhetherALostSnapshotHasArrivedAfterAll) {
  Progress progress(8, kLimits);
  progress.NeedSnapshot();
  progress.SnapshotSent(30);
  progress.SnapshotFailed();
  EXPECT_EQ(progress.state(), State::kProbe);
  EXPECT_EQ(progress.next(), 31u);
  EXPECT_TRUE(progress.BackOff(30, 4));  // The member does not have the snapshot.
  EXPECT_EQ(progress.next(), 5u);
}

TEST(Progress, ReturnsToTheLastKnownEntryIfNoSnapshotWasSent) {
  Progress progress = Replicating(9);
  progress.NeedSnapshot();
  progress.SnapshotFailed();
  EXPECT_EQ(progress.next(), 10u);
}

TEST(Progress, IgnoresALateFailureOfASnapshot) {
  Progress progress = Replicating(9);
  progress.Sent(10, 1);
  progress.SnapshotFailed();
  EXPECT_EQ(progress.state(), State::kReplicate);
  EXPECT_EQ(progress.next(), 11u);
}

TEST(Progress, CountsASnapshotAsLostAfterTooManyTicks) {
  Progress progress(8, kLimits);
  progress.NeedSnapshot();
  for (int i = 0; i < 100; ++i) progress.TickSnapshot(3);
  EXPECT_TRUE(progress.wants_snapshot());  // Creating the snapshot may take any time.
  progress.SnapshotSent(30);
  progress.TickSnapshot(3);
  progress.TickSnapshot(3);
  EXPECT_EQ(progress.state(), State::kSnapshot);
  progress.TickSnapshot(3);
  EXPECT_EQ(progress.state(), State::kProbe);
}

}  // namespace
}  // namespace tinykv::raft
