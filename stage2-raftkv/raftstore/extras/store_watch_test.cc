#include "stage2-raftkv/raftstore/extras/store_watch.h"

#include <gtest/gtest.h>

#include <vector>

namespace tinykv::raftstore {
namespace {

using Stores = std::vector<StoreId>;

TEST(StoreWatch, TellsOnceThatAStoreIsSilent) {
  StoreWatch watch(2);
  watch.Add(5);
  EXPECT_EQ(watch.Tick(), Stores());
  EXPECT_FALSE(watch.IsSilent(5));
  EXPECT_EQ(watch.Tick(), Stores({5}));
  EXPECT_TRUE(watch.IsSilent(5));
  EXPECT_EQ(watch.Tick(), Stores());
}

TEST(StoreWatch, AHeartbeatEndsTheSilence) {
  StoreWatch watch(2);
  watch.Add(5);
  watch.Tick();
  EXPECT_FALSE(watch.Hear(5, 100));
  watch.Tick();
  EXPECT_FALSE(watch.IsSilent(5));
  watch.Tick();
  EXPECT_TRUE(watch.Hear(5, 100));
  EXPECT_EQ(watch.TicksSince(5), 0u);
}

TEST(StoreWatch, NoticesARestart) {
  StoreWatch watch(2);
  EXPECT_FALSE(watch.Hear(5, 100));  // An unknown store is watched from now on.
  EXPECT_EQ(watch.stores(), Stores({5}));
  EXPECT_FALSE(watch.Hear(5, 100));
  EXPECT_TRUE(watch.Hear(5, 200));
  EXPECT_FALSE(watch.Hear(5, 200));
}

TEST(StoreWatch, KnowsNothingAboutOtherStores) {
  const StoreWatch watch(2);
  EXPECT_FALSE(watch.IsSilent(5));
  EXPECT_EQ(watch.TicksSince(5), 0u);
}

}  // namespace
}  // namespace tinykv::raftstore
