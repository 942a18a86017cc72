#include "database/history/holds.h"

#include <gtest/gtest.h>

#include <limits>

#include "common/base/strings.h"
#include "common/storage/timestamp.h"

namespace tinykv::ranges {
namespace {

constexpr int64_t kForever = std::numeric_limits<int64_t>::max();

class NamedHolds : public testing::Test {
 protected:
  absl::Status Hold(const std::string& name, uint64_t timestamp, int64_t ttl_seconds) {
    rangepb::BarrierRequest request;
    request.set_name(name);
    request.set_timestamp(timestamp);
    request.set_ttl_seconds(ttl_seconds);
    return SetGCBarrier(records_, now_ms_, request).status();
  }
  // Returns the minimum in the response, or 0 after an error.
  uint64_t Service(const std::string& name, uint64_t timestamp, int64_t ttl_seconds) {
    rangepb::ServiceSafePointRequest request;
    request.set_service_id(name);
    request.set_safe_point(timestamp);
    request.set_ttl_seconds(ttl_seconds);
    const auto response = UpdateServiceGCSafePoint(records_, now_ms_, request);
    return response.ok() ? response->min_safe_point() : 0;
  }
  absl::StatusOr<rangepb::AdvanceResponse> Advance(uint64_t target) {
    advance_.set_target(target);
    return AdvanceTxnSafePoint(records_, now_ms_, advance_);
  }
  rangepb::GetGCStateResponse::State State() { return GetGCState(records_, now_ms_, {})->state(); }

  scheduler::Records records_ = {.safe_point = 10};
  uint64_t now_ms_ = 1'000'000;
  rangepb::AdvanceRequest advance_;
};

TEST_F(NamedHolds, StopTheSafePointUntilTheyExpire) {
  ASSERT_TRUE(Hold("short", 20, 5).ok());
  ASSERT_TRUE(Hold("endless", 30, kForever).ok());
  now_ms_ += 5000;
  EXPECT_EQ(Advance(90)->blocker_description(), "the hold \"short\"");
  EXPECT_EQ(State().txn_safe_point(), 20u);
  ++now_ms_;
  ASSERT_EQ(State().barriers_size(), 1);
  EXPECT_EQ(State().barriers(0).ttl_seconds(), kForever);
  EXPECT_EQ(Advance(90)->new_safe_point(), 30u);
  now_ms_ -= 3000;  // A hold that was passed must not come back.
  EXPECT_EQ(State().barriers_size(), 1);
}

TEST_F(NamedHolds, CanBeMovedAndDeleted) {
  EXPECT_EQ(Service("a", 20, 5), 10u);
  now_ms_ += 4000;
  EXPECT_EQ(Service("a", 40, 5), 10u);
  now_ms_ += 4000;
  EXPECT_EQ(Service(kCollectorName, 90, kForever), 40u);
  EXPECT_EQ(Service("a", 0, 0), 40u);
  EXPECT_EQ(Advance(90)->blocker_description(), "");
  EXPECT_EQ(Advance(50)->new_safe_point(), 90u);
}

TEST_F(NamedHolds, ThatComeTooLateLearnTheSafePoint) {
  EXPECT_EQ(Service("late", 9, 5), 10u);
  EXPECT_TRUE(absl::IsFailedPrecondition(Hold("late", 9, 5)));
  EXPECT_EQ(State().barriers_size(), 0);
  EXPECT_TRUE(Hold("in time", 10, 5).ok());
}

TEST_F(NamedHolds, AreLimited) {
  for (const std::string& name :
       {std::string(), std::string(257, 'n'), std::string(kCollectorName)}) {
    EXPECT_TRUE(absl::IsInvalidArgument(Hold(name, 20, 5)));
  }
  EXPECT_TRUE(absl::IsInvalidArgument(Hold("a", 20, 0)));
  for (size_t i = 0; i < kNamedHoldsMax; ++i) ASSERT_TRUE(Hold(Concat(i), 20, 1).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(Hold("more", 20, 1)));
  EXPECT_TRUE(Hold("7", 30, 1).ok());
  now_ms_ += 2000;
  EXPECT_TRUE(Hold("more", 20, 1).ok());
}

TEST_F(NamedHolds, WrongTargetsLeaveTheSafePoint) {
  const uint64_t future = (now_ms_ + 1) << kLogicalBits;
  EXPECT_TRUE(absl::IsInvalidArgument(Advance(future).status()));
  EXPECT_EQ(Service(kCollectorName, future, kForever), 0u);
  EXPECT_EQ(Service(kCollectorName, 20, 5), 0u);
  advance_.set_target(11);
  EXPECT_TRUE(absl::IsFailedPrecondition(AdvanceGCSafePoint(records_, now_ms_, advance_).status()));
  advance_.mutable_keyspace_scope()->set_keyspace_id(0);
  EXPECT_TRUE(absl::IsInvalidArgument(Advance(20).status()));
  advance_.mutable_keyspace_scope()->set_keyspace_id(0xffff'ffff);
  EXPECT_EQ(Advance(20)->old_safe_point(), 10u);
}

}  // namespace
}  // namespace tinykv::ranges
