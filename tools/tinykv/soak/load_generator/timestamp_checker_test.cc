#include "tools/tinykv/soak/load_generator/timestamp_checker.h"

#include <gtest/gtest.h>

namespace tinykv::soak {
namespace {

TEST(Timestamps, OfLaterRequestsMustBeHigher) {
  TimestampChecker checker;
  const uint64_t first = checker.Begin();
  EXPECT_EQ(checker.End(first, {.first = 5, .last = 7}, "s1"), std::nullopt);
  const uint64_t second = checker.Begin();
  EXPECT_EQ(checker.End(second, {.first = 7, .last = 9}, "s2"),
            "the timestamps 7 to 9 of s2 are not above 7, which another request got before this "
            "one");
  EXPECT_EQ(checker.End(second, {.first = 8, .last = 9}, "s2"), std::nullopt);
}

TEST(Timestamps, OfOverlappingRequestsMayBeInAnyOrder) {
  TimestampChecker checker;
  const uint64_t slow = checker.Begin();
  EXPECT_EQ(checker.End(checker.Begin(), {.first = 8, .last = 9}, "s1"), std::nullopt);
  EXPECT_EQ(checker.End(slow, {.first = 4, .last = 7}, "s2"), std::nullopt);
  EXPECT_EQ(checker.Begin(), 9u);
}

TEST(Timestamps, AreNeverGivenTwice) {
  for (const TimestampChecker::Range& range :
       {TimestampChecker::Range{4, 5}, {6, 6}, {7, 9}, {3, 9}}) {
    TimestampChecker checker;
    const uint64_t slow = checker.Begin();
    EXPECT_EQ(checker.End(checker.Begin(), {.first = 5, .last = 7}, "s1"), std::nullopt);
    const std::string wrong = checker.End(slow, range, "s2").value_or("");
    EXPECT_NE(wrong.find("of s2 overlap with the timestamps 5 to 7 of s1"), std::string::npos)
        << range.first << ": " << wrong;
  }
}

}  // namespace
}  // namespace tinykv::soak
