#include "database/health/facts.h"

#include <gtest/gtest.h>

#include <chrono>

namespace tinykv::control {
namespace {

using carepb::Wait;
using std::chrono::seconds;

// Store 2 is judged, and store 1 leads region 7.
class JudgeHealthTest : public testing::Test {
 protected:
  static constexpr int kNeverStalls = 100;

  JudgeHealthTest() { Reset(); }

  void Reset() {
    facts_ = {.now = seconds(1000), .replicas = {{7, seconds(0)}}};
    facts_.measured.mutable_server()->set_id(2);
    facts_.measured.set_awake_ms(1'000'000);
    others_ = {};
    Other(1).set_awake_ms(1'000'000);
    health_ = {};
  }
  carepb::Health& Other(uint64_t id) {
    carepb::Health& health = others_[{.id = id}];
    health.mutable_server()->set_id(id);
    return health;
  }
  Wait& AddWait(Wait::Step step) {
    const bool is_own = step == Wait::APPLY || step == Wait::ACTOR;
    Wait& wait = is_own ? *facts_.measured.add_waits() : *Other(1).add_waits_for_followers();
    wait.set_step(step);
    wait.set_region(7);
    wait.set_leader(is_own ? 0 : 1);
    wait.set_follower(is_own ? 0 : 2);
    return wait;
  }
  // Lets a second pass, and returns whether the server is stalled then.
  bool Judge() {
    facts_.now += seconds(1);
    health_ = JudgeHealth(facts_, others_, health_);
    return IsStalled(health_);
  }
  // Returns after how many seconds a wait is a stall, while `activity` goes on.
  int SecondsUntilStall(Wait::Step step, Duration Facts::*activity = nullptr) {
    Reset();
    Wait& wait = AddWait(step);
    for (int second = 0; second < kNeverStalls; ++second) {
      if (activity != nullptr) facts_.*activity = facts_.now;
      wait.set_waited_ms(1000U * static_cast<unsigned>(second) + 1);
      if (Judge()) return second;
    }
    return kNeverStalls;
  }

  Facts facts_;
  HealthMap others_;
  carepb::Health health_;
};

TEST_F(JudgeHealthTest, AnActivityExplainsOnlyTheWorkThatWaitsForIt) {
  for (const Wait::Step step : {Wait::RECEIVE, Wait::ANSWER, Wait::APPLY, Wait::ACTOR}) {
    EXPECT_EQ(SecondsUntilStall(step), 5);
    EXPECT_EQ(SecondsUntilStall(step, &Facts::engine_worked_at), step == Wait::APPLY ? 30 : 5);
    EXPECT_EQ(SecondsUntilStall(step, &Facts::applier_waited_at), IsOfFollower(step) ? 30 : 5);
    EXPECT_EQ(SecondsUntilStall(step, &Facts::whole_snapshot_received_at), 5);
  }
  EXPECT_EQ(SecondsUntilStall(Wait::SNAPSHOT, &Facts::engine_worked_at), 30);
  EXPECT_EQ(SecondsUntilStall(Wait::SNAPSHOT, &Facts::snapshot_bytes_received_at), kNeverStalls);
  EXPECT_EQ(SecondsUntilStall(Wait::SNAPSHOT, &Facts::whole_snapshot_received_at), kNeverStalls);
}

TEST_F(JudgeHealthTest, AFollowerLearnsFromItsLeaderThatItGetsNoEntries) {
  Wait& wait = AddWait(Wait::RECEIVE);
  wait.set_waited_ms(9000);
  wait.set_error("the queue is full");
  facts_.measured.set_awake_ms(1000);
  EXPECT_FALSE(Judge()) << "it has only just started";
  facts_.measured.set_awake_ms(60'000);
  ASSERT_TRUE(Judge());
  EXPECT_FALSE(IsReady(health_));
  EXPECT_EQ(WorstSymptomOf(health_).text,
            "has received no entry of region 7 from store 1 for 9 s; the last error: the queue is "
            "full");
}

TEST_F(JudgeHealthTest, AStallLastsWhileWorkOfItsKindIsOverdue) {
  Wait& wait = AddWait(Wait::RECEIVE);
  wait.set_waited_ms(6000);
  ASSERT_TRUE(Judge());
  wait.set_others_advance(true);
  EXPECT_TRUE(Judge());
  wait.set_region(8);
  EXPECT_TRUE(Judge());
  wait.set_step(Wait::SNAPSHOT);
  EXPECT_TRUE(Judge());
  wait.set_waited_ms(1000);
  EXPECT_FALSE(Judge());
}

TEST_F(JudgeHealthTest, OtherRegionsAreNoExcuseOnAStreamThatHasBrokenMeanwhile) {
  Wait& wait = AddWait(Wait::RECEIVE);
  wait.set_waited_ms(9000);
  wait.set_others_advance(true);
  wait.set_stream_age_ms(7000);
  EXPECT_FALSE(Judge());
  wait.set_stream_age_ms(1000);
  EXPECT_TRUE(Judge());
}

TEST_F(JudgeHealthTest, AFollowerWithoutTheReplicaWaitsForASnapshot) {
  facts_.replicas = {};
  Wait& wait = AddWait(Wait::RECEIVE);
  wait.set_waited_ms(29'000);
  EXPECT_FALSE(Judge());
  wait.set_waited_ms(31'000);
  EXPECT_TRUE(Judge());
  facts_.replicas[7] = facts_.now;
  EXPECT_FALSE(Judge()) << "the leader's report is older than the replica";
}

TEST_F(JudgeHealthTest, ALeaderIsToBlameOnlyIfItsFollowerHasNoProblem) {
  Wait& wait = *facts_.measured.add_waits_for_followers();
  wait.set_step(Wait::COMMIT);
  wait.set_follower(1);
  wait.set_waited_ms(6000);
  Other(1).set_disk_error("read-only");
  EXPECT_FALSE(Judge());
  Other(1).clear_disk_error();
  EXPECT_TRUE(Judge());
}

TEST_F(JudgeHealthTest, ASenderThatSendsSnapshotsExcusesThoseInItsQueue) {
  facts_.measured.add_waits_for_followers()->set_step(Wait::SNAPSHOT);
  facts_.snapshot_bytes_sent_at = facts_.now - seconds(28);
  Judge();
  EXPECT_TRUE(health_.waits_for_followers(0).others_advance());
  Judge();
  EXPECT_FALSE(health_.waits_for_followers(0).others_advance());
}

TEST_F(JudgeHealthTest, ALeaderWhoseSnapshotThreadHangsIsToBlameInsteadOfItsFollower) {
  Wait& of_follower = *facts_.measured.add_waits_for_followers();
  of_follower.set_step(Wait::SNAPSHOT);
  Wait& of_thread = AddWait(Wait::ACTOR);
  of_thread.set_actor(kSnapshotActor);
  for (const uint64_t waited_ms : {6000U, 29'000U, 31'000U, 90'000U}) {
    of_thread.set_waited_ms(waited_ms);
    of_follower.set_waited_ms(waited_ms + 5000);
    EXPECT_EQ(Judge(), waited_ms > 30'000);
    EXPECT_FALSE(StandsStill(health_.waits_for_followers(0)));
  }
}

TEST_F(JudgeHealthTest, ALeadingSchedulerIsUnfitIfMostStoresLackItsAnswers) {
  facts_.measured.mutable_server()->set_is_scheduler(true);
  facts_.measured.set_leads(true);
  Other(1).set_scheduler_error("no answer");
  Other(3);
  Other(4);
  EXPECT_FALSE(Judge()) << "one store may be the sick one";
  Other(3).set_cannot_begin_to_lead(true);
  EXPECT_TRUE(Judge());
  EXPECT_EQ(StateOf(health_), State::kImpaired);
  facts_.followed_at = facts_.now - seconds(2);
  EXPECT_FALSE(Judge()) << "the stores have not found it yet";
}

}  // namespace
}  // namespace tinykv::control
