#include "graders/task/values.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

constexpr uint64_t kLargest = std::numeric_limits<uint64_t>::max();

std::set<uint64_t> DrawnFrom(const Values& values) {
  Random random(1);
  std::set<uint64_t> drawn;
  for (int i = 0; i < 5000; ++i) drawn.insert(Draw(random, values));
  return drawn;
}

TEST(Values, ReachEveryEdgeAndItsNeighbours) {
  const std::set<uint64_t> drawn = DrawnFrom({.limits = {1000}});
  for (const uint64_t edge : {1UL, 256UL, 1000UL, 1UL << 32, 1UL << 63}) {
    EXPECT_EQ(drawn.count(edge - 1) + drawn.count(edge) + drawn.count(edge + 1), 3) << edge;
  }
  EXPECT_EQ(drawn.count(kLargest - 1) + drawn.count(kLargest), 2);
}

TEST(Values, StayInTheirRange) {
  const std::set<uint64_t> drawn = DrawnFrom({.low = 20, .high = 256, .limits = {0, 999}});
  EXPECT_EQ(*drawn.begin(), 20);
  EXPECT_EQ(*drawn.rbegin(), 256);
  EXPECT_EQ(DrawnFrom({.low = 7, .high = 7}), std::set<uint64_t>{7});
}

TEST(Values, ShrinkToTheSmallestOneThatFails) {
  Result finding;
  for (uint64_t seed = 1; !finding; ++seed) {
    finding = CheckProgram<uint64_t>(seed, Any({.high = 1 << 20}), [](const uint64_t& size) {
      return size > 32768 ? Result(Wrong("too large")) : std::nullopt;
    });
  }
  EXPECT_EQ(finding->program, "32769");
}

TEST(Values, OriginsLetARunCrossTheEdgeOfAType) {
  Random random(1);
  int crossings = 0;
  for (int i = 0; i < 1000; ++i) {
    const uint64_t origin = DrawOrigin(random, 10, 1UL << 40);
    ASSERT_LE(origin, 1UL << 40);
    if (origin < 1UL << 32 && origin + 10 >= 1UL << 32) ++crossings;
  }
  EXPECT_GT(crossings, 10);
}

TEST(Values, KeysAreSortedAndIncludePrefixesOfEachOther) {
  Random random(1);
  const std::vector<std::string> keys = DrawKeys(random, 50, {.low = 3, .high = 300});
  ASSERT_EQ(keys.size(), 50);
  EXPECT_EQ(std::ranges::adjacent_find(keys, std::greater_equal()), keys.end());
  const auto is_prefix = [](const auto& key, const auto& next) { return next.starts_with(key); };
  EXPECT_NE(std::ranges::adjacent_find(keys, is_prefix), keys.end());
}

TEST(Weighted, EachRowStandsForAsManyNumbersAsItsWeight) {
  std::string actions;
  for (uint64_t number = 0; number < 8; ++number) {
    actions += DecodeWeighted<char>(
        number, {{'x', 0}, {'a', 3}, {'y', 0}, {'b', 1}, {'a', 1}, {'c', 2}, {'z', 0}});
  }
  EXPECT_EQ(actions, "aaabacca");
  EXPECT_EQ(DecodeWeighted<char>(kLargest, {{'a', 3}, {'b', 1}}), 'b');
}

TEST(Weighted, ADrawTakesOneNumberBelowTheTotalWeight) {
  Random random(1);
  Random twin(1);
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(DrawWeighted<char>(random, {{'a', 3}, {'b', 2}}), twin.Uniform(5) < 3 ? 'a' : 'b');
  }
  EXPECT_EQ(random.Next(), twin.Next());
}

TEST(CallFaults, HitEachCallAloneInSomeRun) {
  std::set<std::vector<int>> patterns;
  for (uint64_t seed = 0; seed < 500; ++seed) {
    CallFaults faults(seed, 10);
    std::vector<int> hit;
    for (int call = 0; call < 10; ++call) {
      if (faults.HitsNext()) hit.push_back(call);
    }
    if (seed == 0) {
      EXPECT_TRUE(hit.empty());
    }
    patterns.insert(hit);
  }
  for (int call = 0; call < 10; ++call) EXPECT_TRUE(patterns.contains({call})) << call;
}

}  // namespace
}  // namespace tinykv::grading
