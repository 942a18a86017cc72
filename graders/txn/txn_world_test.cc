#include "graders/txn/txn_world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "common/base/key_codec.h"

namespace tinykv::grading {
namespace {

// Snapshot isolation allows write skew, so a correct database must not prevent it. A client that
// locks everything that it reads would pass all other checks.
TEST(TxnWorld, KeepsSnapshotIsolationAndAllowsWriteSkew) {
  constexpr uint64_t kSeeds = 1000;
  size_t write_skews = 0;
  size_t committed = 0;
  size_t deleted_versions = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    TxnWorld world(seed);
    const Result finding = world.Run();
    std::string events;
    if (finding) {
      for (const std::string& event : finding->events) events += event + '\n';
    }
    ASSERT_FALSE(finding.has_value()) << "seed " << seed << ": " << finding->sentence << '\n'
                                      << events;
    deleted_versions += world.deleted_versions();
    write_skews += check::CountWriteSkews(world.history());
    for (const check::RecordedTxn& txn : world.history().transactions) {
      if (txn.told == check::RecordedTxn::Told::kCommitted) ++committed;
    }
  }
  EXPECT_GT(write_skews, 0u);
  EXPECT_GT(committed, kSeeds * 5);
  EXPECT_GT(deleted_versions, kSeeds) << "the simulation hardly tests garbage collection";
}

// Each transaction locks two keys in different regions, in a random order. So two of them can each
// hold the lock that the other one needs. They must not wait until a lock expires.
TEST(TxnClients, GiveUpSoonIfTheyWaitForEachOther) {
  using std::chrono::milliseconds;
  constexpr int kTransactions = 100;
  SimStore store({.seed = 1});
  ASSERT_TRUE(store.Start().ok());
  SimTxnServer server(store.storage(), store.executor(), store.clock(), {}, Random(1));
  server.regions().SplitOrMerge(EncodeBytes("b"));
  Duration longest = {};
  const auto run = [&](Database& database) -> asio::awaitable<bool> {
    for (int i = 0; i < kTransactions; ++i) {
      const Duration began = store.clock().Now();
      const auto result =
          co_await database.Run([](Transaction& txn) -> asio::awaitable<absl::Status> {
            txn.Put("a", "1");
            txn.Put("b", "1");
            co_return absl::OkStatus();
          });
      EXPECT_TRUE(result.ok()) << result.status();
      longest = std::max(longest, store.clock().Now() - began);
    }
    co_return true;
  };
  const TxnFaults slow = {.delayed = 50, .delay_max = milliseconds(3)};
  std::vector<std::unique_ptr<SimTxnLink>> links;
  std::vector<std::unique_ptr<Database>> databases;
  for (uint64_t client = 1; client <= 3; ++client) {
    links.push_back(std::make_unique<SimTxnLink>(server, store.executor(), store.clock(), slow,
                                                 TxnWorkloadBounds(), Random(client)));
    databases.push_back(std::make_unique<Database>(
        *links.back(), store.clock(), store.executor(),
        TransactionOptions{.seed = client, .isolation = IsolationLevel::kSnapshot}));
    sim::Spawn(store.executor(), run(*databases.back()));
  }
  while (store.RunOne()) {
  }
  EXPECT_GT(longest, milliseconds(1));
  EXPECT_LT(longest, milliseconds(1000));
}

// Other clients may choose any ttl, and die before they lock the primary key.
TEST(TxnClients, CollectGarbageWhateverLocksAreLeft) {
  SimStore store({.seed = 1});
  ASSERT_TRUE(store.Start().ok());
  SimTxnServer server(store.storage(), store.executor(), store.clock(), {}, Random(1));
  SimTxnLink link(server, store.executor(), store.clock(), {}, TxnWorkloadBounds(), Random(1));
  Database database(link, store.clock(), store.executor(),
                    {.seed = 0, .isolation = IsolationLevel::kSnapshot});
  const std::string key = "b";
  for (const auto& [primary, ttl] : {std::pair("a", uint64_t{0}), std::pair("b", ~uint64_t{0})}) {
    kvrpcpb::PrewriteRequest request;
    request.set_start_version(server.NewTimestamp());
    request.set_primary_lock(primary);
    request.set_lock_ttl(ttl);
    request.add_mutations()->set_key(key);
    ASSERT_TRUE(store.RunToEnd(link.Call(KeySpan(key), request))->value().errors().empty());
    EXPECT_EQ(*store.RunToEnd(database.CollectGarbage(server.NewTimestamp())), absl::OkStatus());
    EXPECT_EQ(store.RunToEnd(database.ReadAt(server.NewTimestamp()).Get(key))->value(),
              std::nullopt);
  }
  while (store.RunOne()) {
  }
}

}  // namespace
}  // namespace tinykv::grading
