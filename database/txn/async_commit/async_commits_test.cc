#include "database/txn/async_commit/async_test_util.h"
#include "stage4-txn/server/verified_calls.h"

namespace tinykv::txn {
namespace {

// Transaction 10 writes the primary "a", and "b". The store's timestamps begin at 101.
class AsyncStoreTest : public AsyncTest {
 protected:
  static constexpr char kGo[] = " min_commit_ts: 11 ";
  static constexpr char kLate[] = " current_ts: 999999999999 ";

  std::string PutAsync(const std::string& keys, const std::string& more = kGo) {
    return Put(keys, 10, "primary_lock: 'a' use_async_commit: true secondaries: 'b' " + more);
  }
  void PutBoth() {
    EXPECT_EQ(PutAsync("a"), "min_commit_ts: 101");
    EXPECT_EQ(PutAsync("b"), "min_commit_ts: 102");
  }
  template <typename Request, typename Response>
  std::string Ask(Answer<Response> (AsyncCommits::*method)(const Request&),
                  const std::string& keys) {
    return *Start<Request, Response>(std::bind_front(method, &async_), "start_version: 10 " + keys);
  }
  std::string OwnState(const std::string& more) {
    return Call(&Handlers::KvCheckTxnStatus, "primary_key: 'a' lock_ts: 10 ", more);
  }
};

TEST_F(AsyncStoreTest, ARepeatedPrewriteGetsTheSameTimestampOrThatOfTheCommit) {
  PutBoth();
  EXPECT_EQ(PutAsync("a"), "min_commit_ts: 101");
  EXPECT_EQ(PutAsync("ab"), "min_commit_ts: 102");
  EXPECT_EQ(OwnState(kLate), "commit_version: 102");
  EXPECT_EQ(PutAsync("a"), "min_commit_ts: 102");
}

TEST_F(AsyncStoreTest, NoRequestOfAnotherClientRollsBackACompleteTransaction) {
  PutBoth();
  EXPECT_HAS(Ask(&AsyncCommits::KvBatchRollback, "keys: 'b'"), "has committed at 102");
  EXPECT_HAS(Ask(&AsyncCommits::KvBatchRollback, "keys: 'a'"), "abort");
  EXPECT_EQ(Resolve("start_version: 10 keys: 'b'"), "");
  EXPECT_EQ(Read("b", "version: 101"), "not_found: true");
  EXPECT_EQ(Read("b", "version: 102"), "value: \"v10\"");
}

TEST_F(AsyncStoreTest, AnIncompleteTransactionIsRolledBackForGood) {
  EXPECT_EQ(PutAsync("a"), "min_commit_ts: 101");
  EXPECT_EQ(OwnState("current_ts: 11"), "lock_ttl: 50");
  EXPECT_EQ(OwnState(kLate), "action: TTLExpireRollback");
  EXPECT_HAS(PutAsync("b"), "SelfRolledBack");
}

TEST_F(AsyncStoreTest, NothingIsDecidedWhileASecondaryIsSilent) {
  PutBoth();
  fault_ = [](const auto&, const auto&) { return Fault::kLosesRequest; };
  EXPECT_HAS(OwnState(kLate), "region error: ");
  fault_ = nullptr;
  EXPECT_EQ(OwnState(kLate), "commit_version: 102");
}

TEST_F(AsyncStoreTest, ACommittedSecondaryCommitsThePrimary) {
  PutBoth();
  EXPECT_HAS(CommitAt("b", 10, 101), "commit_ts_expired");
  EXPECT_EQ(CommitAt("b", 10, 102), "");
  EXPECT_EQ(Ask(&AsyncCommits::CheckSecondaryLocks, "keys: 'b'"), "commit_ts: 102");
  EXPECT_EQ(OwnState(kLate), "commit_version: 102");
}

TEST_F(AsyncStoreTest, OneOrdinaryLockLeavesTheDecisionToThePrimary) {
  EXPECT_EQ(PutAsync("a"), "min_commit_ts: 101");
  EXPECT_EQ(PutAsync("b", Concat(kGo, "max_commit_ts: 50")), "");
  EXPECT_EQ(PutAsync("b"), "");
  EXPECT_EQ(OwnState(kLate), "action: TTLExpireRollback");
}

TEST_F(AsyncStoreTest, ClientGoGetsSomeTimeToEndAnExpiredTransactionItself) {
  PutBoth();
  const std::string lock = State("verify_is_primary: true current_ts: ", kAfterTheTtl);
  EXPECT_HAS(lock, "use_async_commit: true min_commit_ts: 101 secondaries: \"b\"");
  EXPECT_HAS(Ask(&AsyncCommits::CheckSecondaryLocks, "keys: 'b'"), "min_commit_ts: 102");
  EXPECT_EQ(State("verify_is_primary: true", kLate), "commit_version: 102");
}

TEST_F(AsyncStoreTest, ATikvClientThatGivesUpWinsUnlessThePrimaryIsCommitted) {
  PutBoth();
  EXPECT_EQ(Ask(&AsyncCommits::TikvRollBack, "keys: 'a'"), "");
  // Another client has seen both locks before.
  EXPECT_EQ(Resolve("start_version: 10 commit_version: 102 keys: 'b'"), "");
  EXPECT_EQ(Read("b"), "not_found: true");
}

TEST_F(AsyncStoreTest, AFailedCheckOfAKeyEndsTheTransaction) {
  Write("c", 5);
  PutBoth();
  const std::string check = Fields("c", 10, "op: CheckNotExists",
                                   Concat(kGo, "primary_lock: 'a' use_async_commit: true"));
  EXPECT_HAS(Call(TikvPrewrite, check), "already_exist");
  EXPECT_EQ(OwnState(kLate), "");
}

TEST_F(AsyncStoreTest, ACheckThatMeetsAYoungerLockEndsTheTransaction) {
  EXPECT_EQ(Put("c", 20), "");
  PutBoth();
  const std::string check = Fields("c", 10, "op: CheckNotExists",
                                   Concat(kGo, "primary_lock: 'a' use_async_commit: true"));
  EXPECT_HAS(Call(TikvPrewrite, check), "locked");
  EXPECT_EQ(OwnState(kLate), "");
}

TEST_F(AsyncStoreTest, AReaderPassesOnlyBelowTheTimestampOfTheLock) {
  PutBoth();
  EXPECT_EQ(Read("b", "version: 101"), "not_found: true");
  EXPECT_HAS(Read("b", "version: 102"), "locked");
  EXPECT_EQ(OwnState("caller_start_ts: 100"), "lock_ttl: 50 is_pushed: true");
  EXPECT_EQ(OwnState("caller_start_ts: 102"), "lock_ttl: 50");
  const std::string newest = Concat("version: ", kAfterAllCommits);
  EXPECT_HAS(Read("a", newest), "locked { primary_lock: \"a\"");
  EXPECT_HAS(Call(&Handlers::KvScan, "limit: 1 ", newest), "locked { primary_lock: \"a\"");
  EXPECT_EQ(OwnState(Concat("caller_start_ts: ", kAfterAllCommits)), "lock_ttl: 50");
  context_ = "isolation_level: CheckTimestamp";
  EXPECT_HAS(Read("b", "version: 101"), "RcCheckTs");
}

TEST_F(AsyncStoreTest, AUserWhoMayOnlyReadCannotForceARollback) {
  PutBoth();
  timestamp_ = kAfterTheTtl;
  VerifiedCalls verified(storage_, *store_, *this);
  const StatusHandler check = std::bind_front(&VerifiedCalls::CheckStatusForReader, &verified);
  EXPECT_EQ(Call(check, "primary_key: 'a' lock_ts: 10 force_sync_commit: true", kLate),
            "commit_version: 102");
}

TEST_F(AsyncStoreTest, TheRustClientGetsAnErrorWhereClientGoFallsBack) {
  has_scheduler_ = false;
  EXPECT_HAS(PutAsync("a", ""), "region error: the store has got no timestamp");
  has_scheduler_ = true;
  std::string many;
  for (int i = 0; i < 4096; ++i) many += " secondaries: 'c'";
  EXPECT_HAS(PutAsync("a", many), "the limits are 4096 and 262144");
  EXPECT_HAS(PutAsync("a", "secondaries: ''"), "has 0 bytes");
  async_format_ = FailedPrecondition("needs format level 4");
  EXPECT_EQ(PutAsync("a", ""), "needs format level 4");
  EXPECT_EQ(AllLocks(), "");
  EXPECT_EQ(PutAsync("a"), "");
  EXPECT_EQ(OwnState(kLate), "action: TTLExpireRollback");
}

TEST_F(AsyncStoreTest, AKeyThatTheRustClientOnlyChecksGetsALock) {
  EXPECT_EQ(PutAsync("a", ""), "min_commit_ts: 101");
  const std::string check =
      Fields("b", 10, "op: CheckNotExists", "primary_lock: 'a' use_async_commit: true");
  EXPECT_EQ(Call(TikvPrewrite, check), "min_commit_ts: 102");
  EXPECT_EQ(OwnState(kLate), "commit_version: 102");
}

TEST_F(AsyncStoreTest, AReaderWaitsForASecondPhaseInsteadOfMeetingItsLock) {
  PutBoth();
  using Moment = grading::ModelStorage::Moment;
  storage_.SetPause([this](Moment moment, const kvrpcpb::Context&) {
    return SleepFor(executor_, std::chrono::milliseconds(moment == Moment::kBeforeWrite ? 10 : 0));
  });
  const Reply commit = Start(TikvCommit, "keys: 'b' start_version: 10 commit_version: 102");
  const Reply read = Start(TikvGet, "key: 'b' version: 102");
  EXPECT_EQ(Read("b", "version: 101"), "not_found: true");
  EXPECT_HAS(Read("a", "version: 102"), "locked");
  EXPECT_EQ(*read, "waits");
  Pass(10);
  EXPECT_EQ(*commit, "");
  EXPECT_EQ(*read, "value: \"v10\"");
}

TEST_F(AsyncStoreTest, OnlyANewTimestampLetsTheLeaderSaveSeeks) {
  kvrpcpb::Context leader;
  store_->set_prewrite_view([&](StorageReader&, const kvrpcpb::Context& context, uint64_t) {
    leader = context;
    return nullptr;
  });
  EXPECT_EQ(PutAsync("a"), "min_commit_ts: 101");
  ASSERT_TRUE(store_->leader_writes().RegionOf(leader));
  EXPECT_EQ(store_->leader_writes().RegionOf(leader)->since, 101);
  storage_.ChangeLeaderTwice();
  EXPECT_EQ(PutAsync("a"), "min_commit_ts: 101");
  EXPECT_FALSE(store_->leader_writes().RegionOf(leader));
}

TEST_F(AsyncStoreTest, APessimisticLockIsNotPrewritten) {
  EXPECT_EQ(*Lock("ab", 10), "");
  EXPECT_EQ(PutLocked("a", 10, Concat(kGo, "use_async_commit: true secondaries: 'b'")),
            "min_commit_ts: 101");
  EXPECT_EQ(OwnState(kLate), "action: TTLExpireRollback");
  EXPECT_EQ(AllLocks(), "");
}

}  // namespace
}  // namespace tinykv::txn
