#include "benchmarks/lsm/records.h"

#include <gtest/gtest.h>

#include <set>

namespace tinykv::bench {
namespace {

TEST(Records, HaveOrderedKeysWithMissingOnesBetween) {
  EXPECT_EQ(Key(42).view(), "0000000000000420");
  EXPECT_LT(Key(42).view(), Key(42, 'x').view());
  EXPECT_LT(Key(42, 'x').view(), Key(43).view());
}

TEST(Records, HaveValuesThatCompressToHalf) {
  const Value value(7);
  EXPECT_EQ(value.view().substr(0, 50), value.view().substr(50));
  EXPECT_NE(value.view(), Value(8).view());
  const Value text(7, /*is_text=*/true);
  EXPECT_EQ(text.view().find_first_not_of("abcdefghijklmnopqrstuvwxyz"), std::string_view::npos);
  EXPECT_EQ(text.view().substr(0, 50), text.view().substr(50));
}

TEST(Records, AreAllInTheRandomOrder) {
  for (const uint64_t count : {1, 2, 3, 1000, 1024, 1025}) {
    std::set<uint64_t> records;
    for (uint64_t i = 0; i < count; ++i) records.insert(ShuffledRecord(i, count));
    EXPECT_EQ(records.size(), count);
    EXPECT_EQ(*records.rbegin(), count - 1);
  }
}

}  // namespace
}  // namespace tinykv::bench
