// These tests run the library against real servers, which it knows by their scheduler's address.
#include <gtest/gtest.h>

#include <deque>
#include <future>

#include "absl/strings/str_split.h"
#include "common/base/key_codec.h"
#include "common/base/random.h"
#include "common/base/text_test_util.h"
#include "common/client/txn/blocking.h"
#include "database/client/cluster_caller.h"
#include "database/client/range_set.h"
#include "graders/process/child_process.h"

namespace tinykv {
namespace {

TEST(RangeSet, HasExactlyTheAddedKeys) {
  Random random(1);
  const Keys keys = {"", "a", std::string("a\0", 2), "b", "c", "d", "e", "f"};
  for (int round = 0; round < 200; ++round) {
    RangeSet set;
    std::map<std::string, bool> model;
    for (int step = 0; step < 5; ++step) {
      const std::string& start = keys[random.Uniform(keys.size())];
      const std::string& end = keys[random.Uniform(keys.size())];
      set.Add(start, end);
      for (const std::string& key : keys) {
        model[key] = model[key] || (key >= start && (end.empty() || key < end));
        ASSERT_EQ(set.Contains(key), model[key]) << "round " << round;
      }
    }
  }
}

// The parameter says whether the keys are in three regions.
class LibraryCalls : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    const Keys line = absl::StrSplit(dev_->ReadLine().value(), '"');
    options_.address = line.at(std::ranges::find(line, "scheduler") - line.begin() + 2);
    if (GetParam()) {
      rangepb::SplitRegionsRequest request;
      for (const char* key : {"c", "x"}) request.add_split_keys(EncodeBytes(key));
      rangepb::SplitRegionsResponse response;
      ranges::ClusterCaller caller(options_);
      ASSERT_EQ(WaitFor(InlineExecutor(),
                        caller.AskScheduler("/pdpb.PD/SplitRegions", request, response)),
                absl::OkStatus());
      ASSERT_EQ(response.finished_percentage(), 100U);
    }
    database_ = Database::Open(options_).value();
  }

  blocking::Transaction Begin(IsolationLevel level = IsolationLevel::kSerializable) {
    return blocking::Transaction(
        *open_.emplace_back(WaitFor(InlineExecutor(), database_->BeginWith(level)).value()));
  }
  // Commits the oldest open transaction.
  absl::Status CommitNext() {
    absl::Status status = WaitFor(InlineExecutor(), database_->Commit(*open_.front())).status();
    open_.pop_front();
    return status;
  }
  absl::Status Write(const std::string& key, const std::string& value = "1") {
    const auto put = [&](blocking::Transaction& txn) {
      txn.Put(key, value);
      return absl::OkStatus();
    };
    return blocking::Run(*database_, put).status();
  }
  // Returns the keys from "a" to "f" whose change makes a transaction with this read fail.
  std::string ProtectedBy(absl::FunctionRef<bool(blocking::Transaction&)> read) {
    std::string found;
    for (const char* key : {"a", "b", "c", "d", "e", "f"}) {
      blocking::Transaction reset = Begin();
      EXPECT_TRUE(reset.DeleteRange("", "").ok());
      for (const char* kept : {"b", "d"}) reset.Put(kept, "0");
      EXPECT_EQ(CommitNext(), absl::OkStatus());
      blocking::Transaction txn = Begin();
      EXPECT_TRUE(read(txn));
      EXPECT_EQ(Write(key), absl::OkStatus());
      txn.Put("A", "result");
      const absl::Status status = CommitNext();
      EXPECT_TRUE(status.ok() || absl::IsAborted(status)) << status;
      if (!status.ok()) found += key;
    }
    return found;
  }

  const std::unique_ptr<ChildProcess> dev_ =
      ChildProcess::Start({ProgramPath("tinykv-dev")}).value();
  ClientOptions options_ = {.deadline = std::chrono::seconds(60)};
  std::unique_ptr<Database> database_;
  std::deque<std::unique_ptr<Transaction>> open_;
};
INSTANTIATE_TEST_SUITE_P(Regions, LibraryCalls, testing::Bool());

TEST_P(LibraryCalls, AReadProtectsExactlyWhatItHasCovered) {
  EXPECT_EQ(ProtectedBy([](auto& txn) { return txn.Get("c").ok(); }), "c");
  EXPECT_EQ(ProtectedBy([](auto& txn) { return txn.GetMany({"b", "e"}).ok(); }), "be");
  EXPECT_EQ(ProtectedBy([](auto& txn) { return txn.Scan("b", "f").ok(); }), "bcde");
  EXPECT_EQ(ProtectedBy([](auto& txn) { return txn.Scan("", "").ok(); }), "abcdef");
  EXPECT_EQ(ProtectedBy([](auto& txn) { return txn.Scan("", "", 2).ok(); }), "abcd");
  EXPECT_EQ(ProtectedBy([](auto& txn) { return txn.Scan("", "", 0).ok(); }), "");
  EXPECT_EQ(ProtectedBy([](auto& txn) { return txn.ScanReverse("", "", 1).ok(); }), "def");
  EXPECT_EQ(ProtectedBy([](auto& txn) { return txn.DeleteRange("a", "d").ok(); }), "abc");
}

// The store needs a seek to pass the old version of each key, which is too much work for a commit.
TEST_P(LibraryCalls, ALongCheckStillFindsAChangeAtItsEnd) {
  for (const char* value : {"1", "2"}) {
    blocking::Transaction fill = Begin();
    for (int row = 1000; row < 3000; ++row) fill.Put(Concat("d", row), value);
    ASSERT_EQ(CommitNext(), absl::OkStatus());
  }
  for (const bool is_changed : {false, true}) {
    blocking::Transaction txn = Begin();
    EXPECT_EQ(txn.Scan("d", "e").value().size(), 2000U);
    EXPECT_EQ(Write(is_changed ? "d2999" : "f"), absl::OkStatus());
    txn.Put("e", "sum");
    EXPECT_EQ(CommitNext().code(), is_changed ? absl::StatusCode::kAborted : absl::StatusCode::kOk);
  }
}

TEST_P(LibraryCalls, ReadersShareAKeyButLocksDoNot) {
  for (const bool locks : {false, true}) {
    for (const char* own : {"a", "y"}) {
      blocking::Transaction txn = Begin();
      EXPECT_TRUE(txn.Get("b").ok());
      if (locks) txn.Lock("b");
      txn.Put(own, "1");
    }
    EXPECT_EQ(CommitNext(), absl::OkStatus());
    const absl::Status second = CommitNext();
    EXPECT_TRUE(locks ? Contains(MessageOf(second), "exclude each other") : second.ok()) << second;
  }
}

TEST_P(LibraryCalls, GetForUpdateDoesNotHideAnEarlierChange) {
  for (const IsolationLevel level : {IsolationLevel::kSnapshot, IsolationLevel::kSerializable}) {
    blocking::Transaction txn = Begin(level);
    EXPECT_TRUE(txn.Get("a").ok());
    EXPECT_EQ(Write("a"), absl::OkStatus());
    EXPECT_EQ(txn.GetForUpdate("a").value(), "1");
    if (level == IsolationLevel::kSnapshot) txn.Lock("a");
    EXPECT_TRUE(absl::IsAborted(CommitNext()));
  }
}

TEST_P(LibraryCalls, AddUsesTheNewestNumber) {
  blocking::Transaction txn = Begin();
  EXPECT_EQ(Write("a", "40"), absl::OkStatus());
  EXPECT_EQ(txn.Add("a", 3).value(), 43);
  EXPECT_EQ(txn.Add("a", -1).value(), 42);
  EXPECT_TRUE(absl::IsOutOfRange(txn.Add("a", INT64_MAX).status()));
  EXPECT_EQ(txn.Add("y", -5).value(), -5);
  txn.Put("y", "5 apples");
  EXPECT_TRUE(absl::IsFailedPrecondition(txn.Add("y", 1).status()));
  EXPECT_EQ(CommitNext(), absl::OkStatus());
  EXPECT_EQ(Begin().Get("a").value(), "42");
}

TEST_P(LibraryCalls, AnErrorAfterAMixOfOldAndNewDataIsAConflict) {
  int attempts = 0;
  const auto body = [&](blocking::Transaction& txn) {
    if (++attempts == 1) TKV_RETURN_IF_ERROR(Write("a"));
    return txn.GetForUpdate("a") == txn.Get("a") ? absl::NotFoundError("real") : Internal("mixed");
  };
  EXPECT_TRUE(absl::IsNotFound(blocking::Run(*database_, body).status()));
  EXPECT_EQ(attempts, 2);
}

TEST_P(LibraryCalls, ARetryDoesNotRepeatANestedCommit) {
  int attempts = 0;
  const auto body = [&](blocking::Transaction& txn) {
    txn.Put("a", "outer");
    return Write("a", Concat(++attempts));
  };
  EXPECT_TRUE(absl::IsFailedPrecondition(blocking::Run(*database_, body).status()));
  EXPECT_EQ(blocking::Get(*database_, "a").value(), "1");
}

TEST_P(LibraryCalls, ANestedRunDoesNotWaitForTheTurnOfItsOuterRun) {
  int attempts = 0;
  const auto body = [&](blocking::Transaction& txn) {
    txn.Put("a", "outer");
    if (++attempts == 1) return std::async(std::launch::async, [&] { return Write("a"); }).get();
    return attempts == 2 ? Write("a", "inner") : absl::OkStatus();
  };
  EXPECT_EQ(blocking::RunWith(*database_, IsolationLevel::kSnapshot, body).status(),
            absl::OkStatus());
  EXPECT_EQ(blocking::Get(*database_, "a").value(), "outer");
}

TEST_P(LibraryCalls, TheDefaultLevelChecksTheLoneReadsOfABody) {
  int attempts = 0;
  const auto body = [&](blocking::Transaction& txn) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto seen, blocking::Get(*database_, "a"));
    txn.Put("y", seen.value_or("none"));
    if (++attempts > 1) return absl::OkStatus();
    return std::async(std::launch::async, [&] { return Write("a", "new"); }).get();
  };
  EXPECT_EQ(blocking::Run(*database_, body).status(), absl::OkStatus());
  EXPECT_EQ(blocking::Get(*database_, "y").value(), "new");
}

TEST_P(LibraryCalls, TheDefaultLevelChecksNoKeyThatABodyHasChangedBesideIt) {
  const auto body = [&](blocking::Transaction& txn) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto seen, blocking::Get(*database_, "a"));
    txn.Put("y", "");
    return Write("a", Concat(seen.value_or(""), "+"));
  };
  EXPECT_EQ(blocking::Run(*database_, body).status(), absl::OkStatus());
}

TEST_P(LibraryCalls, OnlyTheDefaultDeadlineFollowsThatOfTheClient) {
  struct Reader : Snapshot {
    Duration deadline() const { return services().options.deadline; }
  };
  EXPECT_EQ(Reader{database_->ReadAt(1)}.deadline(), options_.deadline);
  const auto chosen = Database::Open(options_, {.deadline = kUsualTxnDeadline}).value();
  EXPECT_EQ(Reader{chosen->ReadAt(1)}.deadline(), kUsualTxnDeadline);
}

TEST(ClientOptions, HaveRandomSeeds) {
  EXPECT_NE(ClientOptions().seed, ClientOptions().seed);
  EXPECT_NE(TransactionOptions().seed, TransactionOptions().seed);
}

TEST_P(LibraryCalls, AWriteAfterTheCommitIsRefused) {
  blocking::Transaction txn = Begin(IsolationLevel::kSnapshot);
  txn.Put("a", "1");
  EXPECT_TRUE(WaitFor(InlineExecutor(), database_->Commit(*open_.front())).ok());
  txn.Put("a", "2");
  EXPECT_TRUE(absl::IsFailedPrecondition(CommitNext()));
}

TEST_P(LibraryCalls, ARefusalIsNoUnknownOutcome) {
  for (const absl::Status& status :
       {Write(std::string(5000, 'k')), Write(""), Write("k", std::string(9 << 20, 'v'))}) {
    EXPECT_EQ(RefusalKind(status), kvrpcpb::BadRequest) << status;
  }
  const std::string huge(17 << 20, 'v');
  EXPECT_TRUE(absl::IsResourceExhausted(Write("k", huge)));
  const auto raw = RawClient::Open(options_).value();
  EXPECT_EQ(raw->Put("k", "v"), absl::OkStatus());
  EXPECT_TRUE(absl::IsResourceExhausted(raw->Put("k", huge)));
  EXPECT_EQ(RefusalKind(raw->Put("", "v")), kvrpcpb::BadRequest);
  EXPECT_TRUE(absl::IsInvalidArgument(raw->PutWithTtl("k", "v", std::chrono::seconds(-1))));
}

}  // namespace
}  // namespace tinykv
