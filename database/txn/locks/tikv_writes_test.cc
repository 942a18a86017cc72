#include "database/txn/locks/locks_test_util.h"

namespace tinykv::txn {
namespace {

using TikvWrites = LocksTest;

TEST_F(TikvWrites, NameTheWinnerAndTheReasonOfAConflict) {
  Write("a", 20);
  EXPECT_EQ(Put("a", 10), R"(errors { conflict { start_ts: 10 conflict_ts: 20 key: "a" )"
                          R"(primary: "a" conflict_commit_ts: 21 reason: Optimistic } })");
}

TEST_F(TikvWrites, RollBackAMissingPrimaryWhateverTheTimeIs) {
  EXPECT_HAS(State("current_ts: 5"), "txn_not_found");
  EXPECT_EQ(State("current_ts: 5 rollback_if_not_exist: true"), "action: LockNotExistRollback");
  // Later rollbacks do not replace the record.
  Call(&Handlers::KvBatchRollback, "start_version: 20 keys: 'a'");
  EXPECT_HAS(Put("a", 10), "SelfRolledBack");
}

TEST_F(TikvWrites, PushOnlyATransactionThatDoesNotEndSoon) {
  const auto ask = [&](uint64_t caller) {
    return Start<lockpb::CheckTxnStatusRequest, lockpb::CheckTxnStatusResponse>(
        std::bind_front(TikvCheckStatusPatiently, std::ref(*store_), std::ref(executor_)),
        Concat("primary_key: 'a' lock_ts: 10 caller_start_ts: ", caller));
  };
  ASSERT_EQ(Put("a", 10, "min_commit_ts: 11"), "");
  const Reply first = ask(20);
  EXPECT_EQ(*first, "waits");
  Pass(70);
  EXPECT_HAS(*first, "MinCommitTSPushed");
  EXPECT_HAS(*ask(15), "MinCommitTSPushed");

  const Reply second = ask(40);
  EXPECT_EQ(CommitAt("a", 10, 30), "");
  Pass(5);
  EXPECT_EQ(*second, "commit_version: 30");
}

TEST_F(TikvWrites, CommitInOnePhaseOnlyWithinTheBoundsOfTheClient) {
  EXPECT_EQ(Put("a", 10, Concat(kOnePhase, "max_commit_ts: 101")), "one_pc_commit_ts: 101");
  Lock("b", 20);
  EXPECT_EQ(PutLocked("b", 20, Concat(kOnePhase, "max_commit_ts: 101")), "");
  EXPECT_EQ(Put("c", 30, Concat(kOnePhase, "min_commit_ts: 200")), "");
  for (const char* key : {"b", "c"}) EXPECT_HAS(Read(key), "locked");
}

TEST_F(TikvWrites, LeaveNoLocksToAClientWithoutASecondPhase) {
  has_scheduler_ = false;
  EXPECT_HAS(Put("a", 10, kOnePhase), "region error");
  EXPECT_EQ(AllLocks(), "");
  EXPECT_EQ(Put("b", 20, Concat(kOnePhase, "min_commit_ts: 21")), "");
  has_scheduler_ = true;
  EXPECT_EQ(Put("a", 10, kOnePhase), "one_pc_commit_ts: 101");
}

TEST_F(TikvWrites, CheckAKeyWithoutALockAsItsActionSays) {
  Write("ab", 20);
  const std::string skip = "for_update_ts: 15 pessimistic_actions: SkipCheck";
  EXPECT_HAS(Put("a", 10, "for_update_ts: 25 pessimistic_actions: CheckConflict"), "Lazy");
  EXPECT_EQ(Put("a", 10, skip), "");
  context_ = "is_retry_request: true";
  EXPECT_HAS(Put("b", 10, skip), "PessimisticLockNotFound");
}

// The requests are those of client-go.
TEST_F(TikvWrites, EndADeadlockBetweenAPrewriteAndALockRequest) {
  Lock("a", 10);
  Lock("b", 20);
  const Reply waiting = Lock("a", 20, "primary_lock: 'b'");
  const std::string actions = "for_update_ts: 10 pessimistic_actions: [NeedLock, SkipCheck]";
  EXPECT_EQ(Put("ab", 10, actions),
            R"(errors { locked { primary_lock: "b" lock_version: 20 key: "b" )"
            "lock_type: PessimisticLock lock_for_update_ts: 20 } }");
  EXPECT_EQ(
      Call(TikvCheckStatus, "primary_key: 'b' lock_ts: 20 caller_start_ts: 10 ",
           "resolving_pessimistic_lock: true verify_is_primary: true current_ts: ", UINT64_MAX),
      "action: TTLExpirePessimisticRollback");
  ASSERT_EQ(Put("ab", 10, actions), "");
  for (const char* key : {"a", "b"}) EXPECT_EQ(CommitAt(key, 10, 30), "");
  EXPECT_HAS(*waiting, "PessimisticRetry");
  EXPECT_HAS(PutLocked("b", 20), "PessimisticLockNotFound");
}

TEST_F(TikvWrites, LetAWriterWaitForItsPrimaryAlthoughAReaderAsks) {
  ASSERT_EQ(Put("a", 5), "");
  ASSERT_EQ(Put("b", 10, "primary_lock: 'a'"), "");
  EXPECT_HAS(Put("a", 10), "locked");
  EXPECT_HAS(State("caller_start_ts: 20 current_ts: 20"), "txn_not_found");
  ASSERT_EQ(Call(&Handlers::KvBatchRollback, "start_version: 5 keys: 'a'"), "");
  EXPECT_EQ(Put("a", 10), "");
  EXPECT_EQ(CommitAt("a", 10, 30), "");
}

TEST_F(TikvWrites, CommitAKeyThatWasNotUsedSinceItsLockWasLost) {
  Lock("ab", 10);
  Unlock(10);
  EXPECT_EQ(PutLocked("ab", 10, kOnePhase), "one_pc_commit_ts: 101");
  EXPECT_EQ(Read("b"), R"(value: "v10")");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(TikvWrites, ReportLocksOnlyIfNoOtherKeyEndsThePrewrite) {
  Lock("ab", 5);
  Write("c", 5);
  Write("d", 20);
  const auto with = [&](const std::string& mutations) {
    return Put("ab", 10, "assertion_level: Fast " + mutations);
  };
  const std::string asserted = "mutations { key: 'c' assertion: NotExist } ";
  EXPECT_HAS(with(""), R"(} } errors { locked { primary_lock: "a" lock_version: 5 key: "b")");
  EXPECT_EQ(with("mutations { key: 'c' op: Insert }"), R"(errors { already_exist { key: "c" } })");
  EXPECT_TRUE(with(asserted).starts_with("errors { assertion_failed"));
  const std::string all = with(asserted + "mutations { key: 'd' }");
  EXPECT_TRUE(all.starts_with("errors { conflict") && !Contains(all, "} errors")) << all;
}

TEST_F(TikvWrites, AssertAProtectedKeyOnlyAtTheStrictLevel) {
  Write("abc", 5);
  Write("d", 20);
  const auto prewrite = [&](const char* key, const char* action, const char* level) {
    const std::string more =
        Concat("for_update_ts: 10 pessimistic_actions: ", action, " assertion_level: ", level);
    return Call(TikvPrewrite, Fields(key, 10, "assertion: NotExist", more));
  };
  EXPECT_HAS(prewrite("a", "NeedLock", "Fast"), "assertion_failed");  // The lock is missing.
  Lock("a", 10);
  EXPECT_HAS(prewrite("a", "NeedLock", "Strict"), "assertion_failed");
  EXPECT_EQ(prewrite("a", "NeedLock", "Fast"), "");
  EXPECT_HAS(prewrite("b", "SkipCheck", "Strict"), "assertion_failed");
  EXPECT_EQ(prewrite("b", "SkipCheck", "Fast"), "");
  EXPECT_HAS(prewrite("c", "CheckConflict", "Fast"), "assertion_failed");
  EXPECT_HAS(prewrite("d", "SkipCheck", "Strict"), "PessimisticLockNotFound");
}

TEST_F(TikvWrites, NameTheErrorOfACommitAfterARollback) {
  const std::string commit = "keys: 'a' start_version: 10 commit_version: 20";
  ASSERT_EQ(Put("a", 10), "");
  ASSERT_EQ(State("current_ts: ", kAfterTheTtl), "action: TTLExpireRollback");
  const std::string answer = Call(TikvCommit, commit);
  EXPECT_TRUE(answer.starts_with("error { retryable")) << answer;
  EXPECT_HAS(answer, "TxnLockNotFound");
  ASSERT_EQ(Put("b", 30), "");
  EXPECT_EQ(Call(TikvCommit, "keys: 'b' start_version: 30 commit_version: 40"), "");
}

TEST_F(TikvWrites, TellACommittedTransactionOfNoConflict) {
  Lock("a", 10);
  const std::string more =
      Concat(kOnePhase, "mutations { op: CheckNotExists key: 'c' } ",
             "for_update_ts: 10 pessimistic_actions: [CheckConflict, NeedLock, SkipCheck]");
  ASSERT_EQ(Put("ab", 10, more), "one_pc_commit_ts: 101");
  Write("abc", 200);
  Lock("abc", 300);
  context_ = "is_retry_request: true";
  EXPECT_EQ(Put("ab", 10, more), "one_pc_commit_ts: 101");
}

TEST_F(TikvWrites, CheckExistenceAfterConflictsAndAtTheNewestVersion) {
  Write("a", 20);
  for (const char* op : {"op: Insert", "op: CheckNotExists"}) {
    EXPECT_HAS(Call(TikvPrewrite, Fields("a", 10, op, "")), "conflict");
    EXPECT_HAS(Call(TikvPrewrite, Fields("a", 30, op, "")), "already_exist");
  }
  Lock("a", 10, kForce);
  const std::string more =
      "for_update_ts: 21 pessimistic_actions: NeedLock assertion_level: Strict";
  EXPECT_HAS(Call(TikvPrewrite, Fields("a", 10, "assertion: NotExist", more)),
             "existing_start_ts: 20 existing_commit_ts: 21");
  EXPECT_EQ(Call(TikvPrewrite, Fields("a", 10, "assertion: Exist", more)), "");
}

TEST_F(TikvWrites, ReportALockBeforeAKeyThatIsOnlyChecked) {
  Write("j", 5);
  ASSERT_EQ(Put("k", 10), "");
  const std::string answer = Put("k", 20, "mutations { op: CheckNotExists key: 'j' }");
  EXPECT_HAS(answer, "locked");
  EXPECT_FALSE(Contains(answer, "already_exist")) << answer;
}

TEST_F(TikvWrites, LoseNoCommitToAClientThatHasAskedAtAnOldPrimary) {
  Lock("ab", 10);
  Lock("cde", 10, "for_update_ts: 11");
  ASSERT_EQ(PutLocked("cde", 10), "");
  ASSERT_EQ(CommitAt("c", 10, 20), "");
  ASSERT_EQ(State("current_ts: ", kAfterTheTtl), "action: TTLExpireRollback");
  EXPECT_EQ(Resolve("start_version: 10 keys: 'd'"), "");
  EXPECT_HAS(Read("e"), "locked");
  EXPECT_EQ(Resolve("txn_infos { txn: 10 }"), "");
  for (const char* key : {"d", "e"}) EXPECT_EQ(Read(key), R"(value: "v10")");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(TikvWrites, RollBackThePrimaryBeforeAnotherKey) {
  ASSERT_EQ(Put("ab", 10), "");
  EXPECT_EQ(Resolve("start_version: 10 keys: 'b'"), "");
  EXPECT_HAS(CommitAt("a", 10, 20), "was rolled back");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(TikvWrites, ResolveAllLocksOfALargeTransactionIfTheClientNamesOne) {
  ASSERT_EQ(Put("abc", 10, "txn_size: 5000"), "");
  EXPECT_EQ(Resolve("start_version: 10 keys: 'b'"), "");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(TikvWrites, RefuseWhatTheyDoNotHonour) {
  EXPECT_HAS(Put("a", 10, "use_async_commit: true"), "no async commit");
  EXPECT_HAS(Put("a", 10, "skip_constraint_check: true"), "always checks");
  EXPECT_HAS(Put("a", 10, "txn_file_chunks: 1"), "no transaction files");
  EXPECT_HAS(Put("a", 10, "mutations { op: 7 key: 'b' }"), "no shared locks");
  EXPECT_HAS(Put("a", 10, "for_update_ts: 10"), "an action for each");
  EXPECT_HAS(Put("a", 10, "for_update_ts_constraints { index: 1 }"), "mutation 1 of 1");
  EXPECT_HAS(Put("a", 10, Concat("min_commit_ts: ", UINT64_MAX)), "too large");
  EXPECT_EQ(AllLocks(), "");
}

}  // namespace
}  // namespace tinykv::txn
