#include "database/health/agreed_clock.h"

#include <gtest/gtest.h>

namespace tinykv::control {
namespace {

class AgreedClockTest : public testing::Test, public Clock {
 protected:
  static constexpr int64_t kDate = 1'700'000'000'000;
  static constexpr int64_t kHour = 3'600'000;

  Duration Now() const override { return std::chrono::milliseconds(passed_ms_); }
  int64_t UnixMillis() const override { return kDate + passed_ms_ + error_ms_; }
  void Hear(uint64_t store, int64_t error_ms = 0) {
    clock_.Hear({.id = store}, kDate + passed_ms_ + error_ms);
  }

  int64_t passed_ms_ = 0;
  int64_t error_ms_ = 0;
  AgreedClock clock_{*this};
};

TEST_F(AgreedClockTest, AMajorityOverrulesAClockThatIsAheadAlsoWhenItFallsSilent) {
  error_ms_ = kHour;
  Hear(1);
  EXPECT_EQ(clock_.LeadMillis(), 0) << "one against one";
  EXPECT_TRUE(clock_.IsDisputed());
  Hear(2);
  EXPECT_FALSE(clock_.IsDisputed());
  passed_ms_ += 60'000;
  EXPECT_EQ(clock_.LeadMillis(), kHour);
  EXPECT_EQ(clock_.UnixMillis(), kDate + passed_ms_);
  error_ms_ = 0;
  EXPECT_EQ(clock_.LeadMillis(), 0);
}

TEST_F(AgreedClockTest, OtherClocksNeverMoveTheDateAhead) {
  Hear(1, kHour);
  Hear(2, kHour);
  EXPECT_EQ(clock_.LeadMillis(), -kHour);
  EXPECT_EQ(clock_.UnixMillis(), kDate);
}

TEST_F(AgreedClockTest, AMinorityChangesNothing) {
  for (const int64_t error_ms : {-kHour, kHour}) {
    Hear(1, error_ms);
    Hear(2);
    EXPECT_EQ(clock_.LeadMillis(), 0);
  }
}

}  // namespace
}  // namespace tinykv::control
