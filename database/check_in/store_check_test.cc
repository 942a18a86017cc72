#include "database/check_in/store_check.h"

#include <gtest/gtest.h>

#include <chrono>
#include <utility>

#include "common/env/memory_file_system.h"
#include "graders/sim/sim_clock.h"

namespace tinykv::control {
namespace {

class StoreDateTest : public testing::Test, public Clock {
 protected:
  using Errors = std::pair<int64_t, int64_t>;

  Duration Now() const override { return right_.Now(); }
  int64_t UnixMillis() const override { return right_.UnixMillis() + error_ms_; }

  // The request and the answer need 10 ms each.
  void CheckIn(int64_t error_of_answer_ms = 0, int64_t width_of_answer_ms = 0) {
    check_.NextRequest();
    right_.Advance(std::chrono::milliseconds(10));
    carepb::CheckInResponse answer;
    answer.set_earliest_unix_ms(right_.UnixMillis() + error_of_answer_ms);
    answer.set_latest_unix_ms(answer.earliest_unix_ms() + width_of_answer_ms);
    right_.Advance(std::chrono::milliseconds(10));
    EXPECT_TRUE(check_.OnAnswer(answer).ok());
  }
  Errors ErrorsOfDate() const {
    const DateRange date = check_.Date();
    return {date.earliest_ms - right_.UnixMillis(), date.latest_ms - right_.UnixMillis()};
  }

  sim::SimClock right_;
  int64_t error_ms_ = 0;
  MemoryFileSystem disk_{1 << 20};
  StoreCheck check_{disk_, "data", *this, "host:1", /*has_transactions=*/false};
};

TEST_F(StoreDateTest, TheFirstAnswerCorrectsAClockThatIsAhead) {
  error_ms_ = 20'000;
  CheckIn();
  right_.Advance(std::chrono::hours(1));
  EXPECT_EQ(ErrorsOfDate(), Errors(10, 10));
}

TEST_F(StoreDateTest, TheFirstAnswerCorrectsAClockThatIsBehind) {
  error_ms_ = -86'400'000;
  CheckIn();
  EXPECT_EQ(ErrorsOfDate(), Errors(-10, -10));
}

TEST_F(StoreDateTest, OnlyAnswersThatLastChangeAKnownDate) {
  CheckIn();
  for (int second = 0; second < 3; ++second) {
    CheckIn(50'000);
    EXPECT_EQ(ErrorsOfDate(), Errors(0, 0));
    right_.Advance(std::chrono::seconds(1));
  }
  CheckIn(50'000);
  EXPECT_EQ(ErrorsOfDate(), Errors(49'990, 49'990));
}

// The first store of a cluster cannot outvote the scheduler. Later ones are a little ahead of it.
TEST_F(StoreDateTest, DropsTheDateOfAWrongSchedulerWhenMoreStoresHaveJoined) {
  CheckIn(60'000);
  CheckIn(100, 59'900);
  EXPECT_EQ(ErrorsOfDate(), Errors(90, 90));
}

TEST_F(StoreDateTest, AJumpWidensTheRangeUntilTheNextAnswerWithADate) {
  CheckIn();
  error_ms_ = 60'000;
  EXPECT_EQ(ErrorsOfDate(), Errors(0, 60'000));
  check_.NextRequest();
  EXPECT_TRUE(check_.OnAnswer({}).ok());
  EXPECT_EQ(ErrorsOfDate(), Errors(0, 60'000));
  CheckIn();
  EXPECT_EQ(ErrorsOfDate(), Errors(0, 0));
}

}  // namespace
}  // namespace tinykv::control
