// These tests check when a leader builds a snapshot for a member that lacks all data.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/store_test_util.h"

namespace tinykv::raftstore {
namespace {

using std::chrono::seconds;

class StoreSnapshot : public WholeStoreTest {
 protected:
  void Start(const std::vector<uint64_t>& members) {
    WholeStoreTest::Start(members, network_, {{raft_cmdpb::CompactLog, CompactLogHandler()}});
  }

  Members network_{/*lagging=*/2};
};

TEST_F(StoreSnapshot, IsSentFromMemoryWhileTheDiskIsFull) {
  free_bytes_ = 999;
  Start({1, 2});
  actor_.RunFor(seconds(20));
  EXPECT_EQ(core().role(), raft::Role::kLeader);
  EXPECT_EQ(machine_.disk().List("snap").value(), std::vector<std::string>{});
  EXPECT_EQ(network_.transfers(), 1);
}

// Part 2b has such stores, and must not need the code of part 2c, whatever a member answers.
TEST_F(StoreSnapshot, IsNeverBuiltByAStoreThatCannotCompactItsLog) {
  WholeStoreTest::Start({1, 2, 3}, network_, {});
  actor_.RunFor(seconds(5));
  ASSERT_EQ(core().role(), raft::Role::kLeader);
  const raft::Index begin = core().log().last_included().index;
  for (int i = 0; i < 40; ++i) Put(Concat("key ", i));
  actor_.RunFor(seconds(20));
  EXPECT_EQ(core().log().last_included().index, begin);
  EXPECT_EQ(network_.transfers(), 0);
  // Instead, the leader asks member 2 again whether it has the beginning of the log.
  const auto next = [this] { return core().progress().at(2).next(); };
  for (int i = 0; i < 1000 && next() != begin + 1; ++i) actor_.RunOne();
  EXPECT_EQ(next(), begin + 1);
}

// Otherwise, compactions could fill a short log again and again, and each time cause snapshots.
TEST_F(StoreSnapshot, NoCompactionIsProposedWhileAnotherWaitsForTheApplier) {
  apply_ = &own_apply_;
  Start({1});
  actor_.RunFor(seconds(5));
  ASSERT_EQ(core().role(), raft::Role::kLeader);
  for (int i = 0; i < 12; ++i) Put(Concat("key ", i));
  actor_.RunFor(seconds(1));
  const raft::Index puts_end = core().log().last_index();
  own_apply_.RunFor(seconds(1));
  actor_.RunFor(seconds(5));
  EXPECT_EQ(core().log().last_index(), puts_end + 1);
  for (int i = 0; i < 3; ++i) {
    own_apply_.RunFor(seconds(1));
    actor_.RunFor(seconds(1));
  }
  EXPECT_GE(core().log().last_included().index, puts_end);
}

TEST_F(StoreSnapshot, AnotherIsBuiltWhenTheLogBeginsAfterTheLastOne) {
  Start({1, 2, 3});
  actor_.RunFor(seconds(5));
  ASSERT_EQ(core().role(), raft::Role::kLeader);
  ASSERT_EQ(network_.transfers(), 1);
  const raft::Index had = core().log().last_index();
  for (int i = 0; i < 40; ++i) {
    Put(Concat("key ", i));
    actor_.RunFor(std::chrono::milliseconds(10));
  }
  actor_.RunFor(seconds(1));
  ASSERT_GT(core().log().last_included().index, had);
  ASSERT_EQ(network_.transfers(), 1);

  network_.BreakTransfers();
  Put("one more");
  actor_.RunFor(seconds(1));  // the last snapshot still exists, but is too old
  EXPECT_EQ(network_.transfers(), 2);
}

// The first snapshot arrives, but the member does not report that it has installed it. Meanwhile,
// another election makes the leader send the snapshot again.
TEST_F(StoreSnapshot, IsSentOnlyOnceAfterAnElection) {
  Start({1, 2, 3});
  actor_.RunFor(seconds(5));
  ASSERT_EQ(core().role(), raft::Role::kLeader);
  ASSERT_EQ(network_.transfers(), 1);
  network_.EndTransfers(absl::OkStatus());
  network_.Deliver(3, From(3, core().term() + 1, raft::RequestVote{}));
  actor_.RunFor(std::chrono::milliseconds(100));
  ASSERT_EQ(core().role(), raft::Role::kFollower);
  actor_.RunFor(seconds(10));
  ASSERT_EQ(core().role(), raft::Role::kLeader);
  EXPECT_EQ(network_.transfers(), 2);
}

}  // namespace
}  // namespace tinykv::raftstore
