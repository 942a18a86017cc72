#include "database/undo/bursts.h"

#include <gtest/gtest.h>

#include "common/storage/timestamp.h"

namespace tinykv::ctl::undo {
namespace {

uint64_t AtSecond(uint64_t second, uint64_t counter = 0) {
  return ((1'800'000'000 + second) * 1000 << kLogicalBits) + counter;
}

void AddChanges(BurstFinder& finder, uint64_t second, uint64_t count) {
  for (uint64_t counter = 0; counter < count; ++counter) finder.Add(AtSecond(second, counter));
}

TEST(Bursts, StandOutFromASteadyLoadAndOutlastAPause) {
  BurstFinder finder;
  for (uint64_t second = 0; second < 600; ++second) AddChanges(finder, second, 10 + second % 5);
  EXPECT_TRUE(finder.Largest(3, AtSecond(600)).empty());
  for (const uint64_t second : {300, 302, 500}) AddChanges(finder, second, 100);
  const std::vector<Burst> expected = {{233, AtSecond(300), AtSecond(302, 99)},
                                       {110, AtSecond(500), AtSecond(500, 99)}};
  EXPECT_EQ(finder.Largest(3, AtSecond(600)), expected);
  EXPECT_EQ(finder.Largest(1, AtSecond(600)), std::vector{expected[0]});
}

TEST(Bursts, IncludeASingleChangeInAQuietRange) {
  BurstFinder finder;
  finder.Add(AtSecond(7));
  EXPECT_EQ(finder.Largest(3, AtSecond(7)), (std::vector<Burst>{{1, AtSecond(7), AtSecond(7)}}));
}

TEST(Bursts, AreFoundInALongHistory) {
  BurstFinder finder;
  for (uint64_t second = 0; second < 300'000; ++second) finder.Add(AtSecond(second));
  AddChanges(finder, 1000, 50);
  const std::vector<Burst> expected = {{52, AtSecond(1000), AtSecond(1001)}};
  EXPECT_EQ(finder.Largest(3, AtSecond(300'000)), expected);
}

}  // namespace
}  // namespace tinykv::ctl::undo
