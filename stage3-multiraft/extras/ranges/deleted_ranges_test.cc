#include "stage3-multiraft/extras/ranges/deleted_ranges.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"

namespace tinykv::ranges {
namespace {

rangepb::DeletedRange Span(const std::string& start, const std::string& end, uint64_t at = 0) {
  rangepb::DeletedRange range;
  range.set_start_key(start);
  range.set_end_key(end);
  range.set_timestamp(at);
  return range;
}

TEST(DeletedRanges, ConcernOnlyRangesWithCommonKeysUntilTheSafePointPasses) {
  rangepb::DeletedRanges all;
  AddDeletion(all, Span("b", "d", 5), 0);
  AddDeletion(all, Span("x", "", 7), 0);
  EXPECT_EQ(LastDeletion(all, Span("", "b")), 0u);
  EXPECT_EQ(LastDeletion(all, Span("d", "x")), 0u);
  EXPECT_EQ(LastDeletion(all, Span("c", "e")), 5u);
  EXPECT_EQ(LastDeletion(all, Span("", "")), 7u);
  AddDeletion(all, Span("x", "", 9), 6);
  EXPECT_EQ(all.ranges_size(), 1);
  EXPECT_EQ(LastDeletion(all, Span("y", "z")), 9u);
}

TEST(DeletedRanges, StaySmallAndMissNothing) {
  const auto nth = [](uint64_t i) {
    const std::string key = Concat(i * 37 % 101, std::string(1000, 'k'));
    return Span(key, key + "z", i);
  };
  rangepb::DeletedRanges all;
  for (uint64_t i = 1; i <= 100; ++i) AddDeletion(all, nth(i), 0);
  EXPECT_LE(all.ByteSizeLong(), kDeletedRangesBytesMax);
  for (uint64_t i = 1; i <= 100; ++i) EXPECT_GE(LastDeletion(all, nth(i)), i);
  EXPECT_EQ(LastDeletion(all, nth(95)), 95u);
}

}  // namespace
}  // namespace tinykv::ranges
