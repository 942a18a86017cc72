#include "stage3-multiraft/dashboard/history.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "stage3-multiraft/dashboard/cluster_json.h"

namespace tinykv {
namespace {

constexpr Duration kPointInterval = std::chrono::seconds(10);
constexpr size_t kPointsMax = std::chrono::hours(1) / kPointInterval;

}  // namespace

void History::Add(const scheduler::ClusterSummary& cluster, Duration now) {
  if (points_.empty() ? !cluster.is_complete : now - points_.back().time < kPointInterval) return;
  Point point{.time = now,
              .regions = cluster.all.regions,
              .bytes = cluster.all.bytes,
              .operators = cluster.running_all};
  for (const auto& [id, store] : cluster.stores) {
    if (store.answers()) {
      ++point.stores_up;
      point.requests += store.info.stats.requests_per_second();
    }
    point.lagging += store.regions.lagging;
    if (store.info.stats.store_id() == 0) continue;  // It has not reported to this scheduler yet.
    point.stores[id] = {.leaders = store.answers() ? store.regions.leaders : 0,
                        .bytes = store.info.stats.used_size()};
  }
  points_.push_back(std::move(point));
  if (points_.size() > kPointsMax) points_.pop_front();
}

nlohmann::json History::ToJson(Duration now) const {
  const auto series = [this](const auto& value_of) {
    nlohmann::json values = nlohmann::json::array();
    for (const Point& point : points_) values.push_back(value_of(point));
    return values;
  };
  const auto store_series = [&series](StoreId id, uint64_t Store::*value) {
    return series([id, value](const Point& point) -> nlohmann::json {
      const auto store = point.stores.find(id);
      if (store == point.stores.end()) return nullptr;
      return store->second.*value;
    });
  };
  nlohmann::json stores = nlohmann::json::array();
  if (!points_.empty()) {
    for (const auto& [id, store] : points_.back().stores) {
      stores.push_back({{"id", id},
                        {"leaders", store_series(id, &Store::leaders)},
                        {"bytes", store_series(id, &Store::bytes)}});
    }
  }
  return {{"ages", series([now](const Point& point) { return SecondsOf(now - point.time); })},
          {"stores_up", series([](const Point& point) { return point.stores_up; })},
          {"regions", series([](const Point& point) { return point.regions; })},
          {"bytes", series([](const Point& point) { return point.bytes; })},
          {"requests", series([](const Point& point) { return point.requests; })},
          {"operators", series([](const Point& point) { return point.operators; })},
          {"lagging", series([](const Point& point) { return point.lagging; })},
          {"stores", std::move(stores)}};
}

}  // namespace tinykv
