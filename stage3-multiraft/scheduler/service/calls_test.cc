// These tests send requests to a scheduler whose records are in a storage of stage 1.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "common/base/strings.h"
#include "graders/sim/sim_clock.h"
#include "stage1-standalone/storage_test_util.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"
#include "stage3-multiraft/scheduler/service/cluster_calls.h"
#include "stage3-multiraft/scheduler/service/pd_calls.h"
#include "stage3-multiraft/scheduler/service/region_calls.h"
#include "stage3-multiraft/scheduler/service/store_calls.h"

namespace tinykv::scheduler {
namespace {

using std::chrono::seconds;

class CallsTest : public testing::Test {
 protected:
  CallsTest() { ChangeLeader(); }

  // Lets another member of the scheduler become the leader.
  void ChangeLeader() {
    if (leadership_ != nullptr) leadership_->End();
    auto leadership = RunToEnd(Leadership::Begin(
        {.storage = *storage_, .timestamps = timestamps_, .clock = clock_}, {}, ++term_));
    ASSERT_TRUE(leadership.ok()) << leadership.status();
    leadership_ = *std::move(leadership);
  }

  // Handles a request. Returns an error as a response without fields, and keeps it in status_.
  template <typename Request, typename Response>
  Response Call(Answer<Response> (*call)(Leadership&, const Request&),
                const Request& request = {}) {
    absl::StatusOr<Response> response = RunToEnd(call(*leadership_, request));
    status_ = response.status();
    return response.ok() ? *std::move(response) : Response();
  }

  // Registers stores 1 to `count`.
  void AddStores(StoreId count) {
    schedulerpb::BootstrapRequest first;
    *first.mutable_store() = StoreWith(1);
    EXPECT_FALSE(Call(Bootstrap, first).header().has_error());
    for (StoreId id = 1; id <= count; ++id) {
      schedulerpb::PutStoreRequest put;
      *put.mutable_store() = StoreWith(id);
      EXPECT_FALSE(Call(PutStore, put).header().has_error());
    }
    ReportStores(count);
  }
  static metapb::Store StoreWith(StoreId id) {
    metapb::Store store = RecordOf(id);
    store.set_address(Concat("store-", id, ":20160"));
    return store;
  }

  // Returns the error in the answer to the report of a store.
  schedulerpb::ErrorType ReportStore(StoreId id, uint32_t peers = 0) {
    schedulerpb::StoreHeartbeatRequest report;
    *report.mutable_stats() = StatsOf(id);
    report.mutable_stats()->set_region_count(peers);
    return Call(StoreHeartbeat, report).header().error().type();
  }
  void ReportStores(StoreId count) {
    for (StoreId id = 1; id <= count; ++id) EXPECT_EQ(ReportStore(id), schedulerpb::OK);
  }
  std::optional<Order> Report(const ReportOptions& region) {
    return Call(RegionHeartbeat, ReportOf(region));
  }

  void SetState(StoreId store, metapb::StoreState state) {
    schedulerpb::SetStoreStateRequest request;
    request.set_store_id(store);
    request.set_state(state);
    Call(SetStoreState, request);
  }
  metapb::StoreState StateOf(StoreId store) {
    schedulerpb::GetStoreRequest request;
    request.set_store_id(store);
    return Call(GetStore, request).store().state();
  }

  TestStorage storage_;
  sim::SimClock clock_;
  TimestampOracle timestamps_{*storage_, clock_};
  raft::Term term_ = 5;
  std::shared_ptr<Leadership> leadership_;
  absl::Status status_;
};

TEST_F(CallsTest, IdsAreNeverGivenTwice) {
  std::set<uint64_t> ids;
  for (int i = 0; i < 2500; ++i) {
    if (i > 0 && i % 400 == 0) ChangeLeader();
    ids.insert(Call(AllocID).id());
  }
  EXPECT_EQ(ids.size(), 2500u);
  EXPECT_EQ(*ids.begin(), IdRange::kFirst);
}

TEST_F(CallsTest, AQueryHasOneAnswerForEachKey) {
  AddStores(3);
  Report({.stores = {1, 2, 3}});
  const metapb::Region region = ReportOf({.stores = {1, 2, 3}}).region();
  pdpb::QueryRegionRequest query;
  query.add_keys(region.start_key());
  query.add_keys(region.start_key());
  query.add_prev_keys(region.start_key());
  query.add_ids(region.id() + 1);
  const pdpb::QueryRegionResponse answer = Call(QueryPdRegions, query);
  ASSERT_EQ(answer.key_id_map_size(), 2);
  EXPECT_EQ(answer.key_id_map(1), region.id());
  ASSERT_EQ(answer.prev_key_id_map_size(), 1);
  EXPECT_EQ(answer.prev_key_id_map(0), 0u);
  ASSERT_EQ(answer.regions_by_id_size(), 1);
  EXPECT_TRUE(answer.regions_by_id().at(region.id()).has_leader());
}

TEST_F(CallsTest, ADrainedStoreIsRemovedOnceItIsEmpty) {
  AddStores(4);
  Report({.stores = {1, 2, 4}});
  SetState(4, metapb::Offline);
  EXPECT_TRUE(status_.ok()) << status_;
  EXPECT_EQ(ReportStore(4, /*peers=*/1), schedulerpb::OK);
  Report({.conf_ver = 3, .stores = {1, 2, 3}});
  EXPECT_EQ(ReportStore(4, /*peers=*/1), schedulerpb::OK) << "its peer still exists";
  EXPECT_EQ(StateOf(4), metapb::Offline);
  EXPECT_EQ(ReportStore(4), schedulerpb::STORE_TOMBSTONE);

  ChangeLeader();
  EXPECT_EQ(ReportStore(4), schedulerpb::STORE_TOMBSTONE);
  schedulerpb::PutStoreRequest put;
  *put.mutable_store() = StoreWith(4);
  EXPECT_EQ(Call(PutStore, put).header().error().type(), schedulerpb::STORE_TOMBSTONE);
  schedulerpb::GetAllStoresRequest all;
  EXPECT_EQ(Call(GetAllStores, all).stores_size(), 4);
  all.set_exclude_tombstone_stores(true);
  EXPECT_EQ(Call(GetAllStores, all).stores_size(), 3);
}

TEST_F(CallsTest, AStoreThatIsDrainedStaysSoWhenItRestarts) {
  AddStores(4);
  SetState(4, metapb::Offline);
  schedulerpb::PutStoreRequest put;
  *put.mutable_store() = StoreWith(4);
  put.mutable_store()->set_address("moved:1");
  Call(PutStore, put);
  ChangeLeader();
  EXPECT_EQ(StateOf(4), metapb::Offline);
  SetState(4, metapb::Up);
  EXPECT_EQ(StateOf(4), metapb::Up);
  EXPECT_EQ(Call(GetAllStores).stores(3).address(), "moved:1");
}

TEST_F(CallsTest, SaysWhyAStoreCannotBeDrained) {
  AddStores(3);
  SetState(3, metapb::Offline);
  EXPECT_EQ(status_.code(), absl::StatusCode::kFailedPrecondition) << status_;
  EXPECT_EQ(StateOf(3), metapb::Up);
  SetState(9, metapb::Offline);
  EXPECT_EQ(status_.code(), absl::StatusCode::kNotFound) << status_;
}

TEST_F(CallsTest, DescribesStores) {
  AddStores(2);
  Report({.stores = {2, 1}});
  clock_.Advance(seconds(1801));
  ReportStore(1);
  const schedulerpb::GetAllStoresResponse all = Call(GetAllStores);
  ASSERT_EQ(all.statuses_size(), 2);
  EXPECT_EQ(all.statuses(0).silent_seconds(), 0u);
  EXPECT_FALSE(all.statuses(0).is_dead());
  EXPECT_EQ(all.statuses(1).silent_seconds(), 1801u);
  EXPECT_EQ(all.statuses(1).leader_count(), 1u);
  EXPECT_TRUE(all.statuses(1).is_dead());
  EXPECT_EQ(all.statuses(1).stats().store_id(), 2u);
}

TEST_F(CallsTest, DescribesOperators) {
  AddStores(4);
  EXPECT_TRUE(Report({.id = 1, .end = "m", .stores = {1, 2}}).has_value());
  EXPECT_FALSE(Report({.id = 2, .start = "m", .stores = {2, 1, 3}}).has_value());
  schedulerpb::GetOperatorRequest request;
  request.set_region_id(1);
  EXPECT_EQ(Call(GetOperator, request).desc(), "add a peer on store 3");
  request.set_region_id(2);
  EXPECT_EQ(Call(GetOperator, request).header().error().type(), schedulerpb::REGION_NOT_FOUND);
  const schedulerpb::GetAllOperatorsResponse all = Call(GetAllOperators);
  ASSERT_EQ(all.operators_size(), 1);
  EXPECT_EQ(all.operators(0).region_id(), 1u);
  EXPECT_EQ(all.operators(0).kind(), "peers");
}

TEST_F(CallsTest, ScattersARegion) {
  AddStores(3);
  schedulerpb::ScatterRegionRequest request;
  request.set_region_id(1);
  EXPECT_EQ(Call(ScatterRegion, request).header().error().type(), schedulerpb::REGION_NOT_FOUND);
  std::set<StoreId> leaders;
  for (RegionId id = 1; id <= 20; ++id) {
    const ReportOptions region = {.id = id, .version = id};  // It replaces the last one.
    Report(region);
    request.set_region_id(id);
    EXPECT_FALSE(Call(ScatterRegion, request).header().has_error());
    const std::optional<Order> order = Report(region);
    leaders.insert(order ? order->transfer_leader().peer().store_id() : 1);
  }
  EXPECT_EQ(leaders, (std::set<StoreId>{1, 2, 3}));
}

TEST_F(CallsTest, GivesNoIdsForAnOldRegion) {
  AddStores(3);
  Report({.version = 4});
  schedulerpb::AskSplitRequest split;
  *split.mutable_region() = ReportOf({.version = 4}).region();
  const schedulerpb::AskSplitResponse ids = Call(AskSplit, split);
  EXPECT_EQ(ids.new_peer_ids_size(), 3);
  EXPECT_NE(ids.new_peer_ids(0), ids.new_region_id());
  split.mutable_region()->mutable_region_epoch()->set_version(3);
  Call(AskSplit, split);
  EXPECT_EQ(status_.code(), absl::StatusCode::kFailedPrecondition) << status_;
}

TEST_F(CallsTest, LimitsTheNumberOfReplicas) {
  schedulerpb::PutClusterConfigRequest put;
  for (const uint32_t wrong : {0U, 10U}) {
    put.mutable_cluster()->set_max_peer_count(wrong);
    Call(PutClusterConfig, put);
    EXPECT_EQ(status_.code(), absl::StatusCode::kInvalidArgument) << status_;
  }
  put.mutable_cluster()->set_max_peer_count(5);
  Call(PutClusterConfig, put);
  ChangeLeader();
  EXPECT_EQ(Call(GetClusterConfig).cluster().max_peer_count(), 5u);
}

}  // namespace
}  // namespace tinykv::scheduler
