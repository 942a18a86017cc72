#include "stage3-multiraft/dashboard/cluster_json.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "common/base/key_codec.h"
#include "common/base/text_test_util.h"
#include "stage3-multiraft/scheduler/scheduler_test_util.h"

namespace tinykv {
namespace {

using scheduler::ClusterSummary;
using scheduler::StoreSummary;
using std::chrono::seconds;

// Returns a cluster with one range, which begins and ends with these keys.
ClusterSummary ClusterWith(const std::string& start, const std::string& end) {
  ClusterSummary cluster;
  cluster.ranges.push_back({.start = start,
                            .end = end,
                            .first_region = 5,
                            .regions = 1,
                            .stores = {{4, {.peers = 1, .leaders = 1, .lagging = 0}}}});
  return cluster;
}

TEST(ClusterJson, ShowsKeysAsPrintableAscii) {
  const std::string start("<img src=x onerror=alert(1)>\0\"\\\n", 32);
  const std::string end = "\xff\xfe</script>";
  const nlohmann::json range = ToJson(ClusterWith(start, end), seconds(0))["ranges"][0];
  EXPECT_EQ(range["start"], R"(<img src=x onerror=alert(1)>\x00"\\\x0a)");
  EXPECT_EQ(range["end"], R"(\xff\xfe</script>)");
  EXPECT_EQ(range["stores"], nlohmann::json::parse("[[4, 1, 1, 0]]"));
}

TEST(ClusterJson, ShortensLongKeysButNotTheirEnds) {
  const std::string key = "begin" + std::string(1 << 20, '\0') + "end";
  const std::string text = ToJson(ClusterWith(key, ""), seconds(0))["ranges"][0]["start"];
  EXPECT_TRUE(StartsWith(text, R"(begin\x00)"));
  EXPECT_TRUE(text.ends_with(R"(\x00end)")) << text;
  EXPECT_LT(text.size(), 300u);
}

TEST(ClusterJson, ShowsTheKeysOfTransactions) {
  ClusterSummary cluster = ClusterWith("", EncodeBytes("m"));
  cluster.ranges.push_back({.start = EncodeBytes("m")});
  EXPECT_EQ(ToJson(cluster, seconds(0))["ranges"][0]["end"], "m");
  EXPECT_EQ(ToJson(cluster, seconds(0))["ranges"][1]["start"], "m");
  // This cluster has raw keys. One of them looks like an encoded key.
  cluster.ranges.push_back({.start = "raw"});
  EXPECT_EQ(ToJson(cluster, seconds(0))["ranges"][0]["end"], Escape(EncodeBytes("m")));
}

// Returns a cluster of 50 stores with this number of regions, each of which has three peers.
ClusterSummary LargeCluster(scheduler::RegionId regions) {
  constexpr StoreId kStores = 50;
  scheduler::IdRange ids(1'000'000);
  scheduler::SchedulerCore core({}, ids);
  for (StoreId store = 1; store <= kStores; ++store) {
    core.SetStore(scheduler::RecordOf(store), seconds(0));
  }
  const auto key = [&](uint64_t i) {
    return i % regions == 0 ? "" : std::string(1000, 'k') + std::to_string(1'000'000 + i);
  };
  for (scheduler::RegionId i = 0; i < regions; ++i) {
    const StoreId first = i % (kStores - 2) + 1;
    const auto region = scheduler::ReportOf(
        {.id = i + 1, .start = key(i), .end = key(i + 1), .stores = {first, first + 1, first + 2}});
    EXPECT_TRUE(core.OnRegionReport(region, seconds(0)).ok());
  }
  return Summarize(core, seconds(0));
}

TEST(ClusterJson, ShowsTuples) {
  const std::string key("\x06t\0\x01\x03\x81\x07", 7);
  EXPECT_EQ(KeyText(EncodeBytes(key), /*is_encoded=*/true), R"(\("t", 7))");
  EXPECT_EQ(KeyText(key.substr(0, 2), /*is_encoded=*/false), R"(\x06t)");
}

TEST(ClusterJson, HasALimitedSize) {
  const ClusterSummary cluster = LargeCluster(20'000);
  EXPECT_EQ(cluster.all.regions, 20'000u);
  EXPECT_LT(ToJson(cluster, seconds(0)).dump().size(), 300'000u);
}

TEST(ClusterJson, DescribesStoresAndOperators) {
  ClusterSummary cluster;
  StoreSummary& store = cluster.stores[4];
  store.info.record.set_address("10.0.0.4:20160");
  store.info.stats.set_requests_per_second(70);
  store.state = StoreSummary::State::kSilent;
  store.silence = seconds(40);
  cluster.running = {
      {.region = 7, .plan = {.leader = 4}, .began = seconds(50), .ended = seconds(60)}};
  const nlohmann::json json = ToJson(cluster, seconds(60));
  EXPECT_EQ(json["stores"][0]["address"], "10.0.0.4:20160");
  EXPECT_EQ(json["stores"][0]["state"], "silent");
  EXPECT_EQ(json["stores"][0]["silent_seconds"], 40);
  EXPECT_EQ(json["stores"][0]["requests_per_second"], 70);
  EXPECT_EQ(json["running"][0]["leader"], 4);
  EXPECT_EQ(json["running"][0]["seconds"], 10);
}

TEST(ClusterMetrics, CountStoresByState) {
  ClusterSummary cluster;
  cluster.all.unavailable = 3;
  cluster.stores[1].state = StoreSummary::State::kDead;
  cluster.stores[2].regions.lagging = 5;
  cluster.ended.Add({.is_finished = true});
  Metrics metrics;
  const auto collector =
      metrics.AddCollector([&](MetricSink& sink) { CollectClusterMetrics(cluster, sink); });
  const std::string text = metrics.Text();
  for (const char* line :
       {"tinykv_scheduler_stores{state=\"up\"} 1\n", "tinykv_scheduler_stores{state=\"dead\"} 1\n",
        "tinykv_scheduler_stores{state=\"silent\"} 0\n", "tinykv_scheduler_regions_unavailable 3\n",
        "tinykv_scheduler_lagging_peers 5\n",
        "tinykv_scheduler_operators_total{outcome=\"finished\"} 1\n"}) {
    EXPECT_TRUE(Contains(text, line)) << line << text;
  }
}

}  // namespace
}  // namespace tinykv
