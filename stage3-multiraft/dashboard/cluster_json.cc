#include "stage3-multiraft/dashboard/cluster_json.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string>

#include "common/base/strings.h"
#include "common/base/tuple_text.h"
#include "common/client/key_at_bound.h"

namespace tinykv {
namespace {

using scheduler::ClusterSummary;
using scheduler::EndedOperator;
using scheduler::RangeSummary;
using scheduler::StoreSummary;
using Json = nlohmann::json;

constexpr std::array kStateNames = {"up", "leaving", "silent", "dead"};

// Returns a key as printable ASCII. Long keys often differ only at the end, so keep it.
std::string TextOf(const std::string& key) {
  constexpr size_t kBytesMax = 64;
  if (const auto tuple = TupleText(key, {.characters_max = 2 * kBytesMax})) return *tuple;
  if (key.size() <= kBytesMax) return Escape(key);
  return Concat(Escape(key.substr(0, kBytesMax / 2)), "…",
                Escape(key.substr(key.size() - kBytesMax / 2)));
}

// Returns whether all bounds of regions are encoded keys, as in a cluster with transactions. The
// scheduler does not know what the stores contain.
bool HasEncodedBounds(const ClusterSummary& cluster) {
  return std::all_of(cluster.ranges.begin(), cluster.ranges.end(), [](const RangeSummary& range) {
    return KeyAtBound(range.start).ok() && KeyAtBound(range.end).ok();
  });
}

// Replaces the bounds of a range by the keys that users know.
RangeSummary WithKeys(RangeSummary range) {
  range.start = *KeyAtBound(range.start);
  range.end = *KeyAtBound(range.end);
  return range;
}

// Each store is an array, because there may be thousands of them: id, peers, leaders, lagging.
Json ToJson(const RangeSummary& range) {
  Json stores = Json::array();
  for (const auto& [id, counts] : range.stores) {
    stores.push_back({id, counts.peers, counts.leaders, counts.lagging});
  }
  return {{"start", TextOf(range.start)},
          {"end", TextOf(range.end)},
          {"first_region", range.first_region},
          {"regions", range.regions},
          {"bytes", range.bytes},
          {"requests_per_second", range.requests},
          {"unavailable", range.unavailable},
          {"stores", std::move(stores)}};
}

Json ToJson(StoreId id, const StoreSummary& store) {
  const schedulerpb::StoreStats& stats = store.info.stats;
  return {{"id", id},
          {"address", store.info.record.address()},
          {"location", store.info.record.location()},
          {"state", kStateNames.at(static_cast<size_t>(store.state))},
          {"silent_seconds", SecondsOf(store.silence)},
          {"is_busy", stats.is_busy()},
          {"is_stalled", store.info.health.is_stalled},
          {"trouble", store.info.health.trouble},
          {"disk_bytes", stats.capacity()},
          {"free_bytes", stats.available()},
          {"data_bytes", stats.used_size()},
          {"requests_per_second", stats.requests_per_second()},
          {"peers", store.regions.peers},
          {"leaders", store.regions.leaders},
          {"lagging", store.regions.lagging}};
}

Json ToJson(const EndedOperator& ended, Duration now) {
  return {{"region", ended.region},
          {"add", ended.plan.add.store_id()},
          {"remove", ended.plan.remove.store_id()},
          {"leader", ended.plan.leader},
          {"seconds", SecondsOf(ended.ended - ended.began)},
          {"ended_seconds", SecondsOf(now - ended.ended)},
          {"is_finished", ended.is_finished}};
}

template <typename Items, typename Convert>
Json ListOf(const Items& items, const Convert& convert) {
  Json list = Json::array();
  for (const auto& item : items) list.push_back(convert(item));
  return list;
}

}  // namespace

int64_t SecondsOf(Duration time) {
  return std::chrono::duration_cast<std::chrono::seconds>(time).count();
}

std::string KeyText(const std::string& key, bool is_encoded) {
  return TextOf(is_encoded ? KeyAtBound(key).value_or(key) : key);
}

Json ToJson(const ClusterSummary& cluster, Duration now) {
  const auto operation = [now](const EndedOperator& ended) { return ToJson(ended, now); };
  const auto range = [is_encoded = HasEncodedBounds(cluster)](const RangeSummary& found) {
    return ToJson(is_encoded ? WithKeys(found) : found);
  };
  return {
      {"replicas", cluster.replicas},
      {"replace_after_seconds", SecondsOf(cluster.replace_after)},
      {"is_complete", cluster.is_complete},
      {"regions", cluster.all.regions},
      {"bytes", cluster.all.bytes},
      {"unavailable", cluster.all.unavailable},
      {"too_few_peers", cluster.all.too_few_peers},
      {"ranges", ListOf(cluster.ranges, range)},
      {"stores", ListOf(cluster.stores, [](const auto& s) { return ToJson(s.first, s.second); })},
      {"stores_left_out", cluster.stores_left_out},
      {"operators", cluster.running_all},
      {"running", ListOf(cluster.running, operation)},
      {"ended", ListOf(cluster.ended.last(), operation)}};
}

void CollectClusterMetrics(const ClusterSummary& cluster, MetricSink& sink) {
  std::array<double, kStateNames.size()> states = {};
  double lagging = 0;
  for (const auto& [id, store] : cluster.stores) {
    ++states.at(static_cast<size_t>(store.state));
    lagging += static_cast<double>(store.regions.lagging);
  }
  for (size_t i = 0; i < states.size(); ++i) {
    sink.Gauge("tinykv_scheduler_stores", "Stores of the cluster, by state.", states[i],
               {{"state", kStateNames[i]}});
  }
  const auto gauge = [&sink](const char* name, const char* help, uint64_t value) {
    sink.Gauge(name, help, static_cast<double>(value));
  };
  gauge("tinykv_scheduler_regions", "Regions that the scheduler knows.", cluster.all.regions);
  gauge("tinykv_scheduler_regions_unavailable", "Regions without a working leader and quorum.",
        cluster.all.unavailable);
  gauge("tinykv_scheduler_regions_with_too_few_peers",
        "Other regions that lack at least one working peer.", cluster.all.too_few_peers);
  gauge("tinykv_scheduler_data_bytes", "Size of one copy of all regions.", cluster.all.bytes);
  sink.Gauge("tinykv_scheduler_lagging_peers", "Peers that wait for their data.", lagging);
  gauge("tinykv_scheduler_operators_running", "Operators that are running.", cluster.running_all);
  const auto ended = [&sink](const char* outcome, uint64_t count) {
    sink.Counter("tinykv_scheduler_operators_total", "Operators that have ended, by outcome.",
                 static_cast<double>(count), {{"outcome", outcome}});
  };
  ended("finished", cluster.ended.finished());
  ended("given_up", cluster.ended.given_up());
}

}  // namespace tinykv
