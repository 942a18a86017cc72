// These tests let a client meet the store of another cluster.
#include <csignal>

#include "common/base/text_test_util.h"
#include "common/client/cluster_status.h"
#include "common/client/connection.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

class ForeignStore : public Stage2Server {
 protected:
  // Starts `store` as the only one of a cluster with the same number, at the address of `place`.
  void StartAloneAt(int store, int place) {
    const std::string address = places_.at(place).address;
    Start(store, {{"--listen", address},
                  {"--cluster.new", "true"},
                  {"--cluster.id", Concat(store)},
                  {"--cluster.store-id", "1"},
                  {"--cluster.stores", "1=" + address}});
    ASSERT_TRUE(Eventually(
        [&] { return ClientOf(place, std::chrono::seconds(1))->Put("name", Concat(store)).ok(); }));
  }
};

TEST_F(ForeignStore, CountsAsUnreachableUntilTheClientFindsItsOwn) {
  StartAloneAt(1, 1);
  const auto client = *RawClient::Open({.address = Addresses(), .attempts_max = 9});
  ASSERT_EQ(client->Get("name").value(), "1");
  End(1, SIGKILL);
  StartAloneAt(2, 1);
  for (const absl::Status& status :
       {client->Get("name").status(), client->Scan("", 1).status(), client->Put("order", "1")}) {
    EXPECT_TRUE(Contains(status.ToString(), "belongs to cluster 2, and the client to cluster 1"))
        << status;
  }
  StartAloneAt(1, 2);
  EXPECT_TRUE(Eventually([&] { return client->Put("order", "1").ok(); }));
  EXPECT_EQ(client->Scan("", 1).value().at(0).value, "1");
  EXPECT_EQ(ClientOf(1, kTimeout)->Get("order").value(), std::nullopt);
}

TEST_F(ForeignStore, RefusesTheCallsOfAnOperator) {
  StartAloneAt(1, 1);
  const ClientOptions options = WithBinding({.address = places_.at(1).address, .attempts_max = 1});
  ASSERT_TRUE(ReadClusterStatus(options).value().IsWhole());
  End(1, SIGKILL);
  StartAloneAt(2, 1);
  EXPECT_TRUE(IsForeignCluster(ReadClusterStatus(options).value().stores.at(0).error));
  const auto connection = *Connection::Open(options);
  EXPECT_TRUE(IsForeignCluster(
      connection->Call(&Connection::Rpcs::Check, kvrpcpb::CheckRequest()).status()));
}

}  // namespace
}  // namespace tinykv
