#include "stage2-raftkv/raftstore/extras/disk_space.h"

#include <gtest/gtest.h>

#include "common/base/status.h"
#include "common/storage/region_error.h"

namespace tinykv::raftstore {
namespace {

using std::chrono::milliseconds;

class DiskSpaceTest : public testing::Test {
 protected:
  // Returns which writes the store accepts: "all", only those from the "leader", or "nothing".
  std::string TakesWith(uint64_t free_bytes) {
    free_bytes_ = free_bytes;
    disk_space_.Check(now_ += milliseconds(1000));
    if (disk_space_.MayPropose().ok()) return disk_space_.MayFollow() ? "all" : "?";
    return disk_space_.MayFollow() ? "leader" : "nothing";
  }

  Duration now_ = {};
  absl::StatusOr<uint64_t> free_bytes_ = 0;
  int looks_ = 0;
  DiskSpace disk_space_{{.directory = "/data", .reserve_bytes = 100, .free_bytes = [this] {
                           ++looks_;
                           return free_bytes_;
                         }}};
};

TEST_F(DiskSpaceTest, RefusesMoreTheLessSpaceIsFree) {
  EXPECT_TRUE(disk_space_.MayPropose().ok());
  EXPECT_EQ(TakesWith(100), "all");
  EXPECT_EQ(TakesWith(99), "leader");
  EXPECT_EQ(TakesWith(50), "leader");
  EXPECT_EQ(TakesWith(49), "nothing");
  EXPECT_EQ(TakesWith(0), "nothing");
  EXPECT_EQ(TakesWith(60), "leader");
  EXPECT_EQ(TakesWith(1000), "all");
}

TEST_F(DiskSpaceTest, NamesTheDirectoryTheFreeSpaceAndTheReserve) {
  TakesWith(7);
  const auto error = RegionErrorOf(disk_space_.MayPropose());
  ASSERT_TRUE(error && error->has_server_is_busy());
  EXPECT_EQ(error->server_is_busy().reason(),
            "the disk of /data has 7 bytes free, and the store keeps 100 of them in reserve");
}

TEST_F(DiskSpaceTest, KeepsTheEndOfTheReserveForCleaningUp) {
  TakesWith(25);
  EXPECT_TRUE(disk_space_.MayUseReserve(Purpose::kDeletes).ok());
  TakesWith(24);
  EXPECT_TRUE(IsDiskFull(disk_space_.MayUseReserve(Purpose::kDeletes)));
  EXPECT_TRUE(disk_space_.MayUseReserve(Purpose::kCleansUp).ok());
  TakesWith(11);
  EXPECT_TRUE(IsDiskFull(disk_space_.MayUseReserve(Purpose::kCleansUp)));
}

TEST_F(DiskSpaceTest, RefusesWritesThatNeedAFullStoreForAMajority) {
  metapb::Region region;
  for (const uint64_t store : {1, 2, 3}) region.add_peers()->set_store_id(store);
  TakesWith(1000);
  disk_space_.Hear(2, /*lacks_disk_space=*/false);
  disk_space_.Hear(3, /*lacks_disk_space=*/true);
  EXPECT_TRUE(disk_space_.MayReplicate(region, 1).ok());
  for (int second = 0; second < 4; ++second) {  // Store 2 is silent.
    TakesWith(1000);
    disk_space_.Hear(3, /*lacks_disk_space=*/true);
  }
  EXPECT_TRUE(IsDiskFull(disk_space_.MayReplicate(region, 1)));
  disk_space_.Hear(3, /*lacks_disk_space=*/false);
  EXPECT_TRUE(disk_space_.MayReplicate(region, 1).ok());
}

TEST_F(DiskSpaceTest, MeasuresEarlierAfterLargeWrites) {
  TakesWith(1000);
  free_bytes_ = 99;
  disk_space_.Spend(6);
  EXPECT_TRUE(disk_space_.MayPropose().ok());
  disk_space_.Spend(1);
  EXPECT_FALSE(disk_space_.MayPropose().ok());
}

TEST_F(DiskSpaceTest, MeasuresOnceASecond) {
  TakesWith(7);
  free_bytes_ = 1000;
  disk_space_.Check(now_ + milliseconds(999));
  EXPECT_FALSE(disk_space_.MayPropose().ok());
  disk_space_.Check(now_ + milliseconds(1000));
  EXPECT_TRUE(disk_space_.MayPropose().ok());
  EXPECT_EQ(looks_, 2);
}

TEST_F(DiskSpaceTest, KeepsTheLastValueAfterAnError) {
  EXPECT_EQ(TakesWith(60), "leader");
  free_bytes_ = DataLoss("no answer");
  disk_space_.Check(now_ += milliseconds(1000));
  EXPECT_FALSE(disk_space_.MayPropose().ok());
  EXPECT_EQ(disk_space_.free_bytes(), 60u);
}

TEST_F(DiskSpaceTest, MeasuresNothingWithoutAReserve) {
  DiskSpace disk_space({});
  disk_space.Check(now_);
  EXPECT_TRUE(disk_space.MayPropose().ok() && disk_space.MayFollow());
}

}  // namespace
}  // namespace tinykv::raftstore
