#include "benchmarks/load.h"
#include "graders/sim/sim_clock.h"

#include <gtest/gtest.h>

#include <utility>

namespace tinykv::bench {
namespace {

TEST(Load, MakesTheRequestedNumberOfCalls) {
  sim::SimClock clock;
  std::vector<Done> waiting;
  uint64_t started = 0;
  // The fourth call ends the three waiting ones and itself. From then on, each call ends at once.
  const LoadResult result = RunLoad({.in_flight = 4, .calls = 10}, clock, [&](uint32_t, Done done) {
    clock.Advance(std::chrono::milliseconds(1));
    waiting.push_back(std::move(done));
    if (++started < 4) return;
    for (Done& one : std::exchange(waiting, {})) one(started == 7 ? "seven" : "");
  });
  EXPECT_EQ(started, 10u);
  EXPECT_EQ(result.latencies_us.size(), 10u);
  EXPECT_EQ(result.errors + result.operations, 10u);
  EXPECT_EQ(result.errors, 1u);
  EXPECT_EQ(result.first_error, "seven");
}

TEST(Load, StartsNoMoreThanTheRequestedCalls) {
  sim::SimClock clock;
  uint64_t started = 0;
  RunLoad({.in_flight = 64, .calls = 3}, clock, [&](uint32_t slot, Done done) {
    EXPECT_LT(slot, 3u);
    ++started;
    done("");
  });
  EXPECT_EQ(started, 3u);
}

TEST(Load, EndsWhenTheTimeIsOver) {
  sim::SimClock clock;
  const LoadResult result = RunLoad({.in_flight = 1, .duration = std::chrono::milliseconds(20)},
                                    clock, [&](uint32_t, Done done) {
                                      clock.Advance(std::chrono::milliseconds(1));
                                      done("");
                                    });
  EXPECT_EQ(result.operations, 20u);
  EXPECT_DOUBLE_EQ(result.seconds, 0.02);
  EXPECT_DOUBLE_EQ(result.LatencyMs(0.5), 1);
}

TEST(Load, GoesOnForAsLongAsNecessary) {
  sim::SimClock clock;
  int started = 0;
  const LoadResult result = RunLoad({.in_flight = 1,
                                     .duration = std::chrono::milliseconds(5),
                                     .goes_on = [&started] { return started < 30; }},
                                    clock, [&](uint32_t, Done done) {
                                      clock.Advance(std::chrono::milliseconds(1));
                                      ++started;
                                      done("");
                                    });
  EXPECT_EQ(result.operations, 30u);
}

}  // namespace
}  // namespace tinykv::bench
