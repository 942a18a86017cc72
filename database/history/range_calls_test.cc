// These tests make the calls of database/proto/rangepb.proto to real servers, as TiKV's clients
// would.
#include <gtest/gtest.h>

#include <grpcpp/create_channel.h>
#include <grpcpp/impl/codegen/client_unary_call.h>
#include <grpcpp/support/sync_stream.h>

#include "absl/strings/str_split.h"
#include "common/base/check.h"
#include "common/base/key_codec.h"
#include "common/base/proto_text.h"
#include "common/base/text_test_util.h"
#include "common/client/raw_client.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/grpc_cluster.h"
#include "common/env/file_system.h"
#include "common/env/temporary_directory.h"
#include "database/client/cluster_caller.h"
#include "graders/process/child_process.h"
#include "proto/etcdserverpb.pb.h"
#include "proto/pdpb.pb.h"
#include "proto/tikvpb.pb.h"
#include "stage2-raftkv/server/ports_test_util.h"

namespace tinykv {
namespace {

using ranges::ClusterCaller;
using Message = google::protobuf::Message;

constexpr Duration kLong = std::chrono::seconds(60);

class RangeCalls : public testing::Test {
 protected:
  void Start(std::vector<std::string> words = {}) {
    words.insert(words.begin(), ProgramPath("tinykv-dev"));
    dev_ = ChildProcess::Start(words).value();
    line_ = absl::StrSplit(dev_->ReadLine().value(), '"');
    options_ = {.address = Printed("address"),
                .deadline = kLong,
                .clock = &SystemClock(),
                .executor = timers_.get()};
    store_ = options_.address.substr(0, options_.address.find(','));
    caller_.emplace(options_);
    cluster_ = GrpcCluster::Open(options_).value();
    database_ = Database::Open(options_).value();
  }
  // Starts a server with a disk, on which callers without a token have the role write.
  std::unique_ptr<ChildProcess> StartGuarded(const char* program, const std::string& address,
                                             std::vector<std::string> words) {
    const std::string path = JoinPath(folder_.path(), program);
    TKV_CHECK(WriteFileAtomically(PosixFileSystem(), path + ".users", "anonymous write\n").ok());
    TKV_CHECK(WriteFileAtomically(PosixFileSystem(), path + ".secret", std::string(32, 's')).ok());
    words.insert(words.begin(), {ProgramPath(program), "--data", path, "--listen", address,
                                 "--status-listen", "127.0.0.1:0", "--security.users-file",
                                 path + ".users", "--security.secret-file", path + ".secret"});
    auto server = ChildProcess::Start(words).value();
    EXPECT_TRUE(server->ReadLine().ok());
    caller_.emplace(ClientOptions{.address = address, .deadline = kLong});
    return server;
  }
  std::unique_ptr<ChildProcess> StartScheduler(const std::string& address,
                                               const std::string& others) {
    return StartGuarded("tinyscheduler-server", address,
                        {"--cluster.new", "true", "--cluster.id", "7", "--cluster.store-id", "1",
                         "--cluster.stores", Concat("1=", address, others)});
  }
  static std::string FreeAddress() { return Local(FreePort()); }
  std::string Printed(const std::string& name) const {
    return line_.at(std::ranges::find(line_, name) - line_.begin() + 2);
  }

  absl::Status Send(const std::string& address, const char* path, const Message& request,
                    Message& response) {
    return WaitFor(InlineExecutor(), caller_->Send(address, path, request, response, kLong));
  }
  template <typename Response>
  absl::StatusOr<Response> Pd(const char* name, auto request) {
    const std::string path = Concat("/pdpb.PD/", name);
    Response response;
    TKV_RETURN_IF_ERROR(
        WaitFor(InlineExecutor(), caller_->AskScheduler(path.c_str(), request, response)));
    return response;
  }
  ClusterCaller::Leader LeaderOf(const std::string& bound) {
    ClusterCaller::Leader found;
    const auto keep = [&](const ClusterCaller::Leader& leader) {
      found = leader;
      return absl::OkStatus();
    };
    TKV_CHECK(caller_->AtLeaderOf(bound, keep).ok());
    return found;
  }

  static rangepb::SplitRegionsRequest At(const Keys& bounds) {
    rangepb::SplitRegionsRequest request;
    for (const std::string& bound : bounds) request.add_split_keys(bound);
    return request;
  }
  absl::StatusOr<rangepb::SplitRegionsResponse> Split(const Keys& bounds) {
    return Pd<rangepb::SplitRegionsResponse>("SplitRegions", At(bounds));
  }
  // Returns the error.
  std::string Destroy(const std::string& start, const std::string& end) {
    rangepb::DeleteRangeRequest request;
    request.set_start_key(start);
    request.set_end_key(end);
    rangepb::PlainResponse response;
    EXPECT_TRUE(Send(store_, "/tikvpb.Tikv/UnsafeDestroyRange", request, response).ok());
    EXPECT_FALSE(response.has_region_error());
    return response.error();
  }

  uint64_t Now() { return blocking::Read(*database_)->timestamp(); }
  uint64_t Put(const Keys& keys, const std::string& value = "v") {
    const auto body = [&](blocking::Transaction& txn) {
      for (const std::string& key : keys) txn.Put(key, value);
      return absl::OkStatus();
    };
    return blocking::Run(*database_, body).value();
  }
  Keys KeysAt(uint64_t timestamp) {
    const auto pairs = blocking::Snapshot(database_->ReadAt(timestamp)).Scan("", "").value();
    Keys keys;
    for (const KeyValue& pair : pairs) keys.push_back(pair.key);
    return keys;
  }
  bool Locks(uint64_t start, const std::string& key, const std::string& primary) {
    kvrpcpb::PrewriteRequest request;
    request.set_start_version(start);
    request.set_primary_lock(primary);
    request.set_lock_ttl(600'000);
    request.add_mutations()->set_key(key);
    request.mutable_mutations(0)->set_value(std::string(1000, 'v'));
    return WaitFor(InlineExecutor(), cluster_->Call(KeySpan(key), request))->errors().empty();
  }
  bool Commits(uint64_t start, uint64_t commit, const std::string& key) {
    kvrpcpb::CommitRequest request;
    request.set_start_version(start);
    request.set_commit_version(commit);
    request.add_keys(key);
    return !WaitFor(InlineExecutor(), cluster_->Call(KeySpan(key), request))->has_error();
  }

  // Sends the batch compressed, and returns all answers.
  tikvpb::BatchCommandsResponse SendBatch(const tikvpb::BatchCommandsRequest& batch) {
    using Factory = grpc::internal::ClientReaderWriterFactory<Message, Message>;
    const auto channel = grpc::CreateChannel(store_, grpc::InsecureChannelCredentials());
    grpc::ClientContext context;
    context.set_compression_algorithm(GRPC_COMPRESS_GZIP);
    const std::unique_ptr<grpc::ClientReaderWriter<Message, Message>> stream(Factory::Create(
        channel.get(), {"/tikvpb.Tikv/BatchCommands", grpc::internal::RpcMethod::BIDI_STREAMING},
        &context));
    stream->WriteLast(batch, {});
    tikvpb::BatchCommandsResponse all;
    for (tikvpb::BatchCommandsResponse one; stream->Read(&one);) all.MergeFrom(one);
    batch_end_ = stream->Finish().error_code();
    return all;
  }
  std::string AnswerTo(int field, size_t request_bytes = 1000) {
    tikvpb::BatchCommandsRequest batch;
    batch.add_request_ids(1);
    tikvpb::Command::GetReflection()
        ->MutableUnknownFields(batch.add_requests())
        ->AddLengthDelimited(field, std::string(request_bytes, 'x'));
    return ProtoText(SendBatch(batch));
  }

  const TemporaryDirectory folder_;
  std::unique_ptr<ChildProcess> dev_;
  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.name = "timers"});
  std::vector<std::string> line_;
  ClientOptions options_;
  std::string store_;
  std::optional<ClusterCaller> caller_;
  std::unique_ptr<GrpcCluster> cluster_;
  std::unique_ptr<Database> database_;
  grpc::StatusCode batch_end_ = grpc::OK;
};

TEST_F(RangeCalls, OneStoreDestroysARangeInAllRegionsWithItsHistory) {
  Start({"--stores", "3"});
  ASSERT_TRUE(Split({EncodeBytes("c"), EncodeBytes("e")}).ok());
  Keys keys = {"a", "b", "c", "e", "f"};
  for (int i = 0; i < 300; ++i) keys.push_back(Concat("d", i, std::string(500, 'k')));
  const uint64_t first = Put(keys);
  Put(keys);
  EXPECT_TRUE(Contains(Destroy("f", "b"), "before its start"));
  EXPECT_EQ(Destroy("a", "a"), "");
  EXPECT_EQ(Destroy("b", "f"), "");
  EXPECT_EQ(KeysAt(Now()), (Keys{"a", "f"}));
  const blocking::Snapshot old(database_->ReadAt(first));
  EXPECT_EQ(old.Get("f").value(), "v");
  EXPECT_EQ(old.Scan("", "", 1).value().size(), 1u);
  EXPECT_EQ(old.ScanReverse("", "", 1).value().size(), 1u);
  for (const absl::Status& refusal :
       {old.Get("b").status(), old.GetMany({"a", "e"}).status(), old.Scan("", "").status(),
        old.ScanReverse("", "", 2).status()}) {
    EXPECT_TRUE(Contains(MessageOf(refusal), "was deleted with its history"));
  }
  EXPECT_EQ(KeysAt(Put({"c"})), (Keys{"a", "c", "f"}));
  EXPECT_EQ(Destroy("", ""), "");
  EXPECT_EQ(KeysAt(Now()), Keys());
}

TEST_F(RangeCalls, ADeletionSparesRawKeysAndLeavesNothingElse) {
  Start();
  const auto raw = RawClient::Open(options_).value();
  const auto records = [&](ColumnFamily family) {
    return raw->Records().Scan("", 100, family).value().size();
  };
  const auto collect = [&] { return WaitFor(InlineExecutor(), database_->CollectGarbage(Now())); };
  Put({"k", "old"}, std::string(2000, 'v'));
  ASSERT_TRUE(collect().ok());
  Put({"k"}, std::string(2000, 'w'));
  ASSERT_TRUE(raw->Put("k", "raw").ok());
  const size_t values = records(ColumnFamily::kDefault);
  EXPECT_EQ(Destroy("", ""), "");
  EXPECT_EQ(records(ColumnFamily::kDefault), values - 3);
  EXPECT_EQ(records(ColumnFamily::kWrite), 1u);
  ASSERT_TRUE(collect().ok());
  EXPECT_EQ(records(ColumnFamily::kWrite), 0u);
  EXPECT_EQ(raw->Get("k").value(), "raw");
}

TEST_F(RangeCalls, ADeletionChangesTheEndOfNoTransaction) {
  Start();
  ASSERT_TRUE(Split({EncodeBytes("m")}).ok());
  // Two clients have died after the commit of their primaries. A third one is still running.
  const uint64_t inside = Now();
  ASSERT_TRUE(Locks(inside, "a", "a") && Locks(inside, "x", "a"));
  const uint64_t inside_commit = Now();
  ASSERT_TRUE(Commits(inside, inside_commit, "a"));
  const uint64_t outside = Now();
  ASSERT_TRUE(Locks(outside, "y", "y") && Locks(outside, "b", "y") && Commits(outside, Now(), "y"));
  const uint64_t running = Now();
  ASSERT_TRUE(Locks(running, "c", "c") && Locks(running, "z", "c"));
  kvrpcpb::BatchRollbackRequest rollback;
  rollback.set_start_version(Now());
  rollback.add_keys("d");
  ASSERT_TRUE(WaitFor(InlineExecutor(), cluster_->Call(KeySpan(rollback.keys(0)), rollback)).ok());

  EXPECT_EQ(Destroy("", "m"), "");
  EXPECT_TRUE(Commits(inside, inside_commit, "a"));
  EXPECT_TRUE(Commits(running, Now(), "c"));
  EXPECT_FALSE(Locks(rollback.start_version(), "d", "d"));
  EXPECT_EQ(KeysAt(Now()), (Keys{"c", "x", "y", "z"}));
}

TEST_F(RangeCalls, ADeletionEndsOnlyTheChangeStreamsOverItsRange) {
  Start();
  ChangeStream over = database_->Watch("b", "", Now());
  ChangeStream beside = database_->Watch("", "c", Now());
  Put({"a", "c"});
  EXPECT_EQ(Destroy("c", "d"), "");
  ChangeStream later = database_->Watch("", "", Now());
  Put({"c"});
  EXPECT_TRUE(Contains(MessageOf(blocking::Next(over).status()), "was deleted with its history"));
  EXPECT_EQ(blocking::Next(beside).value().size(), 1u);
  EXPECT_EQ(blocking::Next(later).value().size(), 1u);
}

TEST_F(RangeCalls, AStoreSplitsAtManyKeysAndDeletesOnlyWithinARegion) {
  Start();
  Put({"a", "x"});
  rangepb::SplitRegionRequest split;
  *split.mutable_context() = LeaderOf("").context;
  for (const char* key : {"m", "", "f", "m"}) split.add_split_keys(key);
  rangepb::SplitRegionResponse parts;
  ASSERT_TRUE(Send(store_, "/tikvpb.Tikv/SplitRegion", split, parts).ok());
  ASSERT_EQ(parts.regions_size(), 3) << ProtoText(parts);
  EXPECT_EQ(parts.regions(1).start_key(), EncodeBytes("f"));
  EXPECT_EQ(parts.regions(1).end_key(), EncodeBytes("m"));

  rangepb::DeleteRangeRequest request;
  const auto remove = [&] {
    rangepb::PlainResponse response;
    EXPECT_TRUE(Send(store_, "/tikvpb.Tikv/KvDeleteRange", request, response).ok());
    return ProtoText(response);
  };
  *request.mutable_context() = split.context();
  EXPECT_TRUE(Contains(remove(), "epoch_not_match"));
  *request.mutable_context()->mutable_region_epoch() = parts.regions(0).region_epoch();
  EXPECT_TRUE(Contains(remove(), "key_not_in_region"));
  request.set_end_key("f");
  request.set_notify_only(true);
  EXPECT_EQ(remove(), "");
  EXPECT_EQ(KeysAt(Now()), (Keys{"a", "x"}));
  request.set_notify_only(false);
  EXPECT_EQ(remove(), "");
  EXPECT_EQ(KeysAt(Now()), Keys{"x"});
}

TEST_F(RangeCalls, OnlyTheRawPortSplitsAtPlainKeys) {
  Start();
  EXPECT_TRUE(Contains(MessageOf(Split({"m"}).status()), "is not encoded"));
  EXPECT_TRUE(Contains(MessageOf(Split({}).status()), "0 split keys"));
  rangepb::SplitRegionsRequest request = At({"m"});
  request.mutable_header()->set_cluster_id(Split({""})->header().cluster_id());
  rangepb::SplitRegionsResponse response;
  ASSERT_TRUE(Send(Printed("raw_scheduler"), "/pdpb.PD/SplitRegions", request, response).ok());
  ASSERT_EQ(response.regions_id_size(), 1);
  EXPECT_EQ(Split({EncodeBytes("m")})->regions_id(0), response.regions_id(0));
}

TEST_F(RangeCalls, ARawClusterSplitsAndScatters) {
  Start({"--raw", "true"});
  EXPECT_TRUE(Contains(Destroy("", ""), "RawDeleteRange"));
  const auto done =
      Pd<rangepb::SplitAndScatterRegionsResponse>("SplitAndScatterRegions", At({"m", "f"})).value();
  ASSERT_EQ(done.regions_id_size(), 2);
  EXPECT_EQ(Split({"m"})->regions_id(0), done.regions_id(1));
  EXPECT_EQ(LeaderOf("x").region.start_key(), "m");
  rangepb::ScatterRegionRequest scatter;
  scatter.add_regions_id(done.regions_id(1));
  scatter.add_regions_id(uint64_t{1} << 60);
  schedulerpb::GetOperatorRequest question;
  question.set_region_id(done.regions_id(1));
  // With one store, the next report of the region ends the operator.
  std::string name;
  for (int attempt = 0; attempt < 100 && name.empty(); ++attempt) {
    EXPECT_EQ(Pd<rangepb::ScatterRegionResponse>("ScatterRegion", scatter)->finished_percentage(),
              50u);
    name = Pd<schedulerpb::GetOperatorResponse>("GetOperator", question)->desc();
  }
  EXPECT_EQ(name, "scatter-region");
}

TEST_F(RangeCalls, AServiceSafePointProtectsALongRead) {
  Start();
  rangepb::ServiceSafePointRequest hold;
  hold.set_service_id("report");
  hold.set_ttl_seconds(3600);
  hold.set_safe_point(Put({"k"}, "old"));
  ASSERT_TRUE(Pd<rangepb::ServiceSafePointResponse>("UpdateServiceGCSafePoint", hold).ok());
  const uint64_t later = Put({"k"}, "new");
  ASSERT_TRUE(WaitFor(InlineExecutor(), database_->CollectGarbage(later)).ok());
  EXPECT_EQ(blocking::Snapshot(database_->ReadAt(hold.safe_point())).Get("k").value(), "old");

  etcdserverpb::PutRequest put;
  etcdserverpb::PutResponse done;
  const auto save = [&] { return Send(Printed("scheduler"), "/etcdserverpb.KV/Put", put, done); };
  put.set_value(std::to_string(later));
  EXPECT_TRUE(absl::IsInvalidArgument(save()));
  put.set_key("/tidb/store/gcworker/saved_safe_point");
  EXPECT_TRUE(Contains(MessageOf(save()), "the hold \"report\""));
  hold.set_ttl_seconds(0);
  ASSERT_TRUE(Pd<rangepb::ServiceSafePointResponse>("UpdateServiceGCSafePoint", hold).ok());
  EXPECT_TRUE(save().ok());
  const auto state = Pd<rangepb::GetGCStateResponse>("GetGCState", rangepb::GetGCStateRequest());
  EXPECT_EQ(state->state().txn_safe_point(), later);
}

TEST_F(RangeCalls, RefusalsHaveAReasonInTheFormThatClientsKnow) {
  Start();
  EXPECT_TRUE(Contains(AnswerTo(37), R"(pipelined transactions; use an ordinary one" 9: "")"));
  EXPECT_TRUE(Contains(AnswerTo(22), R"(22 { 4: "TinyKV runs neither)"));
  EXPECT_TRUE(Contains(AnswerTo(77), "TinyKV lacks call 77"));
  const std::string feedback = Concat("{ 1: ", LeaderOf("").context.peer().store_id());
  EXPECT_TRUE(Contains(AnswerTo(39), "39 { 2 " + feedback));
  EXPECT_TRUE(Contains(AnswerTo(39), "request_ids: 1 4 " + feedback));

  schedulerpb::GetStoreRequest request;
  request.set_store_id(999);
  EXPECT_EQ(Pd<pdpb::GetStoreResponse>("GetStore", request)->header().error().message(),
            "invalid store ID 999, not found");
  rangepb::PlainResponse response;
  const absl::Status keyspace =
      Send(Printed("scheduler"), "/keyspacepb.Keyspace/LoadKeyspace", request, response);
  EXPECT_TRUE(absl::IsUnimplemented(keyspace));
  EXPECT_TRUE(Contains(MessageOf(keyspace), "no keyspaces"));
  for (const char* port : {"scheduler", "raw_scheduler"}) {
    EXPECT_TRUE(Send(Printed(port), "/meta_storagepb.MetaStorage/Get", request, response).ok());
  }
}

TEST_F(RangeCalls, AMemberThatDoesNotLeadSaysSoInTheWordsOfPd) {
  const std::string address = FreeAddress();
  const auto member = StartScheduler(address, Concat(",2=", FreeAddress(), ",3=", FreeAddress()));
  schedulerpb::TsoRequest request;
  request.mutable_header()->set_cluster_id(7);
  request.set_count(1);
  schedulerpb::TsoResponse response;
  for (const char* path : {"/pdpb.PD/Tso", "/pdpb.PD/QueryRegion"}) {
    EXPECT_TRUE(Contains(MessageOf(Send(address, path, request, response)), "not leader"));
  }
}

TEST_F(RangeCalls, AWriterIsToldWhichRoleItLacks) {
  const std::string address = FreeAddress();
  const auto scheduler = StartScheduler(address, "");
  store_ = FreeAddress();
  const auto store = StartGuarded("stage4-server", store_, {"--cluster.scheduler", address});
  const rangepb::DeleteRangeRequest empty;
  rangepb::PlainResponse response;
  for (const char* path :
       {"/pdpb.PD/UpdateServiceGCSafePoint", "/pdpb.PD/SetGCBarrier", "/pdpb.PD/DeleteGCBarrier",
        "/pdpb.PD/AdvanceTxnSafePoint", "/pdpb.PD/AdvanceGCSafePoint", "/pdpb.PD/SplitRegions",
        "/pdpb.PD/SplitAndScatterRegions", "/pdpb.PD/ScatterRegion", "/etcdserverpb.KV/Put",
        "/rangepb.History/SetGCBarrier", "/rangepb.History/DeleteGCBarrier",
        "/rangepb.History/NoteDeletion", "/rangepb.History/NoteRestore"}) {
    EXPECT_TRUE(absl::IsPermissionDenied(Send(address, path, empty, response))) << path;
  }
  for (const char* name : {"SplitRegion", "KvDeleteRange", "UnsafeDestroyRange"}) {
    EXPECT_TRUE(Send(store_, Concat("/tikvpb.Tikv/", name).c_str(), empty, response).ok());
    EXPECT_TRUE(Contains(ProtoText(response), "needs the role admin")) << name;
  }
  EXPECT_TRUE(Contains(AnswerTo(tikvpb::Command::kKvDeleteRange, 0), "needs the role admin"));
}

TEST_F(RangeCalls, CompressedRequestsWorkWithinTheLimits) {
  Start({"--raw", "true"});
  const auto channel = grpc::CreateChannel(store_, grpc::InsecureChannelCredentials());
  const auto put = [&](size_t bytes) {
    kvrpcpb::RawPutRequest request;
    request.set_key("k");
    request.set_value(std::string(bytes, 'v'));
    kvrpcpb::RawPutResponse response;
    grpc::ClientContext context;
    context.set_compression_algorithm(GRPC_COMPRESS_GZIP);
    return grpc::internal::BlockingUnaryCall<Message, Message>(
        channel.get(), {"/tikvpb.Tikv/RawPut", grpc::internal::RpcMethod::NORMAL_RPC}, &context,
        request, &response);
  };
  EXPECT_TRUE(put(1 << 20).ok());
  EXPECT_EQ(put(17 << 20).error_code(), grpc::RESOURCE_EXHAUSTED);
  const auto stored = RawClient::Open(options_).value()->Get("k");
  EXPECT_TRUE(stored.value() == std::string(1 << 20, 'v'));
  EXPECT_EQ(AnswerTo(37, 65 << 20), "");
  EXPECT_EQ(batch_end_, grpc::RESOURCE_EXHAUSTED);
}

}  // namespace
}  // namespace tinykv
