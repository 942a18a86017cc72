#include "stage3-multiraft/scheduler/cluster_summary.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::scheduler {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using State = StoreSummary::State;

class ClusterSummaryTest : public testing::Test {
 protected:
  ClusterSummaryTest() {
    ids_.Extend(2000);
    for (StoreId store = 1; store <= 4; ++store) core_.SetStore(RecordOf(store), now_);
    ReportStores({1, 2, 3, 4});
  }

  void ReportStores(const std::vector<StoreId>& stores) {
    for (const StoreId store : stores) EXPECT_TRUE(core_.OnStoreReport(StatsOf(store), now_).ok());
  }
  void Report(const ReportOptions& region) {
    EXPECT_TRUE(core_.OnRegionReport(ReportOf(region), now_).ok());
  }
  // Reports regions that cover all keys. They have the ids 1, 2, …
  void ReportRegions(RegionId count) {
    const auto key = [&](RegionId i) { return i % count == 0 ? "" : std::to_string(100'000 + i); };
    for (RegionId i = 0; i < count; ++i) {
      Report({.id = i + 1, .start = key(i), .end = key(i + 1), .bytes = i});
    }
  }

  IdRange ids_{1000};
  Duration now_{0};
  SchedulerCore core_{SchedulerOptions{}, ids_};
};

TEST_F(ClusterSummaryTest, IsEmptyBeforeTheFirstReport) {
  const ClusterSummary cluster = Summarize(core_, now_);
  EXPECT_EQ(cluster.all.regions, 0u);
  EXPECT_TRUE(cluster.ranges.empty());
  EXPECT_FALSE(cluster.is_complete);
  EXPECT_EQ(cluster.stores.size(), 4u);
  EXPECT_EQ(cluster.replicas, 3u);
}

TEST_F(ClusterSummaryTest, HasARangeForEachOfAFewRegions) {
  Report({.id = 5, .end = "k", .stores = {1, 2, 3}, .leader = 2, .bytes = 70, .requests = 3});
  Report({.id = 8, .start = "k", .stores = {1, 2, 4}, .pending = {4}, .bytes = 50});
  const ClusterSummary cluster = Summarize(core_, now_);
  EXPECT_TRUE(cluster.is_complete);
  ASSERT_EQ(cluster.ranges.size(), 2u);
  const RangeSummary& last = cluster.ranges[1];
  EXPECT_EQ(last.start, "k");
  EXPECT_EQ(last.end, "");
  EXPECT_EQ(last.first_region, 8u);
  EXPECT_EQ(last.regions, 1u);
  EXPECT_EQ(last.stores.at(1).leaders, 1u);
  EXPECT_EQ(last.stores.at(4).lagging, 1u);
  EXPECT_EQ(last.too_few_peers, 1u);
  EXPECT_EQ(cluster.all.bytes, 120u);
  EXPECT_EQ(cluster.all.requests, 3u);
  EXPECT_EQ(cluster.all.too_few_peers, 1u);
  EXPECT_EQ(cluster.stores.at(2).regions.peers, 2u);
  EXPECT_EQ(cluster.stores.at(2).regions.leaders, 1u);
}

TEST_F(ClusterSummaryTest, HasALimitedSize) {
  ReportRegions(1000);
  const SummaryLimits limits = {.ranges = 7, .stores = 3, .running = 2};
  const ClusterSummary cluster = Summarize(core_, now_, limits);
  ASSERT_EQ(cluster.ranges.size(), 7u);
  std::string covered;
  uint64_t regions = 0;
  for (const RangeSummary& range : cluster.ranges) {
    EXPECT_EQ(range.start, covered);
    covered = range.end;
    regions += range.regions;
    EXPECT_NEAR(static_cast<double>(range.regions), 1000 / 7.0, 1);
  }
  EXPECT_EQ(covered, "");
  EXPECT_EQ(regions, 1000u);
  EXPECT_EQ(cluster.all.regions, 1000u);
  EXPECT_EQ(cluster.all.bytes, 999u * 1000 / 2);
  EXPECT_EQ(cluster.stores.size(), 3u);
  EXPECT_EQ(cluster.stores_left_out, 1u);
  EXPECT_LE(cluster.running.size(), 2u);
  EXPECT_GE(cluster.running_all, cluster.running.size());
}

TEST_F(ClusterSummaryTest, KnowsWhichStoresAndRegionsFail) {
  Report({.id = 1, .end = "b", .stores = {1, 2, 3}});
  Report({.id = 2, .start = "b", .end = "c", .stores = {2, 3, 4}});
  Report({.id = 3, .start = "c", .stores = {1, 3, 4}});
  now_ += seconds(31);
  core_.SetStore(RecordOf(4, "", metapb::Offline), now_);
  ReportStores({3, 4});
  EXPECT_EQ(Summarize(core_, now_).all.unavailable, 3u) << "no leader reports";
  Report({.id = 2, .start = "b", .end = "c", .stores = {2, 3, 4}, .leader = 3});
  Report({.id = 3, .start = "c", .stores = {1, 3, 4}, .leader = 3});
  ClusterSummary cluster = Summarize(core_, now_);
  EXPECT_EQ(cluster.stores.at(1).state, State::kSilent);
  EXPECT_EQ(cluster.stores.at(1).silence, seconds(31));
  EXPECT_EQ(cluster.stores.at(3).state, State::kUp);
  EXPECT_EQ(cluster.stores.at(4).state, State::kLeaving);
  EXPECT_EQ(cluster.ranges[0].unavailable, 1u) << "only store 3 answers";
  EXPECT_EQ(cluster.ranges[1].unavailable, 0u);
  EXPECT_EQ(cluster.all.unavailable, 1u);
  EXPECT_EQ(cluster.all.too_few_peers, 2u);

  core_.SetHealth(4, {.is_stalled = true});
  EXPECT_EQ(Summarize(core_, now_).all.unavailable, 3u);

  now_ += minutes(30);
  core_.SetStore(RecordOf(4, "", metapb::Tombstone), now_);
  cluster = Summarize(core_, now_);
  EXPECT_EQ(cluster.stores.at(1).state, State::kDead);
  EXPECT_FALSE(cluster.stores.contains(4));
}

TEST_F(ClusterSummaryTest, HasTheOperators) {
  Report({.id = 1, .stores = {1, 2}});
  now_ += seconds(5);
  ClusterSummary cluster = Summarize(core_, now_);
  ASSERT_EQ(cluster.running.size(), 1u);
  EXPECT_EQ(cluster.running[0].region, 1u);
  EXPECT_EQ(cluster.running[0].plan.add.store_id(), 3u);
  EXPECT_EQ(cluster.running[0].ended - cluster.running[0].began, seconds(5));

  RegionReport region = ReportOf({.conf_ver = 2, .stores = {1, 2}});
  *region.mutable_region()->add_peers() = core_.FindOperator(1)->add;
  EXPECT_TRUE(core_.OnRegionReport(region, now_).ok());
  EXPECT_EQ(Summarize(core_, now_).ended.finished(), 1u);
  EXPECT_TRUE(Summarize(core_, now_).ended.last()[0].is_finished);

  // Another change of the peers makes the next operator useless.
  Report({.id = 1, .conf_ver = 3, .stores = {1, 2}});
  Report({.id = 1, .conf_ver = 5, .stores = {1, 2, 3}});
  cluster = Summarize(core_, now_);
  EXPECT_EQ(cluster.running_all, 0u);
  EXPECT_EQ(cluster.ended.given_up(), 1u);
  EXPECT_EQ(cluster.ended.last().size(), 2u);
}

TEST(OperatorLog, RemembersOnlyTheLastOnes) {
  OperatorLog log;
  for (RegionId region = 1; region <= 50; ++region) log.Add({.region = region});
  EXPECT_EQ(log.given_up(), 50u);
  ASSERT_EQ(log.last().size(), 20u);
  EXPECT_EQ(log.last().front().region, 50u);
}

}  // namespace
}  // namespace tinykv::scheduler
