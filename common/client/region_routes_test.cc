#include "common/client/region_routes.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/base/key_codec.h"

namespace tinykv {
namespace {

// Returns a region with one peer on each of the stores 1 to 3. Region 2 has peers 21, 22 and 23.
metapb::Region Region(uint64_t id, const std::string& start, const std::string& end,
                      uint64_t version, uint64_t conf_ver = 1) {
  metapb::Region region;
  region.set_id(id);
  region.set_start_key(start);
  region.set_end_key(end);
  region.mutable_region_epoch()->set_version(version);
  region.mutable_region_epoch()->set_conf_ver(conf_ver);
  for (uint64_t store = 1; store <= 3; ++store) {
    metapb::Peer& peer = *region.add_peers();
    peer.set_id(10 * id + store);
    peer.set_store_id(store);
  }
  return region;
}

class RegionRoutesTest : public testing::Test {
 protected:
  uint64_t RegionOf(const std::string& key) const {
    const auto route = routes_.Find(key);
    return route ? route->region.id() : 0;
  }
  uint64_t StoreOf(const std::string& key) const { return routes_.Find(key)->leader.store_id(); }
  // Sends a request for `key` that fails with `error`.
  void Fail(const std::string& key, const errorpb::Error& error) {
    routes_.LearnFromError(*routes_.Find(key), error);
  }

  RegionRoutes routes_;
};

TEST_F(RegionRoutesTest, AKeyBelongsToTheRegionThatBeginsBeforeIt) {
  EXPECT_EQ(RegionOf("a"), 0u);
  routes_.Learn(Region(1, "", "m", 2), nullptr);
  routes_.Learn(Region(2, "p", "", 2), nullptr);
  EXPECT_EQ(RegionOf(""), 1u);
  EXPECT_EQ(RegionOf("lz"), 1u);
  EXPECT_EQ(RegionOf("m"), 0u);
  EXPECT_EQ(RegionOf("p"), 2u);
  EXPECT_EQ(RegionOf("zz"), 2u);
}

TEST_F(RegionRoutesTest, ANewerRegionReplacesAllThatItOverlaps) {
  routes_.Learn(Region(1, "", "", 1), nullptr);
  routes_.Learn(Region(2, "m", "", 2), nullptr);
  EXPECT_EQ(RegionOf("a"), 0u);
  EXPECT_EQ(RegionOf("n"), 2u);
  routes_.Learn(Region(1, "", "", 1), nullptr);  // a late answer
  EXPECT_EQ(RegionOf("a"), 0u);
  EXPECT_EQ(RegionOf("n"), 2u);
}

TEST_F(RegionRoutesTest, TheLeaderIsKeptWhenOnlyTheMembersChange) {
  const metapb::Region region = Region(1, "", "", 1);
  routes_.Learn(region, &region.peers(2));
  routes_.Learn(Region(1, "", "", 1, /*conf_ver=*/2), nullptr);
  EXPECT_EQ(StoreOf("a"), 3u);
  routes_.Learn(region, &region.peers(0));  // has the old conf_ver
  EXPECT_EQ(StoreOf("a"), 3u);
}

TEST_F(RegionRoutesTest, ANotLeaderErrorNamesTheLeaderOrLeadsToTheNextPeer) {
  routes_.Learn(Region(1, "", "", 1), nullptr);
  errorpb::Error error;
  error.mutable_not_leader();
  Fail("a", error);
  EXPECT_EQ(StoreOf("a"), 2u);
  *error.mutable_not_leader()->mutable_leader() = Region(1, "", "", 1).peers(0);
  Fail("a", error);
  EXPECT_EQ(StoreOf("a"), 1u);
  error.mutable_not_leader()->mutable_leader()->set_id(99);  // a peer that was added since
  Fail("a", error);
  EXPECT_EQ(RegionOf("a"), 0u);
}

TEST_F(RegionRoutesTest, ANewLeaderWithAnAddressNeedsNoLookup) {
  routes_.Learn(Region(1, "", "", 1), nullptr);
  errorpb::Error error;
  error.mutable_not_leader()->mutable_leader()->set_id(99);
  error.mutable_not_leader()->mutable_leader()->set_store_id(7);
  error.mutable_not_leader()->set_leader_address("store-7:20160");
  Fail("a", error);
  ASSERT_EQ(RegionOf("a"), 1u);
  EXPECT_EQ(StoreOf("a"), 7u);
  routes_.TryNextPeer(*routes_.Find("a"));
  EXPECT_EQ(StoreOf("a"), 1u);
}

TEST_F(RegionRoutesTest, AfterASplitTheSameStoreIsAskedForBothHalves) {
  const metapb::Region whole = Region(1, "", "", 1);
  routes_.Learn(whole, &whole.peers(1));
  errorpb::Error error;
  *error.mutable_epoch_not_match()->add_current_regions() = Region(1, "", "m", 2);
  *error.mutable_epoch_not_match()->add_current_regions() = Region(2, "m", "", 2);
  Fail("a", error);
  EXPECT_EQ(RegionOf("a"), 1u);
  EXPECT_EQ(RegionOf("n"), 2u);
  EXPECT_EQ(StoreOf("a"), 2u);
  EXPECT_EQ(StoreOf("n"), 2u);
}

TEST_F(RegionRoutesTest, ALaggingPeerDoesNotBringAnOldRegionBack) {
  routes_.Learn(Region(1, "", "m", 2), nullptr);
  errorpb::Error error;
  *error.mutable_epoch_not_match()->add_current_regions() = Region(1, "", "", 1);
  Fail("a", error);
  EXPECT_EQ(routes_.Find("a")->region.region_epoch().version(), 2u);
  EXPECT_EQ(StoreOf("a"), 2u) << "the next peer may know more";
}

TEST_F(RegionRoutesTest, ALateErrorDoesNotChangeWhatWasLearnedSince) {
  routes_.Learn(Region(1, "", "", 1), nullptr);
  const auto asked = routes_.Find("a");
  errorpb::Error split;
  *split.mutable_epoch_not_match()->add_current_regions() = Region(1, "", "m", 2);
  *split.mutable_epoch_not_match()->add_current_regions() = Region(2, "m", "", 2);
  errorpb::Error moved;
  *moved.mutable_not_leader()->mutable_leader() = Region(1, "", "m", 2).peers(2);
  routes_.LearnFromError(*asked, split);
  Fail("a", moved);
  EXPECT_EQ(StoreOf("a"), 3u);

  errorpb::Error not_there;
  not_there.mutable_region_not_found();
  for (const errorpb::Error& late : {split, not_there}) routes_.LearnFromError(*asked, late);
  routes_.TryNextPeer(*asked);
  EXPECT_EQ(StoreOf("a"), 3u);
  EXPECT_EQ(RegionOf("n"), 2u);
}

TEST_F(RegionRoutesTest, TheKeysBeforeABoundBelongToTheRegionThatEndsThere) {
  routes_.Learn(Region(1, "", "m", 2), nullptr);
  routes_.Learn(Region(2, "m", "", 2), nullptr);
  EXPECT_EQ(routes_.FindBefore("m")->region.id(), 1u);
  EXPECT_EQ(routes_.FindBefore("n")->region.id(), 2u);
  EXPECT_EQ(routes_.FindBefore("")->region.id(), 2u);  // the end of all keys
  routes_.Forget(*routes_.Find("a"));
  EXPECT_EQ(routes_.FindBefore("m"), nullptr);
}

TEST_F(RegionRoutesTest, KeysOfATransactionAreGroupedByTheirEncodedForm) {
  using Groups = std::vector<std::vector<std::string>>;
  const std::vector<std::string> keys = {"a", "b", "c", "d", "e"};
  EXPECT_EQ(GroupByRegion(routes_, keys), (Groups{keys}));  // nothing is known
  routes_.Learn(Region(1, "", EncodeBytes("c"), 2), nullptr);
  routes_.Learn(Region(2, EncodeBytes("e"), "", 2), nullptr);
  EXPECT_EQ(GroupByRegion(routes_, keys), (Groups{{"a", "b"}, {"c", "d"}, {"e"}}));
  EXPECT_EQ(GroupByRegion(routes_, {}), Groups());
}

TEST_F(RegionRoutesTest, ARegionIsFoundByItsId) {
  routes_.Learn(Region(1, "", "m", 2), nullptr);
  routes_.Learn(Region(2, "m", "", 2), nullptr);
  EXPECT_EQ(routes_.FindRegion(2)->region.start_key(), "m");
  EXPECT_EQ(routes_.FindRegion(3), nullptr);
}

TEST_F(RegionRoutesTest, ARegionThatIsNotThereIsForgotten) {
  routes_.Learn(Region(1, "", "", 1), nullptr);
  errorpb::Error error;
  error.mutable_region_not_found();
  Fail("a", error);
  EXPECT_EQ(RegionOf("a"), 0u);
}

}  // namespace
}  // namespace tinykv
