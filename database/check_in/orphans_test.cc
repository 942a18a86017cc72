#include "database/check_in/orphans.h"

#include <gtest/gtest.h>

namespace tinykv::control {
namespace {

// The orphan is peer 11 of region 1, which had the keys from "c" to "m" in version 5.
class OrphansTest : public testing::Test {
 protected:
  OrphansTest() {
    *orphan_.mutable_region() = Make(1, "c", "m", 5, /*peer=*/11);
    *orphan_.mutable_peer() = orphan_.region().peers(0);
  }

  static metapb::Region Make(uint64_t id, const char* start, const char* end, uint64_t version,
                             uint64_t peer = 99) {
    metapb::Region region;
    region.set_id(id);
    region.set_start_key(start);
    region.set_end_key(end);
    region.mutable_region_epoch()->set_version(version);
    region.add_peers()->set_id(peer);
    return region;
  }
  std::string AnswerAfter(const metapb::Region& region) {
    scheduler::RegionReport report;
    *report.mutable_region() = region;
    regions_.Set(report);
    const auto answer = AnswerOrphan(orphan_, regions_);
    if (!answer) return "stay";
    return answer->has_ended() ? "end" : "ask the leader";
  }

  carepb::Orphan orphan_;
  scheduler::RegionTree regions_;
};

TEST_F(OrphansTest, TheLeaderDecidesWhileTheRegionExists) {
  EXPECT_EQ(AnswerAfter(orphan_.region()), "stay");
  EXPECT_EQ(AnswerAfter(Make(1, "c", "m", 5)), "ask the leader");
}

TEST_F(OrphansTest, ARegionHasEndedOnlyIfLaterOnesHaveAllItsKeys) {
  EXPECT_EQ(AnswerAfter(Make(2, "", "", 4)), "stay");
  EXPECT_EQ(AnswerAfter(Make(3, "", "f", 7)), "stay");
  EXPECT_EQ(AnswerAfter(Make(4, "g", "m", 7)), "stay");
  EXPECT_EQ(AnswerAfter(Make(5, "f", "g", 6)), "end");
}

TEST_F(OrphansTest, AMemberOfTheMergedRegionKeepsItsData) {
  const metapb::Region merged = Make(2, "c", "", 7, /*peer=*/12);
  *orphan_.mutable_region()->mutable_merge()->mutable_merged() = merged;
  EXPECT_EQ(AnswerAfter(merged), "stay");
  EXPECT_EQ(AnswerAfter(Make(2, "c", "", 7)), "end");
}

}  // namespace
}  // namespace tinykv::control
