// These tests send messages with GrpcTransport between real servers in one process. No test depends
// on time.
#include "common/transport/grpc_transport.h"

#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/transport/grpc_transport_test_util.h"
#include "common/transport/store_identity.h"
#include "graders/sim/sim_clock.h"
#include "proto/tinykvpb.grpc.pb.h"

namespace tinykv {
namespace {

using Messages = TestStore::Messages;

constexpr char kWaiting[] = "tinykv_transport_stream_state{state=\"waiting\",store=\"2\"} 1";

std::string Dropped(const std::string& reason, int count) {
  return Concat("tinykv_transport_messages_dropped_total{reason=\"", reason, "\"} ", count);
}

// A stream from store 1 to store 2 in cluster 7 has this metadata.
const std::map<std::string, std::string> kIdentity = {
    {kClusterIdKey, "7"}, {kStoreIdKey, "1"}, {kToStoreIdKey, "2"}, {kTakesPartsKey, "1"}};

// Returns how a store answers a stream with this metadata.
grpc::Status OpenRaft(const std::string& address,
                      const std::map<std::string, std::string>& metadata) {
  const auto stub =
      tinykvpb::TinyKv::NewStub(grpc::CreateChannel(address, grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  for (const auto& [key, value] : metadata) context.AddMetadata(key, value);
  raft_serverpb::Done done;
  const auto writer = stub->Raft(&context, &done);
  raft_serverpb::RaftMessage message;
  message.set_region_id(17);
  writer->Write(message);
  writer->WritesDone();
  return writer->Finish();
}

TEST(GrpcTransport, DeliversInOrder) {
  TestStore a(1), b(2);
  for (TestStore* store : {&a, &b}) {
    store->Receive();
    store->StartServer();
  }
  a.transport().SetAddress(2, b.address());
  b.transport().SetAddress(1, a.address());
  constexpr size_t kCount = 2000;
  Messages to_a, to_b;
  for (size_t i = 0; i < kCount; ++i) {
    to_b.emplace_back(1, Concat("message ", i));
    to_a.emplace_back(2, Concat("other ", i));
    EXPECT_TRUE(a.Send(2, to_b.back().second).ok());
    EXPECT_TRUE(b.Send(1, to_a.back().second).ok());
  }
  EXPECT_EQ(b.WaitForMessages(kCount), to_b);
  EXPECT_EQ(a.WaitForMessages(kCount), to_a);
  a.WaitUntilItShows(Concat("tinykv_transport_messages_sent_total ", kCount));
  EXPECT_TRUE(a.Shows(Concat("tinykv_transport_messages_received_total ", kCount)));
  EXPECT_TRUE(a.Shows("tinykv_transport_queue_messages{store=\"2\"} 0"));
  EXPECT_TRUE(a.Shows("tinykv_transport_queue_bytes{store=\"2\"} 0"));
  a.WaitUntilItShows("tinykv_transport_stream_state{state=\"open\",store=\"2\"} 1");
  EXPECT_TRUE(a.Shows("tinykv_transport_reconnects_total 0"));
}

TEST(GrpcTransport, DeliversAnyBytes) {
  TestStore a(1), b(2);
  b.Receive();
  b.StartServer();
  a.transport().SetAddress(2, b.address());
  const std::string large(3 << 20, 'x');
  for (const std::string& message : {std::string(), std::string("\x00\xff\x00", 3), large}) {
    EXPECT_TRUE(a.Send(2, message).ok());
  }
  const Messages received = b.WaitForMessages(3);
  EXPECT_EQ(received[0].second, "");
  EXPECT_EQ(received[1].second, std::string("\x00\xff\x00", 3));
  EXPECT_EQ(received[2].second, large);
}

TEST(GrpcTransport, SendsTogetherWhatWaits) {
  TestStore a(1), b(2);
  b.Receive();
  b.StartServer();
  a.transport().SetAddress(2, b.address());
  Messages sent;
  for (int i = 0; i < 1000; ++i) {
    sent.emplace_back(1, Concat("message ", i));
    EXPECT_TRUE(a.transport().Send(2, sent.back().second).ok());
  }
  EXPECT_EQ(b.message_count(), 0u);
  a.transport().Flush();
  EXPECT_EQ(b.WaitForMessages(1000), sent);
  a.WaitUntilItShows("tinykv_transport_writes_total 1");
}

TEST(GrpcTransport, DeliversABatchInOneCall) {
  using Batch = std::vector<std::string>;
  Watched<std::vector<Batch>> calls;
  TestStore a(1), b(2);
  b.transport().SetReceiver([&](StoreId, const Batch& batch) {
    calls.Change([&](std::vector<Batch>& all) { all.push_back(batch); });
  });
  b.StartServer();
  a.transport().SetAddress(2, b.address());
  const Batch sent = {"x", "y", "z"};
  for (const std::string& message : sent) EXPECT_TRUE(a.transport().Send(2, message).ok());
  a.transport().Flush();
  EXPECT_EQ(calls.WaitUntil([](const auto& all) { return !all.empty(); }).front(), sent);
  EXPECT_TRUE(b.Shows("tinykv_transport_messages_received_total 3"));
}

TEST(GrpcTransport, SendsSingleMessagesToAStoreThatKnowsNoBatches) {
  TestStore a(1), b(2);
  b.Receive();
  b.RefuseBatches();
  b.StartServer();
  a.transport().SetAddress(2, b.address());
  // The first messages are lost with the refused stream.
  while (b.message_count() == 0) {
    a.Send(2, "single").IgnoreError();
    std::this_thread::yield();
  }
  EXPECT_EQ(b.WaitForMessages(1)[0], std::pair(StoreId{1}, std::string("single")));
}

TEST(GrpcTransport, ConnectsAgainAfterARestart) {
  TestStore a(1, {.backoff_max = std::chrono::milliseconds(100)}), b(2);
  b.Receive();
  b.StartServer();
  const std::string address = b.address();
  a.transport().SetAddress(2, address);
  for (int restart = 0; restart < 3; ++restart) {
    const size_t before = b.message_count();
    // Messages are lost if they are in transit when the server stops. So send until one arrives.
    while (b.message_count() == before) {
      a.Send(2, "again").IgnoreError();
      std::this_thread::yield();
    }
    b.StopServer();
    b.StartServer(address);
  }
  EXPECT_FALSE(a.Shows("tinykv_transport_reconnects_total 0"));
}

TEST(GrpcTransport, DropsWhatDoesNotFitIntoTheQueue) {
  const DeadPort mute(/*listens=*/true);
  TestStore a(1, {.addresses = {{2, mute.address()}, {3, mute.address()}},
                  .message_bytes_max = 100,
                  .queue_messages_max = 3,
                  .queue_bytes_max = 150,
                  .connect_timeout = kAnHour});
  // The queue does not include the first message, because gRPC already has it.
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(a.Send(2, "m").ok());
  const absl::Status full = a.Send(2, "m");
  EXPECT_EQ(full, ResourceExhausted("the queue to store 2 is full"));
  EXPECT_TRUE(a.Shows(Dropped("full", 1)));

  const std::string half(75, 'x');
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(a.Send(3, half).ok());
  EXPECT_EQ(a.Send(3, "m").code(), absl::StatusCode::kResourceExhausted);
  EXPECT_TRUE(a.Shows(Dropped("full", 2)));
  EXPECT_TRUE(a.Shows("tinykv_transport_queue_messages{store=\"2\"} 3"));
  EXPECT_TRUE(a.Shows("tinykv_transport_queue_bytes{store=\"3\"} 150"));

  EXPECT_EQ(a.Send(3, std::string(101, 'x')).code(), absl::StatusCode::kResourceExhausted);
  EXPECT_TRUE(a.Shows(Dropped("too_large", 1)));
}

TEST(GrpcTransport, DeliversAMessageThatExceedsTheLimitsOfBothStores) {
  const GrpcTransportOptions small = {.message_bytes_max = 4 << 20, .queue_bytes_max = 4 << 20};
  TestStore a(1, small), b(2, small);
  for (TestStore* store : {&a, &b}) {
    store->Receive();
    store->StartServer();
  }
  a.transport().SetAddress(2, b.address());
  b.transport().SetAddress(1, a.address());
  const std::string large = std::string(2 * kMessagePartBytes, 'x') + "end";
  Messages sent;
  for (const std::string& message : {large, std::string("small"), large + '2'}) {
    ASSERT_TRUE(a.Send(2, message).ok());
    sent.emplace_back(1, message);
    EXPECT_TRUE(b.WaitForMessages(sent.size()) == sent);
  }
}

TEST(GrpcTransport, DropsWhatHasWaitedTooLong) {
  const DeadPort dead(/*listens=*/false);
  sim::SimClock clock;
  TestStore a(1,
              {.addresses = {{2, dead.address()}},
               .queue_messages_max = 2,
               .message_age_max = std::chrono::seconds(5),
               .backoff_min = kAnHour,
               .backoff_max = kAnHour},
              clock);
  EXPECT_TRUE(a.Send(2, "lost with the first attempt").ok());
  a.WaitUntilItShows(kWaiting);
  EXPECT_TRUE(a.Shows(Dropped("broken", 1)));
  EXPECT_TRUE(a.Send(2, "old").ok());
  EXPECT_TRUE(a.Send(2, "old").ok());
  EXPECT_FALSE(a.Send(2, "does not fit").ok());
  clock.Advance(std::chrono::seconds(6));
  EXPECT_TRUE(a.Send(2, "young").ok());
  EXPECT_TRUE(a.Shows(Dropped("too_old", 2)));

  // After a change of the address, the sender connects without a pause.
  TestStore b(2);
  b.Receive();
  b.StartServer();
  a.transport().SetAddress(2, b.address());
  EXPECT_EQ(b.WaitForMessages(1), (Messages{{1, "young"}}));
}

TEST(GrpcTransport, FollowsAStoreToItsNewAddress) {
  TestStore a(1), b(2), c(2);
  for (TestStore* store : {&b, &c}) {
    store->Receive();
    store->StartServer();
  }
  a.transport().SetAddress(2, b.address());
  EXPECT_TRUE(a.Send(2, "here").ok());
  b.WaitForMessages(1);
  a.transport().SetAddress(2, c.address());
  while (c.message_count() == 0) {
    a.Send(2, "there").IgnoreError();
    std::this_thread::yield();
  }
}

TEST(GrpcTransport, NoticesThatAPeerAnswersNoPings) {
  DeadPort mute(/*listens=*/true);
  TestStore a(1, {.addresses = {{2, mute.address()}},
                  .backoff_min = kAnHour,
                  .backoff_max = kAnHour,
                  .connect_timeout = kAnHour,
                  .keepalive_interval = std::chrono::milliseconds(20),
                  .keepalive_timeout = std::chrono::milliseconds(20)});
  EXPECT_TRUE(a.Send(2, "m").ok());
  mute.GreetNext();
  a.WaitUntilItShows(kWaiting);
}

TEST(GrpcTransport, KnowsNoUnknownStore) {
  TestStore a(1);
  EXPECT_EQ(a.Send(2, "m"), NotFound("no address is known for store 2"));
  EXPECT_TRUE(a.Shows(Dropped("unknown_store", 1)));
}

TEST(GrpcTransport, RefusesAStreamOfAnotherClusterOrForAnotherStore) {
  TestStore b(2);
  b.Receive();
  b.StartServer();
  TestStore stranger(1, {.cluster_id = 9}), mistaken(1);
  stranger.transport().SetAddress(2, b.address());
  mistaken.transport().SetAddress(3, b.address());
  EXPECT_TRUE(stranger.Send(2, "m").ok());
  EXPECT_TRUE(mistaken.Send(3, "m").ok());
  stranger.WaitUntilItShows("tinykv_transport_streams_refused_by_others_total 1");
  mistaken.WaitUntilItShows("tinykv_transport_streams_refused_by_others_total 1");
  EXPECT_TRUE(b.Shows("tinykv_transport_streams_refused_total 2"));
  EXPECT_EQ(b.message_count(), 0u);

  const grpc::Status cluster = OpenRaft(b.address(), {{kClusterIdKey, "9"}, {kToStoreIdKey, "2"}});
  EXPECT_EQ(cluster.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(cluster.error_message(),
            "the stream is of cluster 9, and this is store 2 of cluster 7");
  const grpc::Status store = OpenRaft(b.address(), {{kClusterIdKey, "7"}, {kToStoreIdKey, "3"}});
  EXPECT_EQ(store.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(store.error_message(), "the stream is meant for store 3, and this is store 2");
  const grpc::Status garbled = OpenRaft(b.address(), {{kClusterIdKey, "7x"}});
  EXPECT_EQ(garbled.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(b.message_count(), 0u);
}

TEST(GrpcTransport, RefusesAStoreOfAReleaseBefore120) {
  TestStore store(2);
  store.Receive();
  store.StartServer();
  auto metadata = kIdentity;
  metadata.erase(kTakesPartsKey);
  const grpc::Status refused = OpenRaft(store.address(), metadata);
  EXPECT_EQ(refused.error_code(), grpc::FAILED_PRECONDITION);
  EXPECT_EQ(refused.error_message(), MessageOf(OldReleaseError("server 1")));
  EXPECT_EQ(store.message_count(), 0u);
  EXPECT_TRUE(OpenRaft(store.address(), kIdentity).ok());
}

TEST(GrpcTransport, RefusesAMessageAboveItsOwnLimit) {
  TestStore store(2, {.message_bytes_max = 1});
  store.Receive();
  store.StartServer();
  EXPECT_EQ(OpenRaft(store.address(), kIdentity).error_code(), grpc::RESOURCE_EXHAUSTED);
  EXPECT_EQ(store.message_count(), 0u);
}

TEST(GrpcTransport, RefusesAStreamWithoutAWholeIdentity) {
  TestStore b(2);
  b.Receive();
  b.StartServer();
  auto zero = kIdentity;
  zero[kStoreIdKey] = "0";
  EXPECT_EQ(OpenRaft(b.address(), {}).error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(OpenRaft(b.address(), zero).error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  for (const char* missing : {kClusterIdKey, kStoreIdKey, kToStoreIdKey}) {
    auto partial = kIdentity;
    partial.erase(missing);
    const grpc::Status status = OpenRaft(b.address(), partial);
    EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION) << missing;
    EXPECT_TRUE(Contains(status.error_message(), "does not say which store sends it"));
  }
  EXPECT_TRUE(b.Shows("tinykv_transport_streams_refused_total 5"));
  EXPECT_EQ(b.message_count(), 0u);
}

TEST(GrpcTransport, RefusesAStoreThatIsNotInAFixedCluster) {
  TestStore b(2, {.addresses = {{3, "127.0.0.1:1"}}, .stores_are_fixed = true});
  b.Receive();
  b.StartServer();
  const grpc::Status status = OpenRaft(b.address(), kIdentity);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(status.error_message(), "the stream is from store 1, which is not in the cluster");
  auto member = kIdentity;
  member[kStoreIdKey] = "3";
  EXPECT_TRUE(OpenRaft(b.address(), member).ok());
}

TEST(GrpcTransport, AcceptsAnAnonymousStreamWhereThatIsAllowed) {
  TestStore b(2, {.stores_are_fixed = true, .allow_anonymous = true});
  b.Receive();
  b.StartServer();
  EXPECT_TRUE(OpenRaft(b.address(), {}).ok());
  const Messages received = b.WaitForMessages(1);
  EXPECT_EQ(received[0].first, 0u);
  raft_serverpb::RaftMessage message;
  EXPECT_TRUE(message.ParseFromString(received[0].second));
  EXPECT_EQ(message.region_id(), 17u);
}

TEST(GrpcTransport, RefusesMessagesWhereNobodyReceives) {
  TestStore b(2);
  b.StartServer();
  EXPECT_EQ(OpenRaft(b.address(), kIdentity).error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST(GrpcTransport, EndsWithOpenStreams) {
  for (const bool server_first : {true, false}) {
    TestStore a(1), b(2);
    b.Receive();
    b.StartServer();
    a.transport().SetAddress(2, b.address());
    EXPECT_TRUE(a.Send(2, "m").ok());
    b.WaitForMessages(1);
    if (server_first) b.StopServer();
    a.DestroyTransport();
  }
}

TEST(GrpcTransport, EndsWhileItConnectsOrWaits) {
  for (const bool listens : {true, false}) {
    const DeadPort dead(listens);
    TestStore a(1, {.addresses = {{2, dead.address()}},
                    .backoff_min = kAnHour,
                    .backoff_max = kAnHour,
                    .connect_timeout = kAnHour});
    EXPECT_TRUE(a.Send(2, "m").ok());
    if (!listens) a.WaitUntilItShows(kWaiting);
  }
}

}  // namespace
}  // namespace tinykv
