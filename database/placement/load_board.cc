#include "database/placement/load_board.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "common/base/metrics.h"
#include "common/base/status.h"
#include "stage3-multiraft/dashboard/cluster_json.h"

namespace tinykv::load {
namespace {

using Json = nlohmann::json;
using Figures = std::map<std::string, double>;
using Buckets = std::array<double, LatencyHistogram::kBuckets>;

constexpr double kUnknown = std::numeric_limits<double>::quiet_NaN();  // It is null in JSON.
// Stores report every 5 s, and regions every 10 s.
constexpr Duration kLoadAgeMax = std::chrono::seconds(15);
constexpr Duration kRegionAgeMax = std::chrono::seconds(25);
constexpr size_t kLoadBytesMax = 2048;
constexpr size_t kLoadPointsMax = std::chrono::hours(1) / LoadBoard::kPointInterval;
constexpr size_t kStoresShownMax = scheduler::SummaryLimits().stores;
constexpr size_t kRangesPerPoint = 5;
constexpr size_t kRangesShownMax = 8;
constexpr std::array kStoreSeries = {"sync_ms", "processors_used", "memory_bytes"};

// A region is another Range after a split or a merge.
struct Range {
  scheduler::RegionId region = 0;
  uint64_t version = 0;
  std::string start = {};
  std::string end = {};
  StoreId store = 0;
  uint64_t requests = 0;
};

// Further digits would only make the JSON longer.
double Rounded(double value) { return std::round(value * 1000) / 1000; }

double Ratio(uint64_t part, uint64_t whole) {
  return static_cast<double>(part) / static_cast<double>(whole);
}

// Returns the milliseconds within which `part` of the requests have ended. Like Prometheus, it
// assumes that the times within a bucket are spread evenly.
double Percentile(const Buckets& buckets, double all, double part) {
  double rest = all * part;
  for (size_t i = 0; all > 0 && i < buckets.size(); ++i) {
    const double upper = std::ldexp(1e-3, static_cast<int>(i));
    if (rest <= buckets[i]) return upper / 2 * (1 + rest / buckets[i]);
    rest -= buckets[i];
  }
  return kUnknown;
}

void AddLatencies(const std::string& kind, const Buckets& buckets, Figures& figures) {
  double& all = figures[kind + "s"];
  for (const double rate : buckets) all += rate;
  for (const int percent : {50, 90, 99}) {
    figures[Concat(kind, "_p", percent, "_ms")] = Percentile(buckets, all, percent / 100.0);
  }
}

// Returns the figures of some stores together.
Figures FiguresOf(const std::map<StoreId, loadpb::Load>& loads) {
  Figures figures;
  Buckets reads = {};
  Buckets writes = {};
  for (const auto& entry : loads) {
    const loadpb::Load& load = entry.second;
    const auto rate = [&load](uint64_t count) { return 1e6 * Ratio(count, load.period_micros()); };
    for (int i = 0; i < load.reads_size(); ++i) reads.at(i) += rate(load.reads(i));
    for (int i = 0; i < load.writes_size(); ++i) writes.at(i) += rate(load.writes(i));
    figures["requests"] += rate(load.requests());
    figures["errors"] += rate(load.errors());
    figures["retries"] += rate(load.retries());
    // If one store does not count its commits, their sum is unknown.
    figures["commits"] += load.has_commits() ? rate(load.commits()) : kUnknown;
    figures["prewrites"] += rate(load.prewrites());
    figures["conflicts"] += rate(load.conflicts());
    figures["deadlocks"] += rate(load.deadlocks());
    figures["lock_waits"] += rate(load.lock_waits());
    // So many requests wait at a time, on average.
    figures["lock_waiters"] += Ratio(load.lock_wait_micros(), load.period_micros());
  }
  if (loads.empty()) return figures;
  AddLatencies("read", reads, figures);
  AddLatencies("write", writes, figures);
  for (auto& [name, value] : figures) value = Rounded(value);
  return figures;
}

Figures MachineFiguresOf(const loadpb::Load& load) {
  Figures figures = {
      {"sync_ms", Ratio(load.sync_micros(), 1000)},
      {"write_stalls", Ratio(load.write_stalls(), 1)},
      {"processors_used", Ratio(load.processor_micros(), load.period_micros())},
      {"processors_awaited", Ratio(load.processor_wait_micros(), load.period_micros())},
      {"processors", Ratio(load.milliprocessors(), 1000)},
      {"memory_bytes", Ratio(load.memory_bytes(), 1)},
      {"memory_limit_bytes", Ratio(load.memory_bytes_max(), 1)}};
  for (auto& [name, value] : figures) value = Rounded(value);
  return figures;
}

// A store names the key that has the most of something.
struct TopKey {
  std::string key = {};
  uint64_t weight = 0;
  uint64_t weight_of_all = 0;
};

TopKey HotKeyOf(const loadpb::Load& load) {
  return {load.hot_key(), load.hot_key_accesses_per_second(), load.accesses_per_second()};
}

TopKey ContendedKeyOf(const loadpb::Load& load) {
  return {load.contended_key(), load.contended_key_weight(), load.contention_weight()};
}

// Returns the top key of the cluster, or null. Its weight gets the name `unit`, if that is not
// null.
Json TopKeyOf(const std::map<StoreId, loadpb::Load>& loads, TopKey (*key_of)(const loadpb::Load&),
              const char* unit) {
  uint64_t all = 0;
  for (const auto& [id, load] : loads) all += key_of(load).weight_of_all;
  Json found;
  uint64_t most = 0;
  for (const auto& [id, load] : loads) {
    const TopKey top = key_of(load);
    if (top.key.empty() || top.weight <= most) continue;
    most = top.weight;
    found = {{"key", top.key}, {"store", id}, {"share", Rounded(Ratio(most, std::max(all, most)))}};
    if (unit != nullptr) found[unit] = most;
  }
  return found;
}

// Returns the busiest regions, the busiest one first.
std::vector<Range> BusiestRanges(const scheduler::SchedulerCore& core, Duration now,
                                 bool has_transactions) {
  std::multimap<uint64_t, const scheduler::RegionReport*> busiest;
  uint64_t too_few = 0;
  for (const auto* report : core.regions().Scan("", "", core.regions().size())) {
    if (report->requests_per_second() <= too_few) continue;
    if (now - core.ReportedAt(report->region().id()) > kRegionAgeMax) continue;
    busiest.emplace(report->requests_per_second(), report);
    if (busiest.size() > kRangesPerPoint) busiest.erase(busiest.begin());
    if (busiest.size() == kRangesPerPoint) too_few = busiest.begin()->first;
  }
  std::vector<Range> ranges;
  for (const auto& [requests, report] : busiest) {
    const metapb::Region& region = report->region();
    ranges.insert(ranges.begin(), {.region = region.id(),
                                   .version = region.region_epoch().version(),
                                   .start = KeyText(region.start_key(), has_transactions),
                                   .end = KeyText(region.end_key(), has_transactions),
                                   .store = report->leader().store_id(),
                                   .requests = requests});
  }
  return ranges;
}

// `points` has the ranges of each point. The ranges of the last one come first. Then follow those
// with the most requests.
Json RangeSeries(const std::vector<const std::vector<Range>*>& points) {
  struct Row {
    const Range* last = nullptr;
    std::pair<uint64_t, uint64_t> rank = {};  // the requests at the last point, and at all points
    std::map<size_t, uint64_t> requests = {};
  };
  std::map<std::pair<scheduler::RegionId, uint64_t>, Row> rows;
  for (size_t i = 0; i < points.size(); ++i) {
    for (const Range& range : *points[i]) {
      Row& row = rows[{range.region, range.version}];
      row.last = &range;
      row.rank = {i + 1 == points.size() ? range.requests : 0, row.rank.second + range.requests};
      row.requests[i] = range.requests;
    }
  }
  Json list = Json::array();
  while (!rows.empty() && list.size() < kRangesShownMax) {
    const auto best = std::max_element(rows.begin(), rows.end(), [](const auto& a, const auto& b) {
      return a.second.rank < b.second.rank;
    });
    Json requests(points.size(), nullptr);
    for (const auto& [i, rate] : best->second.requests) requests[i] = rate;
    const Range& range = *best->second.last;
    list.push_back({{"region", range.region},
                    {"start", range.start},
                    {"end", range.end},
                    {"store", range.store},
                    {"requests", std::move(requests)}});
    rows.erase(best);
  }
  return list;
}

}  // namespace

struct LoadBoard::Point {
  Duration time{0};
  Figures cluster = {};
  std::map<StoreId, std::array<double, kStoreSeries.size()>> stores = {};
  std::vector<Range> ranges = {};
};

absl::Status LoadBoard::Note(const scheduler::SchedulerCore& core, StoreId store, loadpb::Load load,
                             Duration now) {
  const metapb::Store& record = core.stores().Get(store).record;
  if (record.id() == 0 || record.state() == metapb::Tombstone) {
    return NotFound("store ", store, " is not registered");
  }
  load.DiscardUnknownFields();
  if (load.period_micros() == 0 || load.ByteSizeLong() > kLoadBytesMax ||
      std::cmp_greater(std::max(load.reads_size(), load.writes_size()), Buckets().size())) {
    return InvalidArgument("the load of store ", store, " is malformed");
  }
  MutexLock lock(mutex_);
  entries_[store] = {.time = now, .load = std::move(load)};
  return absl::OkStatus();
}

void LoadBoard::AddPoint(const scheduler::SchedulerCore& core, Duration now) {
  const std::map<StoreId, loadpb::Load> loads = Loads(now);
  // Without a load, the scheduler does not know how to read the bounds of regions.
  if (loads.empty()) return;
  auto point = std::make_shared<Point>();
  point->time = now;
  point->cluster = FiguresOf(loads);
  point->ranges = BusiestRanges(core, now, loads.begin()->second.has_transactions());
  for (const auto& [id, load] : loads) {
    if (point->stores.size() == kStoresShownMax) break;
    const Figures figures = MachineFiguresOf(load);
    for (size_t i = 0; i < kStoreSeries.size(); ++i) {
      point->stores[id][i] = figures.at(kStoreSeries[i]);
    }
  }
  MutexLock lock(mutex_);
  points_.push_back(std::move(point));
  if (points_.size() > kLoadPointsMax) points_.pop_front();
  std::erase_if(entries_, [now](const auto& one) { return now - one.second.time > kLoadAgeMax; });
}

void LoadBoard::Clear() {
  MutexLock lock(mutex_);
  entries_.clear();
  points_.clear();
}

Json LoadBoard::Present(Duration now) const {
  const std::map<StoreId, loadpb::Load> loads = Loads(now);
  Json stores = Json::array();
  for (const auto& entry : loads) {
    if (stores.size() == kStoresShownMax) break;
    Figures figures = FiguresOf({entry});
    figures.merge(MachineFiguresOf(entry.second));
    stores.emplace_back(figures)["id"] = entry.first;
  }
  return {{"cluster", FiguresOf(loads)},
          {"stores", stores},
          {"hot_key", TopKeyOf(loads, HotKeyOf, "per_second")},
          {"contended_key", TopKeyOf(loads, ContendedKeyOf, nullptr)}};
}

Json LoadBoard::Past(Duration now) const {
  std::deque<std::shared_ptr<const Point>> points;
  {
    MutexLock lock(mutex_);
    points = points_;
  }
  Json ages = Json::array();
  Json cluster = Json::object();
  std::vector<const std::vector<Range>*> ranges;
  for (const auto& point : points) {
    ages.push_back(SecondsOf(now - point->time));
    for (const auto& [name, value] : point->cluster) cluster[name].push_back(value);
    ranges.push_back(&point->ranges);
  }
  // A store that has just gone silent still has its lines.
  std::map<StoreId, Json> stores;
  for (size_t at = points.size(); at-- > 0;) {
    for (const auto& [id, values] : points[at]->stores) {
      if (stores.size() == kStoresShownMax && !stores.contains(id)) continue;
      Json& store = stores[id];
      for (size_t i = 0; i < values.size(); ++i) store[kStoreSeries[i]][at] = values[i];
    }
  }
  Json list = Json::array();
  for (auto& [id, store] : stores) {
    for (Json& series : store) series[points.size() - 1];  // This fills the end with nulls.
    store["id"] = id;
    list.push_back(std::move(store));
  }
  return {{"ages", std::move(ages)},
          {"cluster", std::move(cluster)},
          {"stores", std::move(list)},
          {"ranges", RangeSeries(ranges)}};
}

std::map<StoreId, loadpb::Load> LoadBoard::Loads(Duration now) const {
  std::map<StoreId, loadpb::Load> loads;
  MutexLock lock(mutex_);
  for (const auto& [id, entry] : entries_) {
    if (now - entry.time <= kLoadAgeMax) loads[id] = entry.load;
  }
  return loads;
}

}  // namespace tinykv::load
