#include "common/client/txn/lock_resolver.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/client/txn/database.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/txn/scripted_cluster.h"

namespace tinykv::grading {
namespace {

constexpr uint64_t kStart = 10;

class LockResolverTest : public testing::Test {
 protected:
  // Resolves a lock of the transaction kStart. The primary is at another key.
  absl::Status Resolve() {
    kvrpcpb::LockInfo lock;
    lock.set_primary_lock("a");
    lock.set_key("b");
    lock.set_lock_version(kStart);
    const auto result = sim::Spawn(executor_, resolver_.ResolveQuickly(lock));
    while (executor_.RunOne()) {
    }
    return result->Take();
  }

  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_, Random(1)};
  ScriptedCluster cluster_{executor_, Random(2)};
  LockResolver resolver_{cluster_};
};

using Events = std::vector<std::string>;

TEST_F(LockResolverTest, ResolvesOnlyTheLockOfAKnownTransaction) {
  resolver_.Remember(kStart, 20);
  EXPECT_TRUE(Resolve().ok());
  EXPECT_EQ(cluster_.Events(), Events{"commit \"b\" at 20"});
}

TEST_F(LockResolverTest, RollsBackOnlyTheLockOfAKnownTransaction) {
  resolver_.Remember(kStart, 0);
  EXPECT_TRUE(Resolve().ok());
  EXPECT_EQ(cluster_.Events(), Events{"roll back \"b\""});
}

TEST_F(LockResolverTest, ResolvesAllLocksIfThereSeemToBeMany) {
  resolver_.Remember(kStart, 20);
  for (int i = 0; i < 17; ++i) EXPECT_TRUE(Resolve().ok());
  EXPECT_EQ(cluster_.Events()[15], "commit \"b\" at 20");
  EXPECT_EQ(cluster_.Events()[16],
            "resolve the locks of transaction 10 near \"b\", commit timestamp 20");
}

TEST_F(LockResolverTest, AsksNoStoreAboutItsOwnTransactions) {
  {
    const LockResolver::Live live(resolver_, kStart);
    EXPECT_TRUE(absl::IsUnavailable(Resolve()));
    EXPECT_EQ(cluster_.Events(), Events());
  }
  EXPECT_TRUE(Resolve().ok());
  EXPECT_EQ(cluster_.Events().size(), 3);  // a timestamp, the question, and the answer for the lock
}

// A LockedRegion has many locks of a committed transaction, until it is asked to resolve them.
class LockedRegion final : public Cluster {
 public:
  static constexpr int kKeys = 200;

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override { co_return 30; }
  std::vector<Keys> GroupByRegion(Keys keys) override { return {std::move(keys)}; }
  int requests() const { return requests_; }

 private:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan /*keys*/, TxnRequest request) override {
    ++requests_;
    co_return Answer(request);
  }

  TxnResponse Answer(const TxnRequest& request) {
    if (std::holds_alternative<kvrpcpb::CommitRequest>(request)) return kvrpcpb::CommitResponse();
    if (std::holds_alternative<kvrpcpb::CheckTxnStatusRequest>(request)) {
      kvrpcpb::CheckTxnStatusResponse committed;
      committed.set_commit_version(20);
      return committed;
    }
    if (std::holds_alternative<kvrpcpb::ResolveLockRequest>(request)) {
      is_locked_ = false;
      return kvrpcpb::ResolveLockResponse();
    }
    kvrpcpb::ScanResponse page;
    for (int i = 0; i < kKeys; ++i) {
      kvrpcpb::KvPair& pair = *page.add_pairs();
      pair.set_key(std::to_string(1000 + i));
      if (!is_locked_) continue;
      pair.mutable_error()->mutable_locked()->set_key(pair.key());
      pair.mutable_error()->mutable_locked()->set_lock_version(kStart);
    }
    return page;
  }

  int requests_ = 0;
  bool is_locked_ = true;
};

TEST_F(LockResolverTest, NeedsFewRequestsForAScanThatMeetsManyLocks) {
  LockedRegion region;
  Database database(region, clock_, executor_, {.seed = 0, .isolation = IsolationLevel::kSnapshot});
  const Snapshot snapshot = database.ReadAt(30);
  const auto pairs = sim::Spawn(executor_, snapshot.Scan("", "", LockedRegion::kKeys));
  while (executor_.RunOne()) {
  }
  EXPECT_EQ(pairs->Take().value().size(), LockedRegion::kKeys);
  EXPECT_LE(region.requests(), 20);
}

}  // namespace
}  // namespace tinykv::grading
