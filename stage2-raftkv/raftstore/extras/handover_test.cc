#include "stage2-raftkv/raftstore/extras/handover.h"

#include <optional>
#include <set>

#include "common/env/coroutine.h"
#include "stage2-raftkv/raftstore/region_life_test_util.h"

namespace tinykv::raftstore {
namespace {

class HandoverTest : public RegionLifeTest {
 protected:
  static constexpr Duration kIdleTimeout = seconds(2);
  // No member campaigns on its own within this time.
  static constexpr Duration kQuickly = milliseconds(300);

  HandoverTest() {
    options_.idle_ticks = 20;
    options_.idle_regions_sleep = true;
  }

  void Begin(StoreId store) {
    results_.erase(store);
    StartCoroutine(
        InlineExecutor(),
        HandOverLeaderships({.store = *nodes_[store]->store,
                             .clock = clock_,
                             .timers = executor_,
                             .is_unreachable = [this](StoreId id) { return gone_.contains(id); },
                             .timeout = seconds(5),
                             .idle_timeout = kIdleTimeout}),
        [this, store](const std::exception_ptr&, HandoverResult result) {
          results_[store] = result;
        });
  }

  std::set<StoreId> gone_;
  std::map<StoreId, HandoverResult> results_;
};

TEST_F(HandoverTest, SleepingRegionsGoToAFollowerThatAnswers) {
  ASSERT_TRUE(Split().ok());
  for (int round = 0; round < 6; ++round) {
    RunFor(seconds(6));
    const StoreId leader = LeaderOf(1);
    ASSERT_TRUE(PeerOf(leader, 1)->IsAsleep());
    const uint64_t led = LeaderOf(2) == leader ? 2 : 1;
    // The leader cannot know yet that this follower has failed.
    const StoreId failed = (leader + round % 2) % kMembers + 1;
    nodes_[failed]->wire->is_cut = true;
    Begin(leader);
    RunFor(kQuickly);
    ASSERT_TRUE(results_.contains(leader));
    EXPECT_EQ(results_[leader].handed_over, led);
    EXPECT_EQ(LeaderOf(1), 6 - leader - failed);
    EXPECT_NE(LeaderOf(2), leader);
    nodes_[failed]->wire->is_cut = false;
  }
}

TEST_F(HandoverTest, ABusyRegionAnswersEveryCommand) {
  const StoreId leader = LeaderOf(1);
  int unanswered = 0;
  Begin(leader);
  for (int ms = 0; ms < 300 && !results_.contains(leader); ++ms) {
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_header()->set_region_id(1);
    ++unanswered;
    nodes_[leader]->store->Propose(command, [&](const absl::Status& status) {
      --unanswered;
      EXPECT_TRUE(status.ok() || RegionErrorOf(status)->has_not_leader()) << status;
    });
    RunFor(milliseconds(1));
  }
  EXPECT_EQ(results_[leader].handed_over, 1u);
  RunFor(kQuickly);
  EXPECT_EQ(unanswered, 0);
}

TEST_F(HandoverTest, EndsAtOnceIfTheOthersAreNoMajority) {
  const StoreId leader = LeaderOf(1);
  gone_ = {FollowerOf(leader)};
  Begin(leader);
  RunFor(milliseconds(10));
  EXPECT_EQ(results_[leader].kept, 1u);
  EXPECT_EQ(LeaderOf(1), leader);
}

TEST_F(HandoverTest, EndsIfNoFollowerAnswers) {
  const StoreId leader = LeaderOf(1);
  nodes_[leader]->wire->is_cut = true;
  Begin(leader);
  RunFor(kIdleTimeout + kQuickly);
  EXPECT_EQ(results_[leader].kept, 1u);
}

TEST_F(HandoverTest, EndsIfAllStoresStopTogether) {
  for (StoreId store = 1; store <= kMembers; ++store) Begin(store);
  RunFor(kQuickly);
  EXPECT_EQ(results_.size(), kMembers);
}

}  // namespace
}  // namespace tinykv::raftstore
