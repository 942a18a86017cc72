#include "common/server/polling_turns.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>
#include <vector>

namespace tinykv {
namespace {

// A test that relies on a tick by mistake hangs with this one.
constexpr Duration kEndlessTick = std::chrono::hours(24);

struct FakeProcess final : Clock {
  Duration Now() const override { return now; }
  int64_t UnixMillis() const override { return 0; }
  PollingTurns::Options Options(Duration tick) {
    return {.clock = *this, .processor_time = [this] { return used; }, .tick = tick};
  }

  Duration now = {};
  Duration used = {};
};

// Eight threads take turns. After its last one, each calls `leave`, and never comes back. Returns
// how often a thread has met another in its turn.
int CountOverlaps(PollingTurns& turns, const std::function<void()>& leave) {
  std::atomic<int> pollers = 0;
  std::atomic<int> overlaps = 0;
  std::vector<std::jthread> threads(8);
  for (std::jthread& thread : threads) {
    thread = std::jthread([&] {
      for (int turn = 0; turn < 20; ++turn) {
        turns.Begin();
        if (++pollers > 1) ++overlaps;
        std::this_thread::yield();
        --pollers;
        turns.End();
      }
      leave();
    });
  }
  threads.clear();
  return overlaps;
}

TEST(PollingTurns, PassToOneThreadAtOnceAfterARelief) {
  FakeProcess process;
  PollingTurns turns(process.Options(kEndlessTick));
  EXPECT_EQ(CountOverlaps(turns, [&] { turns.Relieve(); }), 0);
}

TEST(PollingTurns, PassToOneThreadIfThePollerStaysAway) {
  FakeProcess process;
  PollingTurns turns(process.Options(std::chrono::milliseconds(1)));
  EXPECT_EQ(CountOverlaps(turns, [] {}), 0);
}

TEST(PollingTurns, OverlapOnlyWhileTheProcessIsLoaded) {
  FakeProcess process;
  PollingTurns turns(process.Options(kEndlessTick));
  turns.Begin();
  process.now = process.used = std::chrono::seconds(1);
  turns.End();
  turns.Begin();
  turns.Begin();  // Without the load, this would block forever.
  process.now *= 2;
  process.used += std::chrono::milliseconds(500);
  turns.End();
  turns.End();
  EXPECT_EQ(CountOverlaps(turns, [&] { turns.Relieve(); }), 0);
}

}  // namespace
}  // namespace tinykv
