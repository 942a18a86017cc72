#include "database/txn/leases/timestamp_leases.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "common/storage/timestamp.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/model_storage.h"
#include "stage4-txn/txn/extras/committed.h"

namespace tinykv::txn {
namespace {

class TimestampLeasesTest : public testing::Test {
 protected:
  static constexpr uint64_t kLength = TimestampLeases::kLengthMillis;

  TimestampLeasesTest() { Elect(); }

  void Elect() {
    metapb::Region region;
    region.set_id(1);
    const auto view = std::make_shared<raftstore::RegionView>(region, metapb::Peer(), ++term_);
    view->SetLeadsSince(clock_.Now());
    views_.Replace(view);
  }
  // Opens a reader, and sets waited_ms_ to how far the timestamps have advanced meanwhile.
  absl::Status Open(uint64_t read_ts) {
    kvrpcpb::Context context;
    context.set_region_id(1);
    context.set_read_ts(read_ts);
    const uint64_t began_ms = now_ms_;
    const auto pending = sim::Spawn(executor_, leases_.Reader(context));
    for (executor_.RunFor({}); !pending->done();) Pass(1);
    waited_ms_ = now_ms_ - began_ms;
    return pending->Take().status();
  }
  void Pass(uint64_t ms) {
    now_ms_ += ms * speed_;
    executor_.RunFor(std::chrono::milliseconds(ms));
  }
  uint64_t Now() const { return now_ms_ << kLogicalBits; }
  asio::awaitable<absl::StatusOr<uint64_t>> Answer() {
    ++questions_;
    if (!is_reachable_) co_return Unavailable("no scheduler answers");
    co_return Now() + questions_;
  }

  uint64_t now_ms_ = 1'000'000;
  uint64_t speed_ = 1;  // of the timestamps, compared with the clock of the store
  uint64_t waited_ms_ = 0;
  uint64_t questions_ = 0;
  bool is_reachable_ = true;
  raft::Term term_ = 5;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  grading::ModelStorage storage_{executor_};
  raftstore::RegionViews views_;
  TimestampLeases leases_{storage_, views_, [this] { return Answer(); }, clock_, executor_};
};

TEST_F(TimestampLeasesTest, ANewLeaderWaitsOnceForTheLeaseOfTheLastOne) {
  for (const uint64_t read_ts : {kTentativeRead, uint64_t{0}}) {
    Elect();
    EXPECT_TRUE(Open(read_ts).ok());
    EXPECT_GE(waited_ms_, kLength);
    EXPECT_LT(waited_ms_, kLength + 20);
    EXPECT_TRUE(Open(read_ts).ok());
    EXPECT_EQ(waited_ms_, 0U);
  }
}

TEST_F(TimestampLeasesTest, OnlyTimestampsEndTheWait) {
  speed_ = 0;
  EXPECT_TRUE(RegionErrorOf(Open(kTentativeRead)).has_value());
  now_ms_ += kLength;
  EXPECT_TRUE(Open(kTentativeRead).ok());
}

TEST_F(TimestampLeasesTest, SnapshotsDoNotWaitAndKeepTheOfferFresh) {
  for (int read = 0; read < 1000; ++read) {
    EXPECT_TRUE(Open(Now()).ok());
    EXPECT_EQ(waited_ms_, 0U);
    EXPECT_GE(MillisecondsOf(views_.offered_horizon()), now_ms_ + kLength / 2);
    EXPECT_LE(MillisecondsOf(views_.offered_horizon()), now_ms_ + kLength);
    Pass(1);
  }
  EXPECT_LE(questions_, 20U);
  EXPECT_TRUE(Open(kTentativeRead).ok());
  EXPECT_EQ(waited_ms_, 0U);
}

TEST_F(TimestampLeasesTest, ATimestampOfAClientMovesNoHorizon) {
  EXPECT_TRUE(Open(2 * Now()).ok());
  EXPECT_EQ(MillisecondsOf(views_.offered_horizon()), now_ms_ + kLength);
}

TEST_F(TimestampLeasesTest, WithoutASchedulerOnlySnapshotsAreRead) {
  is_reachable_ = false;
  EXPECT_TRUE(Open(Now()).ok());
  EXPECT_TRUE(RegionErrorOf(Open(kTentativeRead)).has_value());
  EXPECT_EQ(views_.offered_horizon(), 0U);
}

}  // namespace
}  // namespace tinykv::txn
