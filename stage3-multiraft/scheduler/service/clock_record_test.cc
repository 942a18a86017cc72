#include "stage3-multiraft/scheduler/service/clock_record.h"

#include <gtest/gtest.h>

#include "common/storage/clock_history.h"

namespace tinykv::scheduler {
namespace {

class ClockRecord : public testing::Test {
 protected:
  static constexpr int64_t kHourMs = 3'600'000;
  static constexpr int64_t kStartMs = 1'800'000'000'000;

  ClockRecord() { Reserve(kStartMs, 0); }

  // Saves a bound at this date, while timestamps are ahead by `lead_ms`.
  bool Reserve(int64_t date_ms, int64_t lead_ms) {
    const Reservation reservation = {.date_ms = date_ms,
                                     .timestamp_ms = date_ms + lead_ms,
                                     .old_bound_ms = bound_ms_,
                                     .new_bound_ms = date_ms + lead_ms + 3000};
    bound_ms_ = reservation.new_bound_ms;
    return NoteReservation(history_, reservation);
  }

  schedulerpb::ClockHistory history_;
  int64_t bound_ms_ = 0;
};

TEST_F(ClockRecord, HasOnlyTheSecondsAfterAnElection) {
  EXPECT_FALSE(Reserve(kStartMs + 2000, 0));
  EXPECT_TRUE(Reserve(kStartMs + 3000, 2000));
  EXPECT_FALSE(Reserve(kStartMs + 7000, 0));
  ASSERT_EQ(history_.periods_size(), 1);
  EXPECT_EQ(history_.periods(0).first_ms(), kStartMs + 3000);
  EXPECT_EQ(history_.periods(0).last_ms(), kStartMs + 8000);
}

TEST_F(ClockRecord, BeginsAPeriodAtTheJumpOfAWrongClock) {
  Reserve(kStartMs + 5 * kHourMs, 0);  // after a pause
  const int64_t last_right_ms = bound_ms_;
  Reserve(last_right_ms + kHourMs, 0);           // The clock is an hour ahead.
  Reserve(last_right_ms + kHourMs + 60'000, 0);  // after a short pause
  EXPECT_TRUE(history_.periods().empty());
  Reserve(last_right_ms + 62'000, kHourMs);  // It was corrected.
  Reserve(last_right_ms + 64'000, kHourMs - 20);
  ASSERT_EQ(history_.periods_size(), 1);
  const ClockPeriod& period = history_.periods(0);
  EXPECT_EQ(period.first_ms(), last_right_ms);
  EXPECT_EQ(period.last_ms(), bound_ms_);
  EXPECT_EQ(period.error_ms(), kHourMs);
  EXPECT_EQ(period.steady_since_ms(), last_right_ms + 62'000 + kHourMs);
}

TEST_F(ClockRecord, IsBoundedAndForgetsNoPeriod) {
  for (int64_t hour = 1; hour <= 1000; ++hour) {
    Reserve(kStartMs + hour * kHourMs, 0);
    Reserve(kStartMs + hour * kHourMs + 1000, 2000);
  }
  EXPECT_EQ(history_.jumps_size(), 32);
  EXPECT_EQ(BeginningMs(history_), kStartMs);
  ASSERT_EQ(history_.periods_size(), 256);
  EXPECT_EQ(history_.periods(0).first_ms(), kStartMs + kHourMs + 1000);
  EXPECT_EQ(history_.periods(0).last_ms(), kStartMs + 745 * kHourMs + 6000);
}

}  // namespace
}  // namespace tinykv::scheduler
