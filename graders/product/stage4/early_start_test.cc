// Each rule of an early start has a test here.
#include "graders/product/stage4/one_store.h"

namespace tinykv::grading::one_store {
namespace {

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
}  // namespace tinykv::grading::one_store
