#include "database/history/deleted_ranges.h"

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
  EXPECT_EQ(LastBreak(all, Span("", "b")), nullptr);
  EXPECT_EQ(LastBreak(all, Span("d", "x")), nullptr);
  EXPECT_EQ(LastBreak(all, Span("c", "e"))->timestamp(), 5u);
  EXPECT_EQ(LastBreak(all, Span("", ""))->timestamp(), 7u);
  AddDeletion(all, Span("x", "", 9), 6);
  EXPECT_EQ(all.ranges_size(), 1);
  EXPECT_EQ(LastBreak(all, Span("y", "z"))->timestamp(), 9u);
}

TEST(DeletedRanges, StaySmallAndMissNothing) {
  const auto nth = [](uint64_t i) {
    const std::string key = Concat(i * 37 % 101, std::string(1000, 'k'));
    return Span(key, key + "z", i);
  };
  rangepb::DeletedRanges all;
  for (uint64_t i = 1; i <= 100; ++i) AddDeletion(all, nth(i), 0);
  EXPECT_LE(all.ByteSizeLong(), kDeletedRangesBytesMax);
  for (uint64_t i = 1; i <= 100; ++i) EXPECT_GE(LastBreak(all, nth(i))->timestamp(), i);
  EXPECT_EQ(LastBreak(all, nth(95))->timestamp(), 95u);
}

TEST(DeletedRanges, ADeletionOfManyRegionsSparesTheOtherKeys) {
  const auto bound = [](uint64_t i) { return Concat("x", 100 + i, std::string(1000, 'k')); };
  rangepb::DeletedRanges all;
  AddDeletion(all, Span("a", "b", 1), 0);
  for (uint64_t i = 2; i < 100; ++i) AddDeletion(all, Span(bound(i), bound(i + 1), i), 0);
  EXPECT_LE(all.ByteSizeLong(), kDeletedRangesBytesMax);
  EXPECT_EQ(LastBreak(all, Span("a", "x"))->timestamp(), 1u);
}

TEST(DeletedRanges, MayArriveInAnyOrderAndMoreThanOnce) {
  rangepb::DeletedRanges all;
  for (const uint64_t at : {7, 5, 7}) AddDeletion(all, Span("b", "d", at), 0);
  AddDeletion(all, Span("x", "", 3), 0);
  ASSERT_EQ(all.ranges_size(), 2);
  EXPECT_EQ(all.ranges(0).timestamp(), 3u);
  EXPECT_TRUE(CheckUnbroken(all, Span("c", "e"), 7).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckUnbroken(all, Span("c", "e"), 6)));
}

TEST(DeletedRanges, KnowWhatARestoreHasChangedAndRememberItsTime) {
  rangepb::DeletedRanges all;
  rangepb::DeletedRange restored = Span("b", "d", 5);
  restored.set_cause(rangepb::DeletedRange::Restore);
  restored.set_since(3);
  AddDeletion(all, restored, 0);
  EXPECT_TRUE(CheckUnbroken(all, Span("", ""), 2).ok());
  EXPECT_FALSE(CheckUnbroken(all, Span("", ""), 3).ok());
  AddDeletion(all, Span("x", "", 9), 8);
  EXPECT_EQ(all.restored_at(), 5u);
}

}  // namespace
}  // namespace tinykv::ranges
