#include "stage4-txn/extras/locks/locks_test_util.h"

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
  EXPECT_HAS(Put("b", 10, skip), "conflict");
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
  const std::string more = "for_update_ts: 21 pessimistic_actions: NeedLock assertion_level: Fast";
  EXPECT_HAS(Call(TikvPrewrite, Fields("a", 10, "assertion: NotExist", more)),
             "existing_start_ts: 20 existing_commit_ts: 21");
  EXPECT_EQ(Call(TikvPrewrite, Fields("a", 10, "assertion: Exist", more)), "");
}

TEST_F(TikvWrites, LoseNoCommitToAClientThatHasAskedAtAnOldPrimary) {
  Lock("ab", 10);
  Lock("cde", 10, "for_update_ts: 11");
  ASSERT_EQ(PutLocked("cde", 10), "");
  ASSERT_EQ(CommitAt("c", 10, 20), "");
  ASSERT_EQ(State("current_ts: ", kAfterTheTtl), "action: TTLExpireRollback");
  EXPECT_EQ(Call(&Handlers::ResolveKeys, "start_version: 10 keys: 'd'"), "");
  EXPECT_HAS(Read("e"), "locked");
  EXPECT_EQ(Call(&Handlers::ResolveKeys, "txn_infos { txn: 10 }"), "");
  for (const char* key : {"d", "e"}) EXPECT_EQ(Read(key), R"(value: "v10")");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(TikvWrites, RollBackThePrimaryBeforeAnotherKey) {
  ASSERT_EQ(Put("ab", 10), "");
  EXPECT_EQ(Call(&Handlers::ResolveKeys, "start_version: 10 keys: 'b'"), "");
  EXPECT_HAS(CommitAt("a", 10, 20), "was rolled back");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(TikvWrites, ResolveAllLocksOfALargeTransactionIfTheClientNamesOne) {
  ASSERT_EQ(Put("abc", 10, "txn_size: 5000"), "");
  EXPECT_EQ(Call(&Handlers::ResolveKeys, "start_version: 10 keys: 'b'"), "");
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
