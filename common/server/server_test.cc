// These tests run the server in this process and call it with real gRPC clients. No test depends on
// time: if a request must still be running, its handler is suspended until the test resumes it.
#include "common/server/server.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <gtest/gtest.h>

#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <functional>
#include <future>
#include <memory>
#include <semaphore>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "common/base/address.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/env/coroutine.h"
#include "common/server/rude_client_test_util.h"
#include "common/storage/region_error.h"
#include "common/transport/wire_bytes.h"
#include "proto/tinykvpb.grpc.pb.h"

namespace tinykv {
namespace {

constexpr Duration kForEver = std::chrono::hours(24);
constexpr char kPortIsTaken[] =
    ": Address already in use; stop the program that uses the port, or choose another port";

// PendingGet is a RawGet call that has not been answered yet.
struct PendingGet {
  grpc::ClientContext context;
  kvrpcpb::RawGetRequest request;
  kvrpcpb::RawGetResponse response;
  std::promise<grpc::Status> status;
};

// Stream sends one message of raw bytes on a stream. It calls services without generated code.
class Stream final : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  Stream(const std::shared_ptr<grpc::Channel>& channel, const std::string& method,
         const std::string& message)
      : stub_(channel) {
    const grpc::Slice slice(message);
    request_ = grpc::ByteBuffer(&slice, 1);
    stub_.PrepareBidiStreamingCall(&context_, method, grpc::StubOptions(), this);
    StartWriteLast(&request_, grpc::WriteOptions());
    StartRead(&response_);
    StartCall();
  }
  ~Stream() override { done_.get_future().wait(); }

  // Returns the bytes of the first answer, or an empty string if the stream ended without one.
  std::string FirstAnswer() {
    if (!first_.get_future().get()) return "";
    grpc::Slice slice;
    EXPECT_TRUE(response_.DumpToSingleSlice(&slice).ok());
    return {reinterpret_cast<const char*>(slice.begin()), slice.size()};
  }

  // Read until a read fails, because gRPC calls OnDone() only after that.
  void OnReadDone(bool ok) override {
    if (!std::exchange(has_first_, true)) first_.set_value(ok);
    if (ok) StartRead(&rest_);
  }
  void OnDone(const grpc::Status&) override { done_.set_value(); }

 private:
  grpc::GenericStub stub_;
  grpc::ClientContext context_;
  grpc::ByteBuffer request_;
  grpc::ByteBuffer response_;
  grpc::ByteBuffer rest_;
  bool has_first_ = false;
  std::promise<bool> first_;
  std::promise<void> done_;
};

class ServerTest : public testing::Test {
 protected:
  using Answer = absl::StatusOr<kvrpcpb::RawGetResponse>;

  void Start(ServerOptions options = {}) {
    options.listen = "127.0.0.1:0";
    server_ = std::make_unique<Server>(options, metrics_, SystemClock());
    server_->handlers() = handlers_;
    const absl::Status status = server_->Start();
    ASSERT_TRUE(status.ok()) << status;
    channel_ = grpc::CreateChannel(server_->address(), grpc::InsecureChannelCredentials());
    stub_ = tinykvpb::TinyKv::NewStub(channel_);
  }

  // Makes RawGet return the result of `answer`.
  void AnswerGetsWith(const std::function<Answer()>& answer) {
    handlers_.raw_get = [answer](const kvrpcpb::RawGetRequest&) -> asio::awaitable<Answer> {
      co_return answer();
    };
  }

  // Makes RawGet wait for ResumeGet().
  void SuspendGets() {
    handlers_.raw_get = [this](const kvrpcpb::RawGetRequest&) -> asio::awaitable<Answer> {
      co_return co_await AwaitCallback<Answer>([this](auto resume) {
        resume_get_ = std::move(resume);
        suspended_.release();
      });
    };
  }
  // Answers the suspended RawGet with `value`. REQUIRES: a RawGet is suspended.
  void ResumeGet(const std::string& value) {
    kvrpcpb::RawGetResponse response;
    response.set_value(value);
    std::exchange(resume_get_, nullptr)(response);
  }

  // Starts a RawGet and returns immediately. The answer arrives in the result.
  std::unique_ptr<PendingGet> StartGet(const std::string& key = "") {
    auto get = std::make_unique<PendingGet>();
    get->request.set_key(key);
    stub_->async()->RawGet(
        &get->context, &get->request, &get->response,
        [get = get.get()](const grpc::Status& status) { get->status.set_value(status); });
    return get;
  }
  // Starts a RawGet whose handler suspends. Returns when the handler is suspended.
  std::unique_ptr<PendingGet> StartSuspendedGet() {
    auto get = StartGet();
    suspended_.acquire();
    return get;
  }
  grpc::Status Get(kvrpcpb::RawGetResponse* response) {
    grpc::ClientContext context;
    return stub_->RawGet(&context, kvrpcpb::RawGetRequest(), response);
  }
  grpc::Status Put(const std::string& value = "") {
    grpc::ClientContext context;
    kvrpcpb::RawPutRequest request;
    request.set_value(value);
    kvrpcpb::RawPutResponse response;
    return stub_->RawPut(&context, request, &response);
  }

  Metrics metrics_;
  TinyKvHandlers handlers_;
  absl::AnyInvocable<void(Answer)> resume_get_;
  std::counting_semaphore<> suspended_{0};
  std::unique_ptr<Server> server_;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<tinykvpb::TinyKv::Stub> stub_;
};

TEST_F(ServerTest, RunsALongReadAgainOnAnotherThread) {
  std::vector<std::thread::id> threads;
  AnswerGetsWith([&]() -> Answer {
    threads.push_back(std::this_thread::get_id());
    // Like a faulty solution, this handler takes an error for the end of the data.
    int parts = 0;
    while (parts < 5 && ReadBudget::Current()->Spend(ReadBudget::kSteps, 0)) ++parts;
    kvrpcpb::RawGetResponse response;
    response.set_value(std::to_string(parts));
    return response;
  });
  Start();
  kvrpcpb::RawGetResponse response;
  ASSERT_TRUE(Get(&response).ok());
  EXPECT_EQ(response.value(), "5");
  ASSERT_EQ(threads.size(), 2u);
  EXPECT_NE(threads[0], threads[1]);
}

TEST_F(ServerTest, StopsALongReadWhoseCallerHasGone) {
  std::counting_semaphore<> attempts(0);
  AnswerGetsWith([&]() -> Answer {
    attempts.release();
    while (ReadBudget::Current()->Spend(1, 0)) std::this_thread::yield();
    return ReadBudget::Current()->status();
  });
  Start();
  const auto get = StartGet();
  for (int attempt = 0; attempt < 2; ++attempt) attempts.acquire();
  get->context.TryCancel();
  EXPECT_EQ(get->status.get_future().get().error_code(), grpc::StatusCode::CANCELLED);
  server_->Shutdown(kForEver);  // It waits for the handler.
}

TEST_F(ServerTest, RefusesAReadBeforeItOutgrowsTheMemoryForResponses) {
  AnswerGetsWith([]() -> Answer {
    EXPECT_EQ(ReadBudget::Keep(20 << 20), absl::OkStatus());
    TKV_RETURN_IF_ERROR(ReadBudget::Keep(40 << 20));
    return kvrpcpb::RawGetResponse();
  });
  Start({.buffer_bytes_max = 32 << 20});
  kvrpcpb::RawGetResponse response;
  ASSERT_TRUE(Get(&response).ok());
  EXPECT_EQ(response.refusal(), kvrpcpb::OutOfResources);
}

TEST_F(ServerTest, RunsTheHandlerOfARequest) {
  handlers_.raw_get = [](const kvrpcpb::RawGetRequest& request) -> asio::awaitable<Answer> {
    kvrpcpb::RawGetResponse response;
    response.set_value("value of " + request.key());
    co_return response;
  };
  Start();
  grpc::ClientContext context;
  kvrpcpb::RawGetRequest request;
  request.set_key("k");
  kvrpcpb::RawGetResponse response;
  EXPECT_TRUE(stub_->RawGet(&context, request, &response).ok());
  EXPECT_EQ(response.value(), "value of k");
  EXPECT_TRUE(
      Contains(metrics_.Text(), "tinykv_requests_total{method=\"RawGet\",outcome=\"ok\"} 1\n"));
  EXPECT_TRUE(Contains(metrics_.Text(), "tinykv_request_seconds_count{method=\"RawGet\"} 1\n"));
}

TEST_F(ServerTest, NamesTheStageOfAnRpcThatNobodyInstalled) {
  Start();
  const auto refusal = [](const grpc::Status& status) {
    EXPECT_EQ(status.error_code(), grpc::StatusCode::UNIMPLEMENTED);
    return status.error_message();
  };
  EXPECT_EQ(refusal(Put()), "RawPut is not served here: raw requests come with stage 1");
  grpc::ClientContext get_context, coprocessor_context, raft_context, snapshot_context;
  kvrpcpb::GetResponse get_response;
  EXPECT_EQ(refusal(stub_->KvGet(&get_context, kvrpcpb::GetRequest(), &get_response)),
            "KvGet is not served here: transactions come with stage 4");
  coprocessor::Response response;
  EXPECT_EQ(refusal(stub_->Coprocessor(&coprocessor_context, coprocessor::Request(), &response)),
            "Coprocessor is not served here: the coprocessor is the last part of stage 4");
  raft_serverpb::Done done;
  EXPECT_EQ(refusal(stub_->Raft(&raft_context, &done)->Finish()),
            "Raft is not served here: messages between stores come with stage 2");
  EXPECT_EQ(refusal(stub_->Snapshot(&snapshot_context, &done)->Finish()),
            "Snapshot is not served here: messages between stores come with stage 2");
  EXPECT_TRUE(Contains(metrics_.Text(),
                       "tinykv_requests_total{method=\"KvGet\",outcome=\"unimplemented\"} 1\n"));
}

TEST_F(ServerTest, PutsAnErrorIntoTheResponse) {
  AnswerGetsWith([] { return InvalidArgument("no such column family"); });
  Start();
  kvrpcpb::RawGetResponse response;
  EXPECT_TRUE(Get(&response).ok());
  EXPECT_EQ(response.error(), "no such column family");
  EXPECT_FALSE(response.has_region_error());
  EXPECT_TRUE(Contains(metrics_.Text(), "{method=\"RawGet\",outcome=\"error\"} 1\n"));
}

TEST_F(ServerTest, PutsARegionErrorIntoTheResponse) {
  AnswerGetsWith([] {
    errorpb::Error error;
    error.mutable_region_not_found()->set_region_id(7);
    return RegionErrorStatus(error);
  });
  Start();
  kvrpcpb::RawGetResponse response;
  EXPECT_TRUE(Get(&response).ok());
  EXPECT_EQ(response.region_error().region_not_found().region_id(), 7u);
  EXPECT_EQ(response.error(), "");
  EXPECT_TRUE(Contains(metrics_.Text(), "{method=\"RawGet\",outcome=\"region_error\"} 1\n"));
}

TEST_F(ServerTest, SurvivesAHandlerThatThrows) {
  AnswerGetsWith([]() -> Answer { throw std::runtime_error("a bug"); });
  Start();
  for (int i = 0; i < 2; ++i) {
    kvrpcpb::RawGetResponse response;
    const grpc::Status status = Get(&response);
    EXPECT_EQ(status.error_code(), grpc::StatusCode::INTERNAL);
    EXPECT_EQ(status.error_message(), "RawGet failed: a bug");
  }
  EXPECT_EQ(server_->requests_in_flight(), 0u);
}

TEST_F(ServerTest, AnswersForAHandlerThatIsDestroyedWhereItWaits) {
  SuspendGets();
  Start();
  const auto get = StartSuspendedGet();
  resume_get_ = nullptr;
  const grpc::Status status = get->status.get_future().get();
  EXPECT_EQ(status.error_code(), grpc::StatusCode::INTERNAL);
  EXPECT_EQ(status.error_message(), "the handler was dropped before its end");
  EXPECT_EQ(server_->requests_in_flight(), 0u);
}

TEST_F(ServerTest, IsBusyWhenTooManyRequestsRun) {
  SuspendGets();
  Start({.requests_in_flight_max = 1});
  const auto first = StartSuspendedGet();
  EXPECT_EQ(server_->requests_in_flight(), 1u);
  EXPECT_TRUE(Contains(metrics_.Text(), "tinykv_requests_in_flight 1\n"));

  kvrpcpb::RawGetResponse response;
  EXPECT_TRUE(Get(&response).ok());
  EXPECT_TRUE(response.region_error().has_server_is_busy());
  EXPECT_TRUE(Contains(metrics_.Text(), "{method=\"RawGet\",outcome=\"busy\"} 1\n"));

  ResumeGet("v");
  EXPECT_TRUE(first->status.get_future().get().ok());
  EXPECT_EQ(first->response.value(), "v");
  EXPECT_EQ(server_->requests_in_flight(), 0u);
  const auto second = StartSuspendedGet();  // The limit allows one request again.
  ResumeGet("w");
  EXPECT_TRUE(second->status.get_future().get().ok());
}

TEST_F(ServerTest, FinishesWhatRunsBeforeItStops) {
  SuspendGets();
  handlers_.raw_put = [](const kvrpcpb::RawPutRequest&)
      -> asio::awaitable<absl::StatusOr<kvrpcpb::RawPutResponse>> {
    co_return kvrpcpb::RawPutResponse();
  };
  Start();
  const auto get = StartSuspendedGet();
  std::thread stopper([&] { server_->Shutdown(kForEver); });
  grpc::Status refusal;
  do refusal = Put();
  while (refusal.ok());  // Wait until the shutdown has begun.
  EXPECT_EQ(refusal.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_EQ(refusal.error_message(), "the server is shutting down");

  ResumeGet("v");
  EXPECT_TRUE(get->status.get_future().get().ok());
  EXPECT_EQ(get->response.value(), "v");
  stopper.join();
}

TEST_F(ServerTest, CancelsCallsWhenPatienceIsOverAndWaitsForTheirHandlers) {
  SuspendGets();
  Start();
  const auto get = StartSuspendedGet();
  std::atomic<bool> stopped = false;
  std::thread stopper([&] {
    server_->Shutdown(Duration::zero());
    stopped = true;
  });
  EXPECT_FALSE(get->status.get_future().get().ok());
  EXPECT_FALSE(stopped);
  ResumeGet("too late");
  stopper.join();
}

TEST_F(ServerTest, StopsTwiceAndUnstarted) {
  Start();
  server_->Shutdown(kForEver);
  server_->Shutdown(kForEver);
  Server unstarted({}, metrics_, SystemClock());
  unstarted.Shutdown(kForEver);
}

TEST_F(ServerTest, IsAnErrorOnAPortThatIsTaken) {
  Start();
  Server second({.listen = server_->address()}, metrics_, SystemClock());
  const absl::Status status = second.Start();
  EXPECT_EQ(status.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(MessageOf(status), Concat("cannot listen on ", server_->address(), kPortIsTaken));
}

// "localhost" often has an IPv4 and an IPv6 address. Another process may use the port on only one.
TEST_F(ServerTest, IsAnErrorOnAPortThatIsTakenOnOneAddressOfTheHost) {
  using asio::ip::tcp;
  asio::io_context context;
  for (const auto& entry : tcp::resolver(context).resolve("localhost", "0")) {
    tcp::acceptor other(context);
    asio::error_code error;
    other.open(entry.endpoint().protocol(), error);
    if (!error) other.bind(entry.endpoint(), error);
    if (!error) other.listen(1, error);
    if (error) continue;  // This machine has no IPv6.
    const Address taken{.host = entry.endpoint().address().to_string(),
                        .port = other.local_endpoint().port()};
    Server server({.listen = Concat("localhost:", taken.port)}, metrics_, SystemClock());
    EXPECT_EQ(MessageOf(server.Start()),
              Concat("cannot listen on ", taken.ToString(), kPortIsTaken));
  }
}

TEST_F(ServerTest, IsAnErrorOnAMalformedAddress) {
  Server server({.listen = "nowhere"}, metrics_, SystemClock());
  EXPECT_EQ(server.Start().code(), absl::StatusCode::kInvalidArgument);
}

TEST_F(ServerTest, LimitsTheSizeOfRequestsButNotOfResponses) {
  const std::string large(100'000, 'x');
  AnswerGetsWith([&] {
    kvrpcpb::RawGetResponse response;
    response.set_value(large);
    return response;
  });
  Start({.message_bytes_max = large.size()});
  const grpc::Status request_refused = Put(large);
  EXPECT_EQ(request_refused.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_TRUE(Contains(request_refused.error_message(), "larger than max (100004 vs. 100000)"));
  kvrpcpb::RawGetResponse response;
  EXPECT_TRUE(Get(&response).ok());
  EXPECT_EQ(response.value(), large);
}

TEST_F(ServerTest, IsBusyWhileASlowClientHasNotReceivedItsLargeResponse) {
  const std::string large(1'000'000, 'x');
  AnswerGetsWith([&] {
    kvrpcpb::RawGetResponse response;
    response.set_value(large);
    return response;
  });
  Start({.buffer_bytes_max = 2 * large.size() - 1, .response_timeout = kForEver});

  // This client waits for the first bytes of the response, but does not read the others yet.
  // Without probes of the bandwidth, gRPC accepts only 64 KiB in advance.
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  const auto stub = tinykvpb::TinyKv::NewStub(
      grpc::CreateCustomChannel(server_->address(), grpc::InsecureChannelCredentials(), arguments));
  grpc::CompletionQueue queue;
  grpc::ClientContext context;
  const auto slow = stub->AsyncRawGet(&context, kvrpcpb::RawGetRequest(), &queue);
  slow->ReadInitialMetadata(nullptr);
  void* tag = nullptr;
  bool ok = false;
  ASSERT_TRUE(queue.Next(&tag, &ok) && ok);
  kvrpcpb::RawGetResponse other;
  EXPECT_TRUE(Get(&other).ok());
  EXPECT_TRUE(other.region_error().has_server_is_busy());

  kvrpcpb::RawGetResponse response;
  grpc::Status status;
  slow->Finish(&response, &status, nullptr);
  ASSERT_TRUE(queue.Next(&tag, &ok) && ok);
  EXPECT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(response.value(), large);
  // The server learns a moment later that the client has the response.
  while (Get(&other).ok() && other.has_region_error()) {
  }
  EXPECT_EQ(other.value(), large);
}

// A client on a failed machine does not answer pings. The client in this test behaves like that.
TEST_F(ServerTest, ClosesTheConnectionOfAClientThatDoesNotAnswerPings) {
  using std::chrono::milliseconds;
  Start({.keepalive_interval = milliseconds(1), .keepalive_timeout = milliseconds(1)});
  const Address address = *ParseAddress(server_->address());
  asio::io_context context;
  asio::ip::tcp::socket client(context);
  client.connect({asio::ip::make_address(address.host), address.port});
  constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  constexpr std::string_view kEmptySettings("\0\0\0\4\0\0\0\0\0", 9);
  asio::error_code error;
  asio::write(client, asio::buffer(Concat(kPreface, kEmptySettings)), error);
  std::string received;
  asio::read(client, asio::dynamic_buffer(received), error);  // until the server disconnects
  EXPECT_TRUE(error == asio::error::eof || error == asio::error::connection_reset) << error;
}

TEST_F(ServerTest, ClosesAConnectionThatNeverBeginsToSpeak) {
  Start({.handshake_timeout = std::chrono::milliseconds(1)});
  RudeClient(server_->address()).WaitForClose();
}

TEST_F(ServerTest, IsBusyWhileLargeRequestsUseUpTheMemory) {
  SuspendGets();
  handlers_.raw_put = [](const kvrpcpb::RawPutRequest&)
      -> asio::awaitable<absl::StatusOr<kvrpcpb::RawPutResponse>> {
    co_return kvrpcpb::RawPutResponse();
  };
  Start({.buffer_bytes_max = 150'000});
  const std::string large(100'000, 'x');
  const auto get = StartGet(large);
  suspended_.acquire();
  constexpr char kBusy[] = "{method=\"RawPut\",outcome=\"busy\"} 1\n";
  EXPECT_TRUE(Put(large).ok());
  EXPECT_TRUE(Put("small").ok());
  EXPECT_TRUE(Contains(metrics_.Text(), kBusy));
  ResumeGet("v");
  EXPECT_TRUE(get->status.get_future().get().ok());
  EXPECT_TRUE(Put(large).ok());
  EXPECT_TRUE(Contains(metrics_.Text(), kBusy));
}

TEST_F(ServerTest, SaysThatARequestIsMalformed) {
  AnswerGetsWith([] { return kvrpcpb::RawGetResponse(); });
  Start();
  grpc::GenericStub stub(channel_);
  grpc::ClientContext context;
  const grpc::ByteBuffer request = ToByteBuffer("\xff");
  grpc::ByteBuffer response;
  std::promise<grpc::Status> done;
  stub.UnaryCall(&context, "/tinykvpb.TinyKv/RawGet", grpc::StubOptions(), &request, &response,
                 [&](const grpc::Status& status) { done.set_value(status); });
  EXPECT_EQ(FromGrpc(done.get_future().get()),
            InvalidArgument("the request is not a valid kvrpcpb.RawGetRequest"));
}

TEST_F(ServerTest, HidesTheDataDirectoryFromClients) {
  absl::Status error = DataLoss("/srv/store/kv/7.table: damaged; remove /srv/store");
  AnswerGetsWith([&] { return error; });
  Start({.data_directory = "/srv/store"});
  kvrpcpb::RawGetResponse response;
  EXPECT_TRUE(Get(&response).ok());
  EXPECT_EQ(response.error(), "DATA/kv/7.table: damaged; remove DATA");
  error = ServerIsBusy("/srv/store is full");
  EXPECT_TRUE(Get(&response).ok());
  EXPECT_EQ(response.region_error().server_is_busy().reason(), "DATA is full");
  EXPECT_FALSE(Contains(response.DebugString(), "/srv"));
}

// The messages of health checks and reflection are written by hand here, because Debian has no
// generated code for them.
TEST_F(ServerTest, IsHealthyUntilItIsToldOtherwiseOrStops) {
  Start();
  constexpr char kCheck[] = "/grpc.health.v1.Health/Check";
  constexpr char kServing[] = "\x08\x01";  // status: SERVING
  EXPECT_EQ(Stream(channel_, kCheck, "").FirstAnswer(), kServing);
  EXPECT_EQ(Stream(channel_, kCheck, "\x0a\x0ftinykvpb.TinyKv").FirstAnswer(), kServing);
  EXPECT_EQ(Stream(channel_, kCheck, "\x0a\x04none").FirstAnswer(), "");

  constexpr char kNotServing[] = "\x08\x02";
  server_->SetServing(false);
  EXPECT_EQ(Stream(channel_, kCheck, "").FirstAnswer(), kNotServing);
  EXPECT_EQ(Stream(channel_, kCheck, "\x0a\x0ftinykvpb.TinyKv").FirstAnswer(), kNotServing);
  server_->SetServing(true);

  // A watcher must not delay the shutdown.
  Stream watch(channel_, "/grpc.health.v1.Health/Watch", "");
  EXPECT_EQ(watch.FirstAnswer(), kServing);
  server_->Shutdown(kForEver);
}

TEST_F(ServerTest, DescribesItsServicesByReflection) {
  Start();
  constexpr char kReflection[] = "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";
  const std::string services =  // a request to list all services
      Stream(channel_, kReflection, std::string("\x3a\x00", 2)).FirstAnswer();
  EXPECT_TRUE(Contains(services, "tinykvpb.TinyKv"));
  EXPECT_TRUE(Contains(services, "grpc.health.v1.Health"));
  const std::string file =  // a request for the file that defines a symbol
      Stream(channel_, kReflection, "\x22\x0ftinykvpb.TinyKv").FirstAnswer();
  EXPECT_TRUE(Contains(file, "tinykvpb.proto"));
  EXPECT_TRUE(Contains(file, "RawGet"));
}

}  // namespace
}  // namespace tinykv
