// In these tests, clients try to use up the memory or the connections of a real store.
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <deque>
#include <fstream>
#include <string>

#include "common/base/text_test_util.h"
#include "common/server/rude_client_test_util.h"
#include "proto/tinykvpb.grpc.pb.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

constexpr uint64_t kMiB = 1 << 20;

class RudeClients : public Stage2Server {
 protected:
  void StartAlone(Flags flags) {
    flags.merge(Flags{{"--cluster.new", "true"}, {"--cluster.stores", "1=" + address_}});
    Start(1, flags);
    ASSERT_TRUE(PutsAtLeader("k", "v"));
  }

  // Checks the most memory that the store has had so far.
  void ExpectPeakMemoryBelow([[maybe_unused]] uint64_t bytes) const {
#ifndef __SANITIZE_ADDRESS__  // AddressSanitizer does not reuse memory for a long time.
    std::ifstream status(Concat("/proc/", pid_t{StatusOf(1)["pid"]}, "/status"));
    std::string word;
    while (status >> word && word != "VmHWM:") {
    }
    uint64_t kib = 0;
    ASSERT_TRUE(status >> kib);
    EXPECT_LT(kib << 10, bytes);
#endif
  }

  const std::string address_ = places_[1].address;
  std::deque<RudeClient> clients_;
};

TEST_F(RudeClients, CannotFillTheMemoryWithIncompleteRequests) {
  StartAlone({{"--limits.buffer-bytes", "32MiB"}});
  for (int i = 0; i < 60; ++i) {
    RudeClient& client = clients_.emplace_back(address_);
    if (!client.Greet()) continue;  // At the limit, the server also closes idle connections.
    client.StartCall("RawPut", 15 * kMiB);
    client.SendPart(14 * kMiB);
  }
  ExpectPeakMemoryBelow(500 * kMiB);
  EXPECT_TRUE(PutsAtLeader("large", std::string(4 * kMiB, 'x')));
}

TEST_F(RudeClients, CannotFillTheMemoryWithCallsThatHaveOnlyHeaders) {
  StartAlone({{"--limits.connections", "100"}, {"--limits.requests-in-flight", "2000"}});
  const auto start_calls = [](RudeClient& client, int count) {
    for (int i = 0; i < count; ++i) client.StartCall("RawPut", 100);
  };
  RudeClient other_host(address_, "127.0.0.2");
  ASSERT_TRUE(other_host.Greet());
  start_calls(other_host, 1000);
  for (int round = 0; round < 8; ++round) {
    // The host may connect again as soon as enough of its calls have ended.
    ASSERT_TRUE(Eventually([&] { return RudeClient(address_, "127.0.0.3").Greet(); }));
    clients_.clear();
    for (int i = 0; i < 5; ++i) clients_.emplace_back(address_, "127.0.0.3").Greet();
    for (int i = 1; i < 5; ++i) start_calls(clients_[i], 900);
    // The limit is 4,148 calls. The host also loses the connection that has none.
    ASSERT_TRUE(Eventually([&] { return !clients_.front().IsOpen(); }));
  }
  ExpectPeakMemoryBelow(300 * kMiB);
  EXPECT_EQ(GetAtLeader("k"), "v");
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(other_host.IsOpen());
}

// gRPC checks the size of a request only when all of it has arrived.
TEST_F(RudeClients, CannotFillTheMemoryWithOneHugeRequest) {
  StartAlone({{"--limits.buffer-bytes", "32MiB"}});
  RudeClient client(address_);
  ASSERT_TRUE(client.Greet());
  client.StartCall("RawPut", 1000 * kMiB);
  client.SendPart(900 * kMiB);
  ExpectPeakMemoryBelow(200 * kMiB);
  EXPECT_EQ(GetAtLeader("k"), "v");
}

TEST_F(RudeClients, CannotFillTheMemoryWithACompressedRequest) {
  StartAlone({});
  const auto stub =
      tinykvpb::TinyKv::NewStub(grpc::CreateChannel(address_, grpc::InsecureChannelCredentials()));
  kvrpcpb::RawPutRequest request;
  kvrpcpb::RawPutResponse response;
  // gRPC sends nothing while it compresses. On a busy machine, a new connection would miss the
  // server's time limit for the handshake. So a small request opens it.
  grpc::ClientContext opening;
  ASSERT_NE(stub->RawPut(&opening, request, &response).error_code(), grpc::UNAVAILABLE);
  request.set_value(std::string(250 * kMiB, 'x'));
  grpc::ClientContext context;
  context.set_compression_algorithm(GRPC_COMPRESS_GZIP);
  // A hand-out refuses all compressed requests.
  const grpc::StatusCode code = stub->RawPut(&context, request, &response).error_code();
  EXPECT_TRUE(code == grpc::RESOURCE_EXHAUSTED || code == grpc::UNIMPLEMENTED) << code;
  ExpectPeakMemoryBelow(200 * kMiB);
}

TEST_F(RudeClients, DoNotBlockOthersOrAShutdownIfTheyReadNoResponses) {
  StartAlone({{"--limits.buffer-bytes", "32MiB"}});
  const std::string large(7 * kMiB, 'x');
  ASSERT_TRUE(PutsAtLeader("large", large));
  kvrpcpb::RawGetRequest request;
  request.set_key("large");
  const auto leave_responses_unread = [&] {
    RudeClient& client = clients_.emplace_back(address_);
    ASSERT_TRUE(client.Greet());
    const auto other = *RawClient::Open({.address = address_, .attempts_max = 1});
    ASSERT_TRUE(Eventually([&] {
      for (int i = 0; i < 10; ++i) client.Call("RawGet", request.SerializeAsString());
      return Contains(MessageOf(other->Get("large").status()), "use up the memory");
    }));
  };
  leave_responses_unread();
  EXPECT_EQ(GetAtLeader("k"), "v");
  EXPECT_TRUE(GetAtLeader("large") == large);
  ExpectPeakMemoryBelow(400 * kMiB);
  leave_responses_unread();
  EXPECT_EQ(End(1, SIGTERM), 0);
}

TEST_F(RudeClients, GetOnlyHalfOfTheConnections) {
  StartAlone({{"--limits.connections", "8"}});
  const auto connects = [&](const char* host) {
    return clients_.emplace_back(address_, host).Greet();
  };
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(Eventually([&] { return connects("127.0.0.2"); }));
  EXPECT_FALSE(connects("127.0.0.2"));
  EXPECT_EQ(GetAtLeader("k"), "v");
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(Eventually([&] { return connects("127.0.0.3"); }));
  EXPECT_FALSE(connects("127.0.0.4"));
  clients_.clear();
  EXPECT_EQ(GetAtLeader("k"), "v");
}

TEST_F(RudeClients, LoseIdleConnections) {
  StartAlone({{"--limits.idle-time", "1s"}});
  const auto polite = ClientOf(1, kTimeout);
  ASSERT_TRUE(polite->Get("k").ok());
  const auto wait_for_idle_time = [this] {
    RudeClient client(address_);
    ASSERT_TRUE(client.Greet());
    client.WaitForClose();
  };
  wait_for_idle_time();
  EXPECT_TRUE(polite->Get("k").ok());
  wait_for_idle_time();
  EXPECT_TRUE(polite->Put("k", "v").ok());
}

TEST_F(RudeClients, KeepConnectionsWithOpenOrRecentCalls) {
  StartAlone({{"--limits.idle-time", "4s"}});
  RudeClient waiting(address_);
  ASSERT_TRUE(waiting.Greet());
  waiting.StartCall("RawGet", 100);
  RudeClient busy(address_);
  ASSERT_TRUE(busy.Greet());
  RudeClient idle(address_);
  ASSERT_TRUE(idle.Greet());
  ASSERT_TRUE(Eventually([&] {
    busy.Call("Unknown", "");  // This ends at once, so it is rarely open when the server looks.
    return PutsAtLeader("k", "v") && busy.IsOpen() && !idle.IsOpen();
  }));
  EXPECT_TRUE(waiting.IsOpen());
  EXPECT_TRUE(busy.IsOpen());
}

}  // namespace
}  // namespace tinykv
