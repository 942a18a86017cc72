#include "database/check_in/roster.h"

#include <gtest/gtest.h>

#include "common/base/text_test_util.h"
#include "database/upgrades/release.h"

namespace tinykv::control {
namespace {

using std::chrono::seconds;

// Store 1 has regions, and the stores 2 and 3 are new.
class RosterTest : public testing::Test {
 protected:
  RosterTest() {
    for (const StoreId id : {1, 2, 3}) {
      stores_[id].set_store_id(id);
      stores_[id].set_address("host:" + std::to_string(id));
      stores_[id].set_has_regions(id == 1);
      stores_[id].mutable_record()->set_count(7);
      infos_[id].record.set_id(id);
      Ask(id);
    }
  }

  carepb::CheckInResponse Ask(StoreId id) { return roster_.CheckIn(stores_[id], now_, 0); }
  scheduler::StoreHealth Health(StoreId id) { return roster_.Judge(infos_[id], now_).health; }
  void Greet(StoreId from, StoreId to, const std::string& error = "") {
    carepb::Greeting& greeting = (*stores_[from].mutable_greetings())[to];
    greeting.set_address(stores_[to].address());
    greeting.set_error(error);
    Ask(from);
  }
  // Lets the scheduler run. Only the store `heard` checks in meanwhile, or none if it is 0.
  void Pass(seconds time, StoreId heard) {
    scheduler::StoreTable table{scheduler::StoreLimits()};
    for (const auto& [id, info] : infos_) table.SetRecord(info.record);
    for (; time > seconds(0); --time) {
      now_ += seconds(1);
      if (heard != 0) Ask(heard);
      roster_.CountSilence(table, now_);
    }
  }

  Duration now_{0};
  Roster roster_{{}, now_};
  std::map<StoreId, carepb::CheckInRequest> stores_;
  std::map<StoreId, scheduler::StoreInfo> infos_;
};

TEST_F(RosterTest, ANewStoreMustReachAndBeReachedAtItsCurrentAddress) {
  now_ += seconds(4);
  Greet(2, 1);
  Greet(1, 3);
  Greet(1, 2, "refused");
  EXPECT_FALSE(Ask(2).is_reachable());
  EXPECT_FALSE(Ask(3).is_reachable());
  EXPECT_TRUE(Contains(Health(2).trouble, "store 1 cannot reach store 2 at host:2"));
  EXPECT_EQ(Health(1).trouble, "");
  Greet(1, 2);
  EXPECT_TRUE(Ask(2).is_reachable());
  stores_[2].set_address("other:2");
  EXPECT_FALSE(Ask(2).is_reachable());
}

TEST_F(RosterTest, AStoreIsNotBlamedForASilentOne) {
  now_ += seconds(6);
  Greet(2, 1, "refused");
  EXPECT_EQ(Health(2).trouble, "");
}

TEST_F(RosterTest, ALateRequestIsNoOldCopy) {
  stores_[1].mutable_record()->set_count(6);
  EXPECT_EQ(Ask(1).count(), 7u);
  EXPECT_EQ(Health(1).trouble, "");
}

TEST_F(RosterTest, AnOldCopyIsLostUnlessTheRealStoreRuns) {
  roster_ = Roster(roster_.record(), now_);
  carepb::CheckInRequest copy = stores_[1];
  copy.mutable_record()->set_count(6);
  copy.set_is_old_copy(true);
  EXPECT_EQ(roster_.CheckIn(copy, now_, 0).count(), 7u);
  EXPECT_FALSE(Health(1).is_lost);
  Pass(seconds(16), /*heard=*/2);
  EXPECT_TRUE(Health(1).is_lost);
  Ask(1);
  EXPECT_EQ(Health(1).trouble, "");
}

TEST_F(RosterTest, ASilentStoreIsLostOnlyIfItIsOffline) {
  stores_[4].set_store_id(4);
  stores_[4].set_address("host:4");
  Pass(seconds(16), /*heard=*/4);
  infos_[2].record.set_state(metapb::Offline);
  EXPECT_TRUE(Health(1).is_stalled);
  EXPECT_FALSE(Health(1).is_lost);
  EXPECT_TRUE(Health(2).is_lost);
}

TEST_F(RosterTest, KnowsTheNewestOldCopyThatHasRegions) {
  const auto start_copy = [this](StoreId id, uint64_t bound_ms, uint64_t check_ins) {
    carepb::CheckInRequest copy = stores_[id];
    copy.set_is_old_copy(true);
    copy.mutable_record()->set_count(1);
    copy.mutable_record()->mutable_memento()->set_timestamp_bound_ms(bound_ms);
    (*copy.mutable_record()->mutable_memento()->mutable_counts())[1] = check_ins;
    roster_.CheckIn(copy, now_, 0);
    return roster_.NewestOldCopy();
  };
  stores_[2].set_has_regions(true);
  EXPECT_EQ(roster_.NewestOldCopy(), 0U);
  EXPECT_EQ(start_copy(1, 3000, 2), 1U);
  EXPECT_EQ(start_copy(2, 3000, 3), 2U);
  EXPECT_EQ(start_copy(1, 6000, 1), 1U);
  EXPECT_EQ(start_copy(3, 9000, 5), 1U);
  Ask(1);
  EXPECT_EQ(roster_.NewestOldCopy(), 2U);
}

TEST_F(RosterTest, AStoreIsLostWhenAnotherOneIsReachedAtItsAddress) {
  infos_[2].record.set_address("host:2");
  stores_[3].set_address("host:2");
  stores_[3].set_began_empty(true);
  Pass(seconds(6), /*heard=*/3);
  EXPECT_TRUE(Contains(Health(2).trouble, "store 3, which began empty, has its address host:2"));
  EXPECT_FALSE(Health(2).is_lost) << "the address may be wrong";
  Greet(1, 3);
  Greet(3, 1);
  EXPECT_TRUE(Health(2).is_lost);
  EXPECT_EQ(roster_.Judge(infos_[2], now_).heir, 3U);
  Ask(2);
  EXPECT_FALSE(Health(2).is_lost);
}

TEST_F(RosterTest, NoDiskIsMissingIfTheOlderStoreHasReturnedToItsAddress) {
  infos_[3].record.set_address("host:2");
  infos_[3].peers = 1;
  Pass(seconds(6), /*heard=*/2);
  EXPECT_EQ(roster_.Judge(infos_[3], now_).finding.cause, Cause::kReplacedAndEmpty);
  stores_[2].set_began_empty(true);
  Ask(2);
  EXPECT_EQ(roster_.Judge(infos_[3], now_).finding.cause, Cause::kReplaced);
}

TEST_F(RosterTest, SilenceCountsOnlyWhileTheSchedulerRunsAndHearsAStore) {
  now_ += seconds(3600);
  Pass(seconds(1), /*heard=*/1);
  EXPECT_EQ(roster_.SilenceOf(2), seconds(0));
  EXPECT_EQ(Health(2).trouble, "");
  Pass(seconds(60), /*heard=*/0);
  EXPECT_EQ(roster_.SilenceOf(2), kStallMax);
}

TEST_F(RosterTest, AStoreThatAnotherOneReachesIsNotSilent) {
  Pass(seconds(9), /*heard=*/1);
  EXPECT_EQ(roster_.SilenceOf(2), seconds(9));
  Greet(1, 2);
  Pass(seconds(1), /*heard=*/1);
  EXPECT_EQ(roster_.SilenceOf(2), seconds(0));
}

TEST(CheckRelease, KnowsAServerOf120ByItsSettings) {
  carepb::CheckInRequest store;
  store.set_store_id(4);
  EXPECT_TRUE(CheckRelease(store).ok()) << "a store that starts has no health yet";
  (*store.mutable_greetings())[1].set_address("host:1");
  EXPECT_EQ(CheckRelease(store), OldReleaseError("store 4")) << "0.4 never sends one";
  carepb::Health& health = *store.mutable_health();
  while (health.settings_size() < 10) health.add_settings();
  health.mutable_settings(3)->set_name("tikv_protocol");
  EXPECT_EQ(CheckRelease(store), OldReleaseError("store 4")) << "this is 1.1.1";
  health.mutable_settings()->SwapElements(3, 9);
  EXPECT_TRUE(CheckRelease(store).ok());

  health.mutable_server()->set_is_scheduler(true);
  EXPECT_EQ(CheckRelease(health, "it"), OldReleaseError("it"));
  health.mutable_settings()->SwapElements(8, 9);
  EXPECT_TRUE(CheckRelease(health, "it").ok());
}

TEST_F(RosterTest, TheMajorityOfClocksIsRight) {
  stores_[1].set_unix_ms(90'000);
  EXPECT_TRUE(Ask(1).has_wrong_clock());
  EXPECT_FALSE(Ask(2).has_wrong_clock());
  for (const StoreId id : {2, 3}) {
    stores_[id].set_unix_ms(90'000);
    Ask(id);
  }
  EXPECT_FALSE(Ask(1).has_wrong_clock());
  EXPECT_EQ(roster_.UsualLeadMillis(now_), 90'000);
}

TEST_F(RosterTest, TheDateIsBetweenThatOfTheSchedulerAndThatOfMostServers) {
  const auto range = [this](int64_t scheduler_ms, int64_t first_ms, int64_t others_ms) {
    carepb::CheckInResponse answer;
    for (const StoreId id : {3, 2, 1}) {
      stores_[id].set_unix_ms(id == 1 ? first_ms : others_ms);
      answer = roster_.CheckIn(stores_[id], now_, scheduler_ms);
    }
    return std::pair<int, int>(answer.earliest_unix_ms(), answer.latest_unix_ms());
  };
  EXPECT_EQ(range(1000, 9000, 1000), std::pair(1000, 1000));
  EXPECT_EQ(range(9000, 1000, 1000), std::pair(1000, 9000));
  EXPECT_EQ(range(1000, 9000, 9000), std::pair(1000, 9000));
  now_ += seconds(60);
  EXPECT_EQ(roster_.CheckIn(stores_[1], now_, 1000).latest_unix_ms(), 0) << "one store of three";
}

TEST_F(RosterTest, AnOldRosterLearnsCountsFromOtherStores) {
  (*stores_[2].mutable_record()->mutable_memento()->mutable_counts())[1] = 9;
  (*stores_[2].mutable_record()->mutable_memento()->mutable_counts())[3] = 9;
  roster_.Remove(3);
  Ask(2);
  EXPECT_EQ(Ask(1).count(), 9U);
  EXPECT_FALSE(roster_.record().counts().contains(3));
}

TEST_F(RosterTest, StoresBelowTheFormatLevelStayOut) {
  stores_[1].set_format_level_max(2);
  stores_[1].mutable_record()->mutable_memento()->mutable_level()->set_announced(2);
  stores_[1].mutable_record()->mutable_memento()->mutable_level()->set_active(2);
  infos_[4].record.set_id(4);  // It never checks in.
  EXPECT_FALSE(Health(4).is_lost);
  EXPECT_EQ(Ask(1).refusal(), "");
  EXPECT_NE(Ask(2).refusal(), "");
  EXPECT_TRUE(Health(4).is_lost);
}

TEST(FormatLevel, RisesInTwoStepsWhenAllServersAllowIt) {
  carepb::FormatLevel level;
  ServerLevels servers = {{"new", {.supported = 2}}, {"old or silent", {}}};
  EXPECT_EQ(NextLevel(level, servers, /*limit=*/2).announced(), 0U);
  servers["old or silent"].supported = 2;
  EXPECT_EQ(NextLevel(level, servers, /*limit=*/1).announced(), 1U);
  level = NextLevel(level, servers, /*limit=*/2);
  EXPECT_EQ(level.announced(), 2U);
  servers["new"].closed = 2;
  EXPECT_EQ(NextLevel(level, servers, /*limit=*/2).active(), 0U);
  servers["old or silent"].closed = 2;
  level = NextLevel(level, servers, /*limit=*/2);
  EXPECT_EQ(level.active(), 2U);
  EXPECT_EQ(NextLevel(level, {{"silent", {}}}, /*limit=*/1).active(), 2U);
}

}  // namespace
}  // namespace tinykv::control
