#include "common/client/cluster_routes.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

#include "common/base/status.h"
#include "common/storage/region_error.h"

namespace tinykv {
namespace {

constexpr uint64_t kStoresOfRoute = 3;

// Returns the answer of a store that knows only the addresses of `stores`, which has a bit for
// each of them. All stores have a peer of its region.
kvrpcpb::StoreStatusResponse StatusWithAddresses(uint64_t stores) {
  kvrpcpb::StoreStatusResponse answer;
  kvrpcpb::PeerStatus& status = *answer.add_peers();
  status.mutable_region()->set_id(1);
  status.mutable_region()->set_end_key("m");
  for (uint64_t id = 1; id <= kStoresOfRoute; ++id) {
    metapb::Peer& peer = *status.mutable_region()->add_peers();
    peer.set_id(10 + id);
    peer.set_store_id(id);
    if ((stores >> (id - 1)) % 2 == 0) continue;
    metapb::Store& store = *answer.add_stores();
    store.set_id(id);
    store.set_address(Concat("127.0.0.1:", id));
  }
  return answer;
}

// Lets each attempt fail with `error`. Returns the stores that were asked, with a bit for each,
// when the client looks up the region again. Returns 0 if it never does.
uint64_t AskedBeforeLookup(uint64_t stores, const absl::Status& error) {
  const auto routes = ClusterRoutes::Make({.address = "127.0.0.1:1"}).value();
  routes->Learn(StatusWithAddresses(stores));
  const Aim aim = {.kind = Aim::Kind::kKey, .key = "a"};
  uint64_t asked = 0;
  for (uint64_t attempt = 0; attempt <= kStoresOfRoute; ++attempt) {
    const std::optional<Place> place = routes->Find(aim);
    if (!place) return asked;
    asked |= uint64_t{1} << (place->region->leader.store_id() - 1);
    routes->After(aim, *place, error);
  }
  return 0;
}

TEST(ClusterRoutesTest, ARegionIsLookedUpAfterAllPeersWithAddressesHaveFailed) {
  for (uint64_t stores = 1; stores < 8; ++stores) {
    EXPECT_EQ(AskedBeforeLookup(stores, Unavailable("no answer")), stores);
  }
}

TEST(ClusterRoutesTest, PeersWithoutALeaderDoNotHideThoseWithoutAnAddress) {
  errorpb::Error no_leader;
  no_leader.mutable_not_leader()->set_region_id(1);
  for (uint64_t stores = 1; stores < 7; ++stores) {
    EXPECT_EQ(AskedBeforeLookup(stores, RegionErrorStatus(no_leader)), stores);
  }
}

}  // namespace
}  // namespace tinykv
