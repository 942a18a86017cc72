#include "database/txn/locks/locks_test_util.h"

namespace tinykv::txn {
namespace {

using TikvReads = LocksTest;

TEST_F(TikvReads, PassARunningTransactionThatThenCommitsLater) {
  Write("ab", 5);
  ASSERT_EQ(Put("ab", 10, "min_commit_ts: 11 txn_size: 5000"), "");
  EXPECT_HAS(Read("b", "version: 30"), "txn_size: 5000 min_commit_ts: 11");
  EXPECT_HAS(State("caller_start_ts: 30"), "action: MinCommitTSPushed");
  store_ = NewStore();
  EXPECT_HAS(State("caller_start_ts: 20"), "action: MinCommitTSPushed");
  EXPECT_EQ(Read("a", "version: 30"), R"(value: "v5")");
  EXPECT_HAS(Read("a", "version: 31"), "locked");
  EXPECT_HAS(CommitAt("a", 10, 30), R"(attempted_commit_ts: 30 key: "a" min_commit_ts: 31)");
  EXPECT_EQ(CommitAt("a", 10, 31), "");
}

TEST_F(TikvReads, DoNotPushAWriterThatWouldNotRepeatItsCommit) {
  ASSERT_EQ(Put("a", 10), "");
  EXPECT_FALSE(Contains(State("caller_start_ts: 30"), "Pushed"));
  EXPECT_EQ(CommitAt("a", 10, 11), "");
}

TEST_F(TikvReads, NeverStoreTheLargestTimestamp) {
  ASSERT_EQ(Put("a", 10, "min_commit_ts: 11"), "");
  EXPECT_HAS(State("caller_start_ts: ", UINT64_MAX), "Pushed");
  EXPECT_EQ(CommitAt("a", 10, 11), "");
}

TEST_F(TikvReads, IgnoreOrReadTheLocksThatTheClientNames) {
  Write("abcd", 5);
  ASSERT_EQ(Put("a", 10), "");
  const std::string large(300, 'x');
  ASSERT_EQ(
      Put("c", 20,
          Concat("mutations { op: Del key: 'b' } mutations { key: 'e' value: '", large, "' }")),
      "");
  context_ = "resolved_locks: [30, 10] committed_locks: [40, 20]";
  const std::string a = R"(pairs { key: "a" value: "v5" })";
  const std::string c = R"(pairs { key: "c" value: "v20" })";
  EXPECT_EQ(Call(TikvBatchGet, "keys: ['a', 'b', 'c'] version: 50"), a + ' ' + c);
  EXPECT_EQ(Call(TikvScan, "limit: 2 version: 50"), a + ' ' + c);
  EXPECT_EQ(Call(TikvScan, "limit: 2 version: 50 start_key: 'd' reverse: true"), c + ' ' + a);
  EXPECT_EQ(Read("b"), "not_found: true");
  EXPECT_HAS(Read("e"), large);
  EXPECT_HAS(Read("c", "version: 50 need_commit_ts: true"), "locked");
}

TEST_F(TikvReads, IgnoreAllLocksWithReadCommitted) {
  Write("a", 5);
  ASSERT_EQ(Put("ab", 10), "");
  context_ = "isolation_level: ReadCommitted";
  EXPECT_EQ(Read("a"), R"(value: "v5")");
  EXPECT_EQ(Call(TikvScan, "limit: 9 version: 50 key_only: true"), R"(pairs { key: "a" })");
  context_ = "isolation_level: 3";
  EXPECT_HAS(Read("a"), "no isolation level 3");
}

TEST_F(TikvReads, FailAtNewerDataIfTheyCheckTheTimestamp) {
  Write("ab", 5);
  Write("b", 20);
  ASSERT_EQ(Put("c", 30), "");
  Lock("a", 40);
  context_ = "isolation_level: CheckTimestamp";
  EXPECT_EQ(Read("a", "version: 10"), R"(value: "v5")");
  EXPECT_HAS(Read("b", "version: 10"), "conflict_commit_ts: 21 reason: RcCheckTs");
  EXPECT_HAS(Call(TikvBatchGet, "keys: 'c' version: 10"), "RcCheckTs");
  EXPECT_EQ(Call(TikvScan, "limit: 1 version: 10"), R"(pairs { key: "a" value: "v5" })");
  EXPECT_HAS(Call(TikvScan, "limit: 2 version: 10"), "failure { conflict");
}

TEST_F(TikvReads, ReturnSamples) {
  Write("abcdefgh", 5);
  const std::string sample = "version: 10 key_only: true sample_step: 3 ";
  EXPECT_EQ(Call(TikvScan, sample, "limit: 4"),
            R"(pairs { key: "a" } pairs { key: "d" } pairs { key: "g" })");
  EXPECT_EQ(Call(TikvScan, sample, "limit: 2 reverse: true"),
            R"(pairs { key: "h" } pairs { key: "e" })");
  EXPECT_EQ(Call(TikvScan, sample), "");
}

TEST_F(TikvReads, ReturnTheCommitOfTheValue) {
  Write("a", 5);
  ASSERT_EQ(Call(TikvPrewrite, Fields("a", 10, "op: Lock", kOnePhase)), "one_pc_commit_ts: 101");
  EXPECT_EQ(Read("a", "version: 200 need_commit_ts: true"), R"(value: "v5" commit_ts: 6)");
  EXPECT_HAS(Call(TikvBatchGet, "keys: 'a' version: 200 need_commit_ts: true"), "commit_ts: 6");
}

}  // namespace
}  // namespace tinykv::txn
