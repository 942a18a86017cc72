#include "database/client/throttle.h"

#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <optional>

#include "common/storage/region_error.h"
#include "graders/sim/sim_executor.h"

namespace tinykv {
namespace {

class ThrottleTest : public testing::Test {
 protected:
  struct Attempt {
    kvrpcpb::PrewriteRequest request;
    Shortcuts::Turn turn;
    std::optional<absl::Status> result;  // of its wait

    bool is_sent() const { return turn.store != nullptr; }
  };

  static absl::Status Overloaded() {
    errorpb::Error error;
    error.mutable_server_is_busy()->set_backoff_ms(200);
    return RegionErrorStatus(error);
  }

  Attempt& Prewrite(uint64_t start, uint64_t locked_at = 0) {
    Attempt& attempt = attempts_.emplace_back();
    attempt.request.set_start_version(start);
    attempt.request.set_primary_lock("primary");
    kvrpcpb::Mutation& mutation = *attempt.request.add_mutations();
    mutation.set_key("primary");
    mutation.set_for_update_ts(locked_at);
    throttle_.TakeTurn(store_, attempt.request, wait_max_, attempt.turn,
                       [&attempt](const absl::Status& status) { attempt.result = status; });
    return attempt;
  }

  // Shrinks the window to one request, which it returns.
  Attempt& Shrink() {
    Attempt& kept = Prewrite(1);
    throttle_.EndTurn(Prewrite(2).turn, Overloaded());
    return kept;
  }

  // Returns a request that is running. So many others wait that the client is backed up.
  Attempt& BackUp() {
    Attempt& kept = Shrink();
    for (int i = 0; i < 1001; ++i) Prewrite(3);
    throttle_.EndTurn(kept.turn, absl::OkStatus());
    timers_.RunFor(std::chrono::milliseconds(50));
    return attempts_[2];
  }

  void Hold(Duration wait_max) {
    throttle_.AwaitRoom(wait_max, [this](const absl::Status& status) {
      if (status.ok()) Prewrite(4);
      ++(status.ok() ? begun_ : refused_);
    });
  }

  Duration wait_max_ = std::chrono::seconds(10);
  int begun_ = 0;
  int refused_ = 0;
  sim::SimClock clock_;
  sim::SimExecutor timers_{clock_};
  const StoreRoute store_ = {.address = "store:1", .stub = nullptr};
  std::deque<Attempt> attempts_;
  Throttle throttle_{clock_, [this]() -> Executor& { return timers_; }, 1};
};

TEST_F(ThrottleTest, TheOldestTransactionGetsTheNextTurn) {
  Attempt& kept = Shrink();
  const Attempt& young = Prewrite(9);
  const Attempt& old = Prewrite(3);
  EXPECT_FALSE(young.is_sent() || old.is_sent());
  throttle_.EndTurn(kept.turn, absl::OkStatus());
  EXPECT_TRUE(old.is_sent());
  EXPECT_FALSE(young.is_sent());
}

TEST_F(ThrottleTest, ATransactionWithLocksDoesNotWait) {
  Shrink();
  EXPECT_TRUE(Prewrite(9, /*locked_at=*/9).is_sent());
}

TEST_F(ThrottleTest, NewTransactionsWaitUntilTheBacklogShrinks) {
  Attempt& running = BackUp();
  ASSERT_TRUE(throttle_.IsBackedUp());
  for (int i = 0; i < 2; ++i) Hold(std::chrono::seconds(5));
  timers_.RunFor(std::chrono::milliseconds(500));
  EXPECT_EQ(begun_, 0);
  throttle_.EndTurn(running.turn, absl::OkStatus());
  EXPECT_EQ(begun_, 1);
}

TEST_F(ThrottleTest, ASilentStoreHoldsNoTransactionBack) {
  BackUp();
  Hold(std::chrono::seconds(5));
  timers_.RunFor(std::chrono::milliseconds(1100));
  EXPECT_EQ(begun_, 1);
  EXPECT_FALSE(throttle_.IsBackedUp());
}

TEST_F(ThrottleTest, OnlyAPartOfACrowdBeginsWithoutRoom) {
  BackUp();
  for (int i = 0; i < 10'000; ++i) Hold(std::chrono::milliseconds(600));
  timers_.RunFor(std::chrono::milliseconds(500));
  EXPECT_EQ(begun_, 1000);
  EXPECT_EQ(refused_, 0);
  timers_.RunFor(std::chrono::milliseconds(200));
  EXPECT_EQ(begun_, 1000);
  EXPECT_EQ(refused_, 9000);
}

TEST_F(ThrottleTest, ARequestWhoseTimeIsOverDoesNotGetTheNextTurn) {
  Attempt& kept = Shrink();
  const Attempt& young = Prewrite(9);
  wait_max_ = std::chrono::milliseconds(10);
  const Attempt& late = Prewrite(3);
  timers_.RunFor(std::chrono::milliseconds(20));
  throttle_.EndTurn(kept.turn, absl::OkStatus());
  EXPECT_TRUE(young.is_sent());
  EXPECT_TRUE(absl::IsUnavailable(late.result.value_or(absl::OkStatus())));
}

TEST_F(ThrottleTest, ALateRequestIsSentOnlyWithoutAnOverload) {
  Attempt& first = Prewrite(1);
  wait_max_ = -std::chrono::milliseconds(1);
  Attempt& second = Prewrite(2);
  ASSERT_TRUE(second.is_sent());
  throttle_.EndTurn(second.turn, Overloaded());
  throttle_.EndTurn(first.turn, absl::OkStatus());
  EXPECT_FALSE(Prewrite(3).is_sent());
}

TEST_F(ThrottleTest, FailedRequestsPauseForLongerAfterAnOverload) {
  const kvrpcpb::GetRequest read;
  EXPECT_EQ(throttle_.PauseMin(read), Duration::zero());
  Shrink();
  EXPECT_GE(throttle_.PauseMin(read), std::chrono::milliseconds(100));
  EXPECT_EQ(throttle_.PauseMin(kvrpcpb::CommitRequest()), Duration::zero());
  timers_.RunFor(std::chrono::seconds(11));
  EXPECT_EQ(throttle_.PauseMin(read), Duration::zero());
}

TEST_F(ThrottleTest, AllRequestsPauseIfTheStoreHasKeptNone) {
  throttle_.EndTurn(Prewrite(1).turn, Overloaded());
  const Attempt& next = Prewrite(1);
  timers_.RunFor(std::chrono::milliseconds(90));
  EXPECT_FALSE(next.is_sent());
  timers_.RunFor(std::chrono::milliseconds(200));
  EXPECT_TRUE(next.is_sent());
}

TEST_F(ThrottleTest, TheWindowOpensAgainAfterAnOverload) {
  Shrink();
  const Attempt& next = Prewrite(3);
  timers_.RunFor(std::chrono::seconds(4));
  EXPECT_TRUE(next.is_sent());
}

TEST_F(ThrottleTest, ARequestThatNeverGetsATurnIsRefusedWithoutEffect) {
  while (Prewrite(1).is_sent()) continue;
  EXPECT_EQ(attempts_.size(), 1001);
  timers_.RunFor(std::chrono::seconds(11));
  const absl::Status result = attempts_.back().result.value_or(absl::OkStatus());
  EXPECT_TRUE(RegionErrorOf(result).value_or(errorpb::Error()).has_server_is_busy()) << result;
}

}  // namespace
}  // namespace tinykv
