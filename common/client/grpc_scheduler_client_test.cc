#include "common/client/grpc_scheduler_client.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/client/hurried_time_test_util.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "graders/fakes/toy_scheduler.h"

namespace tinykv {
namespace {

class SchedulerClientTest : public testing::Test {
 protected:
  // Connects to one member. Pauses between attempts take no real time.
  std::unique_ptr<GrpcSchedulerClient> Connect(const std::string& address) {
    auto client = GrpcSchedulerClient::Open({.address = address,
                                             .deadline = std::chrono::seconds(30),
                                             .clock = &time_,
                                             .executor = &time_});
    EXPECT_TRUE(client.ok()) << client.status();
    return *std::move(client);
  }
  template <typename T>
  T Wait(asio::awaitable<T> call) {
    return WaitFor(AsioExecutor(*executor_), std::move(call));
  }
  static SchedulerClient::RegionReport ReportOf(uint64_t region) {
    SchedulerClient::RegionReport report;
    report.mutable_region()->set_id(region);
    return report;
  }

  HurriedTime time_;
  const std::unique_ptr<Executor> executor_ = MakeThreadExecutor({});
};

TEST_F(SchedulerClientTest, FollowsTheLeader) {
  ToyScheduler scheduler(3);
  const auto client = Connect(scheduler.address(1));
  EXPECT_EQ(*Wait(client->ClusterId()), ToyScheduler::kClusterId);
  uint64_t last_id = 0;
  for (const size_t leader : {0, 2, 1, 0}) {
    scheduler.SetLeader(leader);
    const absl::StatusOr<uint64_t> id = Wait(client->NewId());
    ASSERT_TRUE(id.ok()) << id.status();
    EXPECT_GT(*id, last_id);
    last_id = *id;
  }
}

TEST_F(SchedulerClientTest, LearnsNewMembers) {
  ToyScheduler scheduler(2);
  scheduler.Announce(1);
  const auto client = Connect(scheduler.address(0));
  ASSERT_TRUE(Wait(client->NewId()).ok());
  scheduler.Announce(2);
  time_.PostAfter(std::chrono::minutes(1), [] {});  // A minute passes.
  ASSERT_TRUE(Wait(client->NewId()).ok());
  scheduler.Stop(0);
  scheduler.SetLeader(1);
  const absl::StatusOr<uint64_t> id = Wait(client->NewId());
  EXPECT_TRUE(id.ok()) << id.status();
}

TEST_F(SchedulerClientTest, AsksAnotherMemberAfterItsLeaderHasFailed) {
  ToyScheduler scheduler(4);
  scheduler.Announce(2);  // Like stores, the last two know the members, but are none.
  const auto connection = *SchedulerConnection::Open(
      {.address = Concat(scheduler.address(2), ",", scheduler.address(3))});
  const auto leader = Wait(connection->FindLeader());
  ASSERT_TRUE(leader.ok()) << leader.status();
  scheduler.SetLeader(ToyScheduler::kNoLeader);
  connection->ForgetLeader(*leader);
  EXPECT_EQ(MessageOf(Wait(connection->FindLeader()).status()),
            Concat(scheduler.address(1), ": the scheduler has no leader at the moment"));
}

TEST_F(SchedulerClientTest, GivesUpAtTheDeadline) {
  ToyScheduler scheduler;
  scheduler.SetLeader(ToyScheduler::kNoLeader);
  const auto client = Connect(scheduler.address());
  const absl::Status status = Wait(client->NewId()).status();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_EQ(MessageOf(status),
            Concat(scheduler.address(), ": the scheduler has no leader at the moment"));
}

TEST_F(SchedulerClientTest, AcceptsOnlyOneFirstStore) {
  ToyScheduler scheduler;
  const auto client = Connect(scheduler.address());
  metapb::Store store;
  for (const uint64_t id : {4, 5, 4}) {
    store.set_id(id);
    const absl::StatusOr<bool> is_accepted = Wait(client->Bootstrap(store));
    ASSERT_TRUE(is_accepted.ok()) << is_accepted.status();
    EXPECT_EQ(*is_accepted, id == 4);
  }
}

TEST_F(SchedulerClientTest, ReportsStores) {
  ToyScheduler scheduler;
  const auto client = Connect(scheduler.address());
  schedulerpb::StoreStats stats;
  stats.set_store_id(4);
  EXPECT_EQ(MessageOf(Wait(client->ReportStore(stats))),
            "the scheduler refuses the request: the store is not registered");
  metapb::Store store;
  store.set_id(4);
  store.set_address("127.0.0.1:1");
  ASSERT_TRUE(Wait(client->PutStore(store)).ok());
  EXPECT_TRUE(Wait(client->ReportStore(stats)).ok());
  const auto stores = Wait(client->GetStores());
  ASSERT_TRUE(stores.ok()) << stores.status();
  ASSERT_EQ(stores->size(), 1u);
  EXPECT_EQ(stores->front().address(), "127.0.0.1:1");
}

TEST_F(SchedulerClientTest, ReportsRegionsToEachNewLeaderAndReceivesOrders) {
  ToyScheduler scheduler(2);
  std::atomic<uint64_t> received = 0;
  const auto client = Connect(scheduler.address());
  client->SetReceiver([&](const SchedulerClient::Order& order) { received = order.region_id(); });
  for (uint64_t region = 1; region <= 4; ++region) {
    scheduler.SetLeader(region % 2);
    SchedulerClient::Order order;
    order.set_region_id(region);
    scheduler.SetOrder(order);
    // The first reports may still go to the old leader, and are lost then.
    for (int i = 0; i < 100'000 && received != region; ++i) {
      Wait(client->ReportRegion(ReportOf(region))).IgnoreError();
    }
    EXPECT_EQ(received, region);
  }
}

}  // namespace
}  // namespace tinykv
