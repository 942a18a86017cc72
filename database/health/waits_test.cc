#include "database/health/waits.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>

#include "database/health/symptoms.h"

namespace tinykv::control {
namespace {

class ReplicaWaitsTest : public testing::Test {
 protected:
  // Looks once per second, and returns whether some work has ever counted as standing still.
  bool EverStandsStill(int looks, const std::function<std::vector<Backlog>(int)>& backlogs) {
    bool has_stood = false;
    for (int second = 0; second < looks; ++second) {
      now_ += std::chrono::seconds(1);
      if (std::ranges::any_of(waits_.Look(backlogs(second), now_), StandsStill)) has_stood = true;
    }
    return has_stood;
  }
  static Backlog Apply(uint64_t region, int done) {
    return {.region = region, .done = static_cast<uint64_t>(done), .due = 1000};
  }

  Duration now_{0};
  ReplicaWaits waits_;
};

TEST_F(ReplicaWaitsTest, WorkStandsStillAfterFiveSeconds) {
  const auto stuck = [](int) { return std::vector{Apply(1, 7)}; };
  EXPECT_FALSE(EverStandsStill(6, stuck));
  EXPECT_TRUE(EverStandsStill(1, stuck));
  EXPECT_FALSE(EverStandsStill(1, [](int) { return std::vector<Backlog>(); }));
}

TEST_F(ReplicaWaitsTest, AReplicaThatIsFarBehindButAdvancesDoesNotStandStill) {
  EXPECT_FALSE(EverStandsStill(100, [](int second) { return std::vector{Apply(1, second / 4)}; }));
}

TEST_F(ReplicaWaitsTest, ARegionMayWaitForItsTurnButNotForever) {
  const auto queue = [](int second) { return std::vector{Apply(1, second), Apply(2, 7)}; };
  EXPECT_FALSE(EverStandsStill(30, queue));
  EXPECT_TRUE(EverStandsStill(3, queue));
}

TEST_F(ReplicaWaitsTest, AWaitGoesOnWhenTheFollowerNeedsASnapshot) {
  EXPECT_TRUE(EverStandsStill(32, [](int second) {
    Backlog backlog = Apply(1, 7);
    backlog.step = second < 4 ? carepb::Wait::RECEIVE : carepb::Wait::SNAPSHOT;
    return std::vector{backlog};
  }));
}

TEST_F(ReplicaWaitsTest, AFollowerGetsTimeToInstallItsSnapshot) {
  EXPECT_FALSE(EverStandsStill(30, [](int second) {
    Backlog backlog = Apply(1, 7);
    backlog.step = second < 10 ? carepb::Wait::SNAPSHOT : carepb::Wait::RECEIVE;
    return std::vector{backlog};
  }));
}

TEST_F(ReplicaWaitsTest, MissingAnswersStandStillWhileEntriesArrive) {
  const auto unanswered = [](int second) {
    const Backlog answer = {.step = carepb::Wait::ANSWER, .region = 1, .due = 1};
    Backlog entries = Apply(1, second);
    entries.step = carepb::Wait::RECEIVE;
    Backlog dozing = answer;  // Other regions wake and fall asleep meanwhile.
    dozing.region = 2 + second / 3;
    return std::vector{entries, answer, dozing};
  };
  EXPECT_TRUE(EverStandsStill(7, unanswered));
}

// HeldExecutor runs a task only when it is told to.
struct HeldExecutor final : Executor {
  void Post(Task task) override { tasks.push_back(std::move(task)); }
  void PostAfter(Duration, Task task) override { Post(std::move(task)); }
  bool RunOne() override {
    tasks.front()();
    tasks.pop_front();
    return true;
  }

  std::deque<Task> tasks;
};

TEST(ActorWaits, OnlyAnActorThatTakesNoTaskWaits) {
  HeldExecutor actor;
  ActorWaits waits;
  std::shared_ptr<void> watched = waits.Add("commands", actor);
  for (int second = 0; second < 200; ++second) waits.Look(std::chrono::seconds(second));
  EXPECT_EQ(actor.tasks.size(), 100U);
  EXPECT_EQ(waits.Look(std::chrono::seconds(200)).at(0).waited_ms(), 200'000U);
  actor.RunOne();
  EXPECT_TRUE(waits.Look(std::chrono::seconds(201)).empty());
  watched.reset();
  EXPECT_TRUE(waits.Look(std::chrono::seconds(300)).empty());
}

}  // namespace
}  // namespace tinykv::control
