// These tests run the client library against the handlers of one store, in simulated time.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/database.h"
#include "common/server/error_response.h"
#include "graders/stage1/model_storage.h"
#include "graders/stage4/clients/sim_txn_server.h"
#include "stage3-multiraft/product/ranges/deleted_ranges.h"
#include "stage4-txn/product/locks/pessimistic_locks.h"
#include "stage4-txn/product/scale/packed_pairs.h"
#include "stage4-txn/product/serializable/serializable_calls.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// OneStore is a cluster in which the keys with the same first letter form a region.
class OneStore final : public Cluster {
 public:
  OneStore(sim::SimExecutor& executor, const Clock& clock) : executor_(executor), clock_(clock) {}

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override {
    co_return last_ = TimestampAfter(last_, clock_);
  }
  std::vector<Keys> GroupByRegion(Keys keys) override {
    std::vector<Keys> groups;
    for (const std::string& key : keys) {
      if (groups.empty() || groups.back()[0][0] != key[0]) groups.emplace_back();
      groups.back().push_back(key);
    }
    return groups;
  }
  bool has_locking() const override { return true; }
  asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> Lock(
      kvextpb::LockRequest request) override {
    if (is_old) co_return absl::UnimplementedError("");
    ++lock_requests;
    if (ignores_more_keys) request.clear_more_keys();
    const auto result = co_await txn::PessimisticLocks::Of(handlers_).KvLock(request);
    kvextpb::LockResponse response = result.value_or(kvextpb::LockResponse());
    if (!result.ok()) SetError(response, result.status());
    if (response.has_region_error()) co_return result;
    if (!first_lock) first_lock = request;
    co_return response;
  }
  asio::awaitable<absl::StatusOr<kvextpb::RangesResponse>> SendRanges(
      kvextpb::RangesRequest request, Duration) override {
    co_return co_await checks_.KvCheckReads(request);
  }

  void BreakHistory() {
    rangepb::DeletedRanges breaks;
    (*breaks.add_ranges() = ranges::RangeOf("a", "z")).set_timestamp(++last_);
    history_.Learn(breaks);
  }

  bool is_old = false;
  bool loses_heartbeats = false;
  bool loses_commit_answers = false;
  bool ignores_more_keys = false;
  uint64_t oldest_start = 0;  // of a prewrite that is not refused
  int lock_requests = 0;
  int packed_pages = 0;
  int lost_heartbeats = 0;
  Duration commit_delay = {};
  Duration one_phase_delay = {};  // after the commit has got its timestamp
  std::optional<kvextpb::LockRequest> first_lock;

 private:
  asio::awaitable<absl::StatusOr<uint64_t>> TimestampWithSpare() {
    const uint64_t commit = TimestampAfter(last_, clock_);
    last_ = commit + 1;
    if (one_phase_delay != Duration()) co_await SleepFor(executor_, one_phase_delay);
    co_return commit;
  }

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
    if (const auto* get = std::get_if<kvrpcpb::BatchGetRequest>(&request);
        get != nullptr && !is_old) {
      TKV_CO_ASSIGN_OR_RETURN(const auto found, co_await batch_get_(*get));
      co_return TxnResponse(found);
    }
    if (const auto* scan = std::get_if<kvrpcpb::ScanRequest>(&request);
        scan != nullptr && !is_old) {
      TKV_CO_ASSIGN_OR_RETURN(const auto page, co_await scan_(*scan));
      if (!page.packed_pairs().empty()) ++packed_pages;
      co_return TxnResponse(page);
    }
    if (const auto* prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request);
        prewrite != nullptr && prewrite->start_version() < oldest_start) {
      kvrpcpb::PrewriteResponse refusal;
      SetError(refusal, FailedPrecondition("the transaction is too old"));
      co_return TxnResponse(refusal);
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
      {.new_timestamp = [this] { return Timestamp(); },
       .commit_timestamp = [this] { return TimestampWithSpare(); },
       .has_spare_timestamps = true},
      txn::PessimisticLocks::With({.clock = clock_, .ask_primary = ask_primary_})};
  txn::HistoryGuard history_{storage_, nullptr};
  txn::SerializableCalls checks_{{handlers_, clock_, executor_, &history_}};
  const txn::SerializableCalls::BatchGet batch_get_ =
      checks_.WithCheckForChanges(std::bind_front(&txn::TxnHandlers::KvBatchGet, &handlers_));
  const txn::ScanHandler scan_ =
      txn::WithPackedPairs(std::bind_front(&txn::TxnHandlers::KvScan, &handlers_));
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

// These tests play the body of a Run(). At first, the keys "a" and "b" have the value "old".
class EarlyStartTest : public ClientLocksTest {
 protected:
  void SetUp() override { EarnEarlyStart(); }
  void TearDown() override {
    EndRun();
    ClientLocksTest::TearDown();
  }

  void EarnEarlyStart() {
    for (int i = 0; i < 16; ++i) Put(i % 2 == 0 ? "a" : "b", "old");
  }
  // Returns whether the first attempt has an early start.
  bool BeginRun() {
    EndRun();
    before_ = Await(store_.Timestamp()).value();
    run_ = Start(database_.Run([this](Transaction& txn) {
      txn_ = &txn;
      return AwaitCallback<absl::Status>([this](auto done) { end_body_ = std::move(done); });
    }));
    return txn_->has_early_start();
  }
  // Lets the body return. Returns false if Run() calls it again.
  bool EndBody(absl::Status result = absl::OkStatus()) {
    std::exchange(end_body_, nullptr)(std::move(result));
    while (!run_->done() && end_body_ == nullptr) TKV_CHECK(executor_.RunOne());
    return end_body_ == nullptr;
  }
  void EndRun() {
    while (end_body_ != nullptr) EndBody(absl::CancelledError(""));
  }
  std::string Read(const std::string& key) { return Await(txn_->Get(key)).value().value_or(""); }

  // Starts the commit of another client. It is complete at once, unless the store delays it.
  std::shared_ptr<sim::Pending<absl::StatusOr<uint64_t>>> Change(const Keys& keys,
                                                                 const std::string& value = "new") {
    Transaction& txn = *changes_.emplace_back(Await(other_.Begin()).value());
    for (const std::string& key : keys) txn.Put(key, value);
    return running_.emplace_back(Start(other_.Commit(txn)));
  }

  Database other_{store_, clock_, executor_, {}};
  std::vector<std::unique_ptr<Transaction>> changes_;
  std::vector<std::shared_ptr<sim::Pending<absl::StatusOr<uint64_t>>>> running_;
  std::shared_ptr<sim::Pending<absl::StatusOr<uint64_t>>> run_;
  uint64_t before_ = 0;         // a timestamp from just before Run()
  Transaction* txn_ = nullptr;  // that of the running body
  absl::AnyInvocable<void(absl::Status)> end_body_;
};

TEST_F(EarlyStartTest, CurrentReadsNeedNoNewTimestamp) {
  ASSERT_TRUE(BeginRun());
  txn_->Put("a", Read("a") + Read("b"));
  EXPECT_LT(txn_->start_timestamp(), before_);
  ASSERT_TRUE(EndBody());
  EXPECT_EQ(Get("a"), "oldold");
  EXPECT_TRUE(BeginRun());
}

TEST_F(EarlyStartTest, EachKindOfReadSeesAnEarlierCommit) {
  const std::vector<std::function<std::string()>> reads = {
      [&] { return Read("a"); },
      [&] {
        return Await(txn_->GetMany({"a", "a2"})).value().at("a");
      },
      [&] {
        return Await(txn_->GetMany({"a", "b"})).value().at("a");
      },
      [&] { return Await(txn_->Scan("", "")).value().at(0).value; },
      [&] { return Await(txn_->GetForUpdate("a")).value().value_or(""); }};
  for (const auto& read : reads) {
    Change({"a"});
    ASSERT_TRUE(BeginRun());
    EXPECT_EQ(read(), "new");
    EXPECT_GT(txn_->start_timestamp(), before_);
    txn_->Put("a", "own");
    ASSERT_TRUE(EndBody());
    EXPECT_FALSE(BeginRun());  // The miss has used up the credit.
    EarnEarlyStart();
  }
}

TEST_F(EarlyStartTest, AReadNoticesTheLockOfALaterTransaction) {
  store_.commit_delay = milliseconds(20);
  Change({"a", "b"});
  ASSERT_TRUE(BeginRun());
  EXPECT_EQ(Read("a"), "new");
}

TEST_F(EarlyStartTest, AReadNoticesAPendingCommit) {
  store_.one_phase_delay = milliseconds(20);
  Change({"a"});
  ASSERT_TRUE(BeginRun());
  EXPECT_EQ(Read("a"), "new");
}

TEST_F(EarlyStartTest, AReadNoticesABreakInTheHistory) {
  store_.BreakHistory();
  ASSERT_TRUE(BeginRun());
  Read("a");
  EXPECT_GT(txn_->start_timestamp(), before_);
}

TEST_F(EarlyStartTest, ACommitThatIsRefusedForItsAgeIsRepeated) {
  ASSERT_TRUE(BeginRun());
  store_.oldest_start = before_;
  txn_->Put("b", Read("a") + "er");
  ASSERT_FALSE(EndBody());
  txn_->Put("b", Read("a") + "er");
  ASSERT_TRUE(EndBody());
  EXPECT_EQ(Get("b"), "older");
}

TEST_F(EarlyStartTest, ABodyWithoutWritesReturnsANewTimestamp) {
  ASSERT_TRUE(BeginRun());
  Read("a");
  ASSERT_TRUE(EndBody());
  EXPECT_GT(run_->Take().value(), before_);
}

TEST_F(EarlyStartTest, ABodyWithoutReadsHasNoConflictWithAnEarlierCommit) {
  Change({"a"});
  ASSERT_TRUE(BeginRun());
  txn_->Put("a", "own");
  EXPECT_TRUE(EndBody());
  EXPECT_EQ(Get("a"), "own");
}

TEST_F(EarlyStartTest, TheSnapshotMovesToJustBeforeTheFirstChangeOfItsReads) {
  for (const bool writes : {false, true}) {
    Change({"c"}, "earlier");
    ASSERT_TRUE(BeginRun());
    EXPECT_EQ(Read("a") + Read("b"), "oldold");
    const uint64_t first = Await(Change({"b", "c"})).value();
    Change({"a", "b"});
    EXPECT_EQ(Read("c"), "earlier");
    if (writes) txn_->Put("a", "lost");
    ASSERT_EQ(EndBody(), !writes);
    if (writes) break;
    EXPECT_EQ(run_->Take().value(), first - 1);
    EarnEarlyStart();
  }
  EXPECT_EQ(Read("a"), "new");
}

TEST_F(EarlyStartTest, ASpareTimestampIsUsedOnceAndWithinASecond) {
  ASSERT_TRUE(BeginRun());
  const uint64_t first = txn_->start_timestamp();
  ASSERT_TRUE(BeginRun());
  EXPECT_NE(txn_->start_timestamp(), first);
  executor_.RunFor(seconds(1));
  EXPECT_FALSE(BeginRun());
}

TEST_F(EarlyStartTest, ABlockingBodyGetsANewTimestamp) {
  ASSERT_TRUE(BeginRun());
  EXPECT_GT(blocking::Transaction(*txn_).timestamp(), before_);  // OneStore answers at once.
  EXPECT_TRUE(EndBody());
}

TEST_F(EarlyStartTest, ACoroutineThatAsksForItsTimestampIsRepeated) {
  Change({"a"});
  ASSERT_TRUE(BeginRun());
  EXPECT_EQ(Await(database_.ReadAt(txn_->timestamp()).Get("a")).value(), "new");
  ASSERT_FALSE(EndBody(absl::NotFoundError("")));
  EXPECT_GT(txn_->timestamp(), before_);
  EarnEarlyStart();
  EXPECT_FALSE(BeginRun());
}

}  // namespace
}  // namespace tinykv::grading
