#include "graders/product/stage4/mixed_clients.h"

#include <gtest/gtest.h>

#include <iostream>
#include <memory>

#include "common/base/log.h"
#include "graders/cluster/test_seeds.h"
#include "graders/product/mistakes/merges_world.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

constexpr uint64_t kUsualSeeds = 30;

class MixedClientsTest : public testing::Test {
 protected:
  void SetUp() override { log::SetLevel(log::Level::kOff); }
  void TearDown() override { log::SetLevel(log::Level::kInfo); }

  // Each third seed has merges, and each tenth one a scheduler. Returns a hash of all events.
  uint64_t RunSeed(uint64_t seed) {
    const RegionsPlanKind all = {
        .faults = {.crashes = true, .kills = true, .partitions = true, .disks = true},
        .bad_links = true,
        .compaction = true};
    const auto plans = seed % 10 == 0 ? AnyScheduledPlan() : AnyRegionsPlan(all);
    RegionsPlan plan = plans(rc::Random(seed), SizeOf(seed)).value();
    plan.clients += 3;  // Queues and cycles need several.
    plan.faulty_ms += 4000;
    // Hardly any transaction ends if all of Raft's messages and syncs are slow.
    if (seed % 4 < 2) {
      plan.calm_links = true;
      plan.sync_ms = 1;
    }
    const MakeClients clients = MixedClients(counts_);
    const std::unique_ptr<RegionsWorld> world =
        seed % 3 == 0 ? std::make_unique<MergesWorld>(plan, clients)
                      : std::make_unique<RegionsWorld>(plan, /*keep_trace=*/false, clients);
    const Result finding = Guarded([&] { return world->Run(); });
    EXPECT_FALSE(finding.has_value()) << "seed " << seed << ": " << finding->sentence << "\n"
                                      << plan;
    return world->trace().hash();
  }

  MixedCounts counts_;
};

TEST_F(MixedClientsTest, AllKindsOfClientsSurviveAllFaults) {
  const uint64_t last_seed = TestSeeds(kUsualSeeds);
  for (uint64_t seed = FirstSeed(); seed <= last_seed; ++seed) RunSeed(seed);
  const uint64_t rounds = (last_seed + 1 - FirstSeed()) / kUsualSeeds;
  const auto expect = [&](const char* what, uint64_t count, uint64_t per_round) {
    std::cout << count << ' ' << what << '\n';
    EXPECT_GE(count, per_round * rounds) << what;
  };
  expect("optimistic transactions", counts_.optimistic, 500);
  expect("pessimistic transactions", counts_.pessimistic, 500);
  expect("raw requests", counts_.raw, 500);
  expect("locks with newer values", counts_.newer_values, 200);
  expect("deadlocks", counts_.deadlocks, 5);
  expect("pushes", counts_.pushes, 30);
  expect("commits with a later timestamp", counts_.later_commits, 1);
}

TEST_F(MixedClientsTest, TheSeedDeterminesTheRun) { EXPECT_EQ(RunSeed(3), RunSeed(3)); }

}  // namespace
}  // namespace tinykv::grading
