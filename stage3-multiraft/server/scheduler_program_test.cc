// These tests run tinyscheduler-server processes, alone and in groups of three.
#include "stage3-multiraft/server/scheduler_program.h"

#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <csignal>
#include <memory>
#include <string>

#include "common/base/text_test_util.h"
#include "common/storage/timestamp.h"
#include "proto/etcdserverpb.grpc.pb.h"
#include "proto/schedulerpb.grpc.pb.h"
#include "proto/tinykvpb.grpc.pb.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

using Stub = schedulerpb::Scheduler::Stub;

class SchedulerServer : public Stage2Server {
 protected:
  // Starts a scheduler that is the only member of its group.
  void StartAlone() {
    Start(1, {{"--cluster.new", "true"}, {"--cluster.stores", "1=" + places_[1].address}});
  }

  std::shared_ptr<grpc::Channel> ChannelTo(int member) const {
    return grpc::CreateChannel(places_.at(member).address, grpc::InsecureChannelCredentials());
  }

  static void SetDeadline(grpc::ClientContext& context) {
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(3));
  }

  schedulerpb::GetMembersResponse Members(int member) const {
    schedulerpb::GetMembersResponse members;
    grpc::ClientContext context;
    SetDeadline(context);
    Stub(ChannelTo(member)).GetMembers(&context, {}, &members);
    return members;
  }

  // Returns the leader of which a member knows, or 0.
  int Leader() const {
    for (const auto& [member, process] : running_) {
      if (member == paused_) continue;
      const int leader = static_cast<int>(Members(member).leader().member_id());
      if (running_.contains(leader) && leader != paused_) return leader;
    }
    return 0;
  }

  // Waits until a member knows the leader, and returns it.
  int FindLeader() const {
    int leader = 0;
    EXPECT_TRUE(Eventually([&] { return (leader = Leader()) != 0; }));
    return leader;
  }

  // Calls `method` of the leader until it answers. `Request` gets the right header.
  template <typename Request, typename Response>
  Response Call(grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Response*),
                Request request = {}) {
    request.mutable_header()->set_cluster_id(1);
    Response response;
    EXPECT_TRUE(Eventually([&] {
      const int leader = Leader();
      if (leader == 0) return false;
      grpc::ClientContext context;
      SetDeadline(context);
      Stub stub(ChannelTo(leader));
      status_ = (stub.*method)(&context, request, &response);
      return status_.error_code() != grpc::StatusCode::UNAVAILABLE &&
             status_.error_code() != grpc::StatusCode::DEADLINE_EXCEEDED;
    }));
    return response;
  }

  // Returns the highest of `count` new timestamps, as one number.
  uint64_t TakeTimestamps(uint32_t count) {
    const schedulerpb::TsoRequest request = AskFor(count);
    schedulerpb::TsoResponse response;
    EXPECT_TRUE(Eventually([&] {
      const int leader = Leader();
      if (leader == 0) return false;
      grpc::ClientContext context;
      SetDeadline(context);
      Stub stub(ChannelTo(leader));
      const auto stream = stub.Tso(&context);
      return stream->Write(request) && stream->Read(&response);
    }));
    EXPECT_EQ(response.count(), count);
    return ToNumber(response.timestamp());
  }
  static schedulerpb::TsoRequest AskFor(uint32_t count) {
    schedulerpb::TsoRequest request;
    request.mutable_header()->set_cluster_id(1);
    request.set_count(count);
    return request;
  }

  schedulerpb::ErrorType Bootstrap(uint64_t store) {
    schedulerpb::BootstrapRequest request;
    *request.mutable_store() = StoreWith(store);
    return Call(&Stub::Bootstrap, request).header().error().type();
  }

  static metapb::Store StoreWith(uint64_t id) {
    metapb::Store store;
    store.set_id(id);
    store.set_address(Concat("store-", id, ":20160"));
    return store;
  }

  grpc::Status status_;  // of the last call
  int paused_ = 0;       // This member does not answer.
};

TEST_F(SchedulerServer, KeepsItsRecordsAfterACrash) {
  StartAlone();
  EXPECT_FALSE(Call(&Stub::IsBootstrapped).bootstrapped());
  EXPECT_EQ(Call(&Stub::GetStore).header().error().type(), schedulerpb::NOT_BOOTSTRAPPED);
  EXPECT_EQ(Bootstrap(4), schedulerpb::OK);
  EXPECT_EQ(Bootstrap(5), schedulerpb::ALREADY_BOOTSTRAPPED);
  EXPECT_EQ(Bootstrap(4), schedulerpb::OK);  // The first answer may have been lost.
  schedulerpb::PutStoreRequest put;
  *put.mutable_store() = StoreWith(5);
  Call(&Stub::PutStore, put);
  schedulerpb::UpdateGCSafePointRequest safe_point;
  safe_point.set_safe_point(70);
  EXPECT_EQ(Call(&Stub::UpdateGCSafePoint, safe_point).new_safe_point(), 70u);
  safe_point.set_safe_point(60);
  EXPECT_EQ(Call(&Stub::UpdateGCSafePoint, safe_point).new_safe_point(), 70u);
  const uint64_t id = Call(&Stub::AllocID).id();
  const uint64_t timestamp = TakeTimestamps(100);

  EXPECT_EQ(End(1, SIGKILL), -SIGKILL);
  Start(1, {{"--cluster.stores", "1=" + places_[1].address}});
  EXPECT_TRUE(Call(&Stub::IsBootstrapped).bootstrapped());
  EXPECT_EQ(Call(&Stub::GetAllStores).stores_size(), 2);
  EXPECT_EQ(Call(&Stub::GetGCSafePoint).safe_point(), 70u);
  EXPECT_GT(Call(&Stub::AllocID).id(), id);
  EXPECT_GT(TakeTimestamps(100) - 99, timestamp);
  EXPECT_EQ(End(1, SIGTERM), 0);
}

TEST_F(SchedulerServer, LearnsRegionsFromReports) {
  StartAlone();
  EXPECT_EQ(Bootstrap(4), schedulerpb::OK);
  schedulerpb::RegionHeartbeatRequest report;
  report.mutable_header()->set_cluster_id(1);
  report.mutable_region()->set_id(8);
  report.mutable_region()->add_peers()->set_id(9);
  report.mutable_region()->mutable_peers(0)->set_store_id(4);
  *report.mutable_leader() = report.region().peers(0);
  grpc::ClientContext context;
  Stub stub(ChannelTo(1));
  const auto stream = stub.RegionHeartbeat(&context);
  ASSERT_TRUE(stream->Write(report));
  schedulerpb::GetRegionRequest request;
  request.set_region_key("any key");
  EXPECT_TRUE(Eventually([&] { return Call(&Stub::GetRegion, request).leader().id() == 9; }));
  EXPECT_EQ(Call(&Stub::ScanRegions).regions_size(), 1);
  EXPECT_FALSE(Call(&Stub::GetPrevRegion, request).has_region());
  EXPECT_EQ(Call(&Stub::GetOperator).header().error().type(), schedulerpb::REGION_NOT_FOUND);
  schedulerpb::AskSplitRequest split;
  *split.mutable_region() = report.region();
  const schedulerpb::AskSplitResponse ids = Call(&Stub::AskSplit, split);
  ASSERT_EQ(ids.new_peer_ids_size(), 1);
  EXPECT_NE(ids.new_peer_ids(0), ids.new_region_id());
  context.TryCancel();
}

TEST_F(SchedulerServer, AnswersTheCallsOfEtcdThatTinySqlNeeds) {
  StartAlone();
  etcdserverpb::RangeRequest key;
  key.set_key("/tidb/store/gcworker/saved_safe_point");
  const auto ask = [&] {
    Call(&Stub::GetGCSafePoint);  // This waits for the leader.
    etcdserverpb::RangeResponse response;
    grpc::ClientContext context;
    etcdserverpb::KV::Stub keys(ChannelTo(1));
    EXPECT_TRUE(keys.Range(&context, key, &response).ok());
    return response;
  };
  EXPECT_EQ(ask().kvs_size(), 0);
  schedulerpb::UpdateGCSafePointRequest safe_point;
  safe_point.set_safe_point(70);
  Call(&Stub::UpdateGCSafePoint, safe_point);
  ASSERT_EQ(ask().kvs_size(), 1);
  EXPECT_EQ(ask().kvs(0).value(), "70");

  etcdserverpb::MemberListResponse members;
  grpc::ClientContext context;
  etcdserverpb::Cluster::Stub cluster(ChannelTo(1));
  EXPECT_TRUE(cluster.MemberList(&context, {}, &members).ok());
  ASSERT_EQ(members.members_size(), 1);
  EXPECT_EQ(members.members(0).client_urls(0), "http://" + places_[1].address);
}

TEST_F(SchedulerServer, EachMemberTellsTheCurrentSafePointOrNone) {
  StartNewCluster();
  const auto ask = [this](int member) {
    etcdserverpb::RangeRequest key;
    key.set_key("/tidb/store/gcworker/saved_safe_point");
    etcdserverpb::RangeResponse response;
    grpc::ClientContext context;
    const grpc::Status status =
        etcdserverpb::KV::Stub(ChannelTo(member)).Range(&context, key, &response);
    if (status.error_code() == grpc::StatusCode::UNAVAILABLE) return std::string("unavailable");
    return response.kvs().empty() ? status.error_message() : response.kvs(0).value();
  };
  const auto raise = [this](uint64_t safe_point) {
    schedulerpb::UpdateGCSafePointRequest request;
    request.set_safe_point(safe_point);
    Call(&Stub::UpdateGCSafePoint, request);
  };
  // Returns the first answer of a member. An election may delay it.
  const auto answer_of = [&](int member) {
    std::string answer;
    EXPECT_TRUE(Eventually([&] { return (answer = ask(member)) != "unavailable"; }));
    return answer;
  };
  raise(70);
  for (const int member : {1, 2, 3}) EXPECT_EQ(answer_of(member), "70");

  const int follower = FindLeader() % 3 + 1;
  End(follower, SIGKILL);
  raise(80);
  for (const int member : {1, 2, 3}) {
    if (member != follower) End(member, SIGKILL);
  }
  Start(follower);
  EXPECT_EQ(ask(follower), "unavailable") << "its own copy is old";
  Start(follower % 3 + 1);
  EXPECT_EQ(answer_of(follower), "80");
}

TEST_F(SchedulerServer, ShowsTheClusterInABrowser) {
  StartNewCluster();
  EXPECT_EQ(Bootstrap(4), schedulerpb::OK);
  const auto page = [this](int member, const std::string& path) {
    httplib::Client client("127.0.0.1", places_.at(member).status_port);
    const auto answer = client.Get(path);
    return answer && answer->status == 200 ? answer->body : "{}";
  };
  const auto json = [&page](int member, const std::string& path) {
    return nlohmann::json::parse(page(member, path));
  };
  int leader = 0;
  EXPECT_TRUE(Eventually([&] {
    leader = Leader();
    return leader != 0 && json(leader, "/cluster")["cluster"]["stores"].size() == 1;
  }));
  EXPECT_TRUE(json(leader, "/history").contains("ages"));
  EXPECT_TRUE(Contains(page(leader, "/metrics"), "tinykv_scheduler_stores{state=\"up\"} 1\n"));
  EXPECT_TRUE(StartsWith(page(leader, "/"), "<!doctype html>"));
  EXPECT_TRUE(Contains(page(leader, "/dashboard.js"), "import"));

  const int follower = leader == 1 ? 2 : 1;
  EXPECT_TRUE(Eventually([&] { return json(follower, "/cluster")["leader"] == leader; }));
  const nlohmann::json view = json(follower, "/cluster");
  EXPECT_FALSE(view.contains("cluster"));
  EXPECT_EQ(view["members"].size(), 3u);
  EXPECT_EQ(view["members"][0]["url"], "http://" + places_[1].address);
}

TEST_F(SchedulerServer, RefusesAStoreOfAnotherCluster) {
  StartAlone();
  Call(&Stub::AllocID);  // This waits for the leader.
  schedulerpb::AllocIDRequest request;
  request.mutable_header()->set_cluster_id(2);
  schedulerpb::AllocIDResponse response;
  grpc::ClientContext context;
  const grpc::Status status = Stub(ChannelTo(1)).AllocID(&context, request, &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(status.error_message(), "mismatch cluster id, need 1 but got 2");
}

TEST_F(SchedulerServer, TimestampsIncreaseWhenLeadersFail) {
  StartNewCluster();
  uint64_t timestamp = TakeTimestamps(1);
  const auto take = [&] {
    const uint64_t highest = TakeTimestamps(1000);
    EXPECT_GT(highest - 999, timestamp);
    timestamp = highest;
  };
  for (const int signal : {SIGKILL, SIGTERM}) {
    const int leader = FindLeader();
    End(leader, signal);
    take();
    Start(leader);
    take();
  }
  // The last restarted member may not answer yet.
  EXPECT_TRUE(Eventually([&] { return Members(1).members_size() == 3; }));
}

// The paused leader does not know that it was deposed, and its clock has not reached the end of the
// timestamps that it has reserved.
TEST_F(SchedulerServer, ALeaderThatWasPausedGivesNoOldTimestamps) {
  StartNewCluster();
  TakeTimestamps(1);
  const int leader = FindLeader();
  grpc::ClientContext context;
  Stub stub(ChannelTo(leader));
  const auto stream = stub.Tso(&context);
  schedulerpb::TsoResponse response;
  ASSERT_TRUE(stream->Write(AskFor(1)) && stream->Read(&response));

  paused_ = leader;
  running_.at(leader)->Send(SIGSTOP);
  const uint64_t latest = TakeTimestamps(1);
  EXPECT_GT(latest, ToNumber(response.timestamp()));
  running_.at(leader)->Send(SIGCONT);
  paused_ = 0;
  for (int i = 0; i < 100 && stream->Write(AskFor(1)) && stream->Read(&response); ++i) {
    ASSERT_GT(ToNumber(response.timestamp()), latest);
  }
  context.TryCancel();
}

TEST_F(SchedulerServer, GrowsFromOneMemberToThree) {
  StartAlone();
  const uint64_t timestamp = TakeTimestamps(1);
  for (const int member : {2, 3}) {
    Start(member, {{"--cluster.join", "true"}});
    EXPECT_TRUE(Eventually([&] {
      kvrpcpb::ChangeRegionRequest add;
      add.mutable_context()->set_region_id(1);
      add.set_add_peer_on(member);
      kvrpcpb::ChangeRegionResponse response;
      grpc::ClientContext context;
      const int leader = Leader();
      if (leader == 0) return false;
      tinykvpb::TinyKv::Stub stub(ChannelTo(leader));
      return stub.ChangeRegion(&context, add, &response).ok() && !response.has_region_error() &&
             response.error().empty();
    }));
  }
  EXPECT_TRUE(Eventually([&] { return Members(3).leader().member_id() != 0; }));
  End(1, SIGKILL);
  EXPECT_GT(TakeTimestamps(1), timestamp);
}

}  // namespace
}  // namespace tinykv
