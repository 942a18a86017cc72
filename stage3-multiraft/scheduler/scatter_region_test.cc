#include "stage3-multiraft/scheduler/scatter_region.h"

#include <gtest/gtest.h>

#include <map>

#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::scheduler {
namespace {

// Returns the region after the operator is done.
RegionReport ExecutedOn(const RegionReport& region, const Operator& plan) {
  std::vector<StoreId> stores;
  for (const metapb::Peer& peer : region.region().peers()) {
    if (peer.store_id() != plan.remove.store_id()) stores.push_back(peer.store_id());
  }
  if (plan.add.store_id() != 0) stores.push_back(plan.add.store_id());
  return ReportOf({.id = region.region().id(),
                   .stores = stores,
                   .leader = plan.leader != 0 ? plan.leader : region.leader().store_id()});
}

TEST(ScatterRegion, SpreadsPeersAndLeadersEvenly) {
  const StoreTable stores = StoresAt({"a", "a", "b", "b", "c", "c"});
  std::map<StoreId, int> peers;
  std::map<StoreId, int> leaders;
  for (RegionId id = 1; id <= 600; ++id) {
    RegionReport region = ReportOf({.id = id, .stores = {1, 3, 5}});
    const std::vector<StoreId> chosen = ChooseRandomStores(region, stores);
    int moves = 0;
    while (const auto plan = MoveTowards(chosen, region, stores)) {
      region = ExecutedOn(region, *plan);
      ASSERT_LE(++moves, 4) << "region " << id;
    }
    EXPECT_EQ(region.leader().store_id(), chosen.front());
    for (const StoreId zone : {1, 3, 5}) {
      const bool is_first = FindPeerOn(region, zone) != nullptr;
      EXPECT_NE(is_first, FindPeerOn(region, zone + 1) != nullptr) << "one peer in each zone";
    }
    for (const metapb::Peer& peer : region.region().peers()) ++peers[peer.store_id()];
    ++leaders[region.leader().store_id()];
  }
  for (StoreId store = 1; store <= 6; ++store) {
    EXPECT_NEAR(peers[store], 300, 50) << "store " << store;
    EXPECT_NEAR(leaders[store], 100, 30) << "store " << store;
  }
}

TEST(ScatterRegion, LetsNoBusyStoreLead) {
  StoreTable stores = StoresAt({"", "", ""});
  const RegionReport region = ReportOf({.stores = {1, 2, 3}});
  EXPECT_TRUE(MoveTowards({3, 1, 2}, region, stores).has_value());
  schedulerpb::StoreStats stats = StatsOf(3);
  stats.set_is_busy(true);
  stores.SetStats(stats);
  EXPECT_FALSE(MoveTowards({3, 1, 2}, region, stores).has_value());
}

TEST(ScatterRegion, GivesUpIfAStoreFails) {
  StoreTable stores = StoresAt({"", "", "", ""});
  const RegionReport region = ReportOf({.stores = {1, 2, 3}});
  EXPECT_TRUE(MoveTowards({4, 1, 2}, region, stores).has_value());
  stores.SetRecord(RecordOf(4, "", metapb::Offline));
  EXPECT_FALSE(MoveTowards({4, 1, 2}, region, stores).has_value());
}

}  // namespace
}  // namespace tinykv::scheduler
