#include "database/txn/locks/locks_test_util.h"

namespace tinykv::txn {
namespace {

using PessimisticLock = LocksTest;

TEST_F(PessimisticLock, ConflictsOnlyWithCommitsAboveItsTimestamp) {
  Write("b", 20);
  EXPECT_HAS(*Lock("ab", 10), "conflict_commit_ts: 21 reason: PessimisticRetry");
  EXPECT_EQ(AllLocks(), "");
  EXPECT_EQ(*Lock("ab", 10, "for_update_ts: 21"), "");
  EXPECT_EQ(PutLocked("ab", 10), "");
  EXPECT_EQ(CommitAt("b", 10, 30), "");
  EXPECT_EQ(Read("b"), R"(value: "v10")");
}

TEST_F(PessimisticLock, TellsValuesAndExistence) {
  Write("a", 5);
  EXPECT_EQ(*Lock("ab", 10, "return_values: true lock_only_if_exists: true"),
            R"(values: "v5" values: "" not_founds: false not_founds: true)");
  EXPECT_FALSE(Contains(AllLocks(), R"(key: "b")"));
  EXPECT_EQ(*Lock("ab", 10, "check_existence: true"), "not_founds: false not_founds: true");
  EXPECT_HAS(*Lock("c", 10, "mutations { op: PessimisticLock key: 'a' assertion: NotExist }"),
             "already_exist");
}

TEST_F(PessimisticLock, IsForcedAfterANewerCommitAndCanBeRepeated) {
  Write("a", 20);
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(*Lock("a", 10, kForce), R"(results { type: LockedWithConflict value: "v20" )"
                                      "existence: true locked_with_conflict_ts: 21 }");
  }
  EXPECT_HAS(AllLocks(), "lock_type: PessimisticLock lock_for_update_ts: 21");
}

TEST_F(PessimisticLock, DoesNotWaitIfAnEarlierKeyEndsTheRequest) {
  Write("a", 5);
  Lock("b", 20);
  const std::string insert = "mutations { op: PessimisticLock key: 'a' assertion: NotExist }";
  EXPECT_HAS(*Lock("b", 10, insert), "already_exist");

  const Reply both = Lock("ab", 10, "return_values: true");
  EXPECT_EQ(*both, "waits");
  Pass(1000);
  EXPECT_TRUE(both->starts_with("errors { locked")) << *both;
  EXPECT_FALSE(Contains(*both, "values"));
}

TEST_F(PessimisticLock, IsRefusedToALateRequest) {
  Write("a", 10);
  ASSERT_EQ(Call(&Handlers::KvBatchRollback, "start_version: 10 keys: 'b'"), "");
  ASSERT_EQ(Put("c", 10), "");
  for (const char* key : {"a", "b", "c"}) EXPECT_HAS(*Lock(key, 10, kForce), "type: Failed");
  EXPECT_FALSE(Contains(AllLocks(), "Pessimistic"));
}

TEST_F(PessimisticLock, IsRemovedWithoutARecordUnlessItIsNewerOrPrewritten) {
  Lock("abc", 10);
  Lock("b", 10, "for_update_ts: 15");
  ASSERT_EQ(PutLocked("c", 10), "");
  EXPECT_EQ(Call(&Locks::UnlockKeys, "start_version: 10 for_update_ts: 14 keys: ['a', 'b', 'c']"),
            "");
  EXPECT_TRUE(AllLocks().starts_with(R"(locks { primary_lock: "b")"));
  EXPECT_HAS(Read("c"), "locked");
  EXPECT_EQ(*Lock("a", 10), "");
}

TEST_F(PessimisticLock, IsRemovedFromAWholeRegion) {
  std::string many;
  for (int i = 0; i < 600; ++i) many += Concat("mutations { op: PessimisticLock key: '", i, "' }");
  ASSERT_EQ(*Lock("a", 10, many), "");
  Unlock(10);
  EXPECT_EQ(AllLocks(), "");
  ASSERT_EQ(*Lock("a", 10, many), "");
  EXPECT_EQ(Call(&Handlers::CheckAndResolveLock, "start_version: 10"), "");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(PessimisticLock, NeverBecomesAVersion) {
  Lock("abc", 10);
  EXPECT_HAS(CommitAt("a", 10, 20), "has not prewritten its primary");
  ASSERT_EQ(PutLocked("a", 10), "");
  EXPECT_EQ(CommitAt("b", 10, 20), "");
  EXPECT_EQ(Call(&Handlers::CheckAndResolveLock, "start_version: 10 commit_version: 20"), "");
  EXPECT_EQ(AllLocks(), "");
  EXPECT_EQ(Read("a"), R"(value: "v10")");
  EXPECT_EQ(Put("bc", 15), "");
}

TEST_F(PessimisticLock, EndsWithAOnePhaseCommit) {
  Lock("ab", 10);
  const Reply next = Lock("b", 20, kForce);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(PutLocked("ab", 10, kOnePhase), "one_pc_commit_ts: 101");
  EXPECT_HAS(*next, R"(value: "v10")");
  EXPECT_FALSE(Contains(AllLocks(), "lock_version: 10"));
}

TEST_F(PessimisticLock, IsMissedByThePrewriteEvenIfALateRequestHasTakenItAgain) {
  Lock("a", 10, kForce);
  Unlock(10);
  Write("a", 20);
  EXPECT_HAS(PutLocked("a", 10), "pessimistic lock not found");
  Lock("a", 10, kForce);
  EXPECT_HAS(PutLocked("a", 10, "for_update_ts_constraints { expected_for_update_ts: 10 }"),
             "pessimistic lock not found");
}

TEST_F(PessimisticLock, PassesItsTtlAndMinimumToThePrewrite) {
  Lock("a", 10, "min_commit_ts: 11");
  Call(&Handlers::KvTxnHeartBeat, "primary_lock: 'a' start_version: 10 advise_lock_ttl: 70");
  EXPECT_HAS(State("caller_start_ts: 30"), "lock_type: PessimisticLock");
  ASSERT_EQ(PutLocked("a", 10, "min_commit_ts: 11"), "");
  EXPECT_HAS(AllLocks(), "lock_ttl: 70 min_commit_ts: 31");
}

TEST_F(PessimisticLock, NeverDecidesItsTransaction) {
  const std::string met = "resolving_pessimistic_lock: true verify_is_primary: true ";
  Lock("ab", 10);
  EXPECT_EQ(State(met, "current_ts: ", kAfterTheTtl), "action: TTLExpirePessimisticRollback");
  EXPECT_HAS(State(met), "txn_not_found");
  EXPECT_EQ(State(met, "rollback_if_not_exist: true"), "action: LockNotExistDoNothing");
  ASSERT_EQ(*Lock("ca", 10), "");
  EXPECT_HAS(State(met, "current_ts: ", kAfterTheTtl), "error { primary_mismatch");
  ASSERT_EQ(PutLocked("ca", 10), "");
  EXPECT_HAS(State(met, "current_ts: ", kAfterTheTtl), "error { primary_mismatch");
  EXPECT_HAS(State("current_ts: ", kAfterTheTtl), "abort: \"the primary key of transaction 10");
}

TEST_F(PessimisticLock, IsRolledBackForGoodIfAPrewrittenLockNamesIt) {
  Lock("ab", 10);
  ASSERT_EQ(PutLocked("b", 10, "primary_lock: 'a'"), "");
  EXPECT_EQ(State("current_ts: ", kAfterTheTtl), "action: TTLExpireRollback");
  EXPECT_HAS(*Lock("a", 10), "PessimisticLockRolledBack");
}

TEST_F(PessimisticLock, NeedsTheFormatLevel) {
  format_ = FailedPrecondition("the level is held");
  EXPECT_EQ(*Lock("a", 10), "the level is held");
  ASSERT_EQ(Put("a", 10, "min_commit_ts: 11 txn_size: 3"), "");
  EXPECT_TRUE(AllLocks().ends_with("lock_ttl: 50 }"));
  format_ = absl::OkStatus();
  EXPECT_EQ(*Lock("b", 10), "");
}

TEST_F(PessimisticLock, RefusesWhatItDoesNotHonour) {
  EXPECT_HAS(*Lock("a", 10, "mutations { op: 8 key: 'b' }"), "no shared locks");
  EXPECT_HAS(*Lock("a", 10, "force: true"), "only in the modes");
  EXPECT_HAS(*Lock("ab", 10, kForce), "needs one key");
  EXPECT_HAS(*Lock("a", 10, "for_update_ts: 0"), "needs a for_update_ts");
  EXPECT_HAS(*Lock("a", 10, "lock_only_if_exists: true"), "needs return_values");
  EXPECT_HAS(*Lock("a", 10, "primary_lock: ''"), "the primary");
  EXPECT_EQ(AllLocks(), "");
}

}  // namespace
}  // namespace tinykv::txn
