// These tests run the client library against the handlers of one store, in simulated time.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "common/server/error_response.h"
#include "graders/stage1/model_storage.h"
#include "graders/stage4/clients/sim_txn_server.h"
#include "stage4-txn/product/locks/pessimistic_locks.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// OneStore is a cluster in which each key has its own region.
class OneStore final : public Cluster {
 public:
  OneStore(sim::SimExecutor& executor, const Clock& clock) : executor_(executor), clock_(clock) {}

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override {
    co_return last_ = TimestampAfter(last_, clock_);
  }
  std::vector<Keys> GroupByRegion(Keys keys) override {
    std::vector<Keys> groups;
    for (const std::string& key : keys) groups.push_back({key});
    return groups;
  }
  bool has_locking() const override { return true; }
  asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> Lock(
      kvextpb::LockRequest request) override {
    if (is_old) co_return absl::UnimplementedError("");
    const auto result = co_await txn::PessimisticLocks::Of(handlers_).KvLock(request);
    kvextpb::LockResponse response = result.value_or(kvextpb::LockResponse());
    if (!result.ok()) SetError(response, result.status());
    if (response.has_region_error()) co_return result;
    if (!first_lock) first_lock = request;
    co_return response;
  }

  bool is_old = false;
  bool loses_heartbeats = false;
  bool loses_commit_answers = false;
  int lost_heartbeats = 0;
  Duration commit_delay = {};
  std::optional<kvextpb::LockRequest> first_lock;

 private:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan, TxnRequest request) override {
    if (loses_heartbeats && std::holds_alternative<kvrpcpb::TxnHeartBeatRequest>(request)) {
      ++lost_heartbeats;
      co_await SleepFor(executor_, seconds(20));
      co_return Unavailable("no answer");
    }
    if (std::holds_alternative<kvrpcpb::CommitRequest>(request)) {
      co_await SleepFor(executor_, std::exchange(commit_delay, Duration()));
      if (loses_commit_answers) {
        co_await HandleWith(handlers_, request);
        co_return DeadlineExceeded("no answer");
      }
    }
    txn::TxnHandlers& handlers = is_old ? old_handlers_ : handlers_;
    co_return co_await HandleWith(handlers, std::move(request));
  }

  sim::SimExecutor& executor_;
  const Clock& clock_;
  uint64_t last_ = 0;
  ModelStorage storage_{executor_};
  txn::TxnHandlers old_handlers_{storage_, executor_, {}};
  const txn::StatusHandler ask_primary_ = [this](const auto& asked) {
    return Call(KeySpan(asked.primary_key()), asked);
  };
  txn::TxnHandlers handlers_{
      storage_,
      executor_,
      {},
      {.new_timestamp = [this] { return Timestamp(); }},
      txn::PessimisticLocks::With({.clock = clock_, .ask_primary = ask_primary_})};
};

class ClientLocksTest : public testing::Test {
 protected:
  void TearDown() override { executor_.RunFor(seconds(60)); }

  // Starts a call, and lets it run until it waits.
  template <typename T>
  std::shared_ptr<sim::Pending<T>> Start(asio::awaitable<T> call) {
    auto pending = sim::Spawn(executor_, std::move(call));
    executor_.RunFor(milliseconds(1));
    return pending;
  }
  template <typename T>
  T Await(const std::shared_ptr<sim::Pending<T>>& pending) {
    while (!pending->done()) TKV_CHECK(executor_.RunOne());
    return pending->Take();
  }
  template <typename T>
  T Await(asio::awaitable<T> call) {
    return Await(Start(std::move(call)));
  }

  std::unique_ptr<Transaction> Begin(const std::vector<std::string>& locked = {}) {
    auto txn = Await(database_.Begin()).value();
    for (const std::string& key : locked) {
      EXPECT_EQ(Await(txn->GetForUpdate(key)).status(), absl::OkStatus());
    }
    return txn;
  }
  absl::Status Commit(const Transaction& txn) { return Await(database_.Commit(txn)).status(); }
  void Put(const std::string& key, const std::string& value) {
    const auto txn = Begin({key});
    txn->Put(key, value);
    EXPECT_EQ(Commit(*txn), absl::OkStatus());
  }
  std::optional<std::string> Get(const std::string& key) {
    return Await(Begin()->Get(key)).value();
  }

  // Locks the keys with a pause in between, and appends to their values.
  asio::awaitable<absl::Status> Append(Transaction& txn, std::string keys) {
    ++bodies_;
    for (const char letter : keys) {
      const std::string key(1, letter);
      TKV_CO_ASSIGN_OR_RETURN(const auto value, co_await txn.GetForUpdate(key));
      txn.Put(key, value.value_or("") + keys.front());
      co_await SleepFor(executor_, milliseconds(10));
    }
    co_return absl::OkStatus();
  }

  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  OneStore store_{executor_, clock_};
  Database database_{store_, clock_, executor_, {}};
  const Duration began_ = clock_.Now();
  int bodies_ = 0;
};

TEST_F(ClientLocksTest, GetForUpdateReadsTheNewestValueAndOtherReadsTheSnapshot) {
  Put("k", "old");
  const auto txn = Begin();
  Put("k", "new");
  EXPECT_EQ(Await(txn->GetForUpdate("k")).value(), "new");
  EXPECT_EQ(Await(txn->GetForUpdate("a")).value(), std::nullopt);
  EXPECT_EQ(Await(txn->Get("k")).value(), "old");
  txn->Put("k", "own");
  EXPECT_EQ(Await(txn->GetForUpdate("k")).value(), "own");
  EXPECT_EQ(Get("k"), "new");
  EXPECT_EQ(Commit(*txn), absl::OkStatus());
  EXPECT_EQ(Get("k"), "own");
  EXPECT_TRUE(absl::IsFailedPrecondition(Await(txn->GetForUpdate("b")).status()));
}

TEST_F(ClientLocksTest, AWriteWithoutAnEarlierLockStillConflicts) {
  for (const bool locks_later : {false, true}) {
    const auto txn = Begin({"a"});
    txn->Put("k", "lost");
    Put("k", "kept");
    if (locks_later) {
      EXPECT_TRUE(absl::IsAborted(Await(txn->GetForUpdate("k")).status()));
    }
    EXPECT_TRUE(absl::IsAborted(Commit(*txn)));
    EXPECT_EQ(Await(Begin({"a"})->GetForUpdate("k")).value(), "kept");
  }
  EXPECT_LT(clock_.Now() - began_, milliseconds(200));  // No lock had to expire.
}

TEST_F(ClientLocksTest, AnOptimisticWriterIsToldAboutTheLock) {
  const auto owner = Begin({"k"});
  const auto writer = Begin();
  writer->Put("k", "1");
  const absl::Status status = Commit(*writer);
  EXPECT_TRUE(absl::IsAborted(status));
  EXPECT_NE(MessageOf(status).find("may hold its lock"), std::string::npos) << status;
}

TEST_F(ClientLocksTest, TheOldestWaiterGetsTheKeyWhenItsOwnerIsDestroyed) {
  auto owner = Begin({"k"});
  auto older = Begin();
  const auto younger = Begin();
  const auto second = Start(younger->GetForUpdate("k"));
  const auto first = Start(older->GetForUpdate("k"));
  executor_.RunFor(milliseconds(1700));
  owner.reset();
  executor_.RunFor(milliseconds(50));
  EXPECT_TRUE(first->done());
  EXPECT_FALSE(second->done());
  EXPECT_TRUE(Await(first).ok());
  older.reset();
  EXPECT_TRUE(Await(second).ok());
}

TEST_F(ClientLocksTest, HeartbeatsKeepAllLocksAndTheWaitIsBounded) {
  const auto owner = Begin({"k", "a"});
  const auto waiter = Begin({"w"});
  const absl::Status status = Await(waiter->GetForUpdate("a")).status();
  EXPECT_EQ(status, Unavailable("key \"a\" is locked by transaction ", owner->timestamp()));
  EXPECT_EQ(Commit(*waiter), status);
  EXPECT_TRUE(Await(owner->GetForUpdate("w")).ok());
  EXPECT_EQ((clock_.Now() - began_) / seconds(1), 10);
  EXPECT_EQ(Commit(*owner), absl::OkStatus());
}

TEST_F(ClientLocksTest, UnansweredHeartbeatsDoNotPileUp) {
  store_.loses_heartbeats = true;
  const auto txn = Begin({"k"});
  executor_.RunFor(seconds(10));
  EXPECT_EQ(store_.lost_heartbeats, 3);
}

TEST_F(ClientLocksTest, ALostLockAbortsTheCommitEvenIfALateRequestArrives) {
  store_.loses_heartbeats = true;
  const auto silent = Begin({"k"});
  silent->Put("k", "lost");
  Put("k", "kept");
  EXPECT_TRUE(Await(store_.Lock(*store_.first_lock)).ok());
  EXPECT_TRUE(absl::IsAborted(Commit(*silent)));
  EXPECT_EQ(Get("k"), "kept");
}

TEST_F(ClientLocksTest, NothingIsRolledBackIfTheOutcomeIsUnknown) {
  auto txn = Begin({"k", "a"});
  txn->Put("a", "1");
  store_.loses_commit_answers = true;
  EXPECT_TRUE(MayHaveCommitted(Commit(*txn)));
  store_.loses_commit_answers = false;
  txn.reset();
  EXPECT_EQ(Get("a"), "1");
}

TEST_F(ClientLocksTest, ADeadlockNamesTheCycleAndFreesTheOtherTransaction) {
  const auto first = Begin({"a"});
  const auto second = Begin({"b"});
  const auto waiting = Start(first->GetForUpdate("b"));
  executor_.RunFor(milliseconds(50));
  const absl::Status status = Await(second->GetForUpdate("a")).status();
  EXPECT_TRUE(IsDeadlock(status) && absl::IsAborted(status));
  EXPECT_EQ(MessageOf(status),
            Concat("deadlock: transaction ", first->timestamp(), " waits for ", second->timestamp(),
                   " at key \"b\"; transaction ", second->timestamp(), " waits for ",
                   first->timestamp(), " at key \"a\""));
  EXPECT_TRUE(Await(waiting).ok());
  EXPECT_LT(clock_.Now() - began_, milliseconds(200));
}

TEST_F(ClientLocksTest, RunRepeatsTheBodyAfterADeadlock) {
  const auto first = Start(database_.Run([&](Transaction& txn) { return Append(txn, "ab"); }));
  const auto second = Start(database_.Run([&](Transaction& txn) { return Append(txn, "ba"); }));
  EXPECT_TRUE(Await(first).ok());
  EXPECT_TRUE(Await(second).ok());
  EXPECT_EQ(bodies_, 3);
  EXPECT_EQ(Get("a")->size(), 2U);
  EXPECT_EQ(Get("b"), Get("a"));
}

TEST_F(ClientLocksTest, AnInvalidKeyIsRefusedAndLeavesNoLocks) {
  const auto txn = Begin({"a"});
  EXPECT_TRUE(absl::IsInvalidArgument(Await(txn->GetForUpdate("")).status()));
  EXPECT_TRUE(absl::IsUnknown(Await(txn->GetForUpdate(std::string(1 << 20, 'k'))).status()));
  Put("a", "1");
  EXPECT_LT(clock_.Now() - began_, milliseconds(200));
}

TEST_F(ClientLocksTest, AllReadsPassASlowCommitWhichGetsALaterTimestamp) {
  Put("b", "old");
  const auto writer = Begin();
  for (const char* key : {"a", "b"}) writer->Put(key, "new");
  store_.commit_delay = seconds(10);
  const auto commit = Start(database_.Commit(*writer));
  const auto reader = Begin();
  EXPECT_EQ(Await(reader->Get("b")).value(), "old");
  EXPECT_EQ(Await(reader->GetMany({"a", "b"})).value().size(), 1U);
  EXPECT_EQ(Await(reader->Scan("", "")).value(), (std::vector<KeyValue>{{"b", "old"}}));
  ChangeStream stream = database_.Watch("", "", writer->timestamp());
  EXPECT_TRUE(Await(stream.Next()).value().empty());
  EXPECT_LT(clock_.Now() - began_, seconds(1));

  const uint64_t committed = Await(commit).value();
  EXPECT_EQ(Await(reader->Get("b")).value(), "old");
  const std::vector<Change> changes = Await(stream.Next()).value();
  EXPECT_EQ(changes.size(), 2U);
  for (const Change& change : changes) EXPECT_EQ(change.timestamp, committed);
}

TEST_F(ClientLocksTest, WithAnOldStoreReadsWaitAndLocksAreRefused) {
  store_.is_old = true;
  const auto writer = Begin();
  writer->Put("k", "new");
  store_.commit_delay = seconds(2);
  const auto commit = Start(database_.Commit(*writer));
  EXPECT_EQ(Get("k"), "new");
  EXPECT_TRUE(Await(commit).ok());
  EXPECT_TRUE(absl::IsUnimplemented(Await(Begin()->GetForUpdate("k")).status()));
}

}  // namespace
}  // namespace tinykv::grading
