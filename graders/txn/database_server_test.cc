// These tests use the client library with a real server, over gRPC.
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/client/txn/blocking.h"
#include "common/client/txn/database.h"
#include "common/env/temporary_directory.h"
#include "graders/process/child_process.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

class DatabaseServerTest : public testing::Test {
 protected:
  void SetUp() override {
    // A standalone server is the only member of its cluster.
    const std::string listen = Local(FreePort());
    auto server = ChildProcess::Start(
        {ProgramPath(TINYKV_STORE_SERVER), "--listen=" + listen, "--status-listen=127.0.0.1:0",
         "--data=" + directory_.path() + "/data", "--cluster.store-id=1",
         "--cluster.stores=1=" + listen, "--cluster.new=true"},
        directory_.path() + "/log");
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
    const auto address = server_->ReadLine();
    ASSERT_TRUE(address.ok()) << address.status();
    auto database = Database::Open({.address = *address});
    ASSERT_TRUE(database.ok()) << database.status();
    database_ = *std::move(database);
  }

  // Returns the commit timestamp.
  uint64_t Put(const std::string& key, const std::string& value) {
    const auto put = [&](blocking::Transaction& txn) {
      txn.Put(key, value);
      return absl::OkStatus();
    };
    return blocking::Run(*database_, put).value();
  }

  TemporaryDirectory directory_;
  std::unique_ptr<ChildProcess> server_;
  std::unique_ptr<Database> database_;
};

int NumberOf(const std::optional<std::string>& value) { return std::stoi(value.value_or("0")); }

TEST_F(DatabaseServerTest, ReadsAndWritesWithSnapshots) {
  const auto first = blocking::Run(*database_, [](blocking::Transaction& txn) {
    for (const char* key : {"a", "b", "c"}) txn.Put(key, std::string("1") + key);
    return absl::OkStatus();
  });
  ASSERT_TRUE(first.ok()) << first.status();
  const auto second = blocking::Run(*database_, [](blocking::Transaction& txn) -> absl::Status {
    txn.Delete("b");
    txn.Put("d", std::string(100'000, 'x'));
    const auto pairs = txn.Scan("a", "d");
    if (!pairs.ok()) return pairs.status();
    EXPECT_EQ(*pairs, (std::vector<KeyValue>{{"a", "1a"}, {"c", "1c"}}));
    return absl::OkStatus();
  });
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_GT(*second, *first);

  const auto now = blocking::Read(*database_);
  ASSERT_TRUE(now.ok()) << now.status();
  EXPECT_EQ(now->Get("b").value(), std::nullopt);
  EXPECT_EQ(now->Get("d").value()->size(), 100'000u);
  EXPECT_EQ(now->GetMany({"b", "c", "a", "a"}).value().size(), 2u);
  EXPECT_EQ(now->ScanReverse("", "", 2).value()[1], (KeyValue{"c", "1c"}));

  const blocking::Snapshot past(database_->ReadAt(*first));
  EXPECT_EQ(past.Get("b").value(), "1b");
  EXPECT_EQ(past.Get("d").value(), std::nullopt);
}

TEST_F(DatabaseServerTest, CountsCorrectlyWithManyThreads) {
  constexpr int kThreads = 8;
  constexpr int kIncrements = 25;
  std::vector<std::thread> threads;
  std::atomic<int> failed = 0;
  for (int i = 0; i < kThreads; ++i) {
    threads.emplace_back([&] {
      for (int k = 0; k < kIncrements; ++k) {
        const auto result =
            blocking::Run(*database_, [](blocking::Transaction& txn) -> absl::Status {
              const auto visits = txn.Get("visits");
              if (!visits.ok()) return visits.status();
              txn.Put("visits", std::to_string(NumberOf(*visits) + 1));
              return absl::OkStatus();
            });
        if (!result.ok()) ++failed;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(failed, 0);
  EXPECT_EQ(NumberOf(blocking::Read(*database_)->Get("visits").value()), kThreads * kIncrements);
}

TEST_F(DatabaseServerTest, ScansMoreThanFitsIntoAMessage) {
  for (char key = 'a'; key < 'a' + 20; ++key) Put({key}, std::string(1 << 20, key));
  const auto pairs = blocking::Read(*database_)->Scan("", "");
  ASSERT_TRUE(pairs.ok()) << pairs.status();
  EXPECT_EQ(pairs->size(), 20u);
}

TEST_F(DatabaseServerTest, KeepsTheVersionsOfALongReaderForAWhile) {
  const uint64_t first = Put("k", "1"), second = Put("k", "2");
  const blocking::Snapshot past(database_->ReadAt(first));
  ASSERT_TRUE(WaitFor(InlineExecutor(), database_->Keep(first)).ok());
  ASSERT_TRUE(WaitFor(InlineExecutor(), database_->CollectGarbage(second)).ok());
  EXPECT_EQ(past.Get("k").value(), "1");

  ASSERT_TRUE(WaitFor(InlineExecutor(), database_->CollectGarbage(Put("k", "3"))).ok());
  EXPECT_FALSE(past.Get("k").ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(WaitFor(InlineExecutor(), database_->Keep(first))));
}

TEST_F(DatabaseServerTest, RefusesASafePointInTheFuture) {
  const absl::Status status = WaitFor(InlineExecutor(), database_->CollectGarbage(~uint64_t{0}));
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_GT(Put("k", "1"), 0u);
}

TEST_F(DatabaseServerTest, ReturnsTheErrorOfABodyAndWritesNothing) {
  const auto result = blocking::Run(*database_, [](blocking::Transaction& txn) {
    txn.Put("a", "1");
    return absl::NotFoundError("the body has failed");
  });
  EXPECT_EQ(result.status(), absl::NotFoundError("the body has failed"));
  EXPECT_EQ(blocking::Read(*database_)->Get("a").value(), std::nullopt);
}

}  // namespace
}  // namespace tinykv
