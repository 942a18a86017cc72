#include "stage3-multiraft/server/region_changes.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/write_set.h"
#include "stage2-raftkv/raftstore/raft_storage.h"
#include "stage2-raftkv/raftstore/write_command.h"
#include "stage3-multiraft/raftstore/scheduled_cluster_test_util.h"
#include "stage3-multiraft/server/sampled_storage.h"

namespace tinykv {
namespace {

using raftstore::kFirstRegion;
using std::chrono::milliseconds;
using std::chrono::seconds;

// Returns key 7 as "007".
std::string KeyOf(int number) { return std::to_string(1000 + number).substr(1); }

// Returns how many of the regions in `regions` there are.
size_t CountRegions(const raftstore::LedRegions& regions) {
  size_t count = 0;
  for (auto region = regions.After(0); region; region = regions.After(region->id())) ++count;
  return count;
}

TEST(RegionChanges, SplitsALargeRegionAmongManyOthers) {
  raftstore::ScheduledCluster cluster({});
  const StoreId id = cluster.AddStore();
  raftstore::Store& store = cluster.store(id);
  RegionChanges changes(
      store, cluster.engines(id), [] { return std::map<StoreId, std::string>(); },
      &cluster.client(id));
  ASSERT_TRUE(cluster.RunUntil([&] { return CountRegions(cluster.regions(id)) == 1; }));
  for (int i = 150; i > 0; --i) {
    kvrpcpb::ChangeRegionRequest split;
    split.mutable_context()->set_region_id(kFirstRegion);
    split.set_split_at(KeyOf(i));
    const auto done = sim::Spawn(cluster.executor(), changes.ChangeRegion(split));
    while (!done->done()) cluster.executor().RunOne();
    const auto response = done->Take();
    ASSERT_TRUE(response.ok()) << response.status();
    cluster.RunFor(milliseconds(200));  // The store publishes the new epoch.
  }
  EXPECT_EQ(CountRegions(cluster.regions(id)), 151u);

  // The last region that was created is the large one.
  raft_cmdpb::RaftCmdRequest large_write;
  WriteSet writes;
  for (int i = 0; i < 20; ++i) {
    writes.Put(ColumnFamily::kDefault, Concat(KeyOf(1), "-", KeyOf(i)), std::string(10'000, 'x'));
  }
  raftstore::AddRequests(writes, large_write);
  raftstore::RegionId last = 0;
  for (const auto& [region, peer] : store.peers()) last = region;
  large_write.mutable_header()->set_region_id(last);
  store.Propose(std::move(large_write),
                [](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
  cluster.RunFor(seconds(1));
  const auto done =
      sim::Spawn(cluster.executor(), changes.SplitLargeRegions(cluster.regions(id), 100'000));
  cluster.RunFor(seconds(1));
  ASSERT_TRUE(done->done());
  EXPECT_TRUE(done->Take().ok());
  EXPECT_EQ(CountRegions(cluster.regions(id)), 152u);
}

absl::StatusOr<std::string> NoSplitKey(std::string_view) { return InvalidArgument("no such key"); }

TEST(RegionChanges, ReportsAFailingSplitAndThenTheLargeRegion) {
  raftstore::ScheduledCluster cluster({});
  const StoreId id = cluster.AddStore();
  Monitor monitor(cluster.clock());
  RegionChanges changes(
      cluster.store(id), cluster.engines(id), [] { return std::map<StoreId, std::string>(); },
      &cluster.client(id), NoSplitKey, monitor);
  ASSERT_TRUE(cluster.RunUntil([&] { return CountRegions(cluster.regions(id)) == 1; }));
  lsm::WriteBatch batch;
  batch.Put(0, "key", std::string(2000, 'x'));
  ASSERT_TRUE(cluster.engines(id).kv.Write({}, batch).ok());
  const auto problems_after = [&](int checks) {
    for (int i = 0; i < checks; ++i) {
      const auto done =
          sim::Spawn(cluster.executor(), changes.SplitLargeRegions(cluster.regions(id), 1000));
      cluster.RunFor(seconds(5));
      EXPECT_EQ(MessageOf(done->Take()), "no such key");
    }
    std::string text;
    for (const Monitor::Finding& finding : monitor.Findings()) text += finding.problem + "\n";
    return text;
  };
  EXPECT_EQ(problems_after(3), "cannot split a large region: region 1: no such key\n");
  EXPECT_TRUE(problems_after(10).starts_with("has a region that stays too large: region 1 has "));
}

// ClientsAndStores has three stores with one region. Clients read random keys between "000" and
// "999", and the stores split hot regions.
class ClientsAndStores {
 public:
  static constexpr int kRequestsPerSecond = 400;

  ClientsAndStores() {
    for (int i = 0; i < 3; ++i) {
      const StoreId id = cluster_.AddStore();
      stores_.emplace(id, std::make_unique<Server>(cluster_, id));
    }
  }

  raftstore::ScheduledCluster& cluster() { return cluster_; }

  // Runs for a second.
  void Run(uint64_t rate_max) {
    for (int i = 0; i < kRequestsPerSecond; ++i) {
      const std::string key = KeyOf(static_cast<int>(random_.Uniform(1000)));
      const scheduler::RegionReport* region = cluster_.scheduler().core().regions().FindKey(key);
      if (region == nullptr) continue;
      kvrpcpb::Context context;
      context.set_region_id(region->region().id());
      *context.mutable_region_epoch() = region->region().region_epoch();
      const auto reader = Await(stores_.at(region->leader().store_id())->storage->Reader(context));
      if (!reader.ok()) continue;  // The region has no leader for a moment.
      EXPECT_TRUE((*reader)->Get(ColumnFamily::kDefault, key).ok());
    }
    for (const auto& [id, store] : stores_) {
      const absl::Status status = Await(
          store->changes.SplitHotRegions(cluster_.regions(id), cluster_.requests(id), rate_max));
      EXPECT_TRUE(status.ok()) << status;
    }
    cluster_.RunFor(seconds(1));
  }

 private:
  struct Server {
    Server(raftstore::ScheduledCluster& cluster, StoreId id)
        : raft_storage(cluster.store(id), cluster.engines(id).kv, cluster.clock()),
          storage(WithSample(raft_storage, cluster.requests(id))),
          changes(
              cluster.store(id), cluster.engines(id),
              [] { return std::map<StoreId, std::string>(); }, &cluster.client(id)) {}

    RaftStorage raft_storage;
    const std::unique_ptr<Storage> storage;
    RegionChanges changes;
  };

  template <typename T>
  T Await(asio::awaitable<T> call) {
    const auto done = sim::Spawn(cluster_.executor(), std::move(call));
    while (!done->done()) cluster_.executor().RunOne();
    return done->Take();
  }

  Random random_{1};
  raftstore::ScheduledCluster cluster_{{}};
  std::map<StoreId, std::unique_ptr<Server>> stores_;
};

TEST(RegionChanges, SplitsAHotRegionWhoseHalvesGetLeadersOnDifferentStores) {
  ClientsAndStores all;
  const auto& core = all.cluster().scheduler().core();
  const auto is_spread = [&] {
    const scheduler::RegionReport* left = core.regions().FindKey("");
    const scheduler::RegionReport* right = core.regions().FindKey("999");
    return core.regions().size() == 2 && left->requests_per_second() > 0 &&
           right->requests_per_second() > 0 &&
           left->leader().store_id() != right->leader().store_id();
  };
  for (int second = 0; second < 120 && !is_spread(); ++second) all.Run(/*rate_max=*/300);
  ASSERT_TRUE(is_spread());
  const std::string middle = core.regions().FindKey("")->region().end_key();
  EXPECT_GT(middle, "400");
  EXPECT_LT(middle, "600");

  // Neither half is hot, and the leaders stay where they are.
  const auto leader_of = [&](const char* key) {
    return core.regions().FindKey(key)->leader().store_id();
  };
  const StoreId left = leader_of("");
  const StoreId right = leader_of("999");
  for (int second = 0; second < 60; ++second) all.Run(/*rate_max=*/300);
  EXPECT_EQ(core.regions().size(), 2u);
  EXPECT_EQ(leader_of(""), left);
  EXPECT_EQ(leader_of("999"), right);
}

}  // namespace
}  // namespace tinykv
