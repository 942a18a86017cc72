#include "stage4-txn/txn/extras/timestamp_limit.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "common/storage/timestamp.h"
#include "graders/sim/coroutines.h"

namespace tinykv::txn {
namespace {

class TimestampLimitTest : public testing::Test {
 protected:
  // Checks a timestamp that is this far ahead of the scheduler.
  absl::Status Check(uint64_t ahead_ms) {
    const auto pending = sim::Spawn(executor_, limit_.Check((now_ms_ + ahead_ms) << kLogicalBits));
    executor_.RunUntilIdle();
    return pending->Take();
  }
  void Pass(uint64_t ms) {
    clock_.Advance(std::chrono::milliseconds(ms));
    now_ms_ += ms;
  }
  asio::awaitable<absl::StatusOr<uint64_t>> Answer() {
    ++questions_;
    if (!is_reachable_) co_return Unavailable("no scheduler answers");
    co_return now_ms_ << kLogicalBits;
  }

  uint64_t now_ms_ = 1'000'000;
  int questions_ = 0;
  bool is_reachable_ = true;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  const TimestampSource source_ = [this] { return Answer(); };
  TimestampLimit limit_{source_, &clock_};
};

TEST_F(TimestampLimitTest, AsksTheSchedulerOnceAMinute) {
  for (int second = 0; second < 150; ++second) {
    EXPECT_TRUE(Check(0).ok());
    Pass(1000);
  }
  EXPECT_EQ(questions_, 3);
}

TEST_F(TimestampLimitTest, RefusesTheFutureButFollowsAJumpOfTheScheduler) {
  EXPECT_TRUE(Check(5000).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(Check(5001)));
  now_ms_ += 3'600'000;
  EXPECT_TRUE(Check(0).ok());
}

TEST_F(TimestampLimitTest, NeedsTheSchedulerOnlyOnce) {
  is_reachable_ = false;
  EXPECT_TRUE(RegionErrorOf(Check(0)).has_value());
  is_reachable_ = true;
  EXPECT_TRUE(Check(0).ok());
  is_reachable_ = false;
  Pass(3'600'000);
  EXPECT_TRUE(Check(0).ok());
  EXPECT_TRUE(RegionErrorOf(Check(6000)).has_value());
}

}  // namespace
}  // namespace tinykv::txn
