// The tasks 3c-moves and 3c-recovery run the scheduler in random clusters. This test has a cluster
// that they do not create.
#include "graders/fakes/fake_cluster.h"

#include <gtest/gtest.h>

namespace tinykv::scheduler {
namespace {

TEST(FakeCluster, EmptiesADiskThatIsTooSmall) {
  constexpr uint64_t kRegionBytes = 96 << 20;
  constexpr uint64_t kSmallDisk = 2ULL << 30;
  FakeCluster cluster({.seed = 1});
  const StoreId small = cluster.AddStore(kSmallDisk);
  for (int i = 0; i < 4; ++i) cluster.AddStore(50 * kSmallDisk);
  cluster.CreateRegions(100, kRegionBytes);
  EXPECT_GT(cluster.MeasureStores().at(small).bytes, kSmallDisk) << "the disk is full";

  for (int round = 0; round < 500; ++round) cluster.RunRound();
  const uint64_t orders = cluster.cost().orders;
  for (int round = 0; round < 100; ++round) cluster.RunRound();
  EXPECT_EQ(cluster.cost().orders, orders) << "the scheduler does not become quiet";
  EXPECT_LE(cluster.MeasureStores().at(small).bytes, 2 * kRegionBytes);
  EXPECT_EQ(cluster.violation(), "");
}

}  // namespace
}  // namespace tinykv::scheduler
