// These tests check how long the calls of a database wait, at its gate and for silent stores.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/client/call_gate.h"
#include "common/client/txn/database.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"

namespace tinykv {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The fixture is a cluster whose scheduler works, and whose stores never answer.
class ClientOverload : public testing::Test, public Cluster {
 public:
  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override { co_return ++timestamps_; }
  std::vector<Keys> GroupByRegion(Keys keys) override { return {std::move(keys)}; }
  const TimeLimit* time_limit() const override { return &no_limit_; }
  CallGate* gate() override { return gate_.get(); }
  asio::awaitable<absl::StatusOr<TxnResponse>> SendUntil(KeySpan, TxnRequest,
                                                         Duration until) override {
    co_await SleepFor(executor_, std::clamp<Duration>(until - clock_.Now(), {}, seconds(5)));
    co_return Unavailable("no answer");
  }

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override {
    return SendUntil(std::move(keys), std::move(request), Duration::max());
  }

  // Starts calls until the gate is closed, and returns their number.
  int Fill() {
    int calls = 0;
    while (gate_->TryEnter()) ++calls;
    return calls;
  }

  // Returns the error of a call, and sets `took_`.
  template <typename T>
  absl::Status ErrorOf(asio::awaitable<absl::StatusOr<T>> call) {
    const Duration began = clock_.Now();
    std::optional<absl::Status> error;
    StartCoroutine(InlineExecutor(), std::move(call),
                   [&](const std::exception_ptr&, absl::StatusOr<T> end) { error = end.status(); });
    while (!error) executor_.RunFor(milliseconds(10));
    took_ = clock_.Now() - began;
    return *error;
  }

  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_, Random(1)};
  const std::shared_ptr<CallGate> gate_ = std::make_shared<CallGate>(clock_, executor_, 1);
  TimeLimit no_limit_;
  uint64_t timestamps_ = 0;
  Duration took_ = {};
  Database database_{*this, clock_, executor_, {.seed = 1, .isolation = IsolationLevel::kSnapshot}};
};

TEST_F(ClientOverload, TheOldestAndTheNewestWaiterTakeTurns) {
  Fill();
  std::vector<int> order;
  for (int i = 0; i < 4; ++i) gate_->Wait(seconds(20), [&order, i](auto) { order.push_back(i); });
  for (int i = 0; i < 3; ++i) gate_->Leave();
  EXPECT_FALSE(gate_->TryEnter());
  executor_.RunFor(seconds(1));
  EXPECT_EQ(order, (std::vector{0, 3, 1}));
}

TEST_F(ClientOverload, TheLimitFallsToWhatAStoreHasKeptAndRecovers) {
  for (int i = 0; i < 100; ++i) gate_->Enter();
  for (int i = 0; i < 60; ++i) gate_->NoteRefusal(seconds(1));
  EXPECT_GE(gate_->PauseMin(), milliseconds(500));
  for (int i = 0; i < 100; ++i) gate_->Leave();
  EXPECT_EQ(Fill(), 43);
  executor_.RunFor(seconds(12));
  EXPECT_EQ(gate_->PauseMin(), Duration::zero());
  for (int i = 0; i < 43; ++i) gate_->Leave();
  EXPECT_EQ(Fill(), 48);
}

TEST_F(ClientOverload, SlowReadsLowerOnlyALimitThatIsUsed) {
  gate_->NoteSlowRead();
  EXPECT_EQ(Fill(), 1000);
  for (int i = 0; i < 2000; ++i) gate_->NoteSlowRead();
  for (int i = 0; i < 1000; ++i) gate_->Leave();
  EXPECT_EQ(Fill(), 64 + 1000 / 8);
}

TEST_F(ClientOverload, OpenTransactionsHoldNothingUp) {
  std::vector<std::unique_ptr<Transaction>> open;
  for (int i = 0; i < 2000; ++i) {
    StartCoroutine(InlineExecutor(), database_.Begin(),
                   [&](const std::exception_ptr&, auto txn) { open.push_back(*std::move(txn)); });
  }
  EXPECT_EQ(open.size(), 2000);
}

TEST_F(ClientOverload, AWaiterTakesNoTimestampAndIsRefusedInTime) {
  Fill();
  EXPECT_GT(BackoffOf(ErrorOf(database_.Begin())), Duration::zero());
  EXPECT_EQ(took_ / seconds(1), 13);
  EXPECT_GT(BackoffOf(ErrorOf(database_.Get("a", seconds(2)))), Duration::zero());
  EXPECT_LT(took_, seconds(2));
  EXPECT_EQ(timestamps_, 0);
}

TEST_F(ClientOverload, AnErrorSaysHowLongTheWholeReadHasWaited) {
  EXPECT_TRUE(MessageOf(ErrorOf(database_.Get("a"))).contains("has waited 20 s"));
}

TEST_F(ClientOverload, ATimeLimitEndsAllStepsOfARun) {
  const auto body = [](Transaction& txn) -> asio::awaitable<absl::Status> {
    for (int i = 0; i < 3; ++i) EXPECT_FALSE((co_await txn.Get("a")).ok());
    txn.Put("a", "1");
    co_return absl::OkStatus();
  };
  EXPECT_FALSE(ErrorOf(database_.RunWithin(seconds(2), body)).ok());
  EXPECT_GE(took_, seconds(2));
  EXPECT_LT(took_, seconds(4));
}

}  // namespace
}  // namespace tinykv
