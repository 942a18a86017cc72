#include "benchmarks/txn_bench.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "benchmarks/bars.h"
#include "benchmarks/process_usage.h"
#include "benchmarks/report.h"
#include "benchmarks/series.h"
#include "benchmarks/txn_calls.h"
#include "benchmarks/txn_systems.h"
#include "benchmarks/versions_bench.h"
#include "common/base/status.h"
#include "common/env/file_system.h"

namespace tinykv::bench {
namespace {

constexpr Duration kTxnWarmUp = std::chrono::milliseconds(500);
constexpr uint32_t kRowsPerScan = 1000;
constexpr uint32_t kScansInFlight = 4;

// This subject has one transaction in flight, which changes the only account.
constexpr const char* kOneClient = "1-client";

// TxnLoad is what one system does in a workload.
struct TxnLoad {
  std::string subject;
  std::string baseline;     // the subject with whose rate this one is compared; may be empty
  StartCall start;          // null for PostgreSQL
  std::string script = {};  // the transaction of PostgreSQL; `:key` is a random key
};

struct TxnWorkload {
  const char* name;
  uint32_t in_flight;
  uint32_t rows_per_scan;  // 0 if this is not a scan
  std::vector<TxnLoad> (*loads)(const TxnSystems& systems, const TxnWorkload& workload);
};

std::vector<TxnLoad> ReadsAndWrites(const TxnSystems& systems, const TxnWorkload& workload) {
  const auto rows = [&](const TxnStores& stores) {
    return stores.With(kTxnRows, workload.in_flight);
  };
  std::vector<TxnLoad> loads = {
      {"raw", "", ClientPutCalls(*systems.raw.connection, rows(systems.raw))},
      {"tinykv", "raw", ReadWriteCalls(*systems.tinykv.database, rows(systems.tinykv))},
      {"one-store", "postgres",
       ReadWriteCalls(*systems.one_store.database, rows(systems.one_store))},
      {"postgres", "", nullptr,
       "BEGIN ISOLATION LEVEL REPEATABLE READ;\n"
       "SELECT value FROM pairs WHERE key = :key;\n"
       "UPDATE pairs SET value = repeat('v', 100) WHERE key = :key;\n"
       "COMMIT;\n"}};
  if (systems.etcd != nullptr) {
    loads.push_back({"etcd", "", EtcdReadWriteCalls(*systems.etcd, rows(systems.one_store))});
  }
  return loads;
}

std::vector<TxnLoad> ReadsWithTimestamps(const TxnSystems& systems, const TxnWorkload& workload) {
  const CallOptions rows = systems.one_store.With(kTxnRows, workload.in_flight);
  std::vector<TxnLoad> loads = {{"tinykv", "", ReadCalls(*systems.tinykv.database, rows)}};
  if (systems.etcd != nullptr) loads.push_back({"etcd", "", EtcdGetCalls(*systems.etcd, rows)});
  return loads;
}

std::vector<TxnLoad> PointReads(const TxnSystems& systems, const TxnWorkload& workload) {
  const auto gets = [&](const TxnStores& stores, auto* calls) {
    return calls(*stores.leader, stores.With(kTxnRows, workload.in_flight));
  };
  return {{"raw", "", gets(systems.raw, RawGetCalls)},
          {"tinykv", "raw", gets(systems.tinykv, KvGetCalls)},
          {"one-store", "postgres", gets(systems.one_store, KvGetCalls)},
          {"postgres", "", nullptr, "SELECT value FROM pairs WHERE key = :key;\n"}};
}

std::vector<TxnLoad> Scans(const TxnSystems& systems, const TxnWorkload& workload) {
  const auto scans = [&](const TxnStores& stores, const CallOptions& rows) {
    return KvScanCalls(*stores.leader, stores.With(rows, workload.in_flight),
                       workload.rows_per_scan);
  };
  return {{"tinykv", "", scans(systems.tinykv, kTxnRows)},
          {"5-versions", "tinykv", scans(systems.tinykv, kRewrittenRows)},
          {"one-store", "postgres", scans(systems.one_store, kTxnRows)},
          {"postgres", "", nullptr,
           Concat("SELECT key, value FROM pairs WHERE key >= :key ORDER BY key LIMIT ",
                  workload.rows_per_scan, ";\n")}};
}

std::vector<TxnLoad> Transfers(const TxnSystems& systems, const TxnWorkload& workload) {
  const TxnStores& stores = systems.tinykv;
  return {{kOneClient, "", TransferCalls(*stores.database, stores.With(kOneAccount, 1))},
          {"64-clients", kOneClient,
           TransferCalls(*stores.database, stores.With(kAccounts, workload.in_flight))}};
}

constexpr TxnWorkload kTxnWorkloads[] = {{"txn-1", 1, 0, ReadsAndWrites},
                                         {"txn-256", 256, 0, ReadsAndWrites},
                                         {"read-256", 256, 0, ReadsWithTimestamps},
                                         {"get-256", 256, 0, PointReads},
                                         {"scan", kScansInFlight, kRowsPerScan, Scans},
                                         {"accounts", 64, 0, Transfers}};
// These workloads need no servers. MeasureVersions() measures them.
constexpr const char* kVersionsWorkload = "versions";

// TxnSeries holds the measurements of a TxnLoad.
struct TxnSeries {
  TxnLoad load;
  uint32_t in_flight;
  std::vector<pid_t> pids;  // the stores whose processor time counts
  Series series;
  double cpu_seconds = 0;
  double raft_seconds = 0;  // of the threads with this name
  double apply_seconds = 0;
  double slowest_ms = 0;
  std::string first_error = {};
};

absl::StatusOr<LoadResult> RunPostgres(const PgbenchOptions& postgres, const TxnWorkload& workload,
                                       const TxnLoad& load, Duration duration) {
  PgbenchOptions options = postgres;
  options.in_flight = workload.in_flight;
  options.warm_up = kTxnWarmUp;
  options.duration = duration;
  const uint32_t last = kTxnRows.keys - std::max(workload.rows_per_scan, 1U);
  options.script = Concat("\\set key random(0, ", last, ")\n", load.script);
  return RunPgbench(options);
}

absl::Status MeasureRound(const TxnSystems& systems, const TxnWorkload& workload, Duration duration,
                          TxnSeries& measured) {
  LoadResult result;
  if (measured.load.start == nullptr) {
    TKV_ASSIGN_OR_RETURN(result, RunPostgres(*systems.postgres, workload, measured.load, duration));
  } else {
    const LoadOptions warm_up = {.in_flight = measured.in_flight, .duration = kTxnWarmUp};
    RunLoad(warm_up, SystemClock(), measured.load.start);
    TKV_ASSIGN_OR_RETURN(const ProcessUsage before, UsageOf(measured.pids));
    measured.raft_seconds -= ThreadSeconds(measured.pids, "raft");
    measured.apply_seconds -= ThreadSeconds(measured.pids, "apply");
    result = RunLoad({.in_flight = measured.in_flight, .duration = duration}, SystemClock(),
                     measured.load.start);
    TKV_ASSIGN_OR_RETURN(const ProcessUsage after, UsageOf(measured.pids));
    measured.cpu_seconds += (after - before).cpu_seconds;
    measured.raft_seconds += ThreadSeconds(measured.pids, "raft");
    measured.apply_seconds += ThreadSeconds(measured.pids, "apply");
  }
  measured.series.Add(result);
  measured.slowest_ms = std::max(measured.slowest_ms, result.LatencyMs(1));
  if (measured.first_error.empty()) measured.first_error = result.first_error;
  return absl::OkStatus();
}

Row TxnRowOf(const TxnWorkload& workload, const TxnSeries& measured,
             const std::vector<TxnSeries>& all) {
  Row row = measured.series.Finish();
  for (const TxnSeries& other : all) {
    if (other.load.subject == measured.load.baseline) {
      row.ratio = measured.series.RatioTo(other.series);
    }
    if (other.load.subject == "etcd" && measured.load.subject == "tinykv") {
      row.more.emplace_back("times_etcd", measured.series.RatioTo(other.series));
    }
  }
  if (workload.rows_per_scan > 0) {
    row.more.emplace_back("rows_per_second", row.ops_per_second * workload.rows_per_scan);
  }
  if (!measured.pids.empty() && workload.rows_per_scan == 0) {
    // These are the microseconds of all stores for one transaction.
    const double factor = 1e6 / static_cast<double>(std::max<uint64_t>(row.operations, 1));
    row.more.emplace_back("stores_us", factor * measured.cpu_seconds);
    row.more.emplace_back("raft_us", factor * measured.raft_seconds);
    row.more.emplace_back("apply_us", factor * measured.apply_seconds);
  } else if (!measured.pids.empty()) {
    const double rows = static_cast<double>(row.operations) * workload.rows_per_scan;
    row.more.emplace_back("rows_per_cpu_second", rows / measured.cpu_seconds);
  }
  if (measured.load.baseline == kOneClient) {
    row.more.emplace_back("slowest_ms", measured.slowest_ms);
  }
  return row;
}

absl::Status MeasureWorkload(const TxnSystems& systems, const TxnWorkload& workload,
                             const TxnBenchOptions& options, std::vector<Row>& rows) {
  std::vector<TxnSeries> all;
  for (TxnLoad& load : workload.loads(systems, workload)) {
    if (load.start == nullptr && !systems.postgres) continue;
    Row row;
    row.workload = workload.name;
    row.subject = load.subject;
    row.in_flight = load.subject == kOneClient ? 1 : workload.in_flight;
    const bool counts =
        workload.rows_per_scan > 0 ? load.start != nullptr : load.subject == "tinykv";
    const TxnStores& stores = load.subject == "one-store" ? systems.one_store : systems.tinykv;
    all.push_back({.load = std::move(load),
                   .in_flight = row.in_flight,
                   .pids = counts ? stores.pids : std::vector<pid_t>(),
                   .series = Series(row)});
  }
  for (uint32_t round = 0; round < options.rounds; ++round) {
    for (TxnSeries& one : all) {
      TKV_RETURN_IF_ERROR(
          MeasureRound(systems, workload, std::chrono::seconds(options.seconds_per_workload), one));
    }
  }
  for (const TxnSeries& one : all) {
    rows.push_back(TxnRowOf(workload, one, all));
    if (one.first_error.empty()) continue;
    std::fprintf(stderr, "%s of %s: a call failed with: %s\n", workload.name,
                 one.load.subject.c_str(), one.first_error.c_str());
  }
  return absl::OkStatus();
}

bool IsWantedTxn(const char* workload, const TxnBenchOptions& options) {
  const auto& only = options.only;
  return only.empty() || std::find(only.begin(), only.end(), workload) != only.end();
}

}  // namespace

std::vector<std::string> TxnWorkloads() {
  std::vector<std::string> names;
  for (const TxnWorkload& workload : kTxnWorkloads) names.emplace_back(workload.name);
  names.emplace_back(kVersionsWorkload);
  return names;
}

absl::Status RunTxnBench(const TxnBenchOptions& options) {
  if (options.only_check) return absl::OkStatus();
  std::optional<TxnSystems> systems;
  std::vector<Row> rows;
  for (const TxnWorkload& workload : kTxnWorkloads) {
    if (!IsWantedTxn(workload.name, options)) continue;
    if (!systems) {
      std::fprintf(stderr, "loading rows …\n");
      TKV_ASSIGN_OR_RETURN(systems, TxnSystems::Open(options));
    }
    std::fprintf(stderr, "measuring %s …\n", workload.name);
    TKV_RETURN_IF_ERROR(MeasureWorkload(*systems, workload, options, rows));
  }
  if (IsWantedTxn(kVersionsWorkload, options)) {
    std::fprintf(stderr, "measuring %s …\n", kVersionsWorkload);
    TKV_RETURN_IF_ERROR(MeasureVersions({.folder = JoinPath(options.folder, kVersionsWorkload),
                                         .transactions = options.transactions},
                                        rows));
  }
  TKV_RETURN_IF_ERROR(Publish(rows, options.json_file));
  std::fputs(ToTxnBars(rows).c_str(), stdout);
  uint64_t errors = 0;
  for (const Row& row : rows) errors += row.errors;
  if (errors == 0) return absl::OkStatus();
  return Internal(errors, " calls failed; the column 'errors' shows in which workloads");
}

}  // namespace tinykv::bench
