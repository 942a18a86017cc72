// These tests create, split and remove regions.
#include "common/storage/region_error.h"
#include "stage2-raftkv/raftstore/region_life_test_util.h"

namespace tinykv::raftstore {
namespace {

TEST_F(RegionLifeTest, BothHalvesOfASplitServeAtOnce) {
  ASSERT_TRUE(Put(1, "a").ok());
  ASSERT_TRUE(Split().ok());
  RunFor(milliseconds(400));
  EXPECT_TRUE(Put(1, "b").ok());
  EXPECT_TRUE(Put(2, "n").ok());
  const absl::Status wrong = Put(1, "n");
  ASSERT_TRUE(RegionErrorOf(wrong)) << wrong;
  EXPECT_TRUE(RegionErrorOf(wrong)->has_key_not_in_region());
  RunFor(seconds(1));
  for (StoreId id = 1; id <= kMembers; ++id) EXPECT_EQ(KeysOn(id), "abn") << "store " << id;
}

TEST_F(RegionLifeTest, ASplitSurvivesAPowerLossOfAllStores) {
  ASSERT_TRUE(Split().ok());
  RunFor(seconds(3));
  ASSERT_TRUE(Put(2, "n").ok());
  for (StoreId id = 1; id <= kMembers; ++id) LosePower(id);
  RunFor(seconds(5));
  EXPECT_TRUE(Put(1, "b").ok());
  EXPECT_TRUE(Put(2, "o").ok());
  RunFor(seconds(1));
  for (StoreId id = 1; id <= kMembers; ++id) EXPECT_EQ(KeysOn(id), "bno") << "store " << id;
}

TEST_F(RegionLifeTest, AStoreThatMissesASplitCatchesUp) {
  const StoreId late = FollowerOf(LeaderOf(1));
  nodes_[late]->wire->is_cut = true;
  ASSERT_TRUE(Split().ok());
  RunFor(seconds(2));
  ASSERT_TRUE(Put(1, "a").ok());
  ASSERT_TRUE(Put(2, "n").ok());
  nodes_[late]->wire->is_cut = false;
  RunFor(seconds(3));
  EXPECT_EQ(KeysOn(late), "an");
  EXPECT_NE(PeerOf(late, 2), nullptr);
}

// A removed peer may still apply a split that comes after its removal. The new region then has no
// peer on its store, and must not block the keys there.
TEST_F(RegionLifeTest, ASplitMayCreateNoPeerOnAStore) {
  ASSERT_TRUE(Put(1, "x").ok());
  ASSERT_TRUE(Split(1, 3).ok());
  RunFor(seconds(3));
  EXPECT_EQ(PeerOf(3, 3), nullptr);
  EXPECT_EQ(KeysOn(3), "");
  ASSERT_TRUE(Split(3, 4).ok());
  RunFor(seconds(3));
  ASSERT_TRUE(Change(4, eraftpb::AddNode, 23, 3).ok());
  RunFor(seconds(5));
  EXPECT_NE(PeerOf(3, 4), nullptr);
  EXPECT_EQ(KeysOn(3), "x");
}

TEST_F(RegionLifeTest, ASplitBringsBackNoRemovedPeer) {
  ASSERT_TRUE(Put(1, "x").ok());
  RunFor(seconds(1));
  raft_serverpb::RegionLocalState removed;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      R"(state: Tombstone region { id: 2 region_epoch { conf_ver: 2 version: 2 }
           peers { id: 11 store_id: 1 } peers { id: 13 store_id: 3 } })",
      &removed));
  lsm::WriteBatch batch;
  batch.Put(kMetaFamily, RegionStateKey(2), removed.SerializeAsString());
  ASSERT_TRUE(nodes_[3]->machine.kv().Write({.sync = true}, batch).ok());
  LosePower(3);
  RunFor(seconds(3));
  ASSERT_TRUE(Split().ok());
  RunFor(seconds(3));
  EXPECT_EQ(PeerOf(3, 2), nullptr);
  EXPECT_EQ(KeysOn(3), "");
}

// Store 4 learns of region 2 before it applies the split, because it has no other region yet.
TEST_F(RegionLifeTest, ASplitKeepsTheVoteOfAPeerThatAMessageHasCreated) {
  Send(2, {.from = 11, .to = 14, .term = 9, .body = raft::RequestVote{.last = {9, 9}}}, 4);
  RunFor(milliseconds(100));
  ASSERT_TRUE(Change(1, eraftpb::AddNode, 4, 4).ok());
  RunFor(seconds(1));
  ASSERT_TRUE(Split().ok());
  RunFor(milliseconds(500));
  ASSERT_NE(PeerOf(4, 2), nullptr);
  ASSERT_TRUE(PeerOf(4, 2)->HasRegion());
  EXPECT_EQ(PeerOf(4, 2)->core().term(), 9u);
  EXPECT_EQ(PeerOf(4, 2)->core().vote(), 11u);
}

// These messages are kept, because region 1 still has the keys. But their peers are never created.
TEST_F(RegionLifeTest, MessagesForPeersThatNeverComeDoNotPreventOthers) {
  const StoreId store = FollowerOf(LeaderOf(1));
  for (RegionId region = 100; region < 1100; ++region) {
    Send(region, {.from = 7, .to = 8, .term = 9, .body = raft::RequestVote{}}, store);
  }
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, store, store).ok());
  RunFor(seconds(6));
  ASSERT_EQ(PeerOf(store, 1), nullptr);
  ASSERT_TRUE(Change(1, eraftpb::AddNode, 20, store).ok());
  RunFor(seconds(15));
  EXPECT_NE(PeerOf(store, 1), nullptr);
}

TEST_F(RegionLifeTest, AnAddedPeerGetsTheData) {
  ASSERT_TRUE(Put(1, "a").ok());
  ASSERT_TRUE(Change(1, eraftpb::AddNode, 4, 4).ok());
  RunFor(seconds(5));
  EXPECT_EQ(KeysOn(4), "a");
  ASSERT_NE(PeerOf(4, 1), nullptr);
  EXPECT_EQ(PeerOf(4, 1)->region().peers_size(), 4);
  EXPECT_EQ(PeerOf(4, 1)->core().members(), (raft::Membership{1, 2, 3, 4}));
}

TEST_F(RegionLifeTest, ARemovedPeerLosesItsDataAndMayComeBackUnderANewId) {
  ASSERT_TRUE(Put(1, "a").ok());
  const StoreId removed = FollowerOf(LeaderOf(1));
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, removed, removed).ok());
  RunFor(seconds(6));
  EXPECT_EQ(PeerOf(removed, 1), nullptr);
  EXPECT_EQ(nodes_[removed]->machine.kv().GetStatistics().flushes, 0u) << "it stops all regions";
  LosePower(removed);
  EXPECT_EQ(KeysOn(removed), "");
  EXPECT_EQ(PeerOf(removed, 1), nullptr);
  EXPECT_TRUE(Put(1, "b").ok());

  ASSERT_TRUE(Change(1, eraftpb::AddNode, 20, removed).ok());
  RunFor(seconds(5));
  ASSERT_NE(PeerOf(removed, 1), nullptr);
  EXPECT_EQ(KeysOn(removed), "ab");
}

// The new region has some keys of the old one. So a store that removed the peer of the old region
// before it applies the split would delete keys of the new region.
TEST_F(RegionLifeTest, ARemovedPeerFirstAppliesItsEntries) {
  const StoreId removed = FollowerOf(LeaderOf(1));
  nodes_[removed]->apply.Close();
  ASSERT_TRUE(Put(1, "a").ok());
  ASSERT_TRUE(Split().ok());
  RunFor(milliseconds(400));
  ASSERT_TRUE(Put(2, "n").ok());
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, removed, removed).ok());
  RunFor(seconds(10));
  EXPECT_NE(PeerOf(removed, 1), nullptr);
  nodes_[removed]->apply.Open();
  RunFor(seconds(5));
  EXPECT_EQ(PeerOf(removed, 1), nullptr);
  EXPECT_NE(PeerOf(removed, 2), nullptr);
  EXPECT_EQ(KeysOn(removed), "n");
}

// Region 1 moves away from store `late`, which then loses power. Its peer of region 2 has
// acknowledged a write, so it must still have the write afterwards.
TEST_F(RegionLifeTest, APowerLossUndoesNoSplit) {
  const StoreId leader = LeaderOf(1);
  const StoreId late = FollowerOf(leader);
  const StoreId other = 6 - leader - late;
  ASSERT_TRUE(Change(1, eraftpb::AddNode, 4, 4).ok());
  RunFor(seconds(3));
  ASSERT_TRUE(Split().ok());
  RunFor(milliseconds(400));
  nodes_[late]->wire->is_cut = true;
  for (const StoreId old : {late, other, leader}) {
    ASSERT_TRUE(Change(1, eraftpb::RemoveNode, old, old).ok());
  }
  RunFor(seconds(4));
  ASSERT_EQ(LeaderOf(1), 4u);
  nodes_[late]->wire->is_cut = false;
  nodes_[other]->wire->is_cut = true;
  ASSERT_TRUE(Put(2, "n").ok());
  nodes_[leader]->wire->is_cut = true;
  LosePower(late);
  RunFor(seconds(5));
  EXPECT_EQ(PeerOf(late, 1), nullptr);

  nodes_[other]->wire->is_cut = false;
  RunFor(seconds(5));
  ASSERT_TRUE(Put(2, "o").ok());
  RunFor(seconds(1));
  EXPECT_EQ(KeysOn(late), "no");
  EXPECT_EQ(KeysOn(other), "no");
}

// The only remaining peer cannot lead without the new one, so it cannot tell the removed peer to
// make room for it.
TEST_F(RegionLifeTest, ANewPeerReplacesARemovedOneOnTheSameStore) {
  const StoreId leader = LeaderOf(1);
  const StoreId second = FollowerOf(leader);
  const StoreId third = 6 - leader - second;
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, second, second).ok());
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, third, third).ok());
  ASSERT_TRUE(Change(1, eraftpb::AddNode, 20, third).ok());
  RunFor(seconds(10));
  ASSERT_NE(PeerOf(third, 1), nullptr);
  EXPECT_EQ(PeerOf(third, 1)->self().id(), 20u);
  EXPECT_EQ(PeerOf(second, 1), nullptr);
  EXPECT_TRUE(Put(1, "a").ok());
}

// The removed peer had asked for votes, and a member answers only when the new peer is there.
TEST_F(RegionLifeTest, ALateAnswerToARemovedPeerDoesNotEndTheNewOne) {
  const StoreId store = FollowerOf(LeaderOf(1));
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, store, store).ok());
  ASSERT_TRUE(Change(1, eraftpb::AddNode, 20, store).ok());
  RunFor(seconds(5));
  Send(1, {.from = 7, .to = store, .term = 9, .body = raft::PreVoteResponse{}}, store);
  RunFor(seconds(5));
  ASSERT_NE(PeerOf(store, 1), nullptr);
  EXPECT_EQ(PeerOf(store, 1)->self().id(), 20u);
}

TEST_F(RegionLifeTest, ARemovedPeerRemainsUntilAMajorityKnows) {
  const StoreId leader = LeaderOf(1);
  const StoreId removed = FollowerOf(leader);
  const StoreId other = 6 - leader - removed;
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, removed, removed).ok());
  nodes_[other]->wire->is_cut = true;
  RunFor(seconds(10));
  EXPECT_NE(PeerOf(removed, 1), nullptr);
  LosePower(removed);
  RunFor(seconds(10));
  EXPECT_NE(PeerOf(removed, 1), nullptr);
  nodes_[other]->wire->is_cut = false;
  RunFor(seconds(10));
  EXPECT_EQ(PeerOf(removed, 1), nullptr);
  EXPECT_TRUE(Put(1, "a").ok());
}

// The leader removes the only other member, and loses power. It forgets that the removal is
// committed, so it needs the vote of the removed peer to lead again.
TEST_F(RegionLifeTest, ALeaderThatForgetsARemovalStillGetsTheVote) {
  const StoreId first = FollowerOf(LeaderOf(1));
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, first, first).ok());
  RunFor(seconds(10));
  const StoreId leader = LeaderOf(1);
  const StoreId second = 6 - leader - first;
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, second, second).ok());
  LosePower(leader);
  RunFor(seconds(10));
  EXPECT_EQ(LeaderOf(1), leader);
  EXPECT_EQ(PeerOf(leader, 1)->region().peers_size(), 1);
  EXPECT_EQ(PeerOf(second, 1), nullptr);
  EXPECT_TRUE(Put(1, "a").ok());
}

// When the cut-off store returns, all members that its peer knows have been removed.
TEST_F(RegionLifeTest, APeerWhoseGroupHasMovedAwayIsRemoved) {
  ASSERT_TRUE(Put(1, "a").ok());
  const StoreId lost = FollowerOf(LeaderOf(1));
  nodes_[lost]->wire->is_cut = true;
  StoreId next = kMembers;
  for (StoreId old = 1; old <= kMembers; ++old) {
    if (old == lost) continue;
    ++next;
    ASSERT_TRUE(Change(1, eraftpb::AddNode, next, next).ok());
    RunFor(seconds(5));
    ASSERT_TRUE(Change(1, eraftpb::RemoveNode, old, old).ok());
    RunFor(seconds(8));
  }
  ASSERT_TRUE(Change(1, eraftpb::AddNode, 6, 6).ok());
  RunFor(seconds(5));
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, lost, lost).ok());
  RunFor(seconds(5));
  nodes_[lost]->wire->is_cut = false;
  RunFor(seconds(10));
  for (StoreId id = 1; id <= kMembers; ++id) {
    EXPECT_EQ(PeerOf(id, 1), nullptr) << "store " << id;
    EXPECT_EQ(KeysOn(id), "") << "store " << id;
  }
  EXPECT_TRUE(Put(1, "b").ok());
  RunFor(seconds(1));
  for (StoreId id = kMembers + 1; id <= kStores; ++id) EXPECT_EQ(KeysOn(id), "ab");
}

TEST_F(RegionLifeTest, AnIdleRegionKeepsNoLog) {
  for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(Put(1, key).ok());
  RunFor(seconds(15));
  for (StoreId id = 1; id <= kMembers; ++id) {
    const raft::RaftLog& log = PeerOf(id, 1)->core().log();
    EXPECT_EQ(log.first_index(), log.last_index()) << "store " << id;
  }
  EXPECT_TRUE(Put(1, "d").ok());
}

// The read arrives before the split is applied, but its epoch is checked again afterwards.
TEST_F(RegionLifeTest, AReadThatASplitOvertakesIsRefused) {
  const StoreId leader = LeaderOf(1);
  raft_cmdpb::RaftRequestHeader header;
  header.set_region_id(1);
  *header.mutable_region_epoch() = PeerOf(leader, 1)->region().region_epoch();
  std::optional<absl::Status> result;
  during_split_ = [&] {
    nodes_[leader]->store->AskToRead(
        header, [&](absl::StatusOr<ReadPermit> permit) { result = permit.status(); });
  };
  ASSERT_TRUE(Split().ok());
  RunFor(seconds(1));
  ASSERT_TRUE(result.has_value());
  ASSERT_TRUE(RegionErrorOf(*result)) << *result;
  EXPECT_EQ(RegionErrorOf(*result)->epoch_not_match().current_regions_size(), 2);
}

}  // namespace
}  // namespace tinykv::raftstore
