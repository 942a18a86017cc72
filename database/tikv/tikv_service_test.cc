// These tests use a real gRPC server with simple handlers. tests/clients has tests with
// TiKV's own clients.
#include "database/tikv/tikv_service.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/sync_stream.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/proto_text.h"
#include "common/base/text_test_util.h"
#include "common/env/file_system.h"
#include "common/env/temporary_directory.h"
#include "common/security/access_policy.h"
#include "common/security/guard.h"
#include "proto/tikvpb.pb.h"

namespace tinykv {
namespace {

using Batches =
    grpc::ClientReaderWriter<tikvpb::BatchCommandsRequest, tikvpb::BatchCommandsResponse>;

constexpr char kReaderToken[] = "the-long-token-of-a-reader";

// BatchClient is one stream of a user who may only read.
class BatchClient {
 public:
  explicit BatchClient(const std::shared_ptr<grpc::Channel>& channel) {
    context_.AddMetadata("authorization", Concat(kTokenPrefix, kReaderToken));
    const grpc::internal::RpcMethod method("/tikvpb.Tikv/BatchCommands",
                                           grpc::internal::RpcMethod::BIDI_STREAMING);
    stream_.reset(
        grpc::internal::ClientReaderWriterFactory<
            tikvpb::BatchCommandsRequest, tikvpb::BatchCommandsResponse>::Create(channel.get(),
                                                                                 method,
                                                                                 &context_));
  }

  // Adds a request to the next batch.
  tikvpb::Command& Add(uint64_t id) {
    next_.add_request_ids(id);
    return *next_.add_requests();
  }
  void AddGet(uint64_t id, const std::string& key) {
    kvrpcpb::RawGetRequest get;
    get.set_key(key);
    Add(id).set_rawget(get.SerializeAsString());
  }
  bool Send() { return stream_->Write(std::exchange(next_, {})); }

  // Reads until it has `count` responses or the stream ends. Returns them by id.
  std::map<uint64_t, tikvpb::Command> Receive(size_t count) {
    std::map<uint64_t, tikvpb::Command> all;
    tikvpb::BatchCommandsResponse batch;
    while (all.size() < count && stream_->Read(&batch)) {
      for (int i = 0; i < batch.responses_size(); ++i)
        all[batch.request_ids(i)] = batch.responses(i);
    }
    return all;
  }

  tikvpb::BatchCommandsRequest& next() { return next_; }
  Batches& stream() { return *stream_; }
  void Cancel() { context_.TryCancel(); }

 private:
  grpc::ClientContext context_;
  std::unique_ptr<Batches> stream_;
  tikvpb::BatchCommandsRequest next_;
};

template <typename Response>
Response Parsed(const std::string& bytes) {
  Response response;
  EXPECT_TRUE(response.ParseFromString(bytes));
  return response;
}

// Returns the numbers of the fields of a region error that only TiKV has.
std::vector<int> TikvFieldsOf(const kvrpcpb::RawGetResponse& response) {
  EXPECT_TRUE(response.region_error().has_server_is_busy());
  const auto& fields = errorpb::Error::GetReflection()->GetUnknownFields(response.region_error());
  std::vector<int> numbers(fields.field_count());
  for (int i = 0; i < fields.field_count(); ++i) numbers[i] = fields.field(i).number();
  return numbers;
}

class BatchCommands : public testing::Test {
 protected:
  BatchCommands() {
    TikvService service(server_);
    service.Add("RawGet", Role::kRead, CallKind::kReading, *this, &BatchCommands::Get);
    service.Add("RawDelete", Role::kWrite, CallKind::kWriting,
                [](UnaryCall&) { TKV_CHECK(false); });
    service.Add("KvCommit", Role::kRead, CallKind::kUrgent, *this, &BatchCommands::Commit);
    std::move(service).Install("not here");
    TKV_CHECK(server_.Start().ok());
    channel_ = grpc::CreateChannel(server_.address(), grpc::InsecureChannelCredentials());
  }

  // The value is the key, except for some special keys.
  asio::awaitable<absl::StatusOr<kvrpcpb::RawGetResponse>> Get(
      const kvrpcpb::RawGetRequest& request) {
    if (request.key() == "slow") {
      co_await AwaitCallback<bool>([this](auto done) { held_.set_value(std::move(done)); });
    }
    if (request.key() == "parked") {
      co_await AwaitCallback<bool>([this](auto done) {
        MutexLock lock(mutex_);
        parked_.push_back(std::move(done));
      });
    }
    if (request.key() == "overloaded") co_return ServerIsOverloaded("crowd");
    if (request.key() == "full") co_return DiskIsFull("store 1");
    if (request.key() == "moving") co_return ServerIsBusy("handover");
    kvrpcpb::RawGetResponse response;
    response.set_value(request.key() == "large" ? std::string(1 << 20, 'v') : request.key());
    co_return response;
  }

  // Fails in the way that the first key names.
  asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> Commit(
      const kvrpcpb::CommitRequest& request) {
    if (request.keys(0) == "busy") co_return ServerIsBusy("full");
    if (request.keys(0) == "disk") co_return ErrnoStatus("sync", "log", EIO);
    errorpb::Error error;
    error.mutable_stale_command();
    co_return RegionErrorStatus(error);
  }

  ServerOptions Options() const {
    const std::string users = JoinPath(folder_.path(), "users");
    TKV_CHECK(WriteFileAtomically(PosixFileSystem(), users,
                                  Concat("reader read ", HashOfToken(kReaderToken), '\n'))
                  .ok());
    ServerConfig config;
    config.security.users_file = users;
    return {.listen = "127.0.0.1:0",
            .guard = Guard::Open(config).value(),
            .buffer_bytes_max = 32 << 20,
            .response_timeout = {}};
  }

  const TemporaryDirectory folder_;
  std::promise<absl::AnyInvocable<void(bool)>> held_;
  Mutex mutex_;
  std::vector<absl::AnyInvocable<void(bool)>> parked_ ABSL_GUARDED_BY(mutex_);
  Metrics metrics_;
  Server server_{Options(), metrics_, SystemClock()};
  std::shared_ptr<grpc::Channel> channel_;
};

TEST_F(BatchCommands, AnswerFastRequestsBeforeSlowOnes) {
  BatchClient client(channel_);
  client.AddGet(7, "slow");
  client.AddGet(8, "a");
  ASSERT_TRUE(client.Send());
  client.AddGet(9, "b");
  ASSERT_TRUE(client.Send());
  client.stream().WritesDone();
  auto fast = client.Receive(2);
  EXPECT_EQ(Parsed<kvrpcpb::RawGetResponse>(fast[8].rawget()).value(), "a");
  EXPECT_EQ(Parsed<kvrpcpb::RawGetResponse>(fast[9].rawget()).value(), "b");
  held_.get_future().get()(true);
  EXPECT_EQ(Parsed<kvrpcpb::RawGetResponse>(client.Receive(2)[7].rawget()).value(), "slow");
  EXPECT_TRUE(client.stream().Finish().ok());
}

TEST_F(BatchCommands, RefuseSingleRequestsAndGoOn) {
  BatchClient client(channel_);
  client.Add(1).set_rawdelete("");
  client.Add(2).set_kvprewrite("");
  client.Add(3).set_kvget("");
  client.Add(4).set_rawscan("");
  client.Add(5);
  client.AddGet(6, "a");
  ASSERT_TRUE(client.Send());
  auto all = client.Receive(6);
  ASSERT_EQ(all.size(), 6u);
  EXPECT_TRUE(Contains(Parsed<kvrpcpb::RawDeleteResponse>(all[1].rawdelete()).error(),
                       "needs the role write"));
  EXPECT_EQ(Parsed<tikvpb::PrewriteResponse>(all[2].kvprewrite()).errors(0).abort(), "not here");
  EXPECT_EQ(Parsed<kvrpcpb::GetResponse>(all[3].kvget()).error().abort(), "not here");
  EXPECT_EQ(ProtoText(Parsed<tikvpb::RawPairsResponse>(all[4].rawscan())),
            R"(region_error { message: "not here" 9: "" })");
  EXPECT_EQ(all[5].call_case(), tikvpb::Command::CALL_NOT_SET);
  EXPECT_TRUE(all[6].has_rawget());
}

TEST_F(BatchCommands, GiveNoResponseToACommitWhoseResultIsUnknown) {
  BatchClient client(channel_);
  uint64_t id = 0;
  for (const char* failure : {"stale", "disk", "busy"}) {
    kvrpcpb::CommitRequest commit;
    commit.add_keys(failure);
    client.Add(++id).set_kvcommit(commit.SerializeAsString());
  }
  ASSERT_TRUE(client.Send());
  auto all = client.Receive(3);
  ASSERT_EQ(all.size(), 3u);
  EXPECT_EQ(all[1].call_case(), tikvpb::Command::CALL_NOT_SET);
  EXPECT_EQ(all[2].call_case(), tikvpb::Command::CALL_NOT_SET);
  EXPECT_TRUE(Parsed<kvrpcpb::CommitResponse>(all[3].kvcommit()).has_region_error());
}

TEST_F(BatchCommands, ReportAnOverloadAndAFullDiskInTheFieldsOfTikv) {
  BatchClient client(channel_);
  client.AddGet(1, "overloaded");
  client.AddGet(2, "full");
  client.AddGet(3, "moving");
  ASSERT_TRUE(client.Send());
  auto all = client.Receive(3);
  EXPECT_EQ(TikvFieldsOf(Parsed<kvrpcpb::RawGetResponse>(all[1].rawget())), std::vector{6});
  EXPECT_EQ(TikvFieldsOf(Parsed<kvrpcpb::RawGetResponse>(all[2].rawget())), (std::vector{6, 15}));
  EXPECT_TRUE(TikvFieldsOf(Parsed<kvrpcpb::RawGetResponse>(all[3].rawget())).empty());
}

TEST_F(BatchCommands, SingleCallsGetTheErrorsOfTikvUnlessTheirClientWouldGiveUp) {
  const auto fields_for = [this](const std::string& agent) {
    grpc::ChannelArguments arguments;
    arguments.SetUserAgentPrefix(agent);
    const auto channel =
        grpc::CreateCustomChannel(server_.address(), grpc::InsecureChannelCredentials(), arguments);
    grpc::ClientContext context;
    context.AddMetadata("authorization", Concat(kTokenPrefix, kReaderToken));
    kvrpcpb::RawGetRequest get;
    get.set_key("overloaded");
    kvrpcpb::RawGetResponse response;
    const grpc::internal::RpcMethod method("/tikvpb.Tikv/RawGet",
                                           grpc::internal::RpcMethod::NORMAL_RPC);
    EXPECT_TRUE(
        grpc::internal::BlockingUnaryCall(channel.get(), method, &context, get, &response).ok());
    return TikvFieldsOf(response);
  };
  EXPECT_EQ(fields_for("grpc-java-netty/1.48.0"), std::vector{6});
  EXPECT_EQ(fields_for("grpc-go/1.70.0"), std::vector{6});
  EXPECT_TRUE(fields_for("tonic/0.10.2").empty());
}

TEST_F(BatchCommands, ReadsThatWaitKeepTheirPlacesAndAShortTimeoutIsRespected) {
  constexpr uint64_t kPlaces = 256;
  BatchClient client(channel_);
  for (uint64_t id = 1; id <= kPlaces; ++id) client.AddGet(id, "parked");
  kvrpcpb::RawGetRequest hurried;
  hurried.set_key("a");
  // This is max_execution_duration_ms.
  kvrpcpb::Context::GetReflection()
      ->MutableUnknownFields(hurried.mutable_context())
      ->AddVarint(14, 60);
  client.Add(0).set_rawget(hurried.SerializeAsString());
  ASSERT_TRUE(client.Send());
  const auto refused = Parsed<kvrpcpb::RawGetResponse>(client.Receive(1)[0].rawget());
  EXPECT_TRUE(refused.region_error().has_server_is_busy());
  std::vector<absl::AnyInvocable<void(bool)>> parked;
  {
    MutexLock lock(mutex_);
    parked.swap(parked_);
  }
  for (auto& resume : parked) resume(true);
  EXPECT_EQ(client.Receive(kPlaces).size(), kPlaces);
}

TEST_F(BatchCommands, LimitEachRequestAndNotTheBatch) {
  BatchClient client(channel_);
  client.AddGet(0, std::string(17 << 20, 'k'));
  client.AddGet(1, "a");
  ASSERT_TRUE(client.Send());
  auto all = client.Receive(2);
  EXPECT_TRUE(Contains(Parsed<kvrpcpb::RawGetResponse>(all[0].rawget()).error(), "larger than"));
  EXPECT_EQ(Parsed<kvrpcpb::RawGetResponse>(all[1].rawget()).value(), "a");
}

TEST_F(BatchCommands, RefuseClientsWithKeyspaces) {
  tikvpb::ContextAdditions additions;
  additions.set_api_version(2);
  kvrpcpb::RawGetRequest get;
  *get.mutable_context() = Parsed<kvrpcpb::Context>(additions.SerializeAsString());
  BatchClient client(channel_);
  client.Add(1).set_rawget(get.SerializeAsString());
  ASSERT_TRUE(client.Send());
  EXPECT_TRUE(Contains(Parsed<kvrpcpb::RawGetResponse>(client.Receive(1)[1].rawget()).error(),
                       "API version 1"));
}

TEST_F(BatchCommands, EndTheStreamAfterMalformedInput) {
  BatchClient without_id(channel_);
  without_id.next().add_requests();
  BatchClient too_many(channel_);
  for (uint64_t id = 0; id <= 1024; ++id) too_many.AddGet(id, "a");
  BatchClient garbage(channel_);
  garbage.Add(1).set_rawget("\xff");
  for (BatchClient* client : {&without_id, &too_many, &garbage}) {
    client->Send();
    EXPECT_TRUE(client->Receive(1).empty());
    EXPECT_EQ(client->stream().Finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  }
}

TEST_F(BatchCommands, ServeManyStreamsAtOnce) {
  std::vector<std::unique_ptr<BatchClient>> clients;
  for (int i = 0; i < 300; ++i) {
    clients.push_back(std::make_unique<BatchClient>(channel_));
    for (uint64_t id = 0; id < 10; ++id) clients.back()->AddGet(id, "a");
    ASSERT_TRUE(clients.back()->Send());
  }
  for (const auto& client : clients) EXPECT_EQ(client->Receive(10).size(), 10u);
}

TEST_F(BatchCommands, SurviveAClientThatLeavesDuringACall) {
  BatchClient client(channel_);
  client.AddGet(1, "slow");
  ASSERT_TRUE(client.Send());
  auto resume = held_.get_future().get();
  client.Cancel();
  EXPECT_FALSE(client.stream().Finish().ok());
  resume(true);
  server_.Shutdown(std::chrono::minutes(1));
  EXPECT_TRUE(Contains(metrics_.Text(), "tinykv_unsent_response_bytes 0\n"));
}

TEST_F(BatchCommands, CancelAStreamWhoseResponsesUseUpTheMemory) {
  BatchClient client(channel_);
  for (uint64_t id = 0; id < 100; ++id) client.AddGet(id, "large");
  ASSERT_TRUE(client.Send());
  EXPECT_LT(client.Receive(100).size(), 100u);
  EXPECT_EQ(client.stream().Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
}

}  // namespace
}  // namespace tinykv
