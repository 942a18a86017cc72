#include "stage2-raftkv/raftstore/region_life_test_util.h"

namespace tinykv::raftstore {
namespace {

class PeerElectionsTest : public RegionLifeTest {
 protected:
  PeerElectionsTest() {
    options_.promise_max = milliseconds(900);
    options_.stuck_ticks_max = 50;
    options_.late_members_rejoin = true;
  }

  void Restart(StoreId store, uint32_t election_ticks) {
    options_.raft.election_ticks = election_ticks;
    LosePower(store);
  }
  void RestartFollowers(StoreId leader, uint32_t election_ticks) {
    for (StoreId store = 1; store <= kMembers; ++store) {
      if (store != leader) Restart(store, election_ticks);
    }
  }
  // Changes the messages of a store. A message for which `change` returns false is lost.
  void Filter(StoreId store, std::function<bool(raft_serverpb::RaftMessage&)> change) {
    nodes_[store]->wire->filter = std::move(change);
  }
  bool HoldsLease(StoreId store) {
    return nodes_[store]->store->views().Find(1)->HoldsLease(clock_.Now());
  }
  // Cuts off the leader, and returns the time until another one is elected.
  Duration TimeUntilReplaced(StoreId leader) {
    const Duration began = clock_.Now();
    nodes_[leader]->wire->is_cut = true;
    const auto is_replaced = [&] { return LeaderOf(1) != leader && LeaderOf(1) != 0; };
    while (!is_replaced() && clock_.Now() - began < seconds(120)) RunFor(milliseconds(1));
    EXPECT_TRUE(is_replaced());
    return clock_.Now() - began;
  }
  // Starts a store with an empty disk, as cluster.new does.
  void StartAsNew(StoreId store) {
    nodes_[store]->Close();
    nodes_[store] = std::make_unique<Node>(store, executor_);
    TestEngines& machine = nodes_[store]->machine;
    ASSERT_TRUE(machine.Open().ok());
    ASSERT_TRUE(InitializeStore(machine.engines(), IdentOf(9, store), FirstRegion({1, 2, 3})).ok());
    Open(store);
  }
};

TEST_F(PeerElectionsTest, ALeaseEndsBeforeFollowersWithAShorterTimeoutElect) {
  const StoreId leader = LeaderOf(1);
  RestartFollowers(leader, /*election_ticks=*/4);
  RunFor(seconds(3));
  ASSERT_TRUE(HoldsLease(leader));
  EXPECT_LT(TimeUntilReplaced(leader), milliseconds(900));  // The shorter timeout has its effect.
  EXPECT_FALSE(HoldsLease(leader));
}

TEST_F(PeerElectionsTest, AFollowerKeepsItsPromiseAfterARestartWithAShorterTimeout) {
  const StoreId leader = LeaderOf(1);
  ASSERT_TRUE(HoldsLease(leader));
  RestartFollowers(leader, /*election_ticks=*/3);
  EXPECT_GE(TimeUntilReplaced(leader), milliseconds(900));
  EXPECT_FALSE(HoldsLease(leader));
}

TEST_F(PeerElectionsTest, ALeaderThatHearsNoMajorityIsNotElectedAgain) {
  for (int round = 0; round < 10; ++round) {
    const StoreId deaf = LeaderOf(1);
    for (StoreId store = 1; store <= kMembers; ++store) {
      Filter(store, [deaf](raft_serverpb::RaftMessage& sent) {
        return sent.to_peer().store_id() != deaf ||
               sent.message().msg_type() != eraftpb::MsgHeartbeatResponse;
      });
    }
    while (LeaderOf(1) == deaf) RunFor(milliseconds(1));
    while (LeaderOf(1) == 0) RunFor(milliseconds(1));
    EXPECT_NE(LeaderOf(1), deaf);
    RunFor(seconds(3));
  }
}

TEST_F(PeerElectionsTest, WithoutTrustInClocksOnlyAMajorityMovesTheHorizon) {
  has_lease_ = false;
  options_.raft.lease = {.tick_interval = options_.tick_interval, .trusts_clocks = false};
  for (StoreId store = 1; store <= kMembers; ++store) Restart(store, /*election_ticks=*/10);
  const Duration restarted = clock_.Now();
  RunFor(seconds(4));
  const StoreId leader = LeaderOf(1);
  Store& store = *nodes_[leader]->store;
  const auto view = store.views().Find(1);
  EXPECT_GT(view->leads_since(), restarted);
  EXPECT_LT(view->leads_since(), clock_.Now());
  const auto is_served = std::make_shared<bool>(false);
  const auto read = [&] {
    raft_cmdpb::RaftRequestHeader header;
    header.set_region_id(1);
    store.AskToRead(header, [is_served](const auto& permit) { *is_served = permit.ok(); });
    RunFor(milliseconds(50));
    return std::exchange(*is_served, false);
  };

  store.views().OfferHorizon(100);
  EXPECT_FALSE(view->Covers(100));
  EXPECT_TRUE(read());
  EXPECT_TRUE(view->Covers(100));
  EXPECT_FALSE(view->Covers(101));
  EXPECT_FALSE(view->Covers(0));

  store.views().OfferHorizon(200);
  nodes_[leader]->wire->is_cut = true;
  EXPECT_FALSE(read());
  EXPECT_TRUE(HoldsLease(leader));
  EXPECT_FALSE(view->Covers(101));
}

TEST_F(PeerElectionsTest, ALeaderWhoseEntriesAreLostLetsAnotherOneLead) {
  const StoreId leader = LeaderOf(1);
  Filter(leader, [](const raft_serverpb::RaftMessage& sent) {
    return sent.message().entries().empty() && !sent.has_repair();  // So no handover works.
  });
  EXPECT_FALSE(Put(1, "lost").ok());
  RunFor(seconds(10));
  EXPECT_NE(LeaderOf(1), leader);
  EXPECT_TRUE(Put(1, "next").ok());
}

TEST_F(PeerElectionsTest, ALeaderThatIsStuckFromItsElectionOnLetsAnotherOneLead) {
  const StoreId former = LeaderOf(1);
  for (StoreId store = 1; store <= kMembers; ++store)
    Filter(store, [](const auto& sent) { return sent.message().entries().empty(); });
  TimeUntilReplaced(former);
  nodes_[former]->wire->is_cut = false;
  const StoreId stuck = LeaderOf(1);
  for (const StoreId store : {former, 6 - former - stuck}) Filter(store, nullptr);
  RunFor(seconds(12));
  EXPECT_NE(LeaderOf(1), stuck);
  EXPECT_TRUE(Put(1, "next").ok());
}

TEST_F(PeerElectionsTest, AStuckLeaderStaysIfTheOthersNeedIt) {
  const StoreId leader = LeaderOf(1);
  const raft::Term term = PeerOf(leader, 1)->core().term();
  nodes_[FollowerOf(leader)]->wire->is_cut = true;
  Filter(leader, [](const auto& sent) { return sent.message().entries().empty(); });
  EXPECT_FALSE(Put(1, "lost").ok());
  RunFor(seconds(20));
  EXPECT_EQ(PeerOf(leader, 1)->core().term(), term);
}

TEST_F(PeerElectionsTest, AStuckLeaderStaysIfTheOthersHaveFullDisks) {
  const StoreId leader = LeaderOf(1);
  const raft::Term term = PeerOf(leader, 1)->core().term();
  Filter(leader, [](const auto& sent) { return sent.message().entries().empty(); });
  EXPECT_FALSE(Put(1, "lost").ok());
  for (const StoreId follower : {FollowerOf(leader), 6 - leader - FollowerOf(leader)}) {
    Filter(follower, [](raft_serverpb::RaftMessage& sent) {
      sent.set_lacks_disk_space(true);
      return true;
    });
  }
  RunFor(seconds(20));
  EXPECT_EQ(PeerOf(leader, 1)->core().term(), term);
}

TEST_F(PeerElectionsTest, ANewClusterBeginsAfterAnElectionThatFailed) {
  for (StoreId store = 1; store <= kMembers; ++store) {
    StartAsNew(store);
    nodes_[store]->wire->is_cut = true;
  }
  nodes_[1]->wire->is_cut = false;
  Send(1, {.from = 2, .to = 1, .term = 6, .body = raft::RequestVote{}}, 1);
  RunFor(milliseconds(10));
  ASSERT_EQ(PeerOf(1, 1)->core().term(), 6u);
  // Members 2 and 3 get only the refusals of member 1.
  Filter(1, [](const auto& sent) { return sent.message().reject(); });
  for (const StoreId store : {2, 3}) {
    Filter(store, [](const auto& sent) { return sent.to_peer().store_id() == 1; });
    nodes_[store]->wire->is_cut = false;
  }
  RunFor(seconds(5));
  for (StoreId store = 1; store <= kMembers; ++store) Filter(store, nullptr);
  RunFor(seconds(10));
  EXPECT_NE(LeaderOf(1), 0u);
}

TEST_F(PeerElectionsTest, AMemberThatStartsAsNewDoesNotElectOneThatLacksACommit) {
  const StoreId leader = LeaderOf(1);
  const StoreId behind = FollowerOf(leader);
  const StoreId emptied = 6 - leader - behind;
  nodes_[behind]->wire->is_cut = true;
  ASSERT_TRUE(Put(1, "kept").ok());
  nodes_[leader]->wire->is_cut = true;
  StartAsNew(emptied);
  nodes_[behind]->wire->is_cut = false;
  RunFor(seconds(10));
  EXPECT_EQ(LeaderOf(1), 0u);
  nodes_[leader]->wire->is_cut = false;
  RunFor(seconds(10));
  EXPECT_EQ(PeerOf(emptied, 1)->rejoin(), nullptr);
  for (const StoreId store : {leader, behind, emptied}) EXPECT_EQ(KeysOn(store), "kept");
}

}  // namespace
}  // namespace tinykv::raftstore
