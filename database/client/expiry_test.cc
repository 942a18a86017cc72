// These tests cover how a client forgets addresses, stores and members.
#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>

#include "common/client/cluster_routes.h"
#include "common/client/hurried_time_test_util.h"
#include "common/client/scheduler_connection.h"
#include "common/client/server_link.h"
#include "common/env/wait_for.h"
#include "graders/fakes/toy_scheduler.h"
#include "graders/fakes/toy_store.h"

namespace tinykv {
namespace {

using StoreLink = LinkWith<tinykvpb::TinyKv::Stub>;

bool Answers(const StoreLink& link) {
  grpc::ClientContext context;
  kvrpcpb::RawGetRequest request;
  request.set_key("k");
  kvrpcpb::RawGetResponse response;
  return WaitFor(InlineExecutor(), AwaitCallback<bool>([&](auto done) {
                   const auto shared = std::make_shared<decltype(done)>(std::move(done));
                   link->async()->RawGet(
                       &context, &request, &response,
                       [shared](const grpc::Status& status) { (*shared)(status.ok()); });
                 }));
}

TEST(ExpiryTest, AFailedNameGetsANewChannel) {
  std::optional<ToyStore> store(std::in_place);
  const uint16_t port = store->port();
  store.reset();
  // The first channel pauses for long, as it does after its name was unknown.
  const ClientOptions options = {.backoff_min = std::chrono::hours(1),
                                 .backoff_max = std::chrono::hours(1)};
  const StoreLink link(Concat("localhost:", port), options);
  ASSERT_FALSE(Answers(link));
  store.emplace(port);
  while (!Answers(link)) continue;
}

TEST(ExpiryTest, ADoubtedNameGetsANewChannelWithoutAFailedCall) {
  ToyStore store;
  const ClientOptions options = {.backoff_max = std::chrono::hours(1)};
  const StoreLink link(Concat("localhost:", store.port()), options);
  ASSERT_TRUE(Answers(link));
  const auto first = link.Get();
  link.Doubt();
  while (link.is_doubted()) ASSERT_TRUE(Answers(link));
  EXPECT_NE(link.Get(), first);
  link.Close();
  EXPECT_TRUE(Answers(link));
}

TEST(ExpiryTest, OnlyConfiguredAndCurrentStoresAreAsked) {
  const auto routes = ClusterRoutes::Make({.address = "127.0.0.1:1"}).value();
  const Aim aim = {.kind = Aim::Kind::kKey, .key = "a"};
  for (int round = 0; round < 300; ++round) {
    google::protobuf::RepeatedPtrField<metapb::Store> stores;
    stores.Add()->set_id(1 + round / 2);  // Each store moves once, and then leaves.
    stores[0].set_address(Concat("127.0.0.1:", 2 + round % 200));
    routes->ReplaceStores(stores);
    std::set<std::string> asked;
    for (int attempt = 0; attempt < 4; ++attempt) {
      routes->After(aim, routes->Find(aim).value(), Unavailable("no answer"));
      asked.insert(routes->StoreToAsk().address);
    }
    ASSERT_EQ(asked, (std::set<std::string>{"127.0.0.1:1", stores[0].address()}));
  }
}

TEST(ExpiryTest, AFormerMemberIsNotAskedUntilItReturns) {
  ToyScheduler scheduler(3);
  HurriedTime time;
  const auto connection = *SchedulerConnection::Open({.address = scheduler.address(),
                                                      .deadline = std::chrono::hours(1),
                                                      .backoff_max = std::chrono::hours(1),
                                                      .clock = &time});
  const auto find = [&] { return WaitFor(InlineExecutor(), connection->FindLeader()); };
  for (const size_t members : {3, 2, 3}) {
    scheduler.Announce(members);
    scheduler.SetLeader(0);
    ASSERT_TRUE(find().ok());
    time.PostAfter(std::chrono::minutes(1), [] {});  // The leader itself is asked next.
    connection->ForgetLeader(find().value());
    scheduler.SetLeader(ToyScheduler::kNoLeader);
    std::set<std::string> errors;  // Each names a member.
    for (int attempt = 0; attempt < 6; ++attempt) errors.emplace(MessageOf(find().status()));
    EXPECT_EQ(errors.size(), members);
  }
}

}  // namespace
}  // namespace tinykv
