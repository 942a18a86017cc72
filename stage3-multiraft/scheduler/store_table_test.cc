#include "stage3-multiraft/scheduler/store_table.h"

#include <gtest/gtest.h>

#include "stage3-multiraft/scheduler/scheduler_test_util.h"
#include "stage3-multiraft/scheduler/store_state.h"

namespace tinykv::scheduler {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

TEST(StoreTable, JudgesStoresByTheTimeSinceTheirLastReport) {
  struct Case {
    Duration silence;
    bool is_connected;
    bool is_dead;
  };
  for (const Case& expected :
       {Case{seconds(30), true, false}, Case{seconds(31), false, false},
        Case{minutes(30), false, false}, Case{minutes(30) + seconds(1), false, true}}) {
    StoreTable stores = StoresAt({""});
    stores.AdvanceTo(expected.silence);
    EXPECT_EQ(stores.IsConnected(stores.Get(1)), expected.is_connected);
    EXPECT_EQ(stores.CanTake(stores.Get(1), kMiB), expected.is_connected);
    EXPECT_EQ(stores.IsDead(stores.Get(1)), expected.is_dead);
    stores.SetStats(StatsOf(1));
    EXPECT_TRUE(stores.IsConnected(stores.Get(1))) << "it has come back";
  }
}

TEST(StoreTable, AStoppingStoreIsSilentAtOnceButNotDead) {
  StoreTable stores = StoresAt({""});
  schedulerpb::StoreStats last = StatsOf(1);
  last.set_is_stopping(true);
  stores.SetStats(last);
  EXPECT_FALSE(stores.IsConnected(stores.Get(1)));
  EXPECT_FALSE(stores.IsDead(stores.Get(1)));
  stores.SetStats(StatsOf(1));
  EXPECT_TRUE(stores.IsConnected(stores.Get(1)));
}

TEST(StoreTable, OnlyASuitableStoreTakesPeers) {
  StoreTable stores = StoresAt({""});
  EXPECT_TRUE(stores.CanTake(stores.Get(1), 900 * kMiB));
  EXPECT_FALSE(stores.CanTake(stores.Get(1), 901 * kMiB)) << "the disk would be too full";
  EXPECT_FALSE(stores.CanTake(stores.Get(2), kMiB)) << "it is unknown";

  schedulerpb::StoreStats busy = StatsOf(1);
  busy.set_is_busy(true);
  stores.SetStats(busy);
  EXPECT_FALSE(stores.CanTake(stores.Get(1), kMiB));
  stores.SetStats(StatsOf(1));
  stores.SetRecord(RecordOf(1, "", metapb::Offline));
  EXPECT_FALSE(stores.CanTake(stores.Get(1), kMiB));

  stores.SetRecord(RecordOf(2));
  EXPECT_FALSE(stores.CanTake(stores.Get(2), kMiB)) << "its free disk space is unknown";
}

TEST(StoreTable, CountsEachRegionOnceAndWhereItWillBe) {
  StoreTable stores({});
  const RegionReport region = ReportOf({.bytes = 5 * kMiB});
  stores.Count(region, nullptr);
  stores.Count(region, nullptr);
  EXPECT_EQ(stores.Get(1).bytes, 5 * kMiB);
  EXPECT_EQ(stores.Get(1).peers, 1u);
  EXPECT_EQ(stores.Get(1).leaders, 1u);

  Operator plan = PlanMove(region, PeerOn(1), 4);
  plan.add.set_id(104);
  stores.Count(region, &plan);
  EXPECT_EQ(stores.Get(1).bytes, 0u);
  EXPECT_EQ(stores.Get(1).leaders, 0u);
  EXPECT_EQ(stores.Get(4).bytes, 5 * kMiB);
  EXPECT_EQ(stores.Get(4).leaders, 1u);
  stores.Count(ReportOf({.stores = {1, 2, 3, 4}, .bytes = 5 * kMiB}), &plan);
  EXPECT_EQ(stores.Get(4).bytes, 5 * kMiB);

  stores.Count(ReportOf({.stores = {2}, .bytes = 0}), nullptr);
  EXPECT_EQ(stores.Get(2).bytes, kMiB) << "an empty region costs something, too";
  EXPECT_EQ(stores.Get(4).peers, 0u);
  stores.Forget(1);
  EXPECT_EQ(stores.Get(2).peers, 0u);
  EXPECT_EQ(stores.Get(2).leaders, 0u);
}

TEST(StoreTable, CountsTheRequestsWhereTheLeaderWillBe) {
  StoreTable stores({});
  const RegionReport region = ReportOf({.requests = 700});
  stores.Count(ReportOf({.id = 2}), nullptr);
  stores.Count(region, nullptr);
  EXPECT_EQ(stores.Get(1).leader_load, 800u) << "an idle region counts as 100";
  const Operator plan = PlanTransfer(region, 2);
  stores.Count(region, &plan);
  EXPECT_EQ(stores.Get(1).leader_load, 100u);
  EXPECT_EQ(stores.Get(2).leader_load, 700u);
  stores.Forget(1);
  EXPECT_EQ(stores.Get(2).leader_load, 0u);
}

class StoreStateTest : public testing::Test {
 protected:
  bool Allows(StoreId store, metapb::StoreState next) const {
    return CheckState(store, next, /*replicas=*/3, regions_, stores_).ok();
  }

  RegionTree regions_;
  StoreTable stores_ = StoresAt({"", "", "", ""});
};

TEST_F(StoreStateTest, AStoreIsDrainedOnlyIfEnoughOthersAreThere) {
  EXPECT_TRUE(Allows(4, metapb::Offline));
  EXPECT_FALSE(Allows(5, metapb::Offline)) << "it is unknown";
  EXPECT_FALSE(Allows(4, metapb::Tombstone)) << "it is still in service";
  stores_.SetRecord(RecordOf(4, "", metapb::Offline));
  EXPECT_FALSE(Allows(3, metapb::Offline));
  EXPECT_TRUE(Allows(4, metapb::Up));
}

TEST_F(StoreStateTest, AStoreIsRemovedOnlyWhenItIsEmpty) {
  stores_.SetRecord(RecordOf(4, "", metapb::Offline));
  EXPECT_FALSE(Allows(4, metapb::Tombstone)) << "no region has reported";
  regions_.Set(ReportOf({.stores = {1, 2, 4}}));
  EXPECT_FALSE(Allows(4, metapb::Tombstone));
  regions_.Set(ReportOf({.stores = {1, 2, 3}}));
  EXPECT_TRUE(Allows(4, metapb::Tombstone));

  schedulerpb::StoreStats stats = StatsOf(4);
  stats.set_region_count(1);
  stores_.SetStats(stats);
  EXPECT_FALSE(Allows(4, metapb::Tombstone)) << "the removed peer still exists";
  stores_.AdvanceTo(std::chrono::hours(1));
  EXPECT_TRUE(Allows(4, metapb::Tombstone)) << "the store is dead";
  stores_.SetRecord(RecordOf(4, "", metapb::Tombstone));
  EXPECT_FALSE(Allows(4, metapb::Up));
}

}  // namespace
}  // namespace tinykv::scheduler
