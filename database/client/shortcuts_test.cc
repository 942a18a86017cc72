// These tests run a Connection against a real Server, whose handlers they control.
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <deque>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "common/base/check.h"
#include "common/client/connection.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "common/server/call_batch.h"
#include "common/server/server.h"
#include "database/client/call_stream.h"

namespace tinykv {
namespace {

using CallBatch = kvextpb::CallBatch;
using std::chrono::hours;

// MovedClock stands still until a test moves it.
struct MovedClock final : Clock {
  Duration Now() const override { return now; }
  int64_t UnixMillis() const override { return 0; }
  std::atomic<Duration> now = Duration(0);
};

struct StreamedGet {
  explicit StreamedGet(const std::string& key) { request.set_key(key); }
  grpc::StatusCode Wait() { return status.get_future().get().error_code(); }

  kvrpcpb::RawGetRequest request;
  kvrpcpb::RawGetResponse response;
  std::promise<grpc::Status> status;
};

class ShortcutsTest : public testing::Test {
 protected:
  // A get returns its key. That of the key "hold" waits until the test ends.
  void SetUp() override {
    server_.handlers().raw_get = [this](const kvrpcpb::RawGetRequest& request) {
      return Get(request);
    };
    ASSERT_TRUE(server_.Start().ok());
    stub_ = tinykvpb::TinyKv::NewStub(
        grpc::CreateChannel(server_.address(), grpc::InsecureChannelCredentials()));
  }

  asio::awaitable<absl::StatusOr<kvrpcpb::RawGetResponse>> Get(
      const kvrpcpb::RawGetRequest& request) {
    if (request.key() == "hold") {
      co_await AwaitCallback<bool>([this](auto done) { held_.set_value(std::move(done)); });
    }
    kvrpcpb::RawGetResponse response;
    response.set_value(request.key() == "huge" ? std::string(5 << 20, 'v') : request.key());
    co_return response;
  }

  static bool Offer(CallStream& stream, StreamedGet& get, Duration timeout = hours(1),
                    CallBatch::Method method = CallBatch::RawGet) {
    Shortcuts::Call call = {get.request, get.response, timeout,
                            [&get](const grpc::Status& status) { get.status.set_value(status); }};
    const CallStream::Added added = stream.Add(method, call);
    if (added == CallStream::Added::kMustWrite) stream.Write();
    return added != CallStream::Added::kNo;
  }

  void Open() {
    stream_.emplace(*stub_, clock_);
    while (!Offer(*stream_, first_)) std::this_thread::yield();
    ASSERT_EQ(first_.Wait(), grpc::OK);
  }

  StreamedGet& Send(const std::string& key, Duration timeout = hours(1),
                    CallBatch::Method method = CallBatch::RawGet) {
    StreamedGet& get = gets_.emplace_back(key);
    TKV_CHECK(Offer(*stream_, get, timeout, method));
    return get;
  }

  grpc::StatusCode EndAfter(const CallBatch& batch) {
    grpc::ClientContext context;
    const auto stream = stub_->BatchCalls(&context);
    stream->WriteLast(batch, {});
    for (CallBatch answer; stream->Read(&answer);) continue;
    return stream->Finish().error_code();
  }

  Metrics metrics_;
  MovedClock clock_;
  std::promise<absl::AnyInvocable<void(bool)>> held_;
  Server server_{{.listen = "127.0.0.1:0"}, metrics_, SystemClock()};
  std::unique_ptr<tinykvpb::TinyKv::Stub> stub_;
  StreamedGet first_{"first"};
  std::deque<StreamedGet> gets_;
  std::optional<CallStream> stream_;
};

TEST_F(ShortcutsTest, EachCallGetsItsOwnResponseWhileAnotherWaits) {
  Open();
  StreamedGet& held = Send("hold");
  for (int i = 1; i <= 1000; ++i) Send(std::to_string(i));
  for (int i = 1; i <= 1000; ++i) {
    EXPECT_EQ(gets_[i].Wait(), grpc::OK);
    EXPECT_EQ(gets_[i].response.value(), std::to_string(i));
  }
  held_.get_future().get()(true);
  EXPECT_EQ(held.Wait(), grpc::OK);
}

TEST_F(ShortcutsTest, ABurstEndsBeforeItsThreadWaits) {
  Open();
  const Burst burst;
  StreamedGet& deferred = Send("k");
  EXPECT_TRUE(WaitFor(InlineExecutor(), Get(deferred.request)).ok());
  ASSERT_FALSE(Burst::Defer([] {}));
  EXPECT_EQ(deferred.Wait(), grpc::OK);
}

TEST_F(ShortcutsTest, AnErrorEndsOnlyItsCall) {
  Open();
  EXPECT_EQ(Send("k", hours(1), CallBatch::KvGet).Wait(), grpc::UNIMPLEMENTED);
  EXPECT_EQ(Send("k", hours(1), static_cast<CallBatch::Method>(99)).Wait(), grpc::UNIMPLEMENTED);
  EXPECT_EQ(Send("").Wait(), grpc::OK);  // Both messages are empty.
}

TEST_F(ShortcutsTest, OnlyAReadOfFewKeysIsBatched) {
  Open();
  EXPECT_EQ(Send("k", hours(1), CallBatch::KvBatchGet).Wait(), grpc::UNIMPLEMENTED);
  StreamedGet& many = gets_.emplace_back(std::string(2000, 'k'));
  EXPECT_FALSE(Offer(*stream_, many, hours(1), CallBatch::KvBatchGet));
}

TEST_F(ShortcutsTest, AStreamWithoutCallsNoticesItsEndAtATick) {
  Open();
  server_.Shutdown(Duration::zero());
  while (stream_->Tick()) std::this_thread::yield();
  EXPECT_FALSE(Offer(*stream_, gets_.emplace_back("k")));
}

TEST_F(ShortcutsTest, ATimeoutEndsTheCallAndThenTheStream) {
  Open();
  StreamedGet& late = Send("hold", std::chrono::seconds(1));
  auto release = held_.get_future().get();
  clock_.now = std::chrono::seconds(1);
  stream_->Tick();
  EXPECT_EQ(late.Wait(), grpc::DEADLINE_EXCEEDED);
  EXPECT_FALSE(Offer(*stream_, gets_.emplace_back("k")));
  release(true);
  while (stream_->Tick()) std::this_thread::yield();
  EXPECT_EQ(late.response.value(), "");
}

TEST_F(ShortcutsTest, TheCallsOfABrokenStreamMayHaveArrived) {
  Open();
  StreamedGet& held = Send("hold");
  auto release = held_.get_future().get();
  EXPECT_EQ(Send("huge").Wait(), grpc::UNAVAILABLE);  // The channel takes only 4 MiB.
  EXPECT_TRUE(MayHaveArrived(StatusOfAttempt({}, held.status.get_future().get(), nullptr)));
  release(true);
}

TEST_F(ShortcutsTest, AnUnusedStreamEnds) {
  Open();
  EXPECT_TRUE(stream_->Tick());
  clock_.now = hours(1);
  while (stream_->Tick()) std::this_thread::yield();
  EXPECT_FALSE(Offer(*stream_, gets_.emplace_back("k")));
}

TEST_F(ShortcutsTest, TheServerRefusesWrongBatches) {
  CallBatch batch;
  for (int i = 0; i < kCallBatchCallsMax; ++i) AddPart({}, batch);
  EXPECT_EQ(EndAfter(batch), grpc::OK);
  CallBatch too_many = batch;
  AddPart({}, too_many);
  EXPECT_EQ(EndAfter(too_many), grpc::INVALID_ARGUMENT);
  batch.set_sizes(0, kCallBatchRequestBytesMax);
  EXPECT_EQ(EndAfter(batch), grpc::INVALID_ARGUMENT);
  batch.set_bodies(std::string(kCallBatchRequestBytesMax, 'x'));
  EXPECT_EQ(EndAfter(batch), grpc::INVALID_ARGUMENT);
}

TEST_F(ShortcutsTest, AConnectionMayEndRightAfterItsLastCall) {
  for (int calls = 10; calls < 60; ++calls) {
    const auto connection = Connection::Open({.address = server_.address(), .deadline = hours(1)});
    kvrpcpb::RawGetRequest request;
    for (int i = 0; i < calls; ++i) {
      request.set_key(std::to_string(i));
      const auto response = (*connection)->Call(&Connection::Rpcs::RawGet, request);
      ASSERT_TRUE(response.ok()) << response.status();
      EXPECT_EQ(response->value(), request.key());
    }
  }
}

}  // namespace
}  // namespace tinykv
