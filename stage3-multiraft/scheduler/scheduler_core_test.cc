#include "stage3-multiraft/scheduler/scheduler_core.h"

#include <gtest/gtest.h>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/base/text_test_util.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::scheduler {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

class SchedulerCoreTest : public testing::Test {
 protected:
  SchedulerCoreTest() {
    ids_.Extend(2000);
    for (StoreId store = 1; store <= 4; ++store) core_.SetStore(RecordOf(store), now_);
  }

  // Lets time pass, in which only these stores report.
  void ReportStores(const std::vector<StoreId>& stores, Duration time = seconds(10)) {
    now_ += time;
    for (const StoreId store : stores) EXPECT_TRUE(core_.OnStoreReport(StatsOf(store), now_).ok());
  }
  // Returns the order for a region as text: "add 4", "remove 1", "transfer 2" or "".
  std::string OrderFor(const RegionReport& region) {
    const auto order = core_.OnRegionReport(region, now_);
    if (!order.ok()) return order.status().ToString();
    if (!order->has_value()) return "";
    if ((*order)->has_transfer_leader()) {
      return Concat("transfer ", (*order)->transfer_leader().peer().store_id());
    }
    const schedulerpb::ChangePeer& change = (*order)->change_peer();
    return Concat(change.change_type() == eraftpb::AddNode ? "add " : "remove ",
                  change.peer().store_id());
  }
  std::string OrderFor(const ReportOptions& options) { return OrderFor(ReportOf(options)); }
  // Asks for a move of region 1. Returns the error, or "" if the scheduler accepts it.
  std::string Move(StoreId from, StoreId to) {
    return std::string(MessageOf(core_.Move(1, {from, to})));
  }

  IdRange ids_{1000};
  Duration now_{0};
  SchedulerCore core_{SchedulerOptions{}, ids_};
};

TEST_F(SchedulerCoreTest, RepeatsAnOrderUntilItIsExecuted) {
  ReportStores({1, 2, 3, 4});
  EXPECT_EQ(OrderFor({.stores = {1, 2}}), "add 3");
  EXPECT_EQ(OrderFor({.stores = {1, 2}}), "add 3");
  RegionReport region = ReportOf({.conf_ver = 2, .stores = {1, 2}});
  *region.mutable_region()->add_peers() = core_.FindOperator(1)->add;
  EXPECT_EQ(region.region().peers(2).id(), 1000u);
  *region.add_pending_peers() = core_.FindOperator(1)->add;
  EXPECT_EQ(OrderFor(region), "");
  EXPECT_NE(core_.FindOperator(1), nullptr);
  region.clear_pending_peers();
  EXPECT_EQ(OrderFor(region), "");
  EXPECT_EQ(core_.FindOperator(1), nullptr);
}

TEST_F(SchedulerCoreTest, MovesARegionFromAFullStoreToOneThatStaysAboveItsReserve) {
  ReportStores({1, 2, 3, 4});
  core_.SetHealth(2, {.is_full = true});
  core_.SetHealth(4, {.reserve_bytes = StatsOf(4).available() + 1});
  EXPECT_EQ(OrderFor({.stores = {1, 2, 3}}), "");
  core_.SetHealth(4, {.reserve_bytes = 1});
  EXPECT_EQ(OrderFor({.stores = {1, 2, 3}}), "add 4");
  EXPECT_EQ(core_.FindOperator(1)->remove.store_id(), 2u);
}

TEST_F(SchedulerCoreTest, RemovesAPeerOnABusyStoreOnlyIfItStaysPending) {
  ReportStores({1, 2, 3, 4});
  schedulerpb::StoreStats busy = StatsOf(3);
  busy.set_is_busy(true);
  ASSERT_TRUE(core_.OnStoreReport(busy, now_).ok());
  RegionReport region = ReportOf({.stores = {1, 2, 3}});
  *region.add_pending_peers() = region.region().peers(2);
  EXPECT_EQ(OrderFor(region), "") << "the region is new";
  region.set_term(region.term() + 1);
  EXPECT_EQ(OrderFor(region), "") << "the leader is new";
  EXPECT_EQ(OrderFor(region), "remove 3");
}

TEST(LeaderBan, AStoreGetsNoLeadershipBackForATimeThatDoubles) {
  IdRange ids(1000);
  SchedulerCore core({.leader_ban = minutes(1)}, ids);
  Duration now{0};
  uint64_t term = 10;
  // Store 2 leads regions 1 and 2 at the end. Returns the time until store 1 should get one.
  const auto lose_leadership = [&](bool stops) {
    const auto report = [&](RegionId id, StoreId leader) {
      const RegionReport region = ReportOf({.id = id,
                                            .start = id == 1 ? "" : "m",
                                            .end = id == 1 ? "m" : "",
                                            .term = term,
                                            .stores = {1, 2},
                                            .leader = leader});
      return core.OnRegionReport(region, now).value().has_value();
    };
    const auto report_stores = [&](bool first_stops) {
      for (const StoreId store : {1, 2}) {
        schedulerpb::StoreStats stats = StatsOf(store);
        stats.set_is_stopping(store == 1 && first_stops);
        core.SetStore(RecordOf(store), now);
        EXPECT_TRUE(core.OnStoreReport(stats, now).ok());
      }
    };
    report_stores(stops);
    ++term;
    report(1, /*leader=*/1);
    report(2, /*leader=*/2);
    ++term;
    const Duration began = now;
    while (!report(1, /*leader=*/2) && now < began + minutes(20)) {
      now += seconds(10);
      report_stores(false);
    }
    return now - began;
  };
  core.SetReplicas(2);
  EXPECT_EQ(lose_leadership(/*stops=*/true), seconds(10));
  for (const int length : {1, 2, 4, 8, 16, 16}) EXPECT_EQ(lose_leadership(false), minutes(length));
  now += minutes(16);
  EXPECT_EQ(lose_leadership(false), minutes(1));
}

TEST(LeaderBan, EndsTheBalancingThatHasBegun) {
  IdRange ids(1000);
  SchedulerCore core({.leader_ban = minutes(1)}, ids);
  core.SetReplicas(2);
  for (const StoreId store : {1, 2}) {
    core.SetStore(RecordOf(store), {});
    ASSERT_TRUE(core.OnStoreReport(StatsOf(store), {}).ok());
  }
  const auto has_order = [&](RegionId id, StoreId leader, uint64_t term) {
    const RegionReport region = ReportOf({.id = id,
                                          .start = id == 1 ? "" : Concat(id),
                                          .end = id == 4 ? "" : Concat(id + 1),
                                          .term = term,
                                          .stores = {1, 2},
                                          .leader = leader});
    return core.OnRegionReport(region, {}).value().has_value();
  };
  has_order(1, /*leader=*/1, /*term=*/10);
  RegionId moving = 2;
  while (!has_order(moving, /*leader=*/2, /*term=*/10)) ASSERT_LE(++moving, 4u);
  has_order(1, /*leader=*/2, /*term=*/11);
  EXPECT_FALSE(has_order(moving, /*leader=*/2, /*term=*/10));
}

TEST_F(SchedulerCoreTest, RefusesARegionWithoutKeys) {
  for (const char* end : {"a", "g"}) {
    const auto order = core_.OnRegionReport(ReportOf({.start = "g", .end = end}), now_);
    EXPECT_TRUE(absl::IsInvalidArgument(order.status())) << end;
  }
  EXPECT_EQ(core_.regions().size(), 0u);
}

TEST_F(SchedulerCoreTest, WaitsUntilMostRegionsHaveReported) {
  ReportStores({1, 2, 3});
  EXPECT_EQ(OrderFor({.id = 1, .end = "b", .stores = {1, 2}}), "") << "store 4 has not reported";
  ReportStores({4});
  schedulerpb::StoreStats stats = StatsOf(1);
  stats.set_region_count(5);
  ASSERT_TRUE(core_.OnStoreReport(stats, now_).ok());
  EXPECT_EQ(OrderFor({.id = 1, .end = "b", .stores = {1, 2}}), "") << "2 of 5 peers are known";
  EXPECT_EQ(OrderFor({.id = 2, .start = "b", .stores = {1, 2}}), "add 3");
}

TEST_F(SchedulerCoreTest, LimitsTheOperatorsOfEachStore) {
  ReportStores({1, 2, 3, 4});
  // Reports 20 regions, and returns how many of them get a new operator.
  const auto begun = [&](const std::vector<StoreId>& stores, uint64_t conf_ver) {
    int count = 0;
    for (RegionId id = 10; id < 30; ++id) {
      if (core_.FindOperator(id) != nullptr) continue;
      const std::string order = OrderFor({.id = id,
                                          .start = std::to_string(id),
                                          .end = std::to_string(id + 1),
                                          .conf_ver = conf_ver,
                                          .stores = stores});
      count += order.empty() ? 0 : 1;
    }
    return count;
  };
  EXPECT_EQ(begun({1, 2, 3}, 1), 2) << "balancing uses half of the operators";
  EXPECT_EQ(begun({1, 2}, 2), 2) << "the others are for repairs";
  EXPECT_EQ(begun({1, 2}, 2), 0);
}

TEST_F(SchedulerCoreTest, EndsOperatorsThatTakeTooLong) {
  ReportStores({1, 2, 3, 4});
  EXPECT_EQ(OrderFor({.stores = {1, 2}}), "add 3");
  const uint64_t planned = core_.stores().Get(3).bytes;
  EXPECT_GT(planned, 0u);
  ReportStores({1, 2, 3, 4}, minutes(5));
  EXPECT_NE(core_.FindOperator(1), nullptr);
  ReportStores({1, 2, 3, 4}, seconds(1));  // The region does not report any more.
  EXPECT_EQ(core_.FindOperator(1), nullptr);
  EXPECT_EQ(core_.stores().Get(3).bytes, 0u);
}

TEST_F(SchedulerCoreTest, RemovesANewPeerWhoseStoreFails) {
  ReportStores({1, 2, 3, 4});
  core_.SetStore(RecordOf(1, "", metapb::Offline), now_);
  EXPECT_EQ(OrderFor({.id = 1}), "add 4");
  RegionReport region = ReportOf({.conf_ver = 2});
  *region.mutable_region()->add_peers() = core_.FindOperator(1)->add;
  *region.add_pending_peers() = core_.FindOperator(1)->add;
  EXPECT_EQ(OrderFor(region), "");
  ReportStores({1, 2, 3}, seconds(40));
  EXPECT_EQ(OrderFor(region), "remove 4");
}

TEST_F(SchedulerCoreTest, PlansAgainWhenAStoreFailsDuringAMove) {
  ReportStores({1, 2, 3, 4});
  core_.SetStore(RecordOf(1, "", metapb::Offline), now_);
  EXPECT_EQ(OrderFor({.leader = 2}), "add 4");
  RegionReport region = ReportOf({.conf_ver = 2, .leader = 2});
  *region.mutable_region()->add_peers() = core_.FindOperator(1)->add;
  ReportStores({1, 2, 4}, seconds(40));
  EXPECT_EQ(OrderFor(region), "remove 3") << "without store 1, only two peers would answer";
}

TEST_F(SchedulerCoreTest, PlansAgainWhenThePeerFailsThatAMoveRemoves) {
  ReportStores({1, 2, 3, 4});
  core_.SetStore(RecordOf(1, "", metapb::Offline), now_);
  EXPECT_EQ(OrderFor({.leader = 2}), "add 4");
  ReportStores({2, 3, 4}, seconds(40));
  EXPECT_EQ(OrderFor({.leader = 2}), "") << "of four peers, only two would answer";
  ReportStores({2, 3, 4}, minutes(31));
  EXPECT_EQ(OrderFor({.leader = 2}), "remove 1");
}

TEST_F(SchedulerCoreTest, KeepsThePeerOfADeadStoreThatComesBack) {
  ReportStores({1, 2, 3, 4});
  EXPECT_EQ(OrderFor({.id = 1}), "");
  ReportStores({1, 2, 4}, minutes(31));
  EXPECT_EQ(OrderFor({.id = 1}), "remove 3");
  EXPECT_EQ(OrderFor({.id = 1}), "remove 3") << "the first order was lost";
  ReportStores({1, 2, 3, 4});
  EXPECT_EQ(OrderFor({.id = 1}), "");
}

TEST_F(SchedulerCoreTest, MovesAPeerOnRequest) {
  ReportStores({1, 2, 3, 4});
  EXPECT_EQ(OrderFor({.leader = 2}), "");
  EXPECT_EQ(Move(3, 4), "");
  EXPECT_EQ(Move(3, 4), "") << "a client may repeat its request";
  EXPECT_EQ(OrderFor({.leader = 2}), "add 4");
  RegionReport region = ReportOf({.conf_ver = 2, .leader = 2});
  *region.mutable_region()->add_peers() = core_.FindOperator(1)->add;
  EXPECT_EQ(OrderFor(region), "remove 3");
  EXPECT_EQ(Move(3, 4), "") << "the move is still under way";
  region.mutable_region()->mutable_peers()->DeleteSubrange(2, 1);
  region.mutable_region()->mutable_region_epoch()->set_conf_ver(3);
  *region.mutable_leader() = region.region().peers(0);
  EXPECT_EQ(OrderFor(region), "") << "any store may lead after the move";
  EXPECT_EQ(Move(1, 3), "") << "the first move is over";
}

TEST_F(SchedulerCoreTest, HandsOverTheLeadershipIfTheLeaderMoves) {
  ReportStores({1, 2, 3, 4});
  OrderFor({.leader = 2});
  EXPECT_EQ(Move(2, 4), "");
  EXPECT_EQ(OrderFor({.leader = 2}), "add 4");
  RegionReport region = ReportOf({.conf_ver = 2, .leader = 2});
  *region.mutable_region()->add_peers() = core_.FindOperator(1)->add;
  EXPECT_EQ(OrderFor(region), "transfer 4");
}

TEST_F(SchedulerCoreTest, ExplainsWhyAMoveIsNotPossible) {
  ReportStores({1, 2, 3, 4});
  EXPECT_TRUE(Contains(Move(3, 4), "region 1 does not exist"));
  OrderFor({.pending = {2}});
  EXPECT_TRUE(Contains(Move(3, 4), "lacks its data"));
  OrderFor({.id = 1});
  EXPECT_TRUE(Contains(Move(4, 3), "has no peer on store 4"));
  EXPECT_TRUE(Contains(Move(3, 2), "already has a peer on store 2"));
  EXPECT_TRUE(Contains(Move(3, 9), "store 9 cannot take region 1"));
  for (const StoreId store : {1, 4}) core_.SetStore(RecordOf(store, "east"), now_);
  EXPECT_TRUE(Contains(Move(3, 4), "store 4 is too close"));
  EXPECT_EQ(OrderFor({.id = 1}), "") << "a refused move has no effect";
}

TEST_F(SchedulerCoreTest, RefusesAMoveDuringAnotherChange) {
  ReportStores({1, 2, 3, 4});
  OrderFor({.stores = {1, 2}});
  EXPECT_TRUE(Contains(Move(2, 4), "is changing region 1"));
  OrderFor({.conf_ver = 5});
  EXPECT_EQ(Move(3, 4), "");
  EXPECT_TRUE(Contains(Move(2, 4), "is changing region 1"));
}

TEST_F(SchedulerCoreTest, ForgetsAMoveIfTheNewStoreFails) {
  ReportStores({1, 2, 3, 4});
  OrderFor({.id = 1});
  EXPECT_EQ(Move(3, 4), "");
  EXPECT_EQ(OrderFor({.id = 1}), "add 4");
  ReportStores({1, 2, 3}, seconds(40));
  EXPECT_EQ(OrderFor({.id = 1}), "");
  ReportStores({1, 2, 3, 4});
  EXPECT_EQ(OrderFor({.id = 1}), "");
}

TEST_F(SchedulerCoreTest, ForgetsTheOperatorOfARegionThatWasReplaced) {
  ReportStores({1, 2, 3, 4});
  EXPECT_EQ(OrderFor({.id = 1, .stores = {1, 2}}), "add 3");
  EXPECT_EQ(OrderFor({.id = 2, .version = 2}), "");
  EXPECT_EQ(core_.FindOperator(1), nullptr);
  EXPECT_EQ(core_.stores().Get(3).peers, 1u);
}

TEST_F(SchedulerCoreTest, KeepsTheRateOfRequestsUntilANewLeaderKnowsIt) {
  ReportStores({1, 2, 3, 4});
  OrderFor({.requests = 700});
  OrderFor({.term = 6, .leader = 2});
  EXPECT_EQ(core_.regions().Find(1)->requests_per_second(), 700u);
  EXPECT_EQ(core_.stores().Get(2).leader_load, 700u);
  OrderFor({.term = 6, .leader = 2, .requests = 0});
  EXPECT_EQ(core_.stores().Get(2).leader_load, 100u);
}

TEST_F(SchedulerCoreTest, AnswersOnlyStoresOfTheCluster) {
  EXPECT_EQ(core_.OnStoreReport(StatsOf(9), now_).code(), absl::StatusCode::kNotFound);
  core_.SetStore(RecordOf(4, "", metapb::Tombstone), now_);
  EXPECT_EQ(core_.OnStoreReport(StatsOf(4), now_).code(), absl::StatusCode::kFailedPrecondition);
}

}  // namespace
}  // namespace tinykv::scheduler
