#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/random.h"
#include "database/recovery/rebuild.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::control {
namespace {

// Splits regions on five stores at random. Stores stop following at random times, and some are
// lost.
Survivors DrawSurvivors(Random& random) {
  std::vector<metapb::Region> regions(2);
  regions[0].set_end_key("m");
  regions[1].set_start_key("m");
  uint64_t ids = 0;
  std::vector<StoreId> stores = {1, 2, 3, 4, 5};
  for (metapb::Region& region : regions) {
    region.set_id(++ids);
    random.Shuffle(stores);
    for (size_t i = 0; i < 3; ++i) region.add_peers()->set_store_id(stores[i]);
  }
  random.Shuffle(stores);
  stores.resize(random.Between(1, 4));
  Survivors survivors;
  for (uint64_t step = 0; step < 6; ++step) {
    for (const StoreId store : stores) {
      survivors[store].clear();
      for (const metapb::Region& region : regions) {
        if (raftstore::FindPeerOnStore(region, store) != nullptr)
          *survivors[store].emplace_back().mutable_region() = region;
      }
    }
    std::erase_if(stores, [&](StoreId) { return random.OneIn(6); });
    const std::string key(1, static_cast<char>('a' + random.Uniform(26)));
    metapb::Region& left =
        *std::ranges::find_if(regions, [&](auto& one) { return raftstore::Contains(one, key); });
    if (left.start_key() == key) continue;
    left.mutable_region_epoch()->set_version(left.region_epoch().version() + 1);
    metapb::Region right = left;
    right.set_id(++ids);
    right.set_start_key(key);
    left.set_end_key(key);
    regions.push_back(right);
  }
  return survivors;
}

// Checks that the key has one region afterwards, which has the latest copy.
void CheckKey(const std::string& key, const Survivors& survivors, RebuildPlan& plan) {
  std::set<uint64_t> staying;
  std::map<StoreId, uint64_t> versions;
  for (const auto& [store, peers] : survivors) {
    for (const kvrpcpb::PeerStatus& peer : peers) {
      if (!raftstore::Contains(peer.region(), key)) continue;
      versions[store] = peer.region().region_epoch().version();
      if (!plan.ended[store].contains(peer.region().id())) staying.insert(store);
    }
  }
  size_t pieces = 0;
  for (const RebuildPlan::Piece& piece : plan.pieces) {
    if (!raftstore::Contains(piece.keys, key)) continue;
    ++pieces;
    EXPECT_EQ(piece.source == 0, versions.empty());
    for (const auto& [store, version] : versions) EXPECT_GE(versions.at(piece.store), version);
  }
  EXPECT_EQ(pieces, versions.size() >= 2 ? 0u : 1u) << key;
  EXPECT_EQ(staying.size(), pieces == 1 ? 0 : versions.size()) << key;
}

TEST(PlanRebuild, ReplacesExactlyTheKeysWithoutAMajority) {
  int planned = 0;
  for (uint64_t seed = 1; seed <= 1000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    const Survivors survivors = DrawSurvivors(random);
    auto plan = PlanRebuild(survivors);
    if (absl::IsUnavailable(plan.status())) continue;
    ++planned;
    for (char key = 'a' - 1; key <= 'z'; ++key) CheckKey({key}, survivors, plan.value());
  }
  EXPECT_GT(planned, 500);
}

struct Log {
  uint64_t last_term = 0;
  uint64_t last_index = 0;
  uint64_t committed = 0;
};

// Returns a copy of a region with seven voters. All copies know the same current term.
kvrpcpb::PeerStatus CopyWith(const Log& log) {
  kvrpcpb::PeerStatus peer;
  peer.mutable_region()->set_id(9);
  for (StoreId store = 1; store <= 7; ++store)
    peer.mutable_region()->add_peers()->set_store_id(store);
  peer.set_term(20);
  peer.set_last_term(log.last_term);
  peer.set_last_index(log.last_index);
  peer.set_committed(log.committed);
  return peer;
}

// Expects that the recovery continues with `better`, on whichever store it is.
void ExpectChoice(const kvrpcpb::PeerStatus& better, const kvrpcpb::PeerStatus& worse) {
  for (const StoreId store : {1, 2}) {
    const RebuildPlan plan = PlanRebuild({{store, {better}}, {3 - store, {worse}}}).value();
    ASSERT_EQ(plan.pieces.size(), 1U);
    EXPECT_EQ(plan.pieces[0].store, store);
    EXPECT_EQ(plan.ended.size(), 2U);
  }
}

TEST(PlanRebuild, TakesTheLongestLogOfAMinority) {
  ExpectChoice(CopyWith({.last_index = 20, .committed = 8}),
               CopyWith({.last_index = 10, .committed = 9}));
}

TEST(PlanRebuild, PrefersALaterLastTermToTheLongerLogOfADeposedLeader) {
  const kvrpcpb::PeerStatus better = CopyWith({.last_term = 7, .last_index = 12, .committed = 10});
  kvrpcpb::PeerStatus deposed = CopyWith({.last_term = 6, .last_index = 22, .committed = 10});
  ExpectChoice(better, deposed);
  deposed.set_term(21);
  ExpectChoice(better, deposed);
}

TEST(PlanRebuild, NeverTakesALogThatEndsBeforeACommittedEntry) {
  ExpectChoice(CopyWith({.last_term = 6, .last_index = 15, .committed = 15}),
               CopyWith({.last_term = 7, .last_index = 11, .committed = 10}));
}

TEST(PlanRebuild, PrefersTheBetterLogToALaterMembership) {
  kvrpcpb::PeerStatus applied = CopyWith({.last_term = 6, .last_index = 11, .committed = 11});
  applied.mutable_region()->mutable_region_epoch()->set_conf_ver(1);
  ExpectChoice(CopyWith({.last_term = 6, .last_index = 15, .committed = 10}), applied);
}

TEST(PlanRebuild, TakesALearnerWithTheBetterLog) {
  Survivors survivors = {{1, {CopyWith({.last_term = 6, .last_index = 22, .committed = 10})}},
                         {2, {CopyWith({.last_term = 7, .last_index = 12, .committed = 12})}}};
  for (auto& [store, peers] : survivors)
    peers[0].mutable_region()->mutable_peers(1)->set_is_learner(true);
  survivors[2][0].set_term(7);
  EXPECT_EQ(PlanRebuild(survivors).value().pieces.at(0).store, 2U);
}

TEST(PlanRebuild, ChoosesForEachHalfOfASplitThatOneCopyHasNotApplied) {
  kvrpcpb::PeerStatus left = CopyWith({.last_term = 6, .last_index = 11, .committed = 11});
  left.mutable_region()->mutable_region_epoch()->set_version(1);
  kvrpcpb::PeerStatus right = left;
  left.mutable_region()->set_end_key("m");
  right.mutable_region()->set_start_key("m");
  right.mutable_region()->set_id(10);
  const kvrpcpb::PeerStatus whole = CopyWith({.last_term = 6, .last_index = 15, .committed = 10});
  const RebuildPlan plan = PlanRebuild({{1, {left, right}}, {2, {whole}}}).value();
  ASSERT_EQ(plan.pieces.size(), 2U);
  EXPECT_EQ(plan.pieces[0].store, 2U);
  EXPECT_EQ(plan.pieces[1].store, 1U);
}

TEST(RebuildPlan, ALearnerMakesNoMajorityButHasACopy) {
  kvrpcpb::PeerStatus peer;
  peer.mutable_region()->set_id(1);
  for (const StoreId store : {1, 2, 3}) peer.mutable_region()->add_peers()->set_store_id(store);
  const auto pieces = [&] { return PlanRebuild({{2, {peer}}, {3, {peer}}})->pieces; };
  EXPECT_TRUE(pieces().empty());
  peer.mutable_region()->mutable_peers(2)->set_is_learner(true);
  ASSERT_EQ(pieces().size(), 1U);
  EXPECT_EQ(pieces()[0].source, 1U);
}

}  // namespace
}  // namespace tinykv::control
