#include "common/server/admission/admission_queue.h"

#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "graders/sim/sim_clock.h"

namespace tinykv {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using QueuePlace = AdmissionQueue::Place;

class AdmissionQueueTest : public testing::Test {
 protected:
  static constexpr uint64_t kLimit = 8;

  void Fill() {
    while (queue_.HasRoom()) queue_.TakePlace();
  }

  // Lets a request wait. Its name begins with that of its connection.
  void Wait(const std::string& name, AdmissionQueue::Waiter waiter = {}) {
    waiter.connection = name.substr(0, 1);
    if (waiter.place == QueuePlace::kNone) waiter.place = QueuePlace::kOwn;
    waiter.done = [this, name](AdmissionQueue::Verdict verdict) {
      if (name.ends_with("gone")) return false;
      const char* refusal =
          verdict == AdmissionQueue::Verdict::kStalled ? " stalled" : " overloaded";
      ends_.push_back(verdict == AdmissionQueue::Verdict::kStart ? name : name + refusal);
      return true;
    };
    queue_.Wait(std::move(waiter));
  }

  // Keeps a server busy that finishes a request each `service_time`, but none before `delay`.
  void Serve(Duration service_time, Duration delay, int requests) {
    std::deque<Duration> running;
    for (int done = 0; done < requests; ++done) {
      for (; queue_.HasRoom(); queue_.TakePlace()) running.push_back(clock_.Now());
      clock_.Advance(std::max(service_time, running.front() + delay - clock_.Now()));
      queue_.Leave(running.front());
      running.pop_front();
    }
    for (; !running.empty(); running.pop_front()) queue_.Leave(std::nullopt);
  }

  // Lets one request succeed in each tick, while `waiting` others wait.
  void Crawl(uint64_t waiting, int ticks) {
    for (int tick = 0; tick < ticks; ++tick) {
      while (queue_.figures().waiting < waiting) Wait("g", {.number = 5});
      clock_.Advance(AdmissionQueue::kTickInterval);
      queue_.Leave(clock_.Now() - milliseconds(100));
      queue_.Tick();
    }
    ends_.clear();
  }

  sim::SimClock clock_;
  AdmissionQueue queue_{{.target = milliseconds(100), .first_limit = kLimit, .limit_max = 5000},
                        clock_};
  std::vector<std::string> ends_;
};

TEST_F(AdmissionQueueTest, TheLimitIsWhatTheServerFinishesInTheTargetTime) {
  Serve(std::chrono::microseconds(100), {}, 20'000);
  EXPECT_NEAR(static_cast<double>(queue_.figures().limit), 1000, 100);
  Serve(milliseconds(2), {}, 5000);
  EXPECT_NEAR(static_cast<double>(queue_.figures().limit), 50, 5);
}

TEST_F(AdmissionQueueTest, AnUnusedLimitFallsIfRequestsBecomeSlower) {
  Serve(std::chrono::microseconds(100), {}, 20'000);
  for (int request = 0; request < 2000; ++request) {
    queue_.TakePlace();
    queue_.Leave(clock_.Now() - milliseconds(1));
  }
  EXPECT_EQ(queue_.figures().limit, 100);
}

TEST_F(AdmissionQueueTest, ALongWayToTheFollowersIsNoOverload) {
  Serve(milliseconds(1), milliseconds(500), 20'000);
  EXPECT_GE(queue_.figures().limit, 500);
}

TEST_F(AdmissionQueueTest, ConnectionsTakeTurnsAndOldTransactionsGoFirst) {
  Fill();
  for (const uint64_t number : {4, 2, 3}) Wait("g" + std::to_string(number), {.number = number});
  Wait("m9", {.number = 9});
  Wait("o1", {.number = 1});
  for (int ended = 0; ended < 5; ++ended) queue_.Leave(std::nullopt);
  EXPECT_EQ(ends_, (std::vector<std::string>{"o1", "g2", "m9", "g3", "g4"}));
}

TEST_F(AdmissionQueueTest, ARequestWithoutACallerTakesNoPlace) {
  Fill();
  Wait("a gone");
  Wait("b");
  queue_.Leave(std::nullopt);
  EXPECT_EQ(ends_, std::vector<std::string>{"b"});
  EXPECT_FALSE(queue_.HasRoom());
}

TEST_F(AdmissionQueueTest, ARequestIsNotStartedAfterItsLongestWait) {
  Fill();
  Wait("a", {.wait_max = milliseconds(10)});
  Wait("b");
  clock_.Advance(milliseconds(20));
  queue_.Leave(std::nullopt);
  EXPECT_EQ(ends_, (std::vector<std::string>{"a overloaded", "b"}));
}

TEST_F(AdmissionQueueTest, AFullQueueRefusesTheGreediestConnection) {
  Fill();
  for (const uint64_t number : {1, 2, 3}) Wait("g" + std::to_string(number), {.number = number});
  Wait("g4", {.number = 4, .is_queue_full = true});
  Wait("m", {.number = 5, .is_queue_full = true});
  EXPECT_EQ(ends_, (std::vector<std::string>{"g4 overloaded", "g3 overloaded"}));
}

TEST_F(AdmissionQueueTest, AClientThatBacksOffIsRefusedAtOnceIfItsTurnWouldComeTooLate) {
  Fill();
  Crawl(/*waiting=*/100, /*ticks=*/20);
  Wait("g young", {.number = 9, .wait_max = seconds(1), .backs_off = true});
  Wait("g patient", {.number = 9, .wait_max = seconds(1)});
  Wait("modest", {.number = 9, .wait_max = seconds(1), .backs_off = true});
  EXPECT_EQ(ends_, std::vector<std::string>{"g young overloaded"});
  Wait("g old", {.number = 1, .wait_max = seconds(1), .backs_off = true});
  EXPECT_EQ(ends_, (std::vector<std::string>{"g young overloaded", "g patient overloaded"}));
}

TEST_F(AdmissionQueueTest, RefusedClientsComeBackAsFastAsTheyCanBeServed) {
  Fill();
  Crawl(/*waiting=*/100, /*ticks=*/40);
  for (int refused = 0; refused < 60; ++refused)
    Wait("g", {.number = 9, .wait_max = seconds(1), .backs_off = true});
  // The queue starts one or two requests in a tick.
  EXPECT_GT(queue_.backoff(), 30 * AdmissionQueue::kTickInterval);
  EXPECT_LE(queue_.backoff(), 60 * AdmissionQueue::kTickInterval);
}

TEST_F(AdmissionQueueTest, OnlyALastingQueueIsAnOverload) {
  Fill();
  Crawl(/*waiting=*/10, /*ticks=*/30);
  EXPECT_EQ(queue_.figures().overload_wait, Duration(0));
  Crawl(/*waiting=*/10, /*ticks=*/50);
  EXPECT_GE(queue_.figures().overload_wait, milliseconds(400));
  clock_.Advance(seconds(4));
  EXPECT_EQ(queue_.figures().overload_wait, Duration(0));
}

TEST_F(AdmissionQueueTest, ABookedPlaceStaysTakenUntilItsRequestHasEnded) {
  while (queue_.HasRoom()) queue_.BookPlace();
  Wait("a");
  EXPECT_TRUE(queue_.UseBooking());
  EXPECT_TRUE(ends_.empty());
  queue_.Leave(std::nullopt);
  EXPECT_EQ(ends_, std::vector<std::string>{"a"});
}

TEST_F(AdmissionQueueTest, BookingsThatAreNeverUsedEndAndRaiseTheLimit) {
  while (queue_.HasRoom()) queue_.BookPlace();
  for (uint64_t i = 0; i < 3 * kLimit; ++i) Wait("a", {.place = QueuePlace::kBooked});
  clock_.Advance(milliseconds(200));
  EXPECT_TRUE(queue_.Tick());
  EXPECT_EQ(ends_.size(), 2 * kLimit);
}

TEST_F(AdmissionQueueTest, IdleTimeIsNoStall) {
  clock_.Advance(seconds(5));
  Fill();
  Wait("a", {.is_queue_full = true});
  EXPECT_EQ(ends_, std::vector<std::string>{"a overloaded"});
}

TEST_F(AdmissionQueueTest, AStalledServerSendsClientsAwayButTriesFurtherRequests) {
  Fill();
  Wait("a", {.wait_max = seconds(1)});
  Wait("b");
  clock_.Advance(seconds(2));
  EXPECT_FALSE(queue_.Tick());
  EXPECT_EQ(ends_, (std::vector<std::string>{"a stalled", "b"}));
  EXPECT_EQ(queue_.figures().overload_wait, Duration(0));
}

}  // namespace
}  // namespace tinykv
