#include "stage3-multiraft/scheduler/repair_region.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::scheduler {
namespace {

class RepairRegionTest : public testing::Test {
 protected:
  // Returns the plan as text, for example "+4 -1 >2": a new peer on store 4, none on store 1 any
  // more, and the leadership for store 2.
  std::string PlanFor(const ReportOptions& options) const {
    const auto plan = RepairRegion(ReportOf(options), /*replicas=*/3, stores_);
    if (!plan) return "";
    std::string text;
    if (plan->add.store_id() != 0) text += Concat("+", plan->add.store_id(), " ");
    if (plan->remove.store_id() != 0) text += Concat("-", plan->remove.store_id(), " ");
    if (plan->leader != 0) text += Concat(">", plan->leader, " ");
    text.pop_back();
    return text;
  }
  // Adds a region that uses a part of the disks.
  void Fill(const std::vector<StoreId>& stores, uint64_t bytes) {
    stores_.Count(ReportOf({.id = ++fillers_, .stores = stores, .bytes = bytes}), nullptr);
  }
  // Lets time pass, in which only these stores report.
  void OnlyReports(const std::vector<StoreId>& stores, Duration time) {
    stores_.AdvanceTo(now_ += time);
    for (const StoreId store : stores) stores_.SetStats(StatsOf(store));
  }

  StoreTable stores_ = StoresAt({"", "", "", "", ""});
  RegionId fillers_ = 100;
  Duration now_{0};
};

TEST_F(RepairRegionTest, AddsAMissingPeerOnTheEmptiestStore) {
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3}}), "");
  Fill({3, 4}, 50 * kMiB);
  EXPECT_EQ(PlanFor({.stores = {1, 2}}), "+5");
  Fill({5}, 60 * kMiB);
  EXPECT_EQ(PlanFor({.stores = {1, 2}}), "+3");
}

TEST_F(RepairRegionTest, RemovesTheWorstPeerIfThereAreTooMany) {
  Fill({2}, 50 * kMiB);
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3, 4}}), "-2");
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3, 4}, .pending = {3}}), "-3");
  stores_.SetRecord(RecordOf(4, "", metapb::Offline));
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3, 4}}), "-4");
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3, 4}, .leader = 4}), "-4 >1");
}

TEST_F(RepairRegionTest, ALearnerIsWorseThanASilentVoter) {
  OnlyReports({1, 2, 4}, std::chrono::minutes(1));
  RegionReport region = ReportOf({.stores = {1, 2, 3, 4}, .pending = {4}});
  EXPECT_EQ(WorstPeer(region, stores_).store_id(), 3u);
  region.mutable_region()->mutable_peers(3)->set_is_learner(true);
  EXPECT_EQ(WorstPeer(region, stores_).store_id(), 4u);
}

TEST_F(RepairRegionTest, ReplacesAPeerOnADeadStoreAndRemovesItFirst) {
  OnlyReports({1, 2, 4, 5}, std::chrono::minutes(29));
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3}}), "") << "the store may come back";
  OnlyReports({1, 2, 4, 5}, std::chrono::minutes(2));
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3}}), "-3");
  EXPECT_EQ(PlanFor({.stores = {1, 2}}), "+4");
  stores_.SetRecord(RecordOf(4, "", metapb::Offline));
  stores_.SetRecord(RecordOf(5, "", metapb::Offline));
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3}}), "") << "no store can replace it";
}

TEST_F(RepairRegionTest, DrainsAStoreThatGoesOffline) {
  stores_.SetRecord(RecordOf(1, "", metapb::Offline));
  EXPECT_EQ(PlanFor({.leader = 1}), "+4 -1 >4");
  EXPECT_EQ(PlanFor({.leader = 2}), "+4 -1");
  EXPECT_EQ(PlanFor({.pending = {2}}), "") << "only two peers have data";
  OnlyReports({1, 2, 4, 5}, std::chrono::minutes(1));
  EXPECT_EQ(PlanFor({}), "") << "store 3 does not answer";
}

TEST_F(RepairRegionTest, TakesTheLeadershipFromABusyStore) {
  const auto begin_work = [this](StoreId store) {
    schedulerpb::StoreStats stats = StatsOf(store);
    stats.set_is_busy(true);
    stores_.SetStats(stats);
  };
  begin_work(1);
  EXPECT_EQ(PlanFor({.leader = 1}), ">2");
  EXPECT_EQ(PlanFor({.leader = 2}), "");
  EXPECT_EQ(PlanFor({.leader = 2, .pending = {1}}), "-1") << "its peer accepts no data";
  begin_work(2);
  EXPECT_EQ(PlanFor({.leader = 1}), ">3");
  begin_work(3);
  EXPECT_EQ(PlanFor({.leader = 1}), "") << "all of them are busy";
}

TEST_F(RepairRegionTest, PutsPeersIntoDifferentPlaces) {
  stores_ = StoresAt({"a/1", "a/2", "b/3", "b/3", "c/4"});
  Fill({5}, 500 * kMiB);
  EXPECT_EQ(PlanFor({.stores = {1, 3}}), "+5") << "zone c is fuller, but has no peer";
  EXPECT_EQ(PlanFor({.stores = {1, 3, 5}}), "");
  EXPECT_EQ(PlanFor({.stores = {1, 2, 3}, .leader = 3}).substr(0, 2), "+5");
  // Without zone c, another rack is better than the same one.
  stores_.SetRecord(RecordOf(5, "c/4", metapb::Offline));
  EXPECT_EQ(PlanFor({.stores = {1, 3}}), "+2");
  EXPECT_EQ(PlanFor({.stores = {1, 3, 4}, .leader = 1}), "+2 -3");
}

}  // namespace
}  // namespace tinykv::scheduler
