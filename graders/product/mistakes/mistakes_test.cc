#include <gtest/gtest.h>

#include "common/base/log.h"
#include "graders/cluster/test_seeds.h"
#include "graders/product/mistakes/mistakes_world.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

class MistakesTest : public testing::TestWithParam<Mistake::Kind> {
 protected:
  void SetUp() override { log::SetLevel(log::Level::kOff); }
  void TearDown() override { log::SetLevel(log::Level::kInfo); }

  // Returns "" if the plan passes, and otherwise the finding with the last events.
  static std::string FailureOf(const MistakesPlan& plan) {
    if (!Guarded([&] { return MistakesWorld(plan, /*keep_trace=*/false).Run(); })) return "";
    MistakesWorld world(plan, /*keep_trace=*/true);
    const Result finding = Guarded([&] { return world.Run(); });
    std::string text = (finding ? finding->sentence : "two runs differ") + "\n" + TextOf(plan);
    for (const std::string& event : world.trace().LastEvents(40)) text += event + "\n";
    return text;
  }
};

TEST_P(MistakesTest, ASingleMistakeLosesOnlyWhatARecoveryLists) {
  const MistakesPlan plan = {
      .regions = {.seed = 1, .stores = 5, .schedulers = 1, .pause_ms = 200, .change_ms = 900},
      .mistakes = {{.kind = GetParam()}}};
  MistakesWorld world(plan, /*keep_trace=*/false);
  ASSERT_FALSE(world.Run().has_value()) << FailureOf(plan);
  EXPECT_EQ(world.listed_ranges() > 0, GetParam() == Mistake::Kind::kLostStores);
}

INSTANTIATE_TEST_SUITE_P(Kinds, MistakesTest,
                         testing::Values(Mistake::Kind::kOldStore, Mistake::Kind::kOldScheduler,
                                         Mistake::Kind::kOldMachine, Mistake::Kind::kLostScheduler,
                                         Mistake::Kind::kLostStores, Mistake::Kind::kWrongAddress,
                                         Mistake::Kind::kWrongClock));

TEST_F(MistakesTest, MistakesAmongFaultsLoseOnlyWhatARecoveryLists) {
  for (uint64_t seed = FirstSeed(); seed <= TestSeeds(20); ++seed) {
    const std::string failure =
        FailureOf(AnyMistakesPlan()(rc::Random(seed), SizeOf(seed)).value());
    EXPECT_TRUE(failure.empty()) << "seed " << seed << ": " << failure;
  }
}

}  // namespace
}  // namespace tinykv::grading
