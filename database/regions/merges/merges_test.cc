// These tests merge regions in a RegionsWorld, with raw keys and with transactions.
#include <gtest/gtest.h>

#include <iostream>

#include "common/base/log.h"
#include "database/regions/merges/merges_test_util.h"
#include "graders/cluster/test_seeds.h"
#include "graders/task/property.h"
#include "graders/txn/txn_cluster_clients.h"

namespace tinykv::grading {
namespace {

std::unique_ptr<WorldClients> MakeTxnClients(sim::World& world, const RegionsPlan& plan,
                                             WorldClients::FindStore find_store) {
  return std::make_unique<TxnClusterClients>(world, plan, std::move(find_store));
}

class MergesTest : public testing::Test {
 protected:
  void SetUp() override { log::SetLevel(log::Level::kOff); }
  void TearDown() override { log::SetLevel(log::Level::kInfo); }
};

TEST_F(MergesTest, RegionsServeAgainIfAStoreIsNotReady) {
  EXPECT_TRUE(MergesWorld({.seed = 1}).GivesUpWithoutAStore());
}

TEST_F(MergesTest, ASuspendedStoreIsNotReady) {
  MergesWorld world({.seed = 1});
  world.MergeWithASuspendedStore();
  EXPECT_EQ(world.begun(), 1U);
  EXPECT_EQ(world.merged(), 0U);
}

// Each third seed has transactions, and each fifth one a scheduler.
TEST_F(MergesTest, MergesSurviveAllFaults) {
  const auto unscheduled =
      AnyRegionsPlan({.faults = {.crashes = true, .kills = true, .partitions = true, .disks = true},
                      .bad_links = true,
                      .compaction = true});
  size_t begun = 0;
  size_t merged = 0;
  const uint64_t last_seed = TestSeeds(30);
  for (uint64_t seed = FirstSeed(); seed <= last_seed; ++seed) {
    const auto plans = seed % 5 == 0 ? AnyScheduledPlan() : unscheduled;
    RegionsPlan plan = plans(rc::Random(seed), SizeOf(seed)).value();
    plan.faulty_ms += 6000;  // A merge needs a time in which all its stores work.
    MergesWorld world(plan, seed % 3 == 0 ? MakeTxnClients : MakeRegionClients);
    const Result finding = Guarded([&] { return world.Run(); });
    EXPECT_FALSE(finding.has_value()) << "seed " << seed << ": " << finding->sentence << "\n"
                                      << plan;
    begun += world.begun();
    merged += world.merged();
  }
  std::cout << merged << " of " << begun << " merges were committed\n";
  const uint64_t seeds = last_seed + 1 - FirstSeed();
  EXPECT_GE(begun - merged, seeds / 10);
}

}  // namespace
}  // namespace tinykv::grading
