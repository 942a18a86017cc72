#include "graders/check/snapshot_isolation.h"

#include <gtest/gtest.h>

namespace tinykv::check {
namespace {

using Kind = TxnStep::Kind;
using Told = RecordedTxn::Told;

TxnStep Read(const std::string& key, std::optional<std::string> value) {
  return {.kind = Kind::kGet, .key = key, .value = std::move(value)};
}
TxnStep Write(const std::string& key, const std::string& value) {
  return {.kind = Kind::kPut, .key = key, .value = value};
}
TxnStep Remove(const std::string& key) { return {.kind = Kind::kDelete, .key = key}; }
TxnStep LockKey(const std::string& key) { return {.kind = Kind::kLock, .key = key}; }
TxnStep ScanAll(std::vector<std::pair<std::string, std::string>> pairs) {
  return {.kind = Kind::kScan, .pairs = std::move(pairs)};
}

// HistoryBuilder adds transactions in the order in which they begin. In real time, each lasts from
// its start timestamp to its commit timestamp.
class HistoryBuilder {
 public:
  HistoryBuilder& Committed(uint64_t start, uint64_t commit, std::vector<TxnStep> steps) {
    for (const TxnStep& step : steps) {
      if (step.kind == Kind::kGet || step.kind == Kind::kScan) continue;
      history_.versions.push_back({.kind = step.kind,
                                   .key = step.key,
                                   .start = start,
                                   .commit = commit,
                                   .value = step.value.value_or("")});
    }
    Add(start, std::move(steps), Told::kCommitted, commit);
    return *this;
  }
  // The transaction has no writes.
  HistoryBuilder& ReadOnly(uint64_t start, std::vector<TxnStep> steps) {
    Add(start, std::move(steps), Told::kCommitted, start);
    return *this;
  }
  HistoryBuilder& Failed(uint64_t start, uint64_t end, std::vector<TxnStep> steps) {
    Add(start, std::move(steps), Told::kFailed, end);
    return *this;
  }

  TxnHistory& history() { return history_; }
  // Returns the number of the broken rule, or 0.
  int Check() const {
    const auto error = CheckSnapshotIsolation(history_);
    if (!error) return 0;
    EXPECT_FALSE(error->explanation.empty());
    return error->rule;
  }

 private:
  void Add(uint64_t start, std::vector<TxnStep> steps, Told told, uint64_t end) {
    history_.transactions.push_back({.name = "transaction " + std::to_string(start),
                                     .start = start,
                                     .steps = std::move(steps),
                                     .told = told,
                                     .commit = end,
                                     .began = start,
                                     .ended = end});
  }

  TxnHistory history_;
};

TEST(SnapshotIsolation, AcceptsSerialTransactions) {
  HistoryBuilder history;
  history.Committed(10, 11, {Read("a", {}), Write("a", "1"), Read("a", "1")})
      .Committed(20, 21, {Read("a", "1"), Write("b", "2"), ScanAll({{"a", "1"}, {"b", "2"}})})
      .Committed(30, 31, {Remove("a"), Read("a", {}), LockKey("b")})
      .ReadOnly(40, {ScanAll({{"b", "2"}}), Read("a", {})});
  EXPECT_EQ(history.Check(), 0);
  EXPECT_EQ(CountWriteSkews(history.history()), 0u);
}

TEST(SnapshotIsolation, AcceptsWriteSkewAndCountsIt) {
  HistoryBuilder history;
  history.Committed(10, 11, {Write("a", "1"), Write("b", "1")})
      .Committed(20, 30, {Read("a", "1"), Read("b", "1"), Write("a", "0")})
      .Committed(21, 31, {Read("a", "1"), Read("b", "1"), Write("b", "0")});
  EXPECT_EQ(history.Check(), 0);
  EXPECT_EQ(CountWriteSkews(history.history()), 1u);
}

TEST(SnapshotIsolation, RejectsWriteSkewIfTheReadKeyWasLocked) {
  HistoryBuilder history;
  history.Committed(10, 11, {Write("a", "1"), Write("b", "1")})
      .Committed(20, 30, {Read("a", "1"), LockKey("b"), Write("a", "0")})
      .Committed(21, 31, {Read("a", "1"), Read("b", "1"), Write("b", "0")});
  EXPECT_EQ(history.Check(), 4);
}

// Adya's G0: two transactions overwrite each other, and each wins at one key.
TEST(SnapshotIsolation, FindsDirtyWrites) {
  HistoryBuilder history;
  history.Committed(10, 20, {Write("a", "1"), Write("b", "1")})
      .Committed(11, 21, {Write("a", "2"), Write("b", "2")});
  EXPECT_EQ(history.Check(), 4);
}

// Adya's G1a.
TEST(SnapshotIsolation, FindsReadsOfFailedTransactions) {
  HistoryBuilder history;
  history.Failed(10, 11, {Write("a", "1")}).ReadOnly(20, {Read("a", "1")});
  EXPECT_EQ(history.Check(), 3);
}

// Adya's G1b.
TEST(SnapshotIsolation, FindsReadsOfIntermediateValues) {
  HistoryBuilder history;
  history.Committed(10, 11, {Write("a", "2")}).ReadOnly(20, {Read("a", "1")});
  history.history().transactions[0].steps.insert(history.history().transactions[0].steps.begin(),
                                                 Write("a", "1"));
  EXPECT_EQ(history.Check(), 3);
}

// Adya's G1c: two transactions have read what the other one has written.
TEST(SnapshotIsolation, FindsCircularInformationFlow) {
  HistoryBuilder history;
  history.Committed(10, 20, {Write("a", "1"), Read("b", "1")})
      .Committed(11, 21, {Write("b", "1"), Read("a", "1")});
  EXPECT_EQ(history.Check(), 3);
}

TEST(SnapshotIsolation, FindsLostUpdates) {
  HistoryBuilder history;
  history.Committed(10, 20, {Read("a", {}), Write("a", "1")})
      .Committed(11, 21, {Read("a", {}), Write("a", "1")});
  EXPECT_EQ(history.Check(), 4);
}

// Adya's G-single.
TEST(SnapshotIsolation, FindsReadSkew) {
  HistoryBuilder history;
  history.Committed(10, 11, {Write("a", "1"), Write("b", "1")})
      .ReadOnly(15, {Read("a", "1"), Read("b", "2")})
      .Committed(16, 17, {Write("a", "2"), Write("b", "2")});
  EXPECT_EQ(history.Check(), 3);
}

// Two readers see two independent writes in different orders.
TEST(SnapshotIsolation, FindsALongFork) {
  HistoryBuilder history;
  history.Committed(10, 20, {Write("a", "1")})
      .Committed(11, 21, {Write("b", "1")})
      .ReadOnly(30, {Read("a", "1"), Read("b", {})})
      .ReadOnly(31, {Read("a", {}), Read("b", "1")});
  EXPECT_EQ(history.Check(), 3);
}

// The commit timestamp was taken too early: the reader at 19 must see the commit at 18.
TEST(SnapshotIsolation, FindsACommitInThePastOfAReader) {
  HistoryBuilder history;
  history.Committed(10, 18, {Write("a", "1")}).ReadOnly(19, {Read("a", {})});
  history.history().transactions[0].ended = 25;
  EXPECT_EQ(history.Check(), 3);
}

TEST(SnapshotIsolation, FindsPhantomsAndMissingPairs) {
  for (const auto& pairs : std::vector<std::vector<std::pair<std::string, std::string>>>{
           {{"a", "1"}}, {{"a", "1"}, {"b", "1"}, {"c", "1"}}, {{"b", "1"}, {"a", "1"}}}) {
    HistoryBuilder history;
    history.Committed(10, 11, {Write("a", "1"), Write("b", "1")})
        .ReadOnly(20, {ScanAll(pairs)})
        .Committed(21, 22, {Write("c", "1")});
    EXPECT_EQ(history.Check(), 3);
  }
}

TEST(SnapshotIsolation, ChecksTheRangeTheLimitAndTheOrderOfScans) {
  HistoryBuilder history;
  TxnStep scan = ScanAll({{"c", "1"}, {"b", "1"}});
  scan.key = "a";
  scan.end = "d";
  scan.limit = 2;
  scan.is_reverse = true;
  history.Committed(10, 11, {Write("a", "1"), Write("b", "1"), Write("c", "1"), Write("d", "1")})
      .ReadOnly(20, {scan});
  EXPECT_EQ(history.Check(), 0);
}

TEST(SnapshotIsolation, FindsHalfOfATransaction) {
  HistoryBuilder history;
  history.Committed(10, 11, {Write("a", "1"), Write("b", "1")});
  history.history().versions.pop_back();
  EXPECT_EQ(history.Check(), 1);
  history.history().versions.push_back({.key = "b", .start = 10, .commit = 12, .value = "1"});
  EXPECT_EQ(history.Check(), 1);
}

TEST(SnapshotIsolation, FindsFalsePromises) {
  HistoryBuilder history;
  history.Committed(10, 11, {Write("a", "1")});
  RecordedTxn& txn = history.history().transactions[0];
  txn.told = Told::kFailed;
  EXPECT_EQ(history.Check(), 2);
  txn.told = Told::kUnknown;
  EXPECT_EQ(history.Check(), 0);
  txn.told = Told::kCommitted;
  txn.commit = 12;
  EXPECT_EQ(history.Check(), 2);
  txn.commit = 11;
  history.history().versions.clear();
  EXPECT_EQ(history.Check(), 2);
}

// The second client knows from the first one that the transaction has ended.
TEST(SnapshotIsolation, IsStrict) {
  HistoryBuilder history;
  history.Committed(10, 20, {Write("a", "1")}).ReadOnly(15, {Read("a", {})});
  EXPECT_EQ(history.Check(), 0);
  history.history().transactions[1].began = 21;
  history.history().transactions[1].ended = 22;
  EXPECT_EQ(history.Check(), 5);
  history.history().transactions[1].is_past = true;
  EXPECT_EQ(history.Check(), 0);
}

TEST(SnapshotIsolation, FindsWrongTimestamps) {
  HistoryBuilder early;
  early.Committed(10, 9, {Write("a", "1")});
  EXPECT_EQ(early.Check(), 6);
  HistoryBuilder twice;
  twice.Committed(10, 12, {Write("a", "1")}).Committed(11, 12, {Write("b", "1")});
  EXPECT_EQ(twice.Check(), 6);
}

TEST(SnapshotIsolation, AGetForUpdateSeesTheLastVersionBeforeTheCommit) {
  const auto locked = [](const std::string& value) {
    return TxnStep{.key = "x", .value = value, .is_for_update = true};
  };
  HistoryBuilder base;
  base.Committed(1, 2, {Write("x", "old")}).Committed(3, 5, {Write("x", "new")});
  EXPECT_EQ(HistoryBuilder(base).Committed(4, 6, {locked("new"), LockKey("x")}).Check(), 0);
  EXPECT_EQ(HistoryBuilder(base).Committed(4, 6, {locked("old"), LockKey("x")}).Check(), 3);
  EXPECT_EQ(HistoryBuilder(base).Committed(4, 6, {Write("x", "own"), locked("own")}).Check(), 4);
  EXPECT_EQ(HistoryBuilder(base).Failed(4, 6, {locked("old")}).Check(), 0);
  EXPECT_EQ(HistoryBuilder(base).Failed(4, 6, {locked("new")}).Check(), 0);
  EXPECT_EQ(HistoryBuilder(base).Failed(6, 7, {locked("old")}).Check(), 3);
}

}  // namespace
}  // namespace tinykv::check
