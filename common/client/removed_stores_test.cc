#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/client/removed_stores.h"
#include "common/client/scheduler_connection.h"
#include "common/env/wait_for.h"
#include "graders/fakes/toy_scheduler.h"

namespace tinykv {
namespace {

// Store 1 works, and names the scheduler. The toy scheduler does that in its place.
class RemovedStores : public testing::Test {
 protected:
  RemovedStores() { Register(1, scheduler_.address(), metapb::Up); }

  void Register(uint64_t id, const std::string& address, metapb::StoreState state) {
    schedulerpb::PutStoreRequest request;
    request.mutable_store()->set_id(id);
    request.mutable_store()->set_address(address);
    request.mutable_store()->set_state(state);
    const auto connection = SchedulerConnection::Open({.address = scheduler_.address()}).value();
    ASSERT_TRUE(
        WaitFor(InlineExecutor(), connection->Call(&SchedulerConnection::Rpcs::PutStore, request))
            .ok());
  }

  // Returns whether a silent address counts as down. `id` is 0 if no store names the address.
  bool IsDown(const std::string& address, uint64_t id = 0) {
    const ClusterStatus cluster = {
        .stores = {{scheduler_.address(), 1}, {address, id, Unavailable("no answer")}},
        .regions = {}};
    return WithoutRemovedStores(cluster, {.attempts_max = 3}).size() == 2;
  }

  ToyScheduler scheduler_{2};
};

TEST_F(RemovedStores, AreNotDownUnderAnyName) {
  Register(2, "old:1", metapb::Offline);
  EXPECT_TRUE(IsDown("old:1"));
  Register(2, "old:1", metapb::Tombstone);
  EXPECT_FALSE(IsDown("old:1"));
  EXPECT_FALSE(IsDown("old:1", 2));
  EXPECT_FALSE(IsDown("alias:1"));
}

TEST_F(RemovedStores, HideNoOtherServer) {
  Register(2, "old:1", metapb::Tombstone);
  EXPECT_TRUE(IsDown(scheduler_.address(1)));
  Register(3, "new:1", metapb::Up);
  EXPECT_TRUE(IsDown("new:1", 3));
  EXPECT_TRUE(IsDown("alias:1"));  // This may be store 3.
  EXPECT_FALSE(IsDown("old:1"));
  Register(4, "old:1", metapb::Up);
  EXPECT_TRUE(IsDown("old:1"));
}

TEST_F(RemovedStores, AreDownIfTheSchedulerCannotTell) {
  Register(2, "old:1", metapb::Tombstone);
  scheduler_.SetLeader(ToyScheduler::kNoLeader);
  EXPECT_TRUE(IsDown("old:1"));
}

}  // namespace
}  // namespace tinykv
