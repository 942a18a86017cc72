#include "benchmarks/region_bench.h"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <functional>
#include <thread>
#include <utility>

#include "benchmarks/bars.h"
#include "benchmarks/calls.h"
#include "benchmarks/region_cluster.h"
#include "benchmarks/report.h"
#include "benchmarks/series.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/client/raw_loader.h"

namespace tinykv::bench {
namespace {

constexpr uint32_t kRegions = 64;
constexpr uint32_t kConnections = 4;
constexpr uint32_t kMovedValueBytes = 16 << 10;
constexpr uint32_t kMovedKeys = (96 << 20) / kMovedValueBytes;
// While a region changes, this many puts are in flight.
constexpr uint32_t kChangeInFlight = 16;

// The keys for one region are as long as those for many, so both take the same time.
const CallOptions kManyRegions = {.in_flight = 1024, .key_prefix = "many-"};
const CallOptions kOneRegion = {.in_flight = 1024, .key_prefix = "only-"};
const CallOptions kMovedRegion = {.keys = kMovedKeys, .key_prefix = "moved-"};

Row NewRow(const std::string& workload, const std::string& subject, uint32_t in_flight) {
  Row row;
  row.workload = workload;
  row.subject = subject;
  row.in_flight = in_flight;
  return row;
}

void AddResult(const LoadResult& result, Series& series) {
  series.Add(result);
  if (result.errors > 0) {
    std::fprintf(stderr, "a call failed with: %s\n", result.first_error.c_str());
  }
}

// Creates the regions of all workloads. "many-" is spread over kRegions regions.
absl::Status SplitKeys(const RegionCluster& cluster) {
  for (uint64_t i = 1; i < kRegions; ++i) {
    TKV_RETURN_IF_ERROR(cluster.Split(KeyOf(kManyRegions, i * kManyRegions.keys / kRegions)));
  }
  for (const std::string& prefix : {kMovedRegion.key_prefix, kOneRegion.key_prefix}) {
    TKV_RETURN_IF_ERROR(cluster.Split(prefix));
  }
  return cluster.Split("split-");
}

absl::Status MeasurePuts(const RegionCluster& cluster, const RegionBenchOptions& options,
                         std::vector<Row>& rows) {
  TKV_ASSIGN_OR_RETURN(const RegionCluster::Routes routes, cluster.GatherLeaders());
  TKV_ASSIGN_OR_RETURN(const auto client, UnaryClient::Connect(routes.address, kConnections));
  std::vector<StartCall> starts;
  for (CallOptions calls : {kOneRegion, kManyRegions}) {
    calls.regions = &routes.regions;
    starts.push_back(RawPutCalls(*client, calls));
  }
  Series series[] = {Series(NewRow("put", "1-region", kOneRegion.in_flight)),
                     Series(NewRow("put", "64-regions", kManyRegions.in_flight))};
  // Round 0 is a warm-up and does not count. Each round has another order, because the flushes and
  // compactions of one measurement can slow down the next.
  for (uint32_t round = 0; round <= options.rounds; ++round) {
    for (const size_t i : {round % 2, 1 - round % 2}) {
      const LoadResult result =
          RunLoad({.in_flight = kManyRegions.in_flight,
                   .duration = std::chrono::seconds(options.seconds_per_workload)},
                  SystemClock(), starts[i]);
      if (round > 0) AddResult(result, series[i]);
    }
  }
  for (const Series& one : series) rows.push_back(one.Finish());
  rows.back().ratio = series[1].RatioTo(series[0]);
  return absl::OkStatus();
}

// Change is a change of a region that happens while puts are running.
struct Change {
  const char* name;
  uint32_t rounds;
  // New puts begin until the change is complete, and at least for this time. All of them count.
  Duration window = std::chrono::seconds(1);
  std::function<std::string(uint32_t round)> key_prefix;     // of the puts
  std::function<absl::Status(uint32_t round)> prepare = {};  // not measured
  std::function<absl::Status(uint32_t round)> make = {};
};

// Runs puts while `change` runs, and at least for `window`. Sets `seconds` to the time of `change`.
absl::StatusOr<LoadResult> LoadDuring(const StartCall& start, Duration window,
                                      const std::function<absl::Status()>& change,
                                      double* seconds) {
  std::atomic<bool> is_over = false;
  absl::Status status;
  std::thread thread([&] {
    const Duration begin = SystemClock().Now();
    status = change();
    *seconds = std::chrono::duration<double>(SystemClock().Now() - begin).count();
    is_over = true;
  });
  const LoadResult result = RunLoad({.in_flight = kChangeInFlight,
                                     .duration = window,
                                     .goes_on = [&is_over] { return !is_over; }},
                                    SystemClock(), start);
  thread.join();
  TKV_RETURN_IF_ERROR(status);
  return result;
}

// Adds the median and the maximum of `values` to `row`.
void AddMedianAndMax(const std::string& name, const std::vector<double>& values, Row& row) {
  row.more.emplace_back(name, Median(values));
  row.more.emplace_back(name + "_max", *std::max_element(values.begin(), values.end()));
}

absl::Status MeasureChange(const Change& change, const RegionBenchOptions& options,
                           std::vector<Row>& rows) {
  TKV_ASSIGN_OR_RETURN(const auto connection, Connection::Open({.address = options.addresses}));
  Series quiet(NewRow(change.name, "quiet", kChangeInFlight));
  Series changing(NewRow(change.name, change.name, kChangeInFlight));
  std::vector<double> quiet_slowest_ms, slowest_ms, taken_seconds;
  for (uint32_t round = 0; round < change.rounds; ++round) {
    if (change.prepare) TKV_RETURN_IF_ERROR(change.prepare(round));
    const StartCall start = ClientPutCalls(
        *connection, {.in_flight = kChangeInFlight, .key_prefix = change.key_prefix(round)});
    const LoadOptions load = {.in_flight = kChangeInFlight, .duration = change.window};
    RunLoad(load, SystemClock(), start);  // The client learns the regions.
    const LoadResult before = RunLoad(load, SystemClock(), start);
    AddResult(before, quiet);
    quiet_slowest_ms.push_back(before.LatencyMs(1));
    double seconds = 0;
    TKV_ASSIGN_OR_RETURN(const LoadResult during,
                         LoadDuring(
                             start, change.window, [&] { return change.make(round); }, &seconds));
    AddResult(during, changing);
    slowest_ms.push_back(during.LatencyMs(1));
    taken_seconds.push_back(seconds);
  }
  rows.push_back(quiet.Finish());
  AddMedianAndMax("slowest_ms", quiet_slowest_ms, rows.back());
  rows.push_back(changing.Finish());
  AddMedianAndMax("slowest_ms", slowest_ms, rows.back());
  AddMedianAndMax("change_seconds", taken_seconds, rows.back());
  return absl::OkStatus();
}

absl::Status MeasureSplits(const RegionCluster& cluster, const RegionBenchOptions& options,
                           std::vector<Row>& rows) {
  const auto prefix = [](uint32_t round) { return Concat("split-", 1000 + round, "-"); };
  return MeasureChange({.name = "split",
                        .rounds = options.changes,
                        .key_prefix = prefix,
                        .make =
                            [&](uint32_t round) {
                              const CallOptions calls = {.key_prefix = prefix(round)};
                              return cluster.Split(KeyOf(calls, calls.keys / 2));
                            }},
                       options, rows);
}

absl::Status MeasureTransfers(const RegionCluster& cluster, const RegionBenchOptions& options,
                              std::vector<Row>& rows) {
  const std::string& key = kOneRegion.key_prefix;
  // A transfer is over long before the end of this window. In a longer one, the slowest put is
  // often one that has met a slow sync, long after the transfer.
  return MeasureChange({.name = "transfer",
                        .rounds = options.changes,
                        .window = std::chrono::milliseconds(200),
                        .key_prefix = [&](uint32_t) { return key; },
                        .make = [&](uint32_t) -> absl::Status {
                          TKV_ASSIGN_OR_RETURN(const RegionLeader region, cluster.Find(key));
                          const auto& peers = region.region.peers();
                          const bool leads = peers[0].store_id() == region.store_id;
                          return cluster.Transfer(key, peers[leads ? 1 : 0].store_id());
                        }},
                       options, rows);
}

// Fills the region that moves with data that cannot be compressed.
absl::Status LoadMovedRegion(const RegionBenchOptions& options) {
  TKV_ASSIGN_OR_RETURN(const auto client, RawClient::Open({.address = options.addresses}));
  RawLoader loader(*client, {});
  Random random(1);
  std::string value(kMovedValueBytes, '\0');
  for (uint32_t i = 0; i < kMovedKeys; ++i) {
    for (char& byte : value) byte = static_cast<char>(random.Next());
    TKV_RETURN_IF_ERROR(loader.Put(KeyOf(kMovedRegion, i), value));
  }
  return loader.Finish();
}

absl::Status MeasureMoves(const RegionCluster& cluster, const RegionBenchOptions& options,
                          std::vector<Row>& rows) {
  TKV_RETURN_IF_ERROR(LoadMovedRegion(options));
  const std::string& key = kMovedRegion.key_prefix;
  uint64_t to = 0;
  return MeasureChange({.name = "move",
                        .rounds = options.moves,
                        .key_prefix = [](uint32_t) { return kManyRegions.key_prefix; },
                        .prepare = [&](uint32_t) -> absl::Status {
                          TKV_ASSIGN_OR_RETURN(to, cluster.FindFreeStore(key));
                          return absl::OkStatus();
                        },
                        .make = [&](uint32_t) { return cluster.Move(key, to); }},
                       options, rows);
}

struct RegionWorkload {
  const char* name;
  absl::Status (*measure)(const RegionCluster&, const RegionBenchOptions&, std::vector<Row>&);
};
constexpr RegionWorkload kRegionWorkloads[] = {{"put", MeasurePuts},
                                               {"split", MeasureSplits},
                                               {"transfer", MeasureTransfers},
                                               {"move", MeasureMoves}};

}  // namespace

std::vector<std::string> RegionWorkloads() {
  std::vector<std::string> names;
  for (const RegionWorkload& workload : kRegionWorkloads) names.emplace_back(workload.name);
  return names;
}

absl::Status RunRegionBench(const RegionBenchOptions& options) {
  if (options.only_check) return absl::OkStatus();
  const RegionCluster cluster(options.addresses);
  std::fprintf(stderr, "splitting the keys into %u regions …\n", kRegions);
  TKV_RETURN_IF_ERROR(SplitKeys(cluster));
  std::vector<Row> rows;
  for (const RegionWorkload& workload : kRegionWorkloads) {
    const auto& only = options.only;
    if (!only.empty() && std::find(only.begin(), only.end(), workload.name) == only.end()) continue;
    std::fprintf(stderr, "measuring %s …\n", workload.name);
    TKV_RETURN_IF_ERROR(workload.measure(cluster, options, rows));
  }
  TKV_RETURN_IF_ERROR(Publish(rows, options.json_file));
  std::fputs(ToRegionBars(rows).c_str(), stdout);
  return absl::OkStatus();
}

}  // namespace tinykv::bench
