#include "database/txn/locks/key_hash.h"
#include "database/txn/locks/locks_test_util.h"

namespace tinykv::txn {
namespace {

using Waiting = LocksTest;

constexpr char kGranted[] = "results { }";

TEST_F(Waiting, EndsAfterItsTimeoutAndAfterASecondAtMost) {
  Lock("a", 10);
  EXPECT_HAS(*Lock("a", 20, "wait_timeout: -1"), "locked");
  const Reply brief = Lock("a", 20, "wait_timeout: 300");
  const Reply usual = Lock("a", 30);
  const Reply endless = Lock("a", 40, "wait_timeout: 9223372036854775807");
  Pass(299);
  EXPECT_EQ(*brief, "waits");
  Pass(1);
  EXPECT_HAS(*brief, "locked");
  Pass(699);
  EXPECT_EQ(*usual, "waits");
  Pass(1);
  EXPECT_HAS(*usual, "locked");
  EXPECT_HAS(*endless, "locked");
  EXPECT_TRUE(Locks::Of(*store_).waits().IsIdle());
}

TEST_F(Waiting, HandsTheLockToTheOldestTransaction) {
  Lock("a", 10);
  const Reply younger = Lock("a", 30, kForce);
  Pass(5);
  const Reply older = Lock("a", 20, kForce);
  EXPECT_EQ(Call(&Locks::KvLockWaits, ""),
            R"(waits { waiter: 20 owner: 10 key: "a" } )"
            R"(waits { waiter: 30 owner: 10 key: "a" waited_ms: 5 })");
  Unlock(10);
  EXPECT_EQ(*older, kGranted);
  EXPECT_EQ(*younger, "waits");
  Call(&Handlers::KvBatchRollback, "start_version: 20 keys: 'a'");
  EXPECT_EQ(*younger, kGranted);
}

TEST_F(Waiting, IsNotOvertakenByARequestThatGetsTheLatchFirst) {
  Lock("a", 10);
  const Reply first = Lock("a", 20, kForce);
  storage_.SetPause(
      [&](auto, const auto&) { return SleepFor(executor_, std::chrono::milliseconds(1)); });
  Call(&Handlers::KvBatchRollback, "start_version: 10 keys: 'a'");
  const Reply newcomer = Lock("a", 30, kForce);
  Pass(50);
  EXPECT_EQ(*first, kGranted);
  EXPECT_EQ(*newcomer, "waits");
}

TEST_F(Waiting, WakesTheRestIfTheFirstClientDoesNotComeBack) {
  Lock("a", 10);
  const Reply first = Lock("a", 20);
  const Reply second = Lock("a", 30);
  const Reply third = Lock("a", 40);
  Unlock(10);
  EXPECT_HAS(*first, "PessimisticRetry");
  EXPECT_EQ(*second, "waits");
  Pass(20);
  EXPECT_HAS(*second, "PessimisticRetry");
  EXPECT_HAS(*third, "PessimisticRetry");
}

TEST_F(Waiting, KeepsTheKeysForAClientThatWasOvertakenOnce) {
  Lock("a", 10);
  Lock("ab", 20);
  Unlock(10);
  EXPECT_EQ(*Lock("a", 30), "");
  const Reply again = Lock("ab", 20);
  Unlock(30);
  EXPECT_HAS(*again, "PessimisticRetry");
  EXPECT_EQ(*Lock("a", 40), "waits");
  EXPECT_EQ(*Lock("b", 50), "waits");
  EXPECT_EQ(*Lock("ab", 20), "");
}

TEST_F(Waiting, GoesOnIfTheWokenTransactionHasEndedOrIsRepeated) {
  Lock("a", 10);
  const Reply ended = Lock("a", 20, kForce);
  const Reply next = Lock("a", 30, kForce);
  const Reply repeated = Lock("a", 30, kForce);
  Call(&Handlers::KvBatchRollback, "start_version: 20 keys: 'a'");
  Unlock(10);
  EXPECT_HAS(*ended, "PessimisticLockRolledBack");
  EXPECT_EQ(*next, kGranted);
  EXPECT_EQ(*repeated, kGranted);
}

TEST_F(Waiting, IsLimitedForEachKeyAndForTheStore) {
  Lock("abc", 10);
  for (uint64_t start = 20; start < 24; ++start) EXPECT_EQ(*Lock("a", start), "waits");
  EXPECT_HAS(*Lock("a", 30), "4 requests wait for the lock of key");
  for (uint64_t start = 20; start < 24; ++start) EXPECT_EQ(*Lock("b", start), "waits");
  EXPECT_HAS(*Lock("c", 30), "8 requests wait for locks");
  EXPECT_EQ(PutLocked("abc", 10, kOnePhase), "one_pc_commit_ts: 101");
}

TEST_F(Waiting, LetsOnlyOneOfSeveralRequestsCheckTheOwner) {
  Lock("a", 10);
  std::vector<Reply> replies;
  for (int start = 20; start < 24; ++start) {
    const std::string request = "key: 'a' primary_lock: 'a' wait_timeout: 100 start_version: ";
    replies.push_back(Start(&Locks::KvLock, Concat(request, start)));
    if (start == 22) Pass(50);
  }
  const uint64_t before = timestamp_;
  Pass(50);
  EXPECT_EQ(*replies[0] + *replies[1] + *replies[2], "held_by: 10held_by: 10held_by: 10");
  EXPECT_EQ(timestamp_, before + 1);  // Each check takes a timestamp.
  timestamp_ = kAfterTheTtl;
  Pass(50);
  EXPECT_EQ(*replies[3], "");  // The last request has removed the expired lock.
}

TEST_F(Waiting, ACrowdNeitherDelaysNorShutsOutTheOwner) {
  ASSERT_EQ(Put("a", 10), "");
  storage_.SetPause(
      [&](auto, const auto&) { return SleepFor(executor_, std::chrono::milliseconds(1)); });
  Reply last;
  for (uint64_t start = 20; start < 20 + Latches::kWaitingMax; ++start) {
    Call(&Handlers::KvCheckTxnStatus, "primary_key: 'a' lock_ts: 10");
    Call(&Handlers::KvPrewrite, Fields("a", start, "", ""));
    last = Lock("a", start, "wait_timeout: -1");
  }
  EXPECT_HAS(*last, "too many requests wait for the same key");
  const Reply commit = Start(&Handlers::KvCommit, "keys: 'a' start_version: 10 commit_version: 11");
  Pass(20);
  EXPECT_EQ(*commit, "");
  Pass(60'000);
}

TEST_F(Waiting, EndsWhenTheRegionHasChanged) {
  Lock("a", 10);
  const Reply reply = Lock("a", 20);
  errorpb::Error moved;
  moved.set_message("not the leader");
  storage_.Fail(grading::ModelStorage::Call::kReader, RegionErrorStatus(moved));
  Pass(200);
  EXPECT_EQ(*reply, "region error: not the leader");
  EXPECT_EQ(Locks::Of(*store_).waits().waiting(), 0);
}

TEST_F(Waiting, FailsTheRequestThatClosesACycleAcrossStores) {
  std::unique_ptr<Handlers> other = NewStore();
  Lock("a", 10);
  Lock("b", 20);
  const Reply first = Lock("b", 10, kForce);
  Pass(10);
  store_.swap(other);
  context_ = "resource_group_tag: 't'";
  const Reply second = Lock("a", 20);
  Pass(10);
  EXPECT_EQ(*second,
            Concat(R"(errors { deadlock { lock_ts: 10 lock_key: "a" deadlock_key_hash: )",
                   KeyHash("b"), R"( wait_chain { waiter: 10 owner: 20 key: "b" waited_ms: 10 })",
                   R"( wait_chain { waiter: 20 owner: 10 key: "a" tag: "t" waited_ms: 10 })",
                   R"( deadlock_key: "b" } })"));
  store_.swap(other);
  Pass(500);
  Unlock(20);
  EXPECT_EQ(*first, kGranted);
}

TEST_F(Waiting, FindsACycleThroughANewOwnerAfterAnOutageOfTheScheduler) {
  Lock("a", 10);
  Lock("b", 30);
  Lock("a", 20, kForce);
  const Reply first = Lock("a", 30, kForce);
  Pass(20);
  has_scheduler_ = false;
  Unlock(10);
  const Reply second = Lock("b", 20, kForce);
  Pass(100);
  has_scheduler_ = true;
  Pass(200);
  EXPECT_EQ(*first, "waits");
  EXPECT_HAS(*second, "deadlock");
}

TEST_F(Waiting, ReportsNoFirstLocksAndWithdrawsEndedWaits) {
  Lock("a", 10);
  Lock("b", 20);
  Lock("a", 30, "is_first_lock: true");
  Pass(300);
  EXPECT_EQ(reports_, 0);
  Lock("b", 10, "wait_timeout: 50");
  Pass(50);
  const Reply reply = Lock("a", 20);
  Pass(300);
  EXPECT_EQ(*reply, "waits");
}

TEST_F(Waiting, IsForgottenByTheGraphAfterSomeTimeOrIfItIsFull) {
  const auto cycles = [](size_t bytes_max, Duration pause) {
    control::WaitGraph graph(bytes_max);
    using Request = lockpb::DetectRequest;
    graph.Update(Parsed<Request>("keys { key: 'a' owner: 1 waits { waiter: 2 } }"), {});
    const auto last = Parsed<Request>("keys { key: 'b' owner: 2 waits { waiter: 1 } }");
    return graph.Update(last, pause).deadlocks_size();
  };
  EXPECT_EQ(cycles(10'000, control::WaitGraph::kLifetime / 2), 1);
  EXPECT_EQ(cycles(10'000, control::WaitGraph::kLifetime), 0);
  EXPECT_EQ(cycles(100, {}), 0);
}

// The expected value is from github.com/dgryski/go-farm, which client-go uses.
TEST(KeyHash, IsThatOfTheClientsForAllLengths) {
  uint64_t sum = 0;
  for (std::string key; key.size() < 300; key += static_cast<char>(200 + 37 * key.size())) {
    sum += KeyHash(key);
  }
  EXPECT_EQ(sum, 0x268c6b5efd90cf86U);
}

}  // namespace
}  // namespace tinykv::txn
