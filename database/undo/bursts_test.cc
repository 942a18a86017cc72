#include "database/undo/bursts.h"

#include <array>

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

using Outline = std::array<uint64_t, 3>;  // the changes, the first commit and the last one

std::vector<Outline> Largest(const BurstFinder& finder, size_t count, uint64_t now) {
  std::vector<Outline> all;
  for (const Burst& burst : finder.Largest(count, now)) {
    all.push_back({burst.changes, burst.first, burst.last});
  }
  return all;
}

TEST(Bursts, StandOutFromASteadyLoadAndOutlastAPause) {
  BurstFinder finder;
  for (uint64_t second = 0; second < 600; ++second) AddChanges(finder, second, 10 + second % 5);
  EXPECT_TRUE(Largest(finder, 3, AtSecond(600)).empty());
  for (const uint64_t second : {300, 302, 500}) AddChanges(finder, second, 100);
  const std::vector<Outline> expected = {{233, AtSecond(300), AtSecond(302, 99)},
                                         {110, AtSecond(500), AtSecond(500, 99)}};
  EXPECT_EQ(Largest(finder, 3, AtSecond(600)), expected);
  EXPECT_EQ(Largest(finder, 1, AtSecond(600)), std::vector{expected[0]});
}

TEST(Bursts, IncludeASingleChangeInAQuietRange) {
  BurstFinder finder;
  finder.Add(AtSecond(7));
  EXPECT_EQ(Largest(finder, 3, AtSecond(7)), (std::vector<Outline>{{1, AtSecond(7), AtSecond(7)}}));
}

TEST(Bursts, AreFoundInALongHistory) {
  BurstFinder finder;
  for (uint64_t second = 0; second < 300'000; ++second) finder.Add(AtSecond(second));
  AddChanges(finder, 1000, 50);
  const std::vector<Outline> expected = {{52, AtSecond(1000), AtSecond(1001)}};
  EXPECT_EQ(Largest(finder, 3, AtSecond(300'000)), expected);
}

TEST(Bursts, AreTheMistakeAndNotTheDayAroundIt) {
  constexpr uint64_t kDay = 1000;
  BurstFinder finder;
  for (uint64_t day = 0; day < 7; ++day) {
    for (uint64_t second = 0; second < 400; ++second) AddChanges(finder, day * kDay + second, 5);
  }
  const uint64_t mistake = AtSecond(3 * kDay + 200, 77);
  for (int key = 0; key < 900; ++key) finder.Add(mistake);
  const std::vector<Burst> bursts = finder.Largest(1, AtSecond(7 * kDay));
  ASSERT_EQ(bursts.size(), 1u);
  EXPECT_EQ(bursts[0].changes, 905u);
  EXPECT_TRUE(bursts[0].HasMainCommit());
  EXPECT_EQ(bursts[0].main_commit, mistake);
  EXPECT_EQ(bursts[0].busy_first, AtSecond(3 * kDay));
  EXPECT_EQ(bursts[0].busy_last, AtSecond(3 * kDay + 399, 4));
}

TEST(Bursts, HaveAllOfALongMistake) {
  BurstFinder finder;
  for (uint64_t second = 0; second < 2000; ++second) AddChanges(finder, 5000 + second, 5);
  for (uint64_t second = 0; second < 300; ++second) AddChanges(finder, 6000 + second, 45);
  const std::vector<Outline> expected = {{15'000, AtSecond(6000), AtSecond(6299, 44)}};
  EXPECT_EQ(Largest(finder, 3, AtSecond(20'000)), expected);
  EXPECT_FALSE(finder.Largest(1, AtSecond(20'000))[0].HasMainCommit());
}

}  // namespace
}  // namespace tinykv::ctl::undo
