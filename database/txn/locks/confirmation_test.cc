// With leases in timestamps, a prewrite reads without a round of heartbeats. So it needs a write, a
// conflict or a later round before it may answer (database/txn/leases/timestamp_leases.h).
#include <string>

#include "database/txn/locks/locks_test_util.h"

namespace tinykv::txn {
namespace {

class ConfirmationTest : public LocksTest {
 protected:
  ConfirmationTest() {
    using Moment = grading::ModelStorage::Moment;
    store_->UseTimestampLeases();
    storage_.SetPause([this](Moment moment, const kvrpcpb::Context& context) {
      // A reader without a timestamp waits for a round of heartbeats.
      if (moment == Moment::kBeforeReader && context.read_ts() == 0) {
        ++rounds_;
        if (is_deposed_)
          storage_.Fail(grading::ModelStorage::Call::kReader, Unavailable("deposed"));
      }
      return SwitchTo(executor_);
    });
  }

  // Prewrites the key "a", and counts the rounds of this request.
  std::string CountedPut(uint64_t start, const std::string& more = "") {
    rounds_ = 0;
    return Put("a", start, more);
  }

  int rounds_ = 0;
  bool is_deposed_ = false;
};

TEST_F(ConfirmationTest, AWriteNeedsNoRound) {
  EXPECT_HAS(CountedPut(10, kOnePhase), "one_pc_commit_ts");
  EXPECT_EQ(rounds_, 0);
  EXPECT_EQ(CountedPut(++timestamp_), "");
  EXPECT_EQ(rounds_, 0);
}

TEST_F(ConfirmationTest, AConflictNeedsNoRound) {
  Write("a", 20);
  EXPECT_HAS(CountedPut(10), "conflict");
  EXPECT_EQ(rounds_, 0);
}

TEST_F(ConfirmationTest, ARepeatedPrewriteAndALockNeedARound) {
  EXPECT_EQ(CountedPut(10), "");
  EXPECT_EQ(CountedPut(10), "");
  EXPECT_EQ(rounds_, 1);
  EXPECT_HAS(CountedPut(20), "locked");
  EXPECT_EQ(rounds_, 1);
}

TEST_F(ConfirmationTest, ARepeatedOnePhaseCommitNeedsARound) {
  const std::string committed = CountedPut(10, kOnePhase);
  EXPECT_EQ(CountedPut(10, kOnePhase), committed);
  EXPECT_EQ(rounds_, 1);
}

TEST_F(ConfirmationTest, ADeposedLeaderDoesNotConfirmItsOldLock) {
  EXPECT_EQ(CountedPut(10), "");
  is_deposed_ = true;
  EXPECT_HAS(CountedPut(10), "deposed");
}

}  // namespace
}  // namespace tinykv::txn
