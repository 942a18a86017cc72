#include "graders/cluster/regions_world.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <set>
#include <string>

#include "common/base/log.h"
#include "common/base/strings.h"
#include "graders/cluster/test_seeds.h"

namespace tinykv::grading {
namespace {

using Kind = WorldFault::Kind;

std::string Describe(const Result& result) {
  if (!result) return "passed";
  std::string text = Concat(NameOf(result->verdict), ": ", result->sentence, "\n");
  for (const std::string& event : result->events) text += event + "\n";
  return text;
}

class RegionsWorldTest : public testing::Test {
 protected:
  RegionsWorldTest() { log::SetLevel(log::Level::kOff); }
  ~RegionsWorldTest() override { log::SetLevel(log::Level::kInfo); }
};

TEST_F(RegionsWorldTest, RegionsChangeWhileClientsReadAndWrite) {
  for (uint64_t seed = 1; seed <= TestSeeds(5); ++seed) {
    const RegionsPlan plan{.seed = seed, .lease = seed % 2 == 0};
    const Result result = RunRegionsPlan(plan, true);
    ASSERT_FALSE(result.has_value()) << "seed " << seed << ": " << Describe(result);
    RegionsWorld world(plan, false);
    EXPECT_FALSE(world.Run().has_value());
    EXPECT_GT(world.changes(), 3u) << "seed " << seed;
  }
}

TEST_F(RegionsWorldTest, RegionsSurviveCrashesAndPartitions) {
  const RegionsPlan plan{
      .seed = 3,
      .log_entries_max = 10,
      .faults = {{.kind = Kind::kCrash, .peer = 1, .at_ms = 1500, .for_ms = 800},
                 {.kind = Kind::kPartition, .group = 2, .at_ms = 2500, .for_ms = 900},
                 {.kind = Kind::kBlackout, .at_ms = 4000, .for_ms = 100}}};
  const Result result = RunRegionsPlan(plan, true);
  ASSERT_FALSE(result.has_value()) << Describe(result);
}

TEST_F(RegionsWorldTest, ASchedulerReplacesADestroyedStore) {
  for (const uint64_t schedulers : {1, 3}) {
    const RegionsPlan plan{.seed = schedulers, .schedulers = schedulers, .death_ms = 5000};
    const Result result = RunRegionsPlan(plan, true);
    ASSERT_FALSE(result.has_value()) << Describe(result);
  }
}

// Task 3d-power relies on this.
TEST_F(RegionsWorldTest, AScriptedPlanMakesAllChangesWithFewWrites) {
  for (uint64_t store = 1; store <= 4; ++store) {
    RegionsWorld world(ScriptedPlan(0, store, 1'000'000), false);
    EXPECT_FALSE(world.Run().has_value());
    EXPECT_EQ(world.changes(), 5u);
    EXPECT_GT(world.disk_changes(), kScriptedWritesMax / 4) << "store " << store;
    EXPECT_LE(world.disk_changes(), kScriptedWritesMax) << "store " << store;
  }
}

// The leading scheduler is killed again and again. Each new one has other plans, while orders of
// the earlier ones still arrive. If a store executed these, it would remove peers that are needed.
TEST_F(RegionsWorldTest, StoresRefuseOrdersForAnEarlierStateOfTheRegion) {
  RegionsPlan plan{.stores = 5,
                   .schedulers = 3,
                   .late_percent = 50,
                   .clients = 1,
                   .pause_ms = 200,
                   .change_ms = 100,
                   .idle_ticks = 5,
                   .faulty_ms = 60'000};
  for (uint32_t at_ms = 6000; at_ms < plan.faulty_ms; at_ms += 12'000) {
    plan.faults.push_back(
        {.kind = Kind::kKill, .at_ms = at_ms, .for_ms = 500, .hits_leader = true});
  }
  for (plan.seed = 1; plan.seed <= TestSeeds(10); ++plan.seed) {
    const Result result = RunRegionsPlan(plan, /*run_twice=*/false);
    ASSERT_FALSE(result.has_value()) << "seed " << plan.seed << ": " << Describe(result);
  }
}

TEST_F(RegionsWorldTest, TheTraceShowsTheRegionsAndTheViolation) {
  RegionsWorld world({.seed = 1}, true);
  const Result result = world.Run();
  ASSERT_FALSE(result.has_value()) << Describe(result);
  world.MarkInTrace(Wrong("the end"));
  std::set<uint64_t> led;
  std::set<std::string> first_keys;
  for (const sim::Trace::Step& step : world.trace().steps()) {
    for (const auto& [id, view] : step.changed) {
      if (view.role == "leader") led.insert(id.second);
      if (!view.keys.empty()) first_keys.insert(view.keys[0]);
    }
  }
  EXPECT_TRUE(led.contains(1));
  EXPECT_GT(led.size(), 1u);
  EXPECT_GT(first_keys.size(), 1u);
  EXPECT_EQ(world.trace().steps().back().event.kind, sim::TraceEvent::Kind::kViolation);
}

}  // namespace
}  // namespace tinykv::grading
