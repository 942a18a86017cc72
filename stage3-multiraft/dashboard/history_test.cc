#include "stage3-multiraft/dashboard/history.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace tinykv {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

scheduler::ClusterSummary ClusterLedBy(StoreId store, uint64_t leaders) {
  scheduler::ClusterSummary cluster;
  cluster.is_complete = true;
  cluster.all.regions = leaders;
  cluster.stores[1].info.stats.set_requests_per_second(100);
  cluster.stores[store].regions.leaders = leaders;
  for (auto& [id, summary] : cluster.stores) summary.info.stats.set_store_id(id);
  return cluster;
}

TEST(History, HasAPointEveryTenSeconds) {
  History history;
  for (int second = 0; second <= 25; ++second) {
    history.Add(ClusterLedBy(1, second), seconds(second));
  }
  const nlohmann::json json = history.ToJson(seconds(25));
  EXPECT_EQ(json["ages"], nlohmann::json({25, 15, 5}));
  EXPECT_EQ(json["regions"], nlohmann::json({0, 10, 20}));
  EXPECT_EQ(json["requests"], nlohmann::json({100, 100, 100}));
}

TEST(History, HasNoLeadersWhileAStoreIsMissingOrSilent) {
  History history;
  history.Add(ClusterLedBy(1, 5), seconds(0));
  history.Add(ClusterLedBy(4, 7), seconds(10));
  history.Add(ClusterLedBy(4, 8), seconds(20));
  scheduler::ClusterSummary cluster = ClusterLedBy(4, 8);
  cluster.stores[4].state = scheduler::StoreSummary::State::kSilent;
  history.Add(cluster, seconds(30));
  const nlohmann::json stores = history.ToJson(seconds(30))["stores"];
  ASSERT_EQ(stores.size(), 2u);
  EXPECT_EQ(stores[1]["id"], 4);
  EXPECT_EQ(stores[1]["leaders"], nlohmann::json({nullptr, 7, 8, 0}));
}

TEST(History, BeginsWhenTheSchedulerKnowsTheCluster) {
  History history;
  scheduler::ClusterSummary cluster = ClusterLedBy(1, 5);
  cluster.stores[2] = {};  // This store has not reported yet.
  cluster.is_complete = false;
  history.Add(cluster, seconds(0));
  EXPECT_EQ(history.ToJson(seconds(0))["ages"], nlohmann::json::array());
  cluster.is_complete = true;
  history.Add(cluster, seconds(1));
  const nlohmann::json json = history.ToJson(seconds(1));
  EXPECT_EQ(json["regions"], nlohmann::json({5}));
  EXPECT_EQ(json["stores"].size(), 1u);
}

TEST(History, ForgetsAfterAnHour) {
  History history;
  for (Duration now{0}; now < hours(3); now += seconds(10)) history.Add(ClusterLedBy(1, 1), now);
  const nlohmann::json ages = history.ToJson(hours(3))["ages"];
  EXPECT_EQ(ages.size(), 360u);
  EXPECT_EQ(ages[0], 3600);
}

TEST(History, IsEmptyAtFirst) {
  const nlohmann::json json = History().ToJson(seconds(0));
  EXPECT_EQ(json["ages"], nlohmann::json::array());
  EXPECT_EQ(json["stores"], nlohmann::json::array());
}

}  // namespace
}  // namespace tinykv
