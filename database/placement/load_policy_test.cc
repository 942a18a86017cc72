#include "database/placement/load_policy.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <iostream>
#include <map>
#include <set>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "database/placement/store_groups.h"
#include "graders/cluster/test_seeds.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv::placement {
namespace {

using scheduler::RegionId;
using scheduler::RegionReport;

// LoadedCluster is a model of stores whose clients send as much as the busiest store can serve.
// A new replica takes a second, and the stores' figures are late and vary by up to 15 %.
class LoadedCluster {
 public:
  // The numbers are parts of the whole work.
  struct Demand {
    double reads = 0;
    double writes = 0;
    bool is_divisible = true;
  };

  explicit LoadedCluster(uint64_t seed) : random_(seed) {
    ids_.Extend(1'000'000'000);
    ReplaceScheduler();
  }

  void ReplaceScheduler() {
    core_.emplace(scheduler::SchedulerOptions{.load_policy = MakeLoadPolicy()}, ids_);
    for (const auto& [id, store] : stores_) core_->SetStore(store.record, Now());
  }
  void AddStores(int count, const std::string& location = "", uint32_t milliprocessors = 1000) {
    for (int i = 0; i < count; ++i) {
      const StoreId id = stores_.size() + 1;
      stores_[id] = {scheduler::RecordOf(id, location), milliprocessors};
      core_->SetStore(stores_[id].record, Now());
    }
  }
  void AddRegion(const Stores& stores, Demand demand) {
    const uint64_t start = regions_.size() << 20;
    Region& region = regions_[++last_id_];
    region = {scheduler::ReportOf({.id = last_id_, .stores = stores}), demand};
    SetRange(region, start, start + (1 << 20));
  }

  void LoseStore(StoreId lost) {
    stores_.at(lost).is_lost = true;
    core_->SetHealth(lost, {.is_lost = true});
    for (auto& [id, region] : regions_) {
      const auto& peers = region.report.region().peers();
      while (region.report.leader().store_id() == lost)
        *region.report.mutable_leader() = peers[static_cast<int>(random_.Uniform(peers.size()))];
      region.report.set_term(region.report.term() + 1);
    }
  }
  bool IsRepaired() const {
    return std::ranges::all_of(regions_, [this](const auto& entry) {
      const RegionReport& report = entry.second.report;
      const auto works = [&](const metapb::Peer& peer) {
        return !stores_.at(peer.store_id()).is_lost && !scheduler::IsPending(report, peer.id());
      };
      return std::ranges::count_if(report.region().peers(), works) >= 3;
    });
  }

  // Returns the number of orders.
  int Run(int seconds) {
    orders_ = 0;
    for (const int end = second_ + seconds; second_ < end; ++second_) {
      rate_ += (std::min(rate_max, kWorkOfProcessor / Peak()) - rate_) / 5;
      ReportStores();
      for (auto& [id, region] : regions_) {
        const int interval = region.demand.reads + region.demand.writes > 0 ? 2 : 10;
        if ((second_ + id) % interval == 0 || !region.report.pending_peers().empty())
          Report(region);
      }
    }
    return orders_;
  }

  // Returns the part of the work that the busiest processor does.
  double Peak() const {
    double peak = 1e-9;
    for (const auto& [id, load] : Loads()) peak = std::max(peak, load);
    return peak;
  }
  // Returns the different sets of stores that have busy regions.
  std::set<Stores> SetsOfStores() const {
    std::set<Stores> sets;
    for (const auto& [id, region] : regions_) {
      Stores stores;
      for (const auto& peer : region.report.region().peers()) stores.push_back(peer.store_id());
      std::ranges::sort(stores);
      if (region.demand.reads + region.demand.writes > 0) sets.insert(stores);
    }
    return sets;
  }
  const scheduler::SchedulerCore& core() const { return *core_; }
  size_t regions() const { return regions_.size(); }

  static constexpr double kWorkOfProcessor = 1e6;
  double rate_max = 1e12;  // The clients send at most this much work per second.
  int copy_seconds = 0;    // If this is set, a store sends one replica at a time.

 private:
  struct Store {
    metapb::Store record;
    uint32_t milliprocessors = 0;  // An old store reports 0.
    bool is_lost = false;
    int sends_until = 0;
  };
  struct Region {
    RegionReport report;
    Demand demand;
    uint64_t start = 0;
    uint64_t end = 0;
    int led_since = 0;
    int copied_at = 0;
  };

  Duration Now() const { return std::chrono::seconds(second_); }

  static void SetRange(Region& region, uint64_t start, uint64_t end) {
    constexpr uint64_t kLeadingOne = 1'000'000'000'000;
    region.start = start;
    region.end = end;
    region.report.mutable_region()->set_start_key(Concat(kLeadingOne + start));
    region.report.mutable_region()->set_end_key(Concat(kLeadingOne + end));
  }

  std::map<StoreId, double> Loads() const {
    std::map<StoreId, double> loads;
    for (const auto& [id, region] : regions_) {
      if (region.demand.reads + region.demand.writes == 0) continue;
      loads[region.report.leader().store_id()] += region.demand.reads;
      for (const auto& peer : region.report.region().peers())
        loads[peer.store_id()] += region.demand.writes;
    }
    for (auto& [id, load] : loads) load /= std::max(stores_.at(id).milliprocessors, 1000U) / 1000.0;
    return loads;
  }

  void ReportStores() {
    std::map<StoreId, double> loads = Loads();
    for (const auto& [id, store] : stores_) {
      if (store.is_lost) continue;
      if (second_ % 10 != 0 && core_->stores().Get(id).stats.store_id() != 0) continue;
      schedulerpb::StoreStats stats = scheduler::StatsOf(id, scheduler::kMiB << 20);
      stats.set_region_count(3 * regions_.size() / stores_.size());
      stats.set_milliprocessors(store.milliprocessors);
      stats.set_utilization(static_cast<float>(rate_ * loads[id] / kWorkOfProcessor));
      ASSERT_TRUE(core_->OnStoreReport(stats, Now()).ok());
    }
  }

  void Report(Region& region) {
    RegionReport& report = region.report;
    if (second_ >= region.copied_at) report.clear_pending_peers();
    do {
      report.clear_work();
      if (second_ >= region.led_since + 10) {
        const double rate = rate_ * static_cast<double>(random_.Between(85, 115)) / 100;
        report.mutable_work()->set_reads(std::llround(rate * region.demand.reads));
        report.mutable_work()->set_writes(std::llround(rate * region.demand.writes));
        report.mutable_work()->set_is_divisible(region.demand.is_divisible);
      }
    } while (Execute(core_->OnRegionReport(report, Now()).value(), region));
  }

  bool Execute(const std::optional<scheduler::Order>& order, Region& region) {
    if (!order) return false;
    ++orders_;
    metapb::Region& range = *region.report.mutable_region();
    metapb::RegionEpoch& epoch = *range.mutable_region_epoch();
    if (order->divide_work()) {
      epoch.set_version(epoch.version() + 1);
      region.demand.reads /= 2;
      region.demand.writes /= 2;
      Region& right = regions_[++last_id_] = region;
      right.report.mutable_region()->set_id(last_id_);
      SetRange(right, (region.start + region.end) / 2, region.end);
      SetRange(region, region.start, right.start);
      Report(right);
    } else if (order->has_transfer_leader()) {
      *region.report.mutable_leader() = order->transfer_leader().peer();
      region.report.set_term(region.report.term() + 1);
      region.led_since = second_;
    } else {
      const metapb::Peer& peer = order->change_peer().peer();
      epoch.set_conf_ver(epoch.conf_ver() + 1);
      auto& peers = *range.mutable_peers();
      const auto found = std::ranges::find(peers, peer.id(), &metapb::Peer::id);
      if (found != peers.end()) peers.erase(found);
      if (order->change_peer().change_type() != eraftpb::AddNode) return true;
      *range.add_peers() = *region.report.add_pending_peers() = peer;
      int& sends_until = stores_.at(region.report.leader().store_id()).sends_until;
      region.copied_at = sends_until = std::max(sends_until, second_) + copy_seconds;
    }
    return true;
  }

  Random random_;
  int second_ = 0;
  double rate_ = 0;
  int orders_ = 0;
  RegionId last_id_ = 0;
  std::map<StoreId, Store> stores_;
  std::map<RegionId, Region> regions_;
  scheduler::IdRange ids_{scheduler::IdRange::kFirst};
  std::optional<scheduler::SchedulerCore> core_;
};

class LoadPolicyTest : public testing::TestWithParam<uint64_t> {
 protected:
  // Three stores do all writes, so the whole work is 1.
  static constexpr LoadedCluster::Demand kUpdates = {.reads = 0.4, .writes = 0.2};

  LoadedCluster cluster_{GetParam()};
};

TEST_P(LoadPolicyTest, UsesNewStoresInGroupsAndComesToRest) {
  cluster_.AddStores(3);
  cluster_.AddRegion({1, 2, 3}, kUpdates);
  for (int idle = 0; idle < 200; ++idle) cluster_.AddRegion({1, 2, 3}, {});
  for (size_t stores = 3; stores <= 12; stores += 3) {
    cluster_.Run(120);
    EXPECT_LT(cluster_.Peak() * stores, 1.2) << stores;
    EXPECT_EQ(cluster_.SetsOfStores().size(), stores / 3);
    if (stores < 12) cluster_.AddStores(3);
  }
  EXPECT_LT(cluster_.regions(), 300u);
  cluster_.Run(3000);  // The idle regions leave the loaded stores slowly.
  EXPECT_EQ(cluster_.Run(3600), 0);
  const std::set<Stores> groups = cluster_.SetsOfStores();
  cluster_.ReplaceScheduler();
  cluster_.Run(300);
  EXPECT_EQ(cluster_.SetsOfStores(), groups);
}

TEST_P(LoadPolicyTest, ASaturatedStoreSendsOneCopyAtATimeAndThenRests) {
  cluster_.AddStores(3);
  for (StoreId i = 0; i < 48; ++i) {
    cluster_.AddRegion({1 + i % 3, 1 + (i + 1) % 3, 1 + (i + 2) % 3},
                       {.reads = kUpdates.reads / 48, .writes = kUpdates.writes / 48});
  }
  cluster_.Run(300);
  cluster_.AddStores(9);
  cluster_.copy_seconds = 2;
  std::map<StoreId, int> sending_seconds;
  for (int second = 1; second <= 20; ++second) {
    cluster_.Run(1);
    for (const auto& [region, running] : cluster_.core().operators()) {
      if (running.leader <= 3 && running.plan.add.store_id() != 0) {
        ASSERT_LE(++sending_seconds[running.leader], 2 + second / 3);
      }
    }
  }
  EXPECT_EQ(sending_seconds.size(), 3u);
  cluster_.Run(600);
  EXPECT_LT(cluster_.Peak() * 12, 1.3);
}

TEST_P(LoadPolicyTest, UsesAnyNumberOfStores) {
  cluster_.AddStores(3);
  cluster_.AddRegion({1, 2, 3}, GetParam() % 2 == 0 ? kUpdates : LoadedCluster::Demand{.reads = 1});
  for (int stores = 4; stores <= 8; ++stores) {
    cluster_.AddStores(1);
    cluster_.Run(600);
    EXPECT_LT(cluster_.Peak() * stores, 1.3) << stores;
  }
  EXPECT_EQ(cluster_.Run(3600), 0);
}

TEST_P(LoadPolicyTest, GivesMoreWorkToStoresWithMoreProcessors) {
  cluster_.AddStores(2);
  cluster_.AddStores(1, "", /*milliprocessors=*/4000);
  cluster_.AddRegion({1, 2, 3}, {.reads = 1});
  cluster_.Run(300);
  EXPECT_LT(cluster_.Peak() * 6, 1.25);
}

TEST_P(LoadPolicyTest, GroupsScatteredRegionsAndKeepsZonesApart) {
  for (const char* zone : {"a", "b", "c"}) cluster_.AddStores(3, zone);
  for (StoreId i = 0; i < 27; ++i) {
    Stores stores = {1 + i % 3, 4 + i / 3 % 3, 7 + i / 9};
    std::swap(stores[0], stores[(i + i / 3 + i / 9) % 3]);
    cluster_.AddRegion(stores, {.reads = kUpdates.reads / 27, .writes = kUpdates.writes / 27});
  }
  for (int second = 0; second < 300; ++second) {
    cluster_.Run(1);
    for (const Stores& stores : cluster_.SetsOfStores()) {
      if (stores.size() == 3) {
        ASSERT_EQ(ClosenessOf(stores, cluster_.core().stores()), 0u);
      }
    }
  }
  EXPECT_EQ(cluster_.SetsOfStores().size(), 3u);
  EXPECT_LT(cluster_.Peak() * 9, 1.2);
}

TEST_P(LoadPolicyTest, DoesNothingThatCannotRelieveTheBusiestStore) {
  cluster_.AddStores(6);
  cluster_.AddRegion({1, 2, 3}, {.reads = 0.6, .is_divisible = false});
  cluster_.AddRegion({4, 5, 6}, {.reads = 0.4});
  EXPECT_EQ(cluster_.Run(600), 0);
}

TEST_P(LoadPolicyTest, SplitsNoWrittenRegionOfAStoreWithCapacityToSpare) {
  cluster_.AddStores(6);
  cluster_.AddRegion({1, 2, 3}, kUpdates);
  cluster_.rate_max = 0.3 * LoadedCluster::kWorkOfProcessor;
  EXPECT_EQ(cluster_.Run(600), 0);
}

TEST_P(LoadPolicyTest, LeavesRegionsToTheBalancingWhenOnlyATrickleRemains) {
  cluster_.AddStores(3);
  for (int i = 0; i < 6; ++i) cluster_.AddRegion({1, 2, 3}, {.reads = 0.1});
  cluster_.Run(300);
  cluster_.rate_max = 0.05 * LoadedCluster::kWorkOfProcessor;
  cluster_.Run(120);
  cluster_.AddStores(3);
  cluster_.Run(120);
  const double mean = static_cast<double>(cluster_.regions()) * 3 / 6;
  for (const auto& [id, store] : cluster_.core().stores().stores())
    EXPECT_NEAR(static_cast<double>(store.peers), mean, 1);
}

TEST_P(LoadPolicyTest, WaitsForTheEndOfAnUpgrade) {
  cluster_.AddStores(2);
  cluster_.AddStores(1, "", /*milliprocessors=*/0);
  cluster_.AddRegion({1, 2, 3}, {.reads = 1});
  EXPECT_EQ(cluster_.Run(600), 0);
}

// Returns the seconds for the repair of one of twelve stores, which have 480 written regions.
int MeasureRepair(uint64_t seed, bool has_groups) {
  LoadedCluster cluster(seed);
  cluster.AddStores(12);
  Random random(seed);
  Stores all = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12};
  for (int i = 0; i < 480; ++i) {
    random.Shuffle(all);
    cluster.AddRegion({all[0], all[1], all[2]}, {.reads = 0.4 / 480, .writes = 0.2 / 480});
  }
  if (!has_groups) cluster.rate_max = 0.5 * LoadedCluster::kWorkOfProcessor;
  cluster.Run(1800);
  EXPECT_EQ(cluster.SetsOfStores().size() == 4, has_groups);
  cluster.copy_seconds = 3;
  cluster.LoseStore(1);
  int seconds = 0;
  for (; !cluster.IsRepaired() && seconds < 1000; ++seconds) cluster.Run(1);
  cluster.Run(3600);
  EXPECT_EQ(cluster.Run(300), 0);
  return seconds;
}

// Only the two other stores of its group have the regions of a lost store.
TEST(StoreGroups, SlowARepairDown) {
  const int scattered = MeasureRepair(/*seed=*/1, /*has_groups=*/false);
  const int grouped = MeasureRepair(/*seed=*/1, /*has_groups=*/true);
  std::cout << "repair: " << scattered << " s without groups, " << grouped << " s with them\n";
  EXPECT_LT(grouped, 6 * scattered);
}

INSTANTIATE_TEST_SUITE_P(Seeds, LoadPolicyTest, testing::Range<uint64_t>(1, 3));

// Ten stores are new, and a table of 1,000 regions on ten others gets all requests. The nightly run
// has ten times as many regions.
TEST(LargeCluster, Settles) {
  const uint64_t regions = grading::TestSeeds(1) > 1 ? 100'000 : 10'000;
  LoadedCluster cluster(/*seed=*/1);
  cluster.AddStores(100);
  for (StoreId i = 0; i < regions; ++i) {
    const bool is_busy = i < 1000;
    const StoreId stores = is_busy ? 10 : 90;
    cluster.AddRegion({1 + i % stores, 1 + (i + 1) % stores, 1 + (i + 2 + i / 90 % 7) % stores},
                      {.reads = is_busy ? 0.0004 : 0, .writes = is_busy ? 0.0002 : 0});
  }
  int minutes = 0;
  int orders = 0;
  // The longest pause between two rounds is three minutes.
  for (int quiet = 0; quiet < 4 && minutes < 90; ++minutes) {
    const int more = cluster.Run(60);
    quiet = more == 0 ? quiet + 1 : 0;
    orders += more;
  }
  std::cout << orders << " orders in " << minutes << " minutes, peak " << cluster.Peak() << '\n';
  EXPECT_LT(minutes, 90);
  EXPECT_LT(cluster.Peak() * 100, 1.3);
  EXPECT_EQ(cluster.regions(), regions);
}

}  // namespace
}  // namespace tinykv::placement
