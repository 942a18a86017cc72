// These tests cover the locks and the reads of the client library.
#include "database/client/one_store_test_util.h"

namespace tinykv::grading::one_store {
namespace {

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

TEST_F(ClientLocksTest, RunRepeatsABodyWithoutReadsIfItsKeyIsCommittedMeanwhile) {
  for (const bool writes : {true, false}) {
    for (int i = 0; i < 40; ++i) Put("a", "old");
    const auto use_key = [writes](Transaction& txn) { writes ? txn.Put("a", "") : txn.Lock("a"); };
    bodies_ = 0;
    const auto body = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
      ++bodies_;
      use_key(txn);
      co_await SleepFor(executor_, milliseconds(100));
      co_return absl::OkStatus();
    };
    const auto run = Start(database_.Run(body));
    const auto other = Begin();
    use_key(*other);
    ASSERT_EQ(Commit(*other), absl::OkStatus());
    EXPECT_EQ(Await(run).status(), absl::OkStatus());
    EXPECT_EQ(bodies_, 2);
  }
}

TEST_F(ClientLocksTest, ARetryDoesNotRepeatTheNestedCommitOfACoroutine) {
  const auto inner = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    txn.Put("a", Concat(bodies_));
    co_return absl::OkStatus();
  };
  const auto outer = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    ++bodies_;
    txn.Put("a", "outer");
    co_return (co_await database_.Run(inner)).status();
  };
  EXPECT_TRUE(absl::IsFailedPrecondition(Await(database_.Run(outer)).status()));
  EXPECT_EQ(Get("a"), "1");
}

TEST_F(ClientLocksTest, ACommitChecksNoKeyThatItsCoroutineHasChangedBesideIt) {
  Database database(store_, clock_, executor_, {.seed = 0});
  const auto scan = [](Transaction& txn) -> asio::awaitable<absl::Status> {
    co_return (co_await txn.Scan("a", "d")).status();
  };
  const auto write = [](Transaction& txn) -> asio::awaitable<absl::Status> {
    txn.Put("b", "own");
    co_return absl::OkStatus();
  };
  const auto body = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    TKV_CO_RETURN_IF_ERROR((co_await database.Run(scan)).status());
    TKV_CO_RETURN_IF_ERROR((co_await database.Run(write)).status());
    TKV_CO_RETURN_IF_ERROR((co_await database.Get("b")).status());
    txn.Put("result", "");
    co_await SleepFor(executor_, milliseconds(100));
    co_return absl::OkStatus();
  };
  EXPECT_EQ(Await(database.Run(body)).status(), absl::OkStatus());
  for (const char* key : {"a", "c"}) {  // The rest of the range is still checked.
    const auto run = Start(database.Run(body));
    Put(key, "changed");
    EXPECT_TRUE(absl::IsFailedPrecondition(Await(run).status())) << key;
  }
  executor_.RunFor(seconds(60));  // The background work must end before the database does.
}

TEST_F(ClientLocksTest, ASerializableCommitChecksTheOtherReadsOfItsCoroutine) {
  Database database(store_, clock_, executor_, {.seed = 0});
  const auto read = [](Transaction& txn) -> asio::awaitable<absl::Status> {
    co_return (co_await txn.Get("b")).status();
  };
  const auto body = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    ++bodies_;
    TKV_CO_RETURN_IF_ERROR((co_await database.Get("a")).status());
    TKV_CO_RETURN_IF_ERROR((co_await database.Run(read)).status());
    txn.Put("result", "");
    co_await SleepFor(executor_, milliseconds(100));
    co_return absl::OkStatus();
  };
  for (const char* key : {"a", "b"}) {
    bodies_ = 0;
    const auto run = Start(database.Run(body));
    Put(key, "changed");
    EXPECT_EQ(Await(run).status(), absl::OkStatus());
    EXPECT_EQ(bodies_, 2) << key;
  }
  executor_.RunFor(seconds(60));  // The background work must end before the database does.
}

TEST_F(ClientLocksTest, AStoreWithoutTheDefaultLevelGetsTheOptionNamed) {
  store_.is_old = true;
  const auto txn = Await(database_.BeginWith(TransactionOptions().isolation)).value();
  EXPECT_EQ(Await(txn->Get("a")).status(), absl::OkStatus());
  txn->Put("b", "1");
  const absl::Status status = Commit(*txn);
  EXPECT_TRUE(MessageOf(status).contains("IsolationLevel::kSnapshot")) << status;
  EXPECT_EQ(Get("b"), std::nullopt);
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

TEST_F(ClientLocksTest, RunRepeatsABodyThatFailsOnlyIfALostLockHasMixedTwoMoments) {
  store_.loses_heartbeats = true;
  for (const bool loses_lock : {true, false}) {
    bodies_ = 0;
    const auto body = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
      TKV_CO_RETURN_IF_ERROR((co_await txn.GetForUpdate("a")).status());
      if (++bodies_ == 1) co_await SleepFor(executor_, seconds(loses_lock ? 8 : 1));
      TKV_CO_RETURN_IF_ERROR((co_await txn.GetForUpdate("k")).status());
      co_return absl::AbortedError("of the body");
    };
    const auto run = Start(database_.Run(body));
    executor_.RunFor(milliseconds(100));
    if (loses_lock) Put("a", "new");
    Put("k", "new");
    EXPECT_EQ(Await(run).status(), absl::AbortedError("of the body"));
    EXPECT_EQ(bodies_, loses_lock ? 2 : 1);
  }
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

TEST_F(ClientLocksTest, RunRepeatsTheBodyAfterAConflictWhateverItReturns) {
  for (const absl::Status& instead :
       {absl::InternalError("cannot book"), absl::UnavailableError("later"), absl::OkStatus()}) {
    bodies_ = 0;
    const auto replace = [&](Transaction& txn, const char* keys) -> asio::awaitable<absl::Status> {
      const absl::Status status = co_await Append(txn, keys);
      co_return status.ok() ? status : instead;
    };
    const auto first = Start(database_.Run([&](Transaction& txn) { return replace(txn, "ab"); }));
    const auto second = Start(database_.Run([&](Transaction& txn) { return replace(txn, "ba"); }));
    EXPECT_EQ(Await(first).status(), absl::OkStatus());
    EXPECT_EQ(Await(second).status(), absl::OkStatus());
    EXPECT_EQ(bodies_, 3) << instead;
  }
  EXPECT_EQ(Get("a")->size(), 6U);
}

TEST_F(ClientLocksTest, RunReturnsTheErrorOfABodyWithoutAConflict) {
  const auto body = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    TKV_CO_RETURN_IF_ERROR(co_await Append(txn, "a"));
    co_return absl::AbortedError("sold out");
  };
  EXPECT_EQ(Await(database_.Run(body)).status(), absl::AbortedError("sold out"));
  EXPECT_EQ(bodies_, 1);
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

TEST_F(ClientLocksTest, WithAStudentsStoreReadsWaitAndLocksAreRefused) {
  store_.is_old = true;
  const auto writer = Begin();
  writer->Put("k", "new");
  store_.commit_delay = seconds(2);
  const auto commit = Start(database_.Commit(*writer));
  EXPECT_EQ(Get("k"), "new");
  EXPECT_TRUE(Await(commit).ok());
  EXPECT_TRUE(absl::IsUnimplemented(Await(Begin()->GetForUpdate("k")).status()));
}

TEST_F(ClientLocksTest, GetManyForUpdateNeedsOneRequestForEachRegionOfANewStore) {
  for (const bool is_old : {false, true}) {
    store_.ignores_more_keys = is_old;
    Put("b2", "deleted");
    const auto txn = Begin();
    Put("a2", "newest");
    txn->Put("b1", "own");
    txn->Delete("b2");
    store_.lock_requests = 0;
    EXPECT_EQ(Await(txn->GetManyForUpdate({"b2", "a2", "b1", "a1", "a2"})).value(),
              (std::map<std::string, std::string>{{"a2", "newest"}, {"b1", "own"}}));
    EXPECT_EQ(store_.lock_requests, is_old ? 4 : 2);
    EXPECT_EQ(Commit(*txn), absl::OkStatus());
  }
}

TEST_F(ClientLocksTest, OneRequestRemovesTheLocksOfManyDeadOwners) {
  Keys keys;
  for (int i = 0; i < 30; ++i) {
    kvextpb::LockRequest request;
    request.set_key(keys.emplace_back(Concat("a", i)));
    request.set_primary_lock(request.key());
    request.set_start_version(Await(store_.Timestamp()).value());
    request.set_lock_ttl(1);
    ASSERT_TRUE(Await(store_.Lock(request)).ok());
  }
  const auto txn = Await(database_.Begin()).value();
  EXPECT_TRUE(Await(txn->GetManyForUpdate(keys)).ok());
  EXPECT_EQ(store_.lock_requests, 31);
}

TEST_F(ClientLocksTest, ARequestForSeveralKeysIsPassedOnlyUntilItIsOld) {
  for (const bool is_old : {false, true}) {
    auto first = Begin({"k1"});
    auto second = Begin({"k2"});
    auto both = Begin();
    auto later = Begin();
    const auto waiting = Start(both->GetManyForUpdate({"k1", "k2"}));
    const auto passing = Start(later->GetForUpdate("k1"));
    if (is_old) executor_.RunFor(milliseconds(600));  // The age outlasts one request.
    first.reset();
    executor_.RunFor(milliseconds(5));
    EXPECT_EQ(passing->done(), !is_old);
    EXPECT_FALSE(waiting->done());
    if (passing->done()) later.reset();
    second.reset();
    EXPECT_TRUE(Await(waiting).ok());
    both.reset();
    EXPECT_TRUE(Await(passing).ok());
  }
}

TEST_F(ClientLocksTest, ReadersDoNotRollBackACommitThatWaitsBehindItsOwnPrewrites) {
  Database other_client(store_, clock_, executor_, {.seed = 0});
  for (uint64_t seed = 0; seed < 10; ++seed) {
    Random random(seed);
    store_.prewrite_time = milliseconds(random.Between(100, 2000));
    const auto writer = Begin();
    for (uint64_t batch = random.Between(2, 9); batch > 0; --batch)
      writer->Put(Concat("k", batch), std::string(256 << 10, 'v'));
    writer->Put(std::string(4 << 10, 'l'), "too long a key for an async commit");
    const auto commit = Start(database_.Commit(*writer));
    std::vector<std::unique_ptr<Transaction>> readers;
    while (!commit->done()) {
      Start(readers.emplace_back(Await(other_client.Begin()).value())->Get("k1"));
      executor_.RunFor(milliseconds(random.Between(1, 2000)));
    }
    EXPECT_EQ(commit->Take().status(), absl::OkStatus()) << "seed " << seed;
    executor_.RunFor(seconds(60));
  }
}

TEST_F(ClientLocksTest, ASmallCommitDoesNotWaitForAllBatchesOfALargeOne) {
  store_.prewrite_time = milliseconds(100);
  const std::string value(256 << 10, 'v');
  const auto large = Begin();
  for (int batch = 0; batch < 21; ++batch) large->Put(Concat("k", batch), value);
  const auto commit = Start(database_.Commit(*large));
  Put("k", "small");
  EXPECT_LT(clock_.Now() - began_, seconds(1));
  EXPECT_EQ(Await(commit).status(), absl::OkStatus());
  for (int batch = 0; batch < 21; ++batch) EXPECT_TRUE(Get(Concat("k", batch)) == value) << batch;
}

TEST_F(ClientLocksTest, ALargeCommitThatTimesOutLeavesNoLocksInWorkingRegions) {
  store_.silent_key = std::string(4 << 10, 'z');  // This is too long for an async commit.
  const auto txn = Begin();
  for (int batch = 0; batch < 21; ++batch)
    txn->Put(Concat("k", batch), std::string(256 << 10, 'v'));
  txn->Put(store_.silent_key, "v");
  EXPECT_EQ(Commit(*txn).code(), absl::StatusCode::kDeadlineExceeded);
  executor_.RunFor(seconds(60));
  kvrpcpb::GetRequest get;
  get.set_version(Await(store_.Timestamp()).value());
  for (const auto& [key, write] : *txn->writes()) {
    get.set_key(key);
    EXPECT_TRUE(Await(store_.Call(KeySpan(key), get)).value().not_found()) << key;
  }
}

TEST_F(ClientLocksTest, UnansweredHeartbeatsDoNotKeepACommitAlive) {
  store_.loses_heartbeats = true;
  store_.prewrite_time = seconds(4);
  const auto txn = Begin();
  txn->Put("k", "v");
  EXPECT_EQ(Commit(*txn), absl::OkStatus());
  executor_.RunFor(seconds(60));
  EXPECT_EQ(store_.lost_heartbeats, 2);
}

TEST_F(ClientLocksTest, HeartbeatsBeginAfterThePrewriteIsSentAndBeforeItsLockExpires) {
  Database hasty(store_, clock_, executor_, {.lock_ttl = milliseconds(400), .seed = 0});
  store_.time_in_client = milliseconds(4950);
  store_.prewrite_time = seconds(1);
  const auto txn = Await(hasty.Begin()).value();
  txn->Put("k", "v");
  const auto commit = Start(hasty.Commit(*txn));
  executor_.RunFor(milliseconds(5050));
  EXPECT_EQ(store_.heartbeats, 0);
  executor_.RunFor(milliseconds(250));
  EXPECT_EQ(store_.heartbeats, 1);
  EXPECT_EQ(Await(commit).status(), absl::OkStatus());
  executor_.RunFor(seconds(60));
}

TEST_F(ClientLocksTest, ScanEachShowsPackedPagesAndOwnWrites) {
  const std::string large(300, 'v');
  for (const char* key : {"a", "b", "d", "e"}) Put(key, *key == 'a' ? "" : large);
  const auto txn = Begin();
  txn->Delete("b");
  txn->Put("c", "own");
  const std::vector<KeyValue> all = {{"a", ""}, {"c", "own"}, {"d", large}, {"e", large}};
  for (int limit = 0; limit <= 5; ++limit) {
    std::vector<KeyValue> seen;
    const auto add = [&](std::string_view key, std::string_view value) {
      seen.push_back({std::string(key), std::string(value)});
    };
    EXPECT_EQ(Await(txn->ScanEach("", "", add, limit)), absl::OkStatus());
    EXPECT_EQ(seen, std::vector<KeyValue>(all.begin(), all.begin() + std::min(limit, 4)));
  }
  EXPECT_GT(store_.packed_pages, 0);
}

TEST_F(ClientLocksTest, ReadsContinueAfterFullResponsesAndListKeysAtAnyStore) {
  const std::string large(3 << 20, 'v');
  for (const bool is_old : {false, true}) {
    store_.is_old = is_old;
    const auto writer = Begin();
    for (const char* key : {"k1", "k2", "k3", "l"}) writer->Put(key, large);
    ASSERT_EQ(Commit(*writer), absl::OkStatus());
    const auto txn = Begin();
    EXPECT_EQ(Await(txn->GetMany({"k0", "k1", "k2", "k3"})).value().size(), 3u);
    txn->Delete("k1");
    txn->Put("k4", "own");
    EXPECT_EQ(Await(txn->ScanPrefix("k")).value().size(), 3u);
    EXPECT_EQ(Await(txn->ScanReverse("", "l", 2)).value().back().key, "k3");
    EXPECT_EQ(Await(txn->ScanKeys("k", "", 3)).value(), Keys({"k2", "k3", "k4"}));
    EXPECT_EQ(Await(txn->Count("", "")).value(), 4u);
  }
}

}  // namespace
}  // namespace tinykv::grading::one_store
