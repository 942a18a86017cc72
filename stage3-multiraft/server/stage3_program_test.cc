// These tests run whole clusters of stage3-server processes, whose regions change.
#include "stage3-multiraft/server/stage3_program.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/impl/codegen/client_unary_call.h>
#include <gtest/gtest.h>

#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/client/scheduler_connection.h"
#include "common/env/wait_for.h"
#include "graders/fakes/toy_scheduler.h"
#include "graders/process/child_process.h"
#include "proto/tinykvpb.grpc.pb.h"
#include "stage2-raftkv/server/damaged_data_test_util.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

class Stage3Server : public Stage2Server {
 protected:
  std::unique_ptr<tinykvpb::TinyKv::Stub> StubOf(int store) const {
    return tinykvpb::TinyKv::NewStub(
        grpc::CreateChannel(places_.at(store).address, grpc::InsecureChannelCredentials()));
  }

  // Returns the state of a region at its leader. Its role is empty while there is no leader.
  nlohmann::json LeaderOf(const std::string& start_key) const {
    for (const auto& [store, process] : running_) {
      kvrpcpb::StoreStatusResponse status;
      grpc::ClientContext context;
      if (!StubOf(store)->StoreStatus(&context, {}, &status).ok()) continue;
      for (const kvrpcpb::PeerStatus& peer : status.peers()) {
        if (peer.role() != "leader" || peer.region().start_key() != start_key) continue;
        return {{"store", store},
                {"region", peer.region().id()},
                {"version", peer.region().region_epoch().version()},
                {"role", peer.role()},
                {"peers", peer.region().peers_size()}};
      }
    }
    return {{"store", 0}, {"role", ""}};
  }

  // Returns the context of a request for the result of LeaderOf().
  static kvrpcpb::Context ContextFor(const nlohmann::json& leader) {
    kvrpcpb::Context context;
    context.set_region_id(leader["region"]);
    context.mutable_region_epoch()->set_version(leader["version"]);
    return context;
  }

  // Asks the leader of the region that begins with `start_key` for a change, until it succeeds.
  bool Changes(const std::string& start_key, kvrpcpb::ChangeRegionRequest request) {
    nlohmann::json before;
    return Eventually([&] {
      const nlohmann::json leader = LeaderOf(start_key);
      if (leader["store"] == 0) return false;
      // If the leader has changed meanwhile, a request that has failed may still take effect.
      const nlohmann::json shape = {leader["version"], leader["peers"]};
      if (before.is_null()) before = shape;
      if (shape != before) return true;
      request.mutable_context()->set_region_id(leader["region"]);
      kvrpcpb::ChangeRegionResponse response;
      grpc::ClientContext context;
      const grpc::Status status =
          StubOf(leader["store"])->ChangeRegion(&context, request, &response);
      error_ = response.error();
      return status.ok() && !response.has_region_error() && response.error().empty();
    });
  }

  // Writes or reads a key at the leader of the region that begins with `start_key`.
  bool Puts(const std::string& start_key, const std::string& key) {
    return Eventually([&] {
      const nlohmann::json leader = LeaderOf(start_key);
      if (leader["store"] == 0) return false;
      kvrpcpb::RawPutRequest request;
      *request.mutable_context() = ContextFor(leader);
      request.set_cf("default");
      request.set_key(key);
      request.set_value("value of " + key);
      kvrpcpb::RawPutResponse response;
      grpc::ClientContext context;
      return StubOf(leader["store"])->RawPut(&context, request, &response).ok() &&
             !response.has_region_error() && response.error().empty();
    });
  }
  std::string Gets(const std::string& start_key, const std::string& key) {
    kvrpcpb::RawGetResponse response;
    EXPECT_TRUE(Eventually([&] {
      const nlohmann::json leader = LeaderOf(start_key);
      if (leader["store"] == 0) return false;
      kvrpcpb::RawGetRequest request;
      *request.mutable_context() = ContextFor(leader);
      request.set_cf("default");
      request.set_key(key);
      grpc::ClientContext context;
      return StubOf(leader["store"])->RawGet(&context, request, &response).ok() &&
             !response.has_region_error() && response.error().empty();
    }));
    return response.value();
  }

  std::string error_;  // of the last change
};

TEST_F(Stage3Server, RepairsABlockWithKeysOfTwoRegions) {
  const Flags flags = {{"--engine.zstd-level", "0"}, {"--engine.block-cache-bytes", "0"}};
  StartNewCluster(flags);
  ASSERT_TRUE(Puts("", "a") && Puts("", "z"));
  kvrpcpb::ChangeRegionRequest split;
  split.set_split_at("m");
  ASSERT_TRUE(Changes("", split)) << error_;
  ASSERT_TRUE(Eventually([&] { return StatusOf(1)["store"]["regions"] == 2; }));
  EXPECT_EQ(End(1, SIGTERM), 0);
  Start(1, flags);  // The start flushes both keys to one block.
  kvrpcpb::ChangeRegionRequest transfer;
  transfer.set_transfer_to(1);
  ASSERT_TRUE(Eventually([&] { return Changes("m", transfer) && LeaderOf("m")["store"] == 1; }));

  ASSERT_NE(Overwrite(DataOf(1) + "/kv", ".sst", "value of a"), "");
  // After an election, another store answers, and store 1 does not notice the damage.
  EXPECT_TRUE(Eventually([&] {
    EXPECT_EQ(Gets("m", "z"), "value of z");
    return Changes("m", transfer) && StatusOf(1)["check"]["repaired_tables"] == 1;
  }));
  ASSERT_TRUE(Eventually([&] { return Changes("", transfer) && LeaderOf("")["store"] == 1; }));
  EXPECT_EQ(Gets("", "a"), "value of a");
}

TEST_F(Stage3Server, SplitsARegionAndMovesAHalfToANewStore) {
  StartNewCluster();
  ASSERT_TRUE(Puts("", "a") && Puts("", "z"));
  kvrpcpb::ChangeRegionRequest split;
  split.set_split_at("m");
  ASSERT_TRUE(Changes("", split)) << error_;
  EXPECT_EQ(Gets("", "a"), "value of a");
  EXPECT_EQ(Gets("m", "z"), "value of z");

  places_[4] = {.address = Local(FreePort()), .status_port = FreePort()};
  stores_ += Concat(",4=", places_[4].address);
  Start(4, {{"--cluster.join", "true"}});
  kvrpcpb::ChangeRegionRequest add;
  add.set_add_peer_on(4);
  ASSERT_TRUE(Changes("m", add)) << error_;
  kvrpcpb::ChangeRegionRequest transfer;
  transfer.set_transfer_to(4);
  ASSERT_TRUE(Eventually([&] { return Changes("m", transfer) && LeaderOf("m")["store"] == 4; }));
  kvrpcpb::ChangeRegionRequest remove;
  remove.set_remove_peer_from(1);
  ASSERT_TRUE(Changes("m", remove)) << error_;
  EXPECT_EQ(LeaderOf("m")["peers"], 3);

  // The new store survives a restart, and the others need it now.
  EXPECT_EQ(End(4, SIGKILL), -SIGKILL);
  EXPECT_EQ(Gets("m", "z"), "value of z");
  Start(4);
  EXPECT_EQ(End(2, SIGKILL), -SIGKILL);
  EXPECT_EQ(Gets("m", "z"), "value of z");
  EXPECT_EQ(Gets("", "a"), "value of a");
}

// Returns the flags of a store with a scheduler.
std::map<std::string, std::string> FlagsFor(const std::string& scheduler) {
  return {{"--cluster.scheduler", scheduler},
          {"--cluster.store-id", "0"},
          {"--cluster.stores", ""},
          {"--cluster.region-bytes", "64KiB"}};
}

TEST_F(Stage3Server, RegistersWithASchedulerAndExecutesItsOrders) {
  ToyScheduler scheduler;
  const Flags flags = FlagsFor(scheduler.address());
  Start(1, flags);
  Start(2, flags);
  ASSERT_TRUE(
      Eventually([&] { return scheduler.stats().size() == 2 && scheduler.regions().contains(1); }));
  const schedulerpb::RegionHeartbeatRequest report = scheduler.regions().at(1);
  EXPECT_EQ(report.region().peers_size(), 1);
  EXPECT_GT(scheduler.stats().at(report.leader().store_id()).available(), 0u);

  schedulerpb::RegionHeartbeatResponse order;
  order.set_region_id(1);
  *order.mutable_region_epoch() = report.region().region_epoch();
  *order.mutable_target_peer() = report.leader();
  order.mutable_change_peer()->set_change_type(eraftpb::AddNode);
  metapb::Peer& peer = *order.mutable_change_peer()->mutable_peer();
  peer.set_id(5000);
  for (const metapb::Store& store : scheduler.stores()) {
    if (store.id() != report.leader().store_id()) peer.set_store_id(store.id());
  }
  scheduler.SetOrder(order);
  ASSERT_TRUE(Eventually([&] {
    const auto now = scheduler.regions().at(1);
    return now.region().peers_size() == 2 && now.pending_peers().empty();
  }));

  // Now the region needs both stores. They know their ids after a restart.
  End(2, SIGKILL);
  Start(2, flags);
  EXPECT_TRUE(ClientOf(1, kTimeout)->Put("k", "v").ok());
  EXPECT_EQ(scheduler.stores().size(), 2u);

  // The address of a store is enough to find the scheduler.
  const auto connection = SchedulerConnection::Open({.address = places_[2].address});
  ASSERT_TRUE(connection.ok()) << connection.status();
  const auto response = WaitFor(
      InlineExecutor(),
      (*connection)->Call(&SchedulerConnection::Rpcs::AllocID, schedulerpb::AllocIDRequest()));
  EXPECT_TRUE(response.ok()) << response.status();
}

TEST_F(Stage3Server, SpreadsOverAllStoresWithAScheduler) {
  const std::string address = Local(FreePort());
  const auto start_scheduler = [&] {
    auto scheduler = ChildProcess::Start(
        {ProgramPath("tinyscheduler-server"), "--listen", address, "--status-listen", Local(0),
         "--data", directory_.path() + "/scheduler", "--cluster.stores", "1=" + address,
         "--cluster.new", "true"},
        directory_.path() + "/errors-scheduler");
    return *std::move(scheduler);
  };
  auto scheduler = start_scheduler();
  places_[4] = {.address = Local(FreePort()), .status_port = FreePort()};
  for (const auto& [store, place] : places_) Start(store, FlagsFor(address));
  const auto client = ClientOf(1, kTimeout);
  for (int i = 100; i < 300; ++i) {
    ASSERT_TRUE(client->Put(Concat("k", i), std::string(2000, 'x')).ok());
  }

  // Clients do not need the scheduler.
  scheduler->Kill();
  EXPECT_TRUE(client->Put("k100", "y").ok());
  scheduler = start_scheduler();
  EXPECT_TRUE(Eventually([&] {
    uint64_t peers = 0;
    uint64_t leaders = 0;
    for (const auto& [store, place] : places_) {
      const nlohmann::json status = StatusOf(store);
      if (!status.is_object() || status["store"]["regions_led"] == 0) return false;
      peers += status["store"]["regions"].get<uint64_t>();
      leaders += status["store"]["regions_led"].get<uint64_t>();
    }
    return leaders >= 4 && peers == 3 * leaders;
  }));
  EXPECT_EQ(client->Get("k100")->value_or(""), "y");
}

TEST_F(Stage3Server, KeepsSwapsAndTimesToLiveWhenTheLeaderDies) {
  using std::chrono::hours;
  StartNewCluster();
  const int leader = WaitForLeader();
  const auto client = ClientOf(leader, kTimeout);
  ASSERT_TRUE(client->PutWithTtl("short", "1", std::chrono::seconds(1)).ok());
  ASSERT_TRUE(client->CompareAndSwap("lease", {.next = "ann", .ttl = hours(2)}).ok());
  running_.erase(leader);
  const auto other = ClientOf(WaitForLeader(), kTimeout);
  const SwapResult refused = other->CompareAndSwap("lease", {.next = "bob"}).value();
  EXPECT_FALSE(refused.is_swapped);
  EXPECT_EQ(refused.previous, "ann");
  EXPECT_GT(other->GetTtl("lease").value(), hours(1));
  EXPECT_TRUE(Eventually([&] { return other->Scan("m", 1).value().empty(); }));
}

TEST_F(Stage3Server, SpeaksTheProtocolOfTikvUnlessItIsSwitchedOff) {
  const auto call = [&](int store) {
    grpc::ClientContext context;
    context.set_wait_for_ready(true);
    kvrpcpb::RawGetResponse response;
    const auto channel =
        grpc::CreateChannel(places_.at(store).address, grpc::InsecureChannelCredentials());
    const grpc::internal::RpcMethod get("/tikvpb.Tikv/RawGet",
                                        grpc::internal::RpcMethod::NORMAL_RPC);
    return grpc::internal::BlockingUnaryCall(channel.get(), get, &context, kvrpcpb::RawGetRequest(),
                                             &response)
        .error_code();
  };
  Start(1, {{"--cluster.new", "true"}});
  Start(2, {{"--cluster.new", "true"}, {"--tikv-protocol", "false"}});
  EXPECT_EQ(call(1), grpc::StatusCode::OK);
  EXPECT_EQ(call(2), grpc::StatusCode::UNIMPLEMENTED);
}

TEST_F(Stage3Server, SplitsALargeRegionByItself) {
  StartNewCluster({{"--cluster.region-bytes", "64KiB"}});
  const auto client = ClientOf(1, kTimeout);
  for (int i = 100; i < 200; ++i) {
    ASSERT_TRUE(client->Put(Concat("k", i), std::string(2000, 'x')).ok());
  }
  EXPECT_TRUE(Eventually([&] { return StatusOf(1)["regions"].size() > 1; }));
}

// This takes at least 20 s, because the region must be hot for so long.
TEST_F(Stage3Server, SplitsAHotRegionByItself) {
  StartNewCluster({{"--cluster.region-requests", "2"}});
  const auto client = ClientOf(1, kTimeout);
  EXPECT_TRUE(Eventually([&] {
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(client->Put(Concat("k", i), "v").ok());
    return StatusOf(1)["regions"].size() > 1;
  }));
}

}  // namespace
}  // namespace tinykv
