// These tests run the client library against a store with async commit.
#include <chrono>
#include <memory>

#include "common/client/txn/database.h"
#include "database/txn/async_commit/async_test_util.h"

namespace tinykv::txn {
namespace {

class AsyncClientTest : public AsyncTest {
 protected:
  void TearDown() override { Pass(60'000); }

  template <typename T>
  T Finish(asio::awaitable<T> call) {
    const auto pending = sim::Spawn(executor_, std::move(call));
    while (!pending->done()) TKV_CHECK(executor_.RunOne());
    return pending->Take();
  }

  // Writes "a" and "b". The start timestamp is 101, and those of the locks are 102 and 103.
  absl::StatusOr<uint64_t> WriteBoth() {
    const auto txn = Finish(database_.Begin()).value();
    txn->Put("a", "new");
    txn->Put("b", "new");
    return Finish(database_.Commit(*txn));
  }

  std::optional<std::string> Get(const std::string& key) {
    return Finish(Finish(database_.Begin()).value()->Get(key)).value();
  }

  template <typename Request>
  void Disturb(std::string key, Fault fault) {
    fault_ = [key = std::move(key), fault](const std::string& met, const TxnRequest& request) {
      const bool is_meant = std::holds_alternative<Request>(request) && (key.empty() || key == met);
      return is_meant ? fault : Fault::kNone;
    };
  }

  const TransactionOptions options_ = {.deadline = std::chrono::seconds(1),
                                       .seed = 0,
                                       .async_commit = true,
                                       .isolation = IsolationLevel::kSnapshot};
  Database database_{*this, clock_, executor_, options_};
};

TEST_F(AsyncClientTest, TheCommitDoesNotWaitForTheSecondPhase) {
  Disturb<kvrpcpb::CommitRequest>("", Fault::kLosesRequest);
  EXPECT_EQ(WriteBoth().value(), 103);
  EXPECT_EQ(timestamp_, 103);
  EXPECT_HAS(AllLocks(), "use_async_commit: true");
  fault_ = nullptr;
  Pass(500);
  EXPECT_EQ(AllLocks(), "");
  EXPECT_EQ(Read("a", "version: 103"), "value: \"new\"");
}

TEST_F(AsyncClientTest, RivalsOfOneClientLeaveNothingToRollBack) {
  int prewrites = 0;
  fault_ = [&](const std::string&, const TxnRequest& request) {
    prewrites += std::holds_alternative<kvrpcpb::PrewriteRequest>(request) ? 1 : 0;
    EXPECT_FALSE(std::holds_alternative<kvrpcpb::BatchRollbackRequest>(request));
    return Fault::kNone;
  };
  const auto write = [this](std::string own) {
    return database_.Run([own](Transaction& txn) -> asio::awaitable<absl::Status> {
      txn.Put("a", own);
      txn.Put(own, own);
      co_return absl::OkStatus();
    });
  };
  const auto first = sim::Spawn(executor_, write("b"));
  const auto second = sim::Spawn(executor_, write("c"));
  Pass(500);
  fault_ = nullptr;
  EXPECT_EQ(Get("a"), first->Take().value() > second->Take().value() ? "b" : "c");
  EXPECT_EQ(prewrites, 4);
}

TEST_F(AsyncClientTest, ALoneReadNeedsATimestampOnlyAtALock) {
  EXPECT_EQ(Finish(database_.Get("a")).value(), std::nullopt);
  Disturb<kvrpcpb::CommitRequest>("", Fault::kLosesRequest);
  EXPECT_EQ(WriteBoth().value(), 103);
  EXPECT_HAS(AllLocks(), "use_async_commit: true");
  fault_ = nullptr;
  EXPECT_EQ(Finish(database_.Get("a")).value(), "new");
  Pass(500);
  const uint64_t last = timestamp_;
  EXPECT_EQ(Finish(database_.Get("b")).value(), "new");
  EXPECT_EQ(timestamp_, last);
}

TEST_F(AsyncClientTest, ALostAnswerToTheLastPrewriteIsACommit) {
  Disturb<kvrpcpb::PrewriteRequest>("b", Fault::kLosesAnswer);
  EXPECT_EQ(WriteBoth().value(), 103);
  EXPECT_EQ(Get("a"), "new");
  EXPECT_EQ(Get("b"), "new");
}

TEST_F(AsyncClientTest, ALostPrewriteIsAFailure) {
  Disturb<kvrpcpb::PrewriteRequest>("b", Fault::kLosesRequest);
  const absl::Status status = WriteBoth().status();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_EQ(Get("a"), std::nullopt);
  EXPECT_HAS(Put("b", 101), "SelfRolledBack");
}

TEST_F(AsyncClientTest, ASilentRegionLeavesTheOutcomeOpen) {
  fault_ = [](const std::string& key, const TxnRequest&) {
    return key == "b" ? Fault::kLosesAnswer : Fault::kNone;
  };
  EXPECT_TRUE(MayHaveCommitted(WriteBoth().status()));
  Pass(5000);
  fault_ = nullptr;
  timestamp_ = uint64_t{10'000} << kLogicalBits;
  EXPECT_EQ(Get("b"), "new");
  EXPECT_EQ(Get("a"), "new");
}

TEST_F(AsyncClientTest, AConflictNeedsNoQuestionToThePrimary) {
  Write("b", 200);
  Disturb<kvrpcpb::CheckTxnStatusRequest>("", Fault::kLosesRequest);
  EXPECT_TRUE(absl::IsAborted(WriteBoth().status()));
  Pass(1);
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(AsyncClientTest, BelowItsFormatLevelTheCommitHasTwoPhases) {
  async_format_ = FailedPrecondition("needs format level 4");
  Disturb<kvrpcpb::CommitRequest>("b", Fault::kLosesRequest);
  EXPECT_EQ(WriteBoth().value(), 102);
  EXPECT_EQ(Read("a", "version: 102"), "value: \"new\"");
  EXPECT_FALSE(Contains(AllLocks(), "async"));
}

}  // namespace
}  // namespace tinykv::txn
