// These tests talk to tinykv-dev as TiKV's raw clients, and as clients that know no RawMode.
#include <grpcpp/create_channel.h>
#include <grpcpp/impl/codegen/client_unary_call.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "common/base/text_test_util.h"
#include "common/client/raw_client.h"
#include "common/client/region_change.h"
#include "common/storage/raw_records.h"
#include "graders/process/child_process.h"
#include "proto/schedulerpb.grpc.pb.h"
#include "proto/tikvpb.pb.h"

namespace tinykv {
namespace {

class RawPort : public testing::Test {
 protected:
  // `server` is the name of an address in the output of tinykv-dev.
  template <typename Response>
  Response Ask(const char* server, const char* path, const google::protobuf::MessageLite& request) {
    const auto channel =
        grpc::CreateChannel(addresses_.at(server), grpc::InsecureChannelCredentials());
    grpc::ClientContext context;
    Response response;
    const grpc::Status status = grpc::internal::BlockingUnaryCall<google::protobuf::MessageLite,
                                                                  google::protobuf::MessageLite>(
        channel.get(), {path, grpc::internal::RpcMethod::NORMAL_RPC}, &context, request, &response);
    EXPECT_TRUE(status.ok()) << status.error_message();
    return response;
  }

  schedulerpb::GetMembersResponse Members(const char* server) {
    return Ask<schedulerpb::GetMembersResponse>(server, "/pdpb.PD/GetMembers",
                                                schedulerpb::GetMembersRequest());
  }

  metapb::Region RegionAt(const char* server, const std::string& key) {
    schedulerpb::GetRegionRequest request;
    request.mutable_header()->set_cluster_id(Members(server).header().cluster_id());
    request.set_region_key(key);
    return Ask<schedulerpb::GetRegionResponse>(server, "/pdpb.PD/GetRegion", request).region();
  }

  template <typename Request>
  static Request For(const metapb::Region& region) {
    Request request;
    request.mutable_context()->set_region_id(region.id());
    *request.mutable_context()->mutable_region_epoch() = region.region_epoch();
    return request;
  }

  tikvpb::RawPairsResponse Scan(const metapb::Region& region) {
    auto request = For<tikvpb::RawScanRequest>(region);
    request.set_start_key(region.start_key());
    request.set_limit(10);
    return Ask<tikvpb::RawPairsResponse>("address", "/tikvpb.Tikv/RawScan", request);
  }

  const std::unique_ptr<ChildProcess> dev_ = *ChildProcess::Start({ProgramPath("tinykv-dev")});
  const nlohmann::json addresses_ = nlohmann::json::parse(dev_->ReadLine().value());
  const ClientOptions options_ = {.address = addresses_.at("address"),
                                  .deadline = std::chrono::seconds(60)};
  const std::unique_ptr<RawClient> client_ = *RawClient::Open(options_);
};

TEST_F(RawPort, NamesItselfAsTheLeader) {
  EXPECT_EQ(Members("raw_scheduler").leader().client_urls(0),
            "http://" + addresses_.at("raw_scheduler").get<std::string>());
}

TEST_F(RawPort, HasPlainBoundsLikeTheErrorsOfStores) {
  for (const char* key : {"long key 1", "long key 2"}) ASSERT_TRUE(client_->Put(key, "1").ok());
  const metapb::Region whole = RegionAt("raw_scheduler", "");
  EXPECT_EQ(Scan(whole).pairs_size(), 2);
  auto split = For<kvrpcpb::ChangeRegionRequest>(RegionAt("scheduler", ""));
  split.set_split_at(EncodeBytes("long key 2"));
  ASSERT_TRUE(ChangeRegion(options_, split).ok());

  const errorpb::EpochNotMatch changed = Scan(whole).region_error().epoch_not_match();
  ASSERT_GT(changed.current_regions_size(), 0);
  for (const metapb::Region& half : changed.current_regions()) {
    EXPECT_EQ(half.start_key() + half.end_key(), "long key 2");
  }
  EXPECT_EQ(Scan(changed.current_regions(0)).pairs_size(), 1);
  metapb::Region right;
  while (right.region_epoch().version() <= whole.region_epoch().version() && !HasFailure()) {
    right = RegionAt("raw_scheduler", "long key 2");
  }
  EXPECT_EQ(right.start_key(), "long key 2");
}

TEST_F(RawPort, IsNeededByRawClientsAndRefusedToOthers) {
  const tikvpb::RawPairsResponse scan = Scan(RegionAt("scheduler", ""));
  EXPECT_TRUE(Contains(scan.region_error().message(), "raw port"));
  ASSERT_EQ(scan.pairs_size(), 1);
  EXPECT_TRUE(scan.pairs(0).has_error());
  const auto get = Ask<kvrpcpb::GetResponse>(
      "address", "/tikvpb.Tikv/KvGet", For<kvrpcpb::GetRequest>(RegionAt("raw_scheduler", "")));
  EXPECT_TRUE(Contains(get.DebugString(), "main port")) << get.DebugString();
}

TEST_F(RawPort, LeavesTheStoredRecordsToClientsWithoutAMode) {
  ASSERT_TRUE(client_->Put("k", "1").ok());
  RawClient& older = client_->Records();
  EXPECT_EQ(older.Get(RawRecordKey(ColumnFamily::kDefault, "k")).value(), "1");
  EXPECT_EQ(older.Get("missing").value(), std::nullopt);
  for (const absl::Status& status : {older.Put("k", "2"), older.Delete("k")}) {
    EXPECT_TRUE(Contains(status.ToString(), "needs a newer client")) << status;
  }
}

}  // namespace
}  // namespace tinykv
