#include "common/base/key_codec.h"
#include "common/base/random.h"
#include "database/txn/locks/locks_test_util.h"

namespace tinykv::txn {
namespace {

class Handover : public LocksTest {
 protected:
  void SetUp() override { store_ = NewStore(&memory_); }
  void TearDown() override { store_.reset(); }

  // Transaction 20 waits for key "a", and gets it from transaction 10.
  void HandOver() {
    Lock("a", 10);
    const Reply next = Lock("a", 20, kForce);
    Unlock(10);
    writes_ = storage_.seen().writes.size();
    ASSERT_EQ(*next, "results { }");
  }
  bool IsLockedBy20() { return Contains(*Lock("a", 30, "wait_timeout: -1"), "lock_version: 20"); }

  asio::awaitable<void> AwaitDrain(Duration timeout, Reply reply) {
    const absl::Status status =
        co_await Locks::Of(*store_).handovers()->Drain(clock_, executor_, timeout);
    *reply = MessageOf(status);
  }
  Reply Drain(int timeout_ms) {
    Reply reply = std::make_shared<std::string>("waits");
    StartCoroutine(AsioExecutor(executor_),
                   AwaitDrain(std::chrono::milliseconds(timeout_ms), reply));
    executor_.RunUntilIdle();
    return reply;
  }

  MemoryLocks memory_{storage_};
  size_t writes_ = 0;  // until the end of HandOver()
};

TEST_F(Handover, NeedsNoWrite) {
  HandOver();
  EXPECT_EQ(writes_, 2u);  // Transaction 10 has locked and released the key.
  EXPECT_TRUE(IsLockedBy20());
  EXPECT_HAS(AllLocks(), "lock_version: 20");
  EXPECT_HAS(Put("a", 30), "locked");
  EXPECT_EQ(PutLocked("a", 20), "");
  EXPECT_EQ(memory_.size(), 0u);
  EXPECT_EQ(CommitAt("a", 20, 40), "");
  Pass(1000);
  EXPECT_EQ(AllLocks(), "");
  EXPECT_HAS(Read("a"), "v20");
}

TEST_F(Handover, IsReleasedWithoutAWrite) {
  HandOver();
  EXPECT_EQ(Unlock(20), "");
  EXPECT_EQ(AllLocks(), "");
  Pass(1000);
  EXPECT_EQ(storage_.seen().writes.size(), writes_);
}

TEST_F(Handover, LeavesNoTombstoneAfterAOnePhaseCommit) {
  HandOver();
  EXPECT_HAS(PutLocked("a", 20, kOnePhase), "one_pc_commit_ts");
  ASSERT_EQ(storage_.seen().writes.back().modifies().size(), 1u);
  EXPECT_EQ(AllLocks(), "");
  EXPECT_HAS(Read("a"), "v20");
}

TEST_F(Handover, IsDeletedIfAFailedWriteHasStoredIt) {
  HandOver();
  const std::string key = EncodeBytes("a");
  const std::string lock = Encode(
      LockRecord{.kind = RecordKind::kLock, .start = 20, .primary = "a", .for_update_ts = 20});
  storage_.Fail(grading::ModelStorage::Call::kWrite, ServerIsBusy("the outcome is unknown"));
  EXPECT_HAS(
      Call(&Handlers::KvTxnHeartBeat, "primary_lock: 'a' start_version: 20 advise_lock_ttl: 900"),
      "unknown");
  storage_.content()[{ColumnFamily::kLock, key}] = lock;
  storage_.Fail(grading::ModelStorage::Call::kWrite, absl::OkStatus());
  EXPECT_EQ(Unlock(20), "");
  EXPECT_EQ(AllLocks(), "");
}

TEST_F(Handover, AllLocksOfARepeatableTransactionBeginInMemory) {
  const std::string request =
      "key: 'b' primary_lock: 'b' start_version: 20 is_repeatable: true more_keys: ";
  EXPECT_HAS(Call(&Locks::KvLock, request, "'a'"), "not in ascending order");
  EXPECT_EQ(Call(&Locks::KvLock, request, "'c'"), "more { }");
  EXPECT_EQ(memory_.size(), 2u);
  EXPECT_TRUE(storage_.seen().writes.empty());
  Pass(100);
  storage_.ChangeLeaderTwice();
  EXPECT_HAS(AllLocks(), R"(key: "c")");
}

TEST_F(Handover, GoesOnToTheNextWaiter) {
  HandOver();
  const Reply third = Lock("a", 30, kForce);
  Pass(50);
  EXPECT_EQ(*third, "waits");
  Unlock(20);
  EXPECT_EQ(*third, "results { }");
  Pass(1000);
  EXPECT_HAS(AllLocks(), "lock_version: 30");
}

TEST_F(Handover, IsStoredSoonAndThenSurvivesAnElection) {
  HandOver();
  Pass(100);
  EXPECT_EQ(storage_.seen().writes.size(), writes_ + 1);
  EXPECT_EQ(memory_.size(), 0u);
  storage_.ChangeLeaderTwice();
  EXPECT_TRUE(IsLockedBy20());
}

TEST_F(Handover, IsStoredBeforeAStop) {
  HandOver();
  const Reply drained = Drain(1000);
  while (*drained == "waits") Pass(1);
  EXPECT_EQ(*drained, "");
  storage_.ChangeLeaderTwice();
  EXPECT_TRUE(IsLockedBy20());
}

TEST_F(Handover, DelaysAStopOnlyUntilItsTimeout) {
  HandOver();
  const Reply drained = Drain(20);
  Pass(30);
  EXPECT_EQ(*drained, "no time is left for 1 lock");
}

TEST_F(Handover, GoesThroughRaftDuringAStop) {
  EXPECT_EQ(*Drain(1000), "");
  HandOver();
  storage_.ChangeLeaderTwice();
  EXPECT_TRUE(IsLockedBy20());
}

TEST_F(Handover, IsStoredAfterASplitThatLeavesItsKeyInTheRegion) {
  HandOver();
  errorpb::Error split;
  split.mutable_epoch_not_match()->add_current_regions()->mutable_region_epoch()->set_version(2);
  storage_.SetPause([&](auto, const kvrpcpb::Context& context) {
    using Call = grading::ModelStorage::Call;
    const bool is_stale = context.region_epoch().version() != 2;
    storage_.Fail(is_stale ? Call::kReader : Call::kIterator, RegionErrorStatus(split), 1000);
    return SleepFor(executor_, Duration(0));
  });
  Pass(101);
  EXPECT_EQ(storage_.seen().writes.size(), writes_ + 1);
}

TEST_F(Handover, DoesNotComeBackAfterAnotherLeader) {
  HandOver();
  storage_.ChangeLeaderTwice();
  EXPECT_EQ(AllLocks(), "");
  // The other leader has committed the key, and this store has only applied it.
  std::unique_ptr<Handlers> other = NewStore();
  std::swap(store_, other);
  Write("a", 30);
  std::swap(store_, other);
  EXPECT_HAS(PutLocked("a", 20), "PessimisticLockNotFound");
  Pass(100);
  EXPECT_EQ(AllLocks(), "");
  EXPECT_EQ(memory_.size(), 0u);
}

TEST_F(Handover, WakesTheNextWaiterIfTheLockCannotBeStored) {
  HandOver();
  const Reply third = Lock("a", 30, kForce);
  storage_.Fail(grading::ModelStorage::Call::kWrite, ServerIsBusy("the disk is full"));
  Pass(100);
  EXPECT_EQ(*third, "results { }");
}

TEST_F(Handover, GoesThroughRaftIfMemoryHasTooManyLocks) {
  WriteSet others;
  for (size_t i = 0; i < MemoryLocks::kLocksMax; ++i) {
    others.Put(ColumnFamily::kLock, EncodeBytes(Concat("other ", i)), "");
  }
  kvrpcpb::Context other_region;
  other_region.set_region_id(99);
  ASSERT_NE(memory_.Hold(other_region, others), 0u);
  HandOver();
  EXPECT_EQ(writes_, 3u);
  EXPECT_TRUE(IsLockedBy20());
}

asio::awaitable<void> WalkRandomly(Storage& stored, uint64_t seed) {
  Random random(seed);
  const auto any_key = [&] { return Concat(random.Uniform(10)); };
  const kvrpcpb::Context context;
  std::map<std::string, std::string> expected;
  WriteSet writes;
  WriteSet held;
  for (int i = 0; i < 10; ++i) {
    const std::string key = Concat(i);
    writes.Delete(ColumnFamily::kLock, key);
    if (random.OneIn(2)) held.Put(ColumnFamily::kLock, key, expected[key] = "held");
    if (random.OneIn(2)) writes.Put(ColumnFamily::kLock, key, expected[key] = "stored");
  }
  const absl::Status written = co_await stored.Write(context, std::move(writes));
  EXPECT_TRUE(written.ok());
  MemoryLocks memory(stored);
  const auto before = co_await stored.Reader(context);
  memory.Hold((*before)->context(), held);
  const auto reader = co_await memory.Reader(context);
  const auto at = (*reader)->NewIterator(ColumnFamily::kLock);
  auto model = expected.end();
  const auto back = [&](auto from) { return from == expected.begin() ? expected.end() : --from; };
  for (int step = 0; step < 100; ++step) {
    const std::string key = any_key();
    switch (random.Uniform(model == expected.end() ? 4 : 10)) {
      case 0:
        at->SeekToFirst(), model = expected.begin();
        break;
      case 1:
        at->SeekToLast(), model = back(expected.end());
        break;
      case 2:
        at->Seek(key), model = expected.lower_bound(key);
        break;
      case 3:
        at->SeekForPrev(key), model = back(expected.upper_bound(key));
        break;
      case 4:
      case 5:
      case 6:
        at->Next(), ++model;
        break;
      default:
        at->Prev(), model = back(model);
    }
    EXPECT_EQ(at->Valid() ? Concat(at->key(), at->value()) : "",
              model == expected.end() ? "" : model->first + model->second)
        << "seed " << seed;
    if (testing::Test::HasFailure()) break;
  }
}

TEST_F(Handover, IteratorsMergeBothKindsOfLocks) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    StartCoroutine(AsioExecutor(executor_), WalkRandomly(storage_, seed));
    executor_.RunUntilIdle();
  }
  EXPECT_EQ(storage_.seen().readers, 200);
}

}  // namespace
}  // namespace tinykv::txn
