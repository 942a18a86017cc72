#include "database/check_in/record_file.h"

#include <gtest/gtest.h>

#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_file_system.h"

namespace tinykv::control {
namespace {

// Otherwise the store would be taken for an old copy.
TEST(RecordFile, NeverForgetsACountThatItHasShown) {
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    Random random(seed);
    sim::SimFileSystem disk;
    const sim::SimClock clock;
    ASSERT_TRUE(disk.CreateDirectories("data").ok());
    uint64_t shown = 0;
    for (int start = 0; start < 6; ++start) {
      disk.SetFaults({});
      RecordFile file(disk, "data", clock);
      ASSERT_TRUE(file.Load().ok()) << "seed " << seed;
      ASSERT_GE(file.record().count(), shown) << "seed " << seed;
      disk.SetFaults({.halt_at_change = random.Between(1, 12)});
      do {
        file.Advance({});
      } while (file.Save().ok());
      shown = file.record().count();
      random.OneIn(2) ? disk.Crash(random) : disk.KillProcess();
    }
  }
}

TEST(RecordFile, TakesTheSchedulersCountAfterDamage) {
  sim::SimFileSystem disk;
  const sim::SimClock clock;
  ASSERT_TRUE(disk.CreateDirectories("data").ok());
  RecordFile file(disk, "data", clock);
  file.Advance({});
  ASSERT_TRUE(file.Save().ok());
  ASSERT_TRUE(disk.FlipBit("data/CHECK-IN", 9, 2).ok());
  ASSERT_TRUE(file.Load().ok());
  ASSERT_TRUE(file.Save().ok());
  EXPECT_FALSE(file.knows_count());
  carepb::CheckInResponse answer;
  answer.set_count(7);
  file.Advance(answer);
  ASSERT_TRUE(file.Save().ok());
  EXPECT_TRUE(file.knows_count());
  EXPECT_EQ(file.record().count(), 8u);
}

}  // namespace
}  // namespace tinykv::control
