#include "database/regions/merges/merge_policy.h"

#include <gtest/gtest.h>

#include "database/recovery/rebuild.h"
#include "database/regions/merges/merge_command.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::control {
namespace {

using raft_cmdpb::MergeRequest;
using scheduler::kMiB;
using scheduler::ReportOf;

class MergePolicyTest : public testing::Test {
 protected:
  MergePolicyTest() {
    ids_.Extend(1'000'000);
    for (const StoreId store : {1, 2, 3}) core_.SetStore(scheduler::RecordOf(store), now_);
  }

  // Lets all report every 10 s. Returns the first order for a merge or for a new peer.
  scheduler::Order RunFor(int seconds) {
    for (; seconds > 0; seconds -= 10) {
      now_ += std::chrono::seconds(10);
      for (const auto& [store, info] : core_.stores().stores()) {
        stats_.set_store_id(store);
        EXPECT_TRUE(core_.OnStoreReport(stats_, now_).ok());
      }
      for (const auto* region : {&right_, &left_}) {
        auto order = core_.OnRegionReport(ReportOf(*region), now_).value();
        if (order && !order->has_transfer_leader()) return *order;
      }
    }
    return {};
  }
  bool MergesWithin(int seconds) { return RunFor(seconds).has_merge(); }

  static absl::Status Step(MergeRequest::Step step, const metapb::Merge& plan,
                           metapb::Region& region) {
    return ApplyMerge(MergeCommand(region, step, plan).admin_request().merge(), region);
  }

  bool is_allowed_ = true;
  Duration now_{0};
  schedulerpb::StoreStats stats_ = scheduler::StatsOf(0);
  scheduler::ReportOptions left_ = {.id = 1, .end = "m", .bytes = 2 * kMiB};
  scheduler::ReportOptions right_ = {.id = 2, .start = "m", .leader = 2, .bytes = 2 * kMiB};
  scheduler::IdRange ids_{scheduler::IdRange::kFirst};
  scheduler::SchedulerCore core_{
      {.merge_policy = MakeMergePolicy({.bytes_max = 16 * kMiB,
                                        .delay = std::chrono::seconds(100),
                                        .is_allowed = [this] { return is_allowed_; }})},
      ids_};
};

TEST_F(MergePolicyTest, WaitsForTheFormatLevelAndAfterASplit) {
  is_allowed_ = false;
  EXPECT_FALSE(MergesWithin(300));
  is_allowed_ = true;
  EXPECT_FALSE(MergesWithin(90));
  ++right_.version;
  right_.end = "x";
  EXPECT_FALSE(MergesWithin(100));
  EXPECT_EQ(RunFor(10).merge().merged().end_key(), "x");
}

TEST_F(MergePolicyTest, StaysWellBelowTheSizeOfASplit) {
  left_.bytes = right_.bytes = 9 * kMiB;
  EXPECT_FALSE(MergesWithin(300));
  left_.bytes = right_.bytes = 2 * kMiB;
  stats_.set_region_bytes(7 * kMiB);
  EXPECT_FALSE(MergesWithin(300));
  stats_.set_region_bytes(8 * kMiB);
  EXPECT_TRUE(MergesWithin(10));
}

TEST_F(MergePolicyTest, WaitsUntilRegionsHaveBeenQuietForTheDelay) {
  stats_.set_region_requests(100);
  right_.requests = 50;
  EXPECT_FALSE(MergesWithin(300));
  right_.requests = 0;
  EXPECT_FALSE(MergesWithin(90));
  EXPECT_TRUE(MergesWithin(10));
}

TEST_F(MergePolicyTest, WaitsForTheEndOfARestore) {
  for (uint64_t tables = 1; tables < 10; ++tables) {
    stats_.set_ingestions(tables);
    EXPECT_FALSE(MergesWithin(100));
  }
  EXPECT_TRUE(MergesWithin(10));
}

TEST_F(MergePolicyTest, MovesTheSmallerRegionToTheOther) {
  core_.SetStore(scheduler::RecordOf(4), now_);
  right_.stores = {1, 2, 4};
  right_.bytes -= 1;
  const scheduler::Order order = RunFor(200);
  EXPECT_EQ(order.region_id(), right_.id);
  EXPECT_EQ(order.change_peer().peer().store_id(), 3U);
}

TEST_F(MergePolicyTest, ARegionRefusesAPlanThatDoesNotFit) {
  const metapb::Merge good = RunFor(200).merge();
  std::vector<metapb::Merge> plans(7, good);
  plans[0].mutable_right()->set_start_key("n");
  plans[1].mutable_right()->mutable_peers(0)->set_store_id(4);
  plans[2].mutable_right()->mutable_peers(0)->set_is_learner(true);
  plans[3].mutable_merged()->set_id(right_.id);
  plans[4].mutable_merged()->set_end_key("x");
  plans[5].mutable_left()->mutable_region_epoch()->set_conf_ver(2);
  plans[6].set_is_committed(true);
  metapb::Region left = good.left();
  for (const metapb::Merge& plan : plans)
    EXPECT_FALSE(Step(MergeRequest::Freeze, plan, left).ok()) << plan.ShortDebugString();
  EXPECT_FALSE(Step(MergeRequest::Commit, good, left).ok());
  ASSERT_TRUE(Step(MergeRequest::Freeze, good, left).ok());
  // Some commands, such as Ingest, have no epoch.
  EXPECT_FALSE(raftstore::CheckEpoch({}, left).ok());
  ASSERT_TRUE(Step(MergeRequest::Commit, good, left).ok());
  EXPECT_FALSE(Step(MergeRequest::Abort, good, left).ok());
  EXPECT_GT(good.merged().region_epoch().version(), left.region_epoch().version());
}

TEST_F(MergePolicyTest, ARecoveryWaitsOnlyForACommittedMerge) {
  const metapb::Merge plan = RunFor(200).merge();
  Survivors survivors;
  for (metapb::Region region : {plan.left(), plan.right()}) {
    ASSERT_TRUE(Step(MergeRequest::Freeze, plan, region).ok());
    *survivors[1].emplace_back().mutable_region() = region;
  }
  EXPECT_EQ(PlanRebuild(survivors).value().pieces.size(), 2U);
  *survivors[2].emplace_back().mutable_region() = plan.merged();
  EXPECT_TRUE(absl::IsUnavailable(PlanRebuild(survivors).status()));
}

}  // namespace
}  // namespace tinykv::control
