// These tests let idle regions sleep (store_watch.h).
#include "stage2-raftkv/raftstore/region_life_test_util.h"

namespace tinykv::raftstore {
namespace {

class SleepTest : public RegionLifeTest {
 protected:
  SleepTest() {
    options_.idle_ticks = 20;
    options_.idle_regions_sleep = true;
  }

  // Waits until region 1 sleeps.
  void WaitForSleep() {
    RunFor(seconds(6));
    for (StoreId id = 1; id <= kMembers; ++id) ASSERT_TRUE(PeerOf(id, 1)->IsAsleep()) << id;
  }

  // Restarts a store without its disk. Its peer must rejoin the region (extras/rejoin.h).
  void LoseDisk(StoreId id) {
    Node& node = *nodes_[id];
    node.Close();
    node.machine.Close();
    for (const char* folder : {"raft", "kv"}) node.machine.Wipe(folder);
    ASSERT_TRUE(node.machine.Open().ok());
    ASSERT_TRUE(InitializeStore(node.machine.engines(), IdentOf(9, id), FirstRegion({1, 2, 3}),
                                StoreStart::kRejoin)
                    .ok());
    Open(id);
    // The store hears the others before its peer rejoins, so it notices when one of them is silent.
    node.wire->is_deaf = true;
    RunFor(seconds(1));
    node.wire->is_deaf = false;
  }

  // Returns whether the peer on `store` knows a leader, but may not vote yet.
  bool IsRejoiningAsFollower(StoreId store) {
    const Peer& peer = *PeerOf(store, 1);
    return peer.rejoin() != nullptr && !peer.rejoin()->is_asking() && peer.core().leader() != 0;
  }
};

// With leases, a peer campaigns only after it has counted the ticks since it heard its leader. A
// rejoining peer does not count them.
class SleepWithoutLeaseTest : public SleepTest {
 protected:
  SleepWithoutLeaseTest() { has_lease_ = false; }
};

TEST_F(SleepTest, AnIdleRegionIsQuietUntilItIsUsed) {
  WaitForSleep();
  const StoreId leader = LeaderOf(1);
  const uint64_t before = nodes_[leader]->wire->region_messages;
  RunFor(seconds(60));
  EXPECT_EQ(nodes_[leader]->wire->region_messages, before);
  EXPECT_TRUE(Put(1, "a").ok());
  EXPECT_EQ(LeaderOf(1), leader);
  RunFor(seconds(1));
  for (StoreId id = 1; id <= kMembers; ++id) EXPECT_EQ(KeysOn(id), "a") << "store " << id;
  WaitForSleep();
}

class BriefReadsTest : public SleepTest {
 protected:
  BriefReadsTest() { options_.read_idle_ticks = 3; }
};

TEST_F(BriefReadsTest, ARegionStaysAwakeOnlyWhileItIsRead) {
  WaitForSleep();
  const StoreId leader = LeaderOf(1);
  raft_cmdpb::RaftRequestHeader header;
  header.set_region_id(1);
  *header.mutable_region_epoch() = PeerOf(leader, 1)->region().region_epoch();
  int served = 0;
  for (int read = 1; read <= 30; ++read) {
    nodes_[leader]->store->AskToRead(header, [&](const auto& permit) { served += permit.ok(); });
    RunFor(milliseconds(150));
    ASSERT_EQ(served, read);
    ASSERT_FALSE(PeerOf(leader, 1)->IsAsleep());
  }
  RunFor(milliseconds(300));
  for (StoreId id = 1; id <= kMembers; ++id) EXPECT_TRUE(PeerOf(id, 1)->IsAsleep()) << id;
}

// A follower falls asleep between two ticks. The observer must still see its last state.
TEST_F(SleepTest, APeerIsObservedOnceAfterItHasFallenAsleep) {
  WaitForSleep();
  for (auto& [id, node] : nodes_) node->observed_asleep = 0;
  ASSERT_TRUE(Put(1, "a").ok());
  WaitForSleep();
  for (StoreId id = 1; id <= kMembers; ++id) {
    EXPECT_EQ(nodes_[id]->observed_asleep, 1) << "store " << id;
  }
}

TEST_F(SleepTest, ARegionGetsANewLeaderIfTheOldStoreStops) {
  WaitForSleep();
  const StoreId stopped = LeaderOf(1);
  nodes_[stopped]->wire->is_cut = true;
  RunFor(seconds(2));
  EXPECT_NE(LeaderOf(1), stopped);
  EXPECT_TRUE(Put(1, "a").ok());
}

TEST_F(SleepTest, ALeaderThatIsCutOffInItsSleepStepsDown) {
  WaitForSleep();
  const StoreId cut = LeaderOf(1);
  nodes_[cut]->wire->is_cut = true;
  RunFor(seconds(5));
  EXPECT_NE(PeerOf(cut, 1)->core().role(), raft::Role::kLeader);
}

TEST_F(SleepTest, ARegionGetsANewLeaderIfTheOldStoreRestarts) {
  WaitForSleep();
  LosePower(LeaderOf(1));
  EXPECT_EQ(LeaderOf(1), 0u);
  RunFor(seconds(3));
  EXPECT_NE(LeaderOf(1), 0u);
}

TEST_F(SleepTest, AMemberThatReturnsCatchesUp) {
  const StoreId late = FollowerOf(LeaderOf(1));
  nodes_[late]->wire->is_cut = true;
  ASSERT_TRUE(Put(1, "a").ok());
  RunFor(seconds(10));
  EXPECT_TRUE(PeerOf(LeaderOf(1), 1)->IsAsleep());
  nodes_[late]->wire->is_cut = false;
  RunFor(seconds(3));
  EXPECT_EQ(KeysOn(late), "a");
}

// The follower that replaces a silent leader depends on the region. So each store has its turn.
TEST_F(SleepWithoutLeaseTest, ARejoiningMemberDoesNotReplaceASilentLeader) {
  for (StoreId lost = 1; lost <= kMembers; ++lost) {
    SCOPED_TRACE(testing::Message() << "store " << lost);
    WaitForSleep();
    LoseDisk(lost);
    while (!IsRejoiningAsFollower(lost)) {
      ASSERT_NE(PeerOf(lost, 1)->rejoin(), nullptr) << "it has rejoined at once";
      executor_.RunOne();
    }
    const StoreId silent = LeaderOf(1);
    nodes_[silent]->wire->is_cut = true;
    for (int i = 0; i < 50; ++i) {
      RunFor(milliseconds(100));
      ASSERT_EQ(PeerOf(lost, 1)->core().role(), raft::Role::kFollower);
      ASSERT_TRUE(IsRejoiningAsFollower(lost));
    }
    nodes_[silent]->wire->is_cut = false;
    RunFor(seconds(5));
    EXPECT_EQ(PeerOf(lost, 1)->rejoin(), nullptr);
    EXPECT_TRUE(Put(1, Concat("key ", lost)).ok());
  }
}

TEST_F(SleepTest, AMemberThatIsRemovedInItsSleepEnds) {
  WaitForSleep();
  const StoreId removed = FollowerOf(LeaderOf(1));
  nodes_[removed]->wire->is_deaf = true;  // It misses the removal, but not the store's heartbeats.
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, removed, removed).ok());
  RunFor(seconds(1));
  nodes_[removed]->wire->is_deaf = false;
  RunFor(seconds(40));
  EXPECT_EQ(PeerOf(removed, 1), nullptr);
}

// The parameter is idle_ticks. In a busy cluster, no region ever sleeps.
class IdleOrBusyTest : public SleepTest, public testing::WithParamInterface<uint32_t> {
 protected:
  IdleOrBusyTest() { options_.idle_ticks = GetParam(); }
};
INSTANTIATE_TEST_SUITE_P(Ticks, IdleOrBusyTest, testing::Values(20, 1'000'000));

// The new peer has no data, so it knows only the leader that has added it. It finds the members
// with the heartbeats that the stores exchange for another region.
TEST_P(IdleOrBusyTest, APeerWithoutDataIsRemovedAlthoughItsLeaderIsLost) {
  ASSERT_TRUE(Split().ok());
  RunFor(seconds(3));
  ASSERT_TRUE(Change(2, eraftpb::AddNode, 30, 4).ok());
  RunFor(seconds(10));
  ASSERT_NE(PeerOf(4, 2), nullptr);
  const StoreId leader = LeaderOf(1);
  ASSERT_TRUE(Change(1, eraftpb::AddNode, 20, 4).ok());
  while (PeerOf(4, 1) == nullptr) RunFor(milliseconds(1));
  nodes_[4]->wire->is_cut = true;
  ASSERT_TRUE(Change(1, eraftpb::RemoveNode, 20, 4).ok());
  RunFor(seconds(1));  // The other members learn that the removal is committed.
  ASSERT_FALSE(PeerOf(4, 1)->HasRegion());
  nodes_[leader]->wire->is_cut = true;
  nodes_[4]->wire->is_cut = false;
  RunFor(seconds(20));
  EXPECT_EQ(PeerOf(4, 1), nullptr);
  EXPECT_NE(PeerOf(4, 2), nullptr);
}

}  // namespace
}  // namespace tinykv::raftstore
