// These tests hold writes back at the worst moment.
#include "stage3-multiraft/scheduler/service/leadership.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/storage/timestamp.h"
#include "graders/sim/sim_clock.h"
#include "stage1-standalone/storage_test_util.h"
#include "stage3-multiraft/scheduler/service/cluster_calls.h"
#include "stage3-multiraft/scheduler/service/store_calls.h"

namespace tinykv::scheduler {
namespace {

using std::chrono::milliseconds;

// BusyStorage can hold writes back, like a store that is busy. It keeps their order.
class BusyStorage final : public Storage {
 public:
  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    if (is_busy_) {
      const bool succeeds =
          co_await AwaitCallback<bool>([this](auto go) { waiting_.push_back(std::move(go)); });
      if (!succeeds) co_return Unavailable("this member does not lead any more");
    }
    co_return co_await storage_->Write(context, std::move(writes));
  }
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return storage_->Reader(context);
  }

  void Hold() { is_busy_ = true; }
  void Release() { End(/*succeeds=*/true); }
  void Reverse() { std::ranges::reverse(waiting_); }
  // Lets all writes that wait fail.
  void Lose() { End(/*succeeds=*/false); }

 private:
  void End(bool succeeds) {
    is_busy_ = false;
    for (auto& go : std::exchange(waiting_, {})) go(succeeds);
  }

  TestStorage storage_;
  bool is_busy_ = false;
  std::vector<absl::AnyInvocable<void(bool)>> waiting_;
};

// Starts a coroutine, which runs until it has to wait.
template <typename T>
std::future<T> Start(asio::awaitable<T> coroutine) {
  std::promise<T> promise;
  std::future<T> result = promise.get_future();
  StartCoroutine(InlineExecutor(), std::move(coroutine),
                 [promise = std::move(promise)](std::exception_ptr error, T value) mutable {
                   if (error != nullptr) return promise.set_exception(std::move(error));
                   promise.set_value(std::move(value));
                 });
  return result;
}

class LeadershipTest : public testing::Test {
 protected:
  LeadershipTest() { leadership_ = *Begin().get(); }

  std::future<absl::StatusOr<std::shared_ptr<Leadership>>> Begin() {
    return Start(Leadership::Begin(environment_, options_, ++term_));
  }

  BusyStorage storage_;
  sim::SimClock clock_;
  TimestampOracle timestamps_{storage_, clock_};
  Leadership::Environment environment_ = {
      .storage = storage_, .timestamps = timestamps_, .clock = clock_};
  const SchedulerOptions options_;
  raft::Term term_ = 5;
  std::shared_ptr<Leadership> leadership_;
};

// Otherwise locks and old versions would not expire for a day.
TEST_F(LeadershipTest, TimePassesAfterAClockWasCorrected) {
  const int64_t ahead_ms = clock_.UnixMillis() + 86'400'000;
  WriteSet writes;
  SaveNumber(kTimestampBoundKey, ahead_ms, writes);
  ASSERT_TRUE(Start(leadership_->Save(std::move(writes))).get().ok());
  leadership_->End();
  leadership_ = *Begin().get();
  clock_.Advance(milliseconds(100'000));
  ASSERT_TRUE(Start(leadership_->Renew()).get().ok());
  EXPECT_EQ(Start(timestamps_.Take(1)).get().value().physical(), ahead_ms + 99'000);
}

// Otherwise the new leaders of regions would wait until the date has caught up.
TEST_F(LeadershipTest, TimePassesWhileANewLeaderIsAheadOfTheDate) {
  const auto now_ms = [this] {
    EXPECT_TRUE(Start(leadership_->Renew()).get().ok());
    return Start(timestamps_.Take(1)).get().value().physical();
  };
  leadership_->End();
  leadership_ = *Begin().get();
  const int64_t first_ms = now_ms();
  ASSERT_EQ(first_ms, clock_.UnixMillis() + 3000);
  clock_.Advance(milliseconds(400));
  EXPECT_EQ(now_ms(), first_ms + 200);
  clock_.Advance(milliseconds(6000));
  EXPECT_EQ(now_ms(), clock_.UnixMillis());
}

TEST_F(LeadershipTest, ALateDateExpiresNoHoldWhileTimestampsWait) {
  leadership_->End();
  absl::Status check = Unavailable("the scheduler waits for its stores");
  environment_.check_records = [&](Leadership&, bool) { return check; };
  leadership_ = *Begin().get();
  auto& holds = leadership_->records().named_holds;
  holds["backup"] = {.timestamp = 70, .expires_ms = *leadership_->NowMillis() + 60'000};
  const schedulerpb::UpdateGCSafePointRequest update;
  EXPECT_TRUE(Start(UpdateGCSafePoint(*leadership_, update)).get().ok());

  clock_.Advance(std::chrono::hours(24));
  EXPECT_EQ(Start(UpdateGCSafePoint(*leadership_, update)).get().status(), check);
  EXPECT_EQ(holds.size(), 1U);
  check = absl::OkStatus();
  EXPECT_TRUE(Start(UpdateGCSafePoint(*leadership_, update)).get().ok());
  EXPECT_TRUE(holds.empty());
}

TEST_F(LeadershipTest, LoadsWhatTheLastLeaderWasStillWriting) {
  schedulerpb::UpdateGCSafePointRequest update;
  update.set_safe_point(70);
  storage_.Hold();
  auto updated = Start(UpdateGCSafePoint(*leadership_, update));
  leadership_->End();
  auto next = Begin();
  storage_.Release();
  EXPECT_TRUE(updated.get().ok());
  const auto leadership = next.get();
  ASSERT_TRUE(leadership.ok()) << leadership.status();
  EXPECT_EQ((*leadership)->records().safe_point, 70u);
}

TEST_F(LeadershipTest, SavesTheNewestRecordsEvenIfTheStorageReordersWrites) {
  std::vector<schedulerpb::UpdateGCSafePointRequest> updates(3);
  std::vector<std::future<absl::StatusOr<schedulerpb::UpdateGCSafePointResponse>>> answers;
  storage_.Hold();
  for (auto& update : updates) {
    update.set_safe_point(70 + answers.size());
    answers.push_back(Start(UpdateGCSafePoint(*leadership_, update)));
  }
  storage_.Reverse();
  storage_.Release();
  for (auto& answer : answers) EXPECT_TRUE(answer.get().ok());
  leadership_->End();
  EXPECT_EQ(Begin().get().value()->records().safe_point, 72u);
}

TEST_F(LeadershipTest, AcceptsASafePointUpToTheLastTimestamp) {
  const auto update = [this](uint64_t safe_point) {
    schedulerpb::UpdateGCSafePointRequest request;
    request.set_safe_point(safe_point);
    return Start(UpdateGCSafePoint(*leadership_, request)).get().status();
  };
  // After a change of the leader, timestamps are ahead of the clock.
  leadership_->End();
  leadership_ = Begin().get().value();
  const uint64_t now = ToNumber(Start(timestamps_.Take(1)).get().value());
  EXPECT_TRUE(absl::IsInvalidArgument(update(now + (1 << kLogicalBits))));
  EXPECT_TRUE(absl::IsInvalidArgument(update(~uint64_t{0})));
  EXPECT_EQ(leadership_->records().safe_point, 0u);
  EXPECT_TRUE(update(now).ok());
}

TEST_F(LeadershipTest, LowersASavedSafePointThatIsInTheFuture) {
  const uint64_t before = ToNumber(Start(timestamps_.Take(1)).get().value());
  WriteSet writes;
  SaveNumber(kSafePointKey, ~uint64_t{0}, writes);
  ASSERT_TRUE(Start(leadership_->Save(std::move(writes))).get().ok());
  leadership_->End();
  leadership_ = Begin().get().value();
  const schedulerpb::GetGCSafePointRequest question;
  const uint64_t safe_point = Start(GetGCSafePoint(*leadership_, question)).get()->safe_point();
  EXPECT_GT(safe_point, before);
  EXPECT_LT(safe_point, ToNumber(Start(timestamps_.Take(1)).get().value()));
}

TEST_F(LeadershipTest, KeepsTheHoldsOfTheLastLeaderUntilTheyEnd) {
  const auto update = [this](uint64_t safe_point, uint64_t held = 0, uint64_t until = 0) {
    schedulerpb::UpdateGCSafePointRequest request;
    request.set_safe_point(safe_point);
    if (held != 0) request.mutable_hold()->set_timestamp(held);
    if (held != 0) request.mutable_hold()->set_until(until);
    return Start(UpdateGCSafePoint(*leadership_, request)).get().value().new_safe_point();
  };
  update(0, /*held=*/10, /*until=*/50);
  update(0, /*held=*/20, /*until=*/70);
  update(0, /*held=*/20, /*until=*/30);  // This request is late.
  leadership_->End();
  leadership_ = Begin().get().value();
  EXPECT_EQ(update(50), 10u);
  EXPECT_EQ(update(51), 20u);
  EXPECT_EQ(update(0, /*held=*/19, /*until=*/99), 20u);  // This data may be gone.
  EXPECT_EQ(update(71), 71u);
}

TEST_F(LeadershipTest, GivesNoTimestampBeforeItsBoundIsSaved) {
  clock_.Advance(milliseconds(2500));  // The bound is only 500 ms away.
  storage_.Hold();
  auto renewed = Start(leadership_->Renew());
  EXPECT_TRUE(Start(timestamps_.Take(1)).get().ok());
  clock_.Advance(milliseconds(600));
  EXPECT_FALSE(Start(timestamps_.Take(1)).get().ok());
  storage_.Release();
  EXPECT_TRUE(renewed.get().ok());
  EXPECT_TRUE(Start(timestamps_.Take(1)).get().ok());
}

// If the first store is not saved, the next leader may accept the second one.
TEST_F(LeadershipTest, RefusesAStoreOnlyAfterTheFirstStoreIsSaved) {
  const auto bootstrap = [](uint64_t store) {
    schedulerpb::BootstrapRequest request;
    request.mutable_store()->set_id(store);
    request.mutable_store()->set_address("store:20160");
    return request;
  };
  const schedulerpb::BootstrapRequest first = bootstrap(1);
  const schedulerpb::BootstrapRequest second = bootstrap(2);
  storage_.Hold();
  auto accepted = Start(Bootstrap(*leadership_, first));
  auto refused = Start(Bootstrap(*leadership_, second));
  storage_.Lose();
  EXPECT_FALSE(accepted.get().ok());
  EXPECT_FALSE(refused.get().ok());
}

}  // namespace
}  // namespace tinykv::scheduler
