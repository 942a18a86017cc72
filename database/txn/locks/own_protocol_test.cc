#include "common/base/proto_text.h"
#include "common/env/coroutine.h"
#include "database/txn/locks/locks_test_util.h"
#include "stage4-txn/server/verified_calls.h"

namespace tinykv::txn {
namespace {

using OwnProtocol = LocksTest;

// OneStore is the cluster in which VerifiedCalls searches for locks.
class OneStore final : public Cluster {
 public:
  OneStore(TxnHandlers& handlers, const uint64_t& now) : handlers_(handlers), now_(now) {}

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override { co_return now_; }
  std::vector<Keys> GroupByRegion(Keys keys) override { return {keys}; }

  // Makes each search take 10 ms.
  void SlowDown(Executor& executor) { executor_ = &executor; }
  int searches() const { return searches_; }

  VerifiedCalls* first_leader = nullptr;  // It gets the requests to collect garbage.

 private:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan, TxnRequest request) override {
    if (const auto* collect = std::get_if<kvrpcpb::GCRequest>(&request)) {
      co_return co_await first_leader->CollectGarbage(*collect);
    }
    ++searches_;
    if (executor_ != nullptr) co_await SleepFor(*executor_, std::chrono::milliseconds(10));
    const auto& search = std::get<kvrpcpb::ScanLockRequest>(request);
    TKV_CO_ASSIGN_OR_RETURN(const auto locks, co_await handlers_.KvScanLock(search));
    co_return TxnResponse(locks);
  }

  TxnHandlers& handlers_;
  const uint64_t& now_;
  Executor* executor_ = nullptr;
  int searches_ = 0;
};

TEST_F(OwnProtocol, LocksAKeyAndReturnsItsNewestValue) {
  Write("a", 20);
  EXPECT_EQ(Call(&Locks::KvLock, "key: 'a' primary_lock: 'a' start_version: 10"),
            R"(value: "v20" commit_version: 21)");
  EXPECT_HAS(Call(&Handlers::KvPrewrite, Fields("a", 10, "", "")), "conflict_ts: 21");
  EXPECT_EQ(Call(&Handlers::KvPrewrite, Fields("a", 10, "for_update_ts: 21", "key_count: 1")),
            "commit_version: 101");
}

TEST_F(OwnProtocol, LetsAReaderPass) {
  ASSERT_EQ(Call(&Handlers::KvPrewrite, Fields("ab", 10, "", "min_commit_ts: 11")), "");
  EXPECT_HAS(Call(&Handlers::KvGet, "key: 'b' version: 30"), "min_commit_ts: 11");
  EXPECT_EQ(Call(&Handlers::KvCheckTxnStatus, "primary_key: 'a' lock_ts: 10 caller_start_ts: 30"),
            "lock_ttl: 50 is_pushed: true");
  const std::string passed = "context { passed_locks: 10 } ";
  EXPECT_EQ(Call(&Handlers::KvBatchGet, passed, "keys: 'b' version: 30"), "");
  EXPECT_EQ(Call(&Handlers::KvScan, passed, "limit: 9 version: 30"), "");
  EXPECT_EQ(Call(&Handlers::KvChanges, passed, "until: 30"), "");
  EXPECT_HAS(Call(&Handlers::KvCommit, "keys: 'a' start_version: 10 commit_version: 20"),
             "} min_commit_ts: 31");
}

TEST_F(OwnProtocol, ShowsNoPessimisticLockToReaders) {
  Write("a", 5);
  Lock("a", 10);
  EXPECT_EQ(Call(&Handlers::KvScanLock, "max_version: 30"), "");
  EXPECT_EQ(Call(&Handlers::KvChanges, "until: 30"),
            R"(changes { key: "a" commit_version: 6 value: "v5" })");
  const kvrpcpb::Context context;
  const auto of_read = sim::Spawn(executor_, store_->ReaderAt(context, {}, 30));
  executor_.RunUntilIdle();
  EXPECT_FALSE(MvccReader(**of_read->Take()).GetLock("a")->has_value());
}

TEST_F(OwnProtocol, ResolvesNoPrimaryBelowItsMinimum) {
  ASSERT_EQ(Call(&Handlers::KvPrewrite, Fields("ab", 10, "", "min_commit_ts: 31")), "");
  EXPECT_HAS(Call(&Handlers::CheckAndResolveLock, "start_version: 10 commit_version: 30"),
             "retryable: \"a reader has passed");
  EXPECT_EQ(Call(&Handlers::CheckAndResolveLock, "start_version: 10 commit_version: 31"), "");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(OwnProtocol, ResolvesAPessimisticLockWithoutARecord) {
  Lock("ab", 10);
  ASSERT_EQ(PutLocked("a", 10), "");
  const Reply waiting = Lock("b", 20, kForce);
  EXPECT_EQ(Call(&Handlers::CheckAndResolveLock, "start_version: 10"), "");
  EXPECT_EQ(*waiting, "results { }");
  Unlock(20);
  EXPECT_HAS(*Lock("a", 10), "PessimisticLockRolledBack");
  EXPECT_EQ(*Lock("b", 10), "");
}

TEST_F(OwnProtocol, ResolvesTwiceAtOnceAlthoughAPessimisticLockVanishes) {
  Lock("pab", 10);
  ASSERT_EQ(PutLocked("pa", 10), "");
  ASSERT_EQ(CommitAt("p", 10, 20), "");
  const auto request = Parsed<kvrpcpb::ResolveLockRequest>("start_version: 10 commit_version: 20");
  const Handler<kvrpcpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse> resolve =
      std::bind_front(&Handlers::CheckAndResolveLock, store_.get());
  const Reply first = std::make_shared<std::string>("waits");
  StartCoroutine(AsioExecutor(executor_), Await(resolve, request, first));
  EXPECT_EQ(Call(resolve, ProtoText(request)), "");
  EXPECT_EQ(*first, "");
  EXPECT_EQ(Read("a") + Read("b") + AllLocks(), R"(value: "v10"not_found: true)");
}

TEST_F(OwnProtocol, HidesPessimisticLocksFromTheStudentsResolve) {
  Lock("ab", 10);
  ASSERT_EQ(PutLocked("a", 10), "");
  const Reply waiting = Lock("a", 20, kForce);
  EXPECT_EQ(Call(&Handlers::KvResolveLock, "start_version: 10 commit_version: 15"), "");
  EXPECT_HAS(*waiting, "results");
  Unlock(20);
  EXPECT_HAS(AllLocks(), "PessimisticLock");
}

TEST_F(OwnProtocol, ChecksBothPrimariesOfATransactionThatHasChangedIt) {
  Lock("a", 10, "min_commit_ts: 100");
  Lock("b", 10);
  ASSERT_EQ(PutLocked("b", 10, "min_commit_ts: 100"), "");
  EXPECT_HAS(Call(&Handlers::KvCommit, "keys: ['a', 'b'] start_version: 10 commit_version: 100"),
             "has not prewritten its primary key");
  EXPECT_HAS(Call(&Handlers::CheckAndResolveLock, "start_version: 10 commit_version: 50"),
             "a reader has passed");
  EXPECT_HAS(Read("b"), "locked");
}

TEST_F(OwnProtocol, ReportsAnEarlyCommitBeforeAMissingKey) {
  ASSERT_EQ(Put("b", 10, "min_commit_ts: 31"), "");
  EXPECT_HAS(Call(TikvCommit, "keys: ['a', 'b'] start_version: 10 commit_version: 30"),
             "commit_ts_expired");
}

TEST_F(OwnProtocol, PrewritesLockedAndUnlockedKeysTogetherOrNotAtAll) {
  Lock("a", 10);
  Write("b", 20);
  const std::string locked =
      "primary_lock: 'a' mutations { key: 'a' value: 'x' for_update_ts: 10 }";
  EXPECT_HAS(Call(&Handlers::KvPrewrite, Fields("bc", 10, "", locked)), "conflict_ts: 21");
  EXPECT_HAS(AllLocks(), "PessimisticLock");
  EXPECT_EQ(Read("c"), "not_found: true");
  EXPECT_EQ(Call(&Handlers::KvPrewrite, Fields("c", 10, "value: 'y'", locked + "key_count: 2")),
            "commit_version: 101");
  EXPECT_EQ(Read("a") + Read("c") + AllLocks(), R"(value: "x"value: "y")");
}

TEST_F(OwnProtocol, KeepsEachConflictFinal) {
  Lock("a", 10);
  const std::string blocked = Fields("a", 20, "", "key_count: 1");
  EXPECT_HAS(Call(&Handlers::KvPrewrite, blocked), "conflict");
  Unlock(10);
  EXPECT_HAS(Call(&Handlers::KvPrewrite, blocked), "conflict");

  Write("a", 30);
  Lock("a", 10, kForce);
  EXPECT_HAS(Call(&Handlers::KvPrewrite, Fields("a", 10, "for_update_ts: 10", "key_count: 1")),
             "conflict");
  EXPECT_EQ(Call(&Locks::KvLock, "key: 'a' primary_lock: 'a' start_version: 10"),
            R"(error { conflict { start_ts: 10 conflict_ts: 10 key: "a" primary: "a" } })");
  EXPECT_EQ(Read("a"), R"(value: "v30")");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(OwnProtocol, RemovesALockOnlyAfterTheHeartbeatsHaveEnded) {
  Lock("ab", 10);
  Call(&Handlers::KvTxnHeartBeat, "primary_lock: 'a' start_version: 10 advise_lock_ttl: 100");
  const std::string lock = "key: 'b' primary_lock: 'b' start_version: 20 wait_timeout: -1";
  timestamp_ = kAfterTheTtl;
  EXPECT_EQ(Call(&Locks::KvLock, lock), "held_by: 10");
  timestamp_ = 2 * kAfterTheTtl;
  EXPECT_EQ(Call(&Locks::KvLock, lock), "");
}

TEST_F(OwnProtocol, LetsNoPrewriteWaitForATransactionThatWaitsForIt) {
  Lock("a", 10);
  Lock("b", 20);
  const Reply waiting = Lock("a", 20, Concat(kForce, "primary_lock: 'b'"));
  EXPECT_HAS(
      Call(&Handlers::KvPrewrite,
           Fields("b", 10, "", "primary_lock: 'a' mutations { key: 'a' for_update_ts: 10 }")),
      "conflict");
  ASSERT_EQ(Call(&Handlers::KvBatchRollback, "start_version: 10 keys: 'a'"), "");
  EXPECT_EQ(*waiting, "results { }");
}

TEST_F(OwnProtocol, KeepsALockWhoseTransactionStillWaitsForItsPrimary) {
  const std::string lock = "key: 'b' primary_lock: 'b' start_version: 30 wait_timeout: -1";
  ASSERT_EQ(Put("a", 20), "");
  Lock("b", 10, "primary_lock: 'a'");
  EXPECT_EQ(Call(&Locks::KvLock, lock), "held_by: 10");
  ASSERT_EQ(CommitAt("a", 20, 25), "");
  EXPECT_EQ(Call(&Locks::KvLock, lock), "held_by: 10");
  timestamp_ = kAfterTheTtl;
  EXPECT_EQ(Call(&Locks::KvLock, lock), "");
}

// Clients of this protocol rely on the rule to end a deadlock of two prewrites.
TEST_F(OwnProtocol, RollsBackAWriterWhosePrimaryAnotherTransactionHasLocked) {
  const std::string question = "primary_key: 'a' lock_ts: 10 met_lock_ttl: 50";
  EXPECT_EQ(Call(&Handlers::KvCheckTxnStatus, question), "lock_ttl: 50");
  ASSERT_EQ(Put("a", 20), "");
  EXPECT_EQ(Call(&Handlers::KvCheckTxnStatus, question), "action: LockNotExistRollback");
}

TEST_F(OwnProtocol, RemovesALockWithAnOldPrimaryWithoutEndingItsTransaction) {
  Lock("ab", 10);
  Lock("cad", 10, "for_update_ts: 11");
  ASSERT_EQ(PutLocked("ca", 10), "");
  EXPECT_EQ(Call(&Handlers::KvPrewrite, Fields("b", 20, "", "")), "");
  EXPECT_EQ(PutLocked("d", 10, "primary_lock: 'c'"), "");
  for (const char* key : {"c", "a", "d"}) EXPECT_EQ(CommitAt(key, 10, 30), "");
}

TEST_F(OwnProtocol, CollectsPessimisticLocksUpToTheSafePoint) {
  Lock("a", 10);
  Lock("b", 20);
  ASSERT_EQ(Put("c", 10), "");
  safe_point_ = 10;
  EXPECT_EQ(Call(&Handlers::KvScanLock, "max_version: 30 limit: 2"), R"(next_key: "b\000")");
  EXPECT_TRUE(AllLocks().starts_with(R"(locks { primary_lock: "b")"));
  EXPECT_HAS(Call(&Handlers::KvScanLock, "max_version: 30"), R"(key: "c")");
  EXPECT_HAS(*Lock("a", 10), "too old");
  EXPECT_HAS(Put("a", 10), "too old");
}

TEST_F(OwnProtocol, RepeatedRequestsToCollectGarbageShareOneSearch) {
  OneStore cluster(*store_, timestamp_);
  cluster.SlowDown(executor_);
  VerifiedCalls verified(storage_, *store_, cluster);
  const VerifiedCalls::Collector collect =
      std::bind_front(&VerifiedCalls::CollectGarbage, &verified);
  safe_point_ = 20;
  const Reply first = Start(collect, "safe_point: 10");
  EXPECT_HAS(Call(collect, "safe_point: 10"), "region error");
  Pass(20);
  EXPECT_EQ(*first, "");
  EXPECT_EQ(Call(collect, "safe_point: 10"), "");
  EXPECT_EQ(cluster.searches(), 1);

  // A search that has failed does not prevent the next one.
  ASSERT_EQ(Put("a", 30), "");
  safe_point_ = 30;
  for (int attempt = 0; attempt < 2; ++attempt) {
    const Reply refused = Start(collect, "safe_point: 30");
    Pass(20);
    EXPECT_HAS(*refused, "still locks");
  }
}

TEST_F(OwnProtocol, AllStoresShareTheSearchOfTheFirstLeader) {
  OneStore cluster(*store_, timestamp_);
  VerifiedCalls first(storage_, *store_, cluster);
  cluster.first_leader = &first;
  const auto collect_at_new_store = [&](const std::string& safe_point) {
    VerifiedCalls other(storage_, *store_, cluster);
    const VerifiedCalls::Collector collect =
        std::bind_front(&VerifiedCalls::CollectGarbage, &other);
    return Call(collect, "start_key: 'm' safe_point: " + safe_point);
  };
  safe_point_ = 20;
  for (int store = 0; store < 3; ++store) EXPECT_EQ(collect_at_new_store("10"), "");
  EXPECT_EQ(cluster.searches(), 1);
  ASSERT_EQ(Put("a", 30), "");
  safe_point_ = 30;
  EXPECT_HAS(collect_at_new_store("30"), "still locks");
}

TEST_F(OwnProtocol, LetsAReaderWithoutTheWriteRolePassButNotDecide) {
  OneStore cluster(*store_, timestamp_);
  VerifiedCalls verified(storage_, *store_, cluster);
  const Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse> own =
      std::bind_front(&VerifiedCalls::CheckStatusForReader, &verified);
  const Handler<lockpb::CheckTxnStatusRequest, lockpb::CheckTxnStatusResponse> check =
      std::bind_front(TikvCheckStatusForReader, own);
  ASSERT_EQ(Put("a", 10, "min_commit_ts: 11"), "");
  EXPECT_HAS(Call(check, "primary_key: 'a' lock_ts: 10 caller_start_ts: 100"), "Pushed");
  EXPECT_FALSE(
      Contains(Call(check, "primary_key: 'a' lock_ts: 10 caller_start_ts: 101"), "Pushed"));
  EXPECT_HAS(Call(check, "primary_key: 'a' lock_ts: 20 caller_start_ts: 100"), "txn_not_found");
  EXPECT_EQ(CommitAt("a", 10, 101), "");

  Lock("b", 10, "min_commit_ts: 11");
  EXPECT_HAS(Call(check, "primary_key: 'b' lock_ts: 10 caller_start_ts: 100"), "Pushed");
  timestamp_ = kAfterTheTtl;
  EXPECT_EQ(Call(own, "primary_key: 'b' lock_ts: 10 current_ts: ", kAfterTheTtl), "lock_ttl: 1");
  const Handler<kvrpcpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse> resolve =
      std::bind_front(&VerifiedCalls::ResolveForReader, &verified);
  EXPECT_EQ(Call(resolve, "start_version: 10"), "");
  EXPECT_HAS(AllLocks(), "PessimisticLock");
}

using OnePhaseValues = LocksTest;

TEST_F(OnePhaseValues, AreInTheVersionUpToOneKibibyteAndReadAlike) {
  for (const size_t size : {0, 255, 256, 1024, 1025}) {
    const std::string value = Concat("value: '", std::string(size, 'v'), "'");
    Call(TikvPrewrite, Fields("a", ++timestamp_, value, kOnePhase));
    EXPECT_EQ(storage_.seen().writes.back().modifies().size(), size <= 1024 ? 1u : 2u);
    const uint64_t start = ++timestamp_;
    EXPECT_EQ(Call(TikvPrewrite, Fields("b", start, value, "")), "");
    EXPECT_EQ(CommitAt("b", start, ++timestamp_), "");
    EXPECT_EQ(Read("a"), Read("b")) << size;
    EXPECT_HAS(Read("a"), std::string(size, 'v'));
  }
}

}  // namespace
}  // namespace tinykv::txn
