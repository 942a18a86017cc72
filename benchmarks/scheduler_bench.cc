#include "benchmarks/scheduler_bench.h"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/use_future.hpp>
#include <cstdio>
#include <future>
#include <memory>
#include <utility>

#include "benchmarks/load.h"
#include "benchmarks/process_usage.h"
#include "benchmarks/report.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/client/grpc_scheduler_client.h"
#include "common/client/scheduler_connection.h"
#include "common/env/coroutine.h"

namespace tinykv::bench {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint32_t kReplicas = 3;
constexpr uint64_t kRegionBytes = 64 << 20;
constexpr Duration kReportPause = milliseconds(50);  // as in reporter.cc
constexpr Duration kQuestionPause = milliseconds(10);
constexpr double kCoresMax = 0.5;

std::string BorderKey(uint32_t number) { return Concat("key-", 10'000'000 + number); }

// Returns the report of region `number`, counted from 0. All stores have the same number of peers
// and of leaders, so the scheduler has no reason to change anything.
SchedulerClient::RegionReport RegionReportOf(uint32_t number,
                                             const SchedulerBenchOptions& options) {
  SchedulerClient::RegionReport report;
  metapb::Region& region = *report.mutable_region();
  region.set_id(number + 1);
  if (number > 0) region.set_start_key(BorderKey(number));
  if (number + 1 < options.regions) region.set_end_key(BorderKey(number + 1));
  region.mutable_region_epoch()->set_conf_ver(1);
  region.mutable_region_epoch()->set_version(1);
  for (uint32_t i = 0; i < kReplicas; ++i) {
    metapb::Peer& peer = *region.add_peers();
    peer.set_id(uint64_t{kReplicas} * number + i + 1);
    peer.set_store_id((number + i) % options.stores + 1);
  }
  *report.mutable_leader() = region.peers(0);
  report.set_term(6);
  report.set_approximate_size(kRegionBytes);
  return report;
}

// FakeStore reports the regions that it leads: one in `stores` of all regions.
//
// Thread-safety: none. All methods run on one executor.
class FakeStore {
 public:
  FakeStore(std::unique_ptr<SchedulerClient> client, uint32_t id,
            const SchedulerBenchOptions& options, Executor& executor)
      : client_(std::move(client)), id_(id), options_(options), executor_(executor), next_(id - 1) {
    client_->SetReceiver([](const SchedulerClient::Order&) {});
  }

  // Registers the store, and reports all of its regions as fast as possible.
  asio::awaitable<absl::Status> Begin() {
    metapb::Store record;
    record.set_id(id_);
    record.set_address(Concat("store-", id_, ":20160"));
    TKV_CO_RETURN_IF_ERROR((co_await client_->Bootstrap(record)).status());
    TKV_CO_RETURN_IF_ERROR(co_await client_->PutStore(record));
    for (uint32_t region = id_ - 1; region < options_.regions; region += options_.stores) {
      TKV_CO_RETURN_IF_ERROR(co_await ReportNext());
    }
    co_return absl::OkStatus();
  }

  // Sends this store's share of the reports, and reports the store itself each second.
  asio::awaitable<absl::Status> Work() {
    const Duration begin = SystemClock().Now();
    const uint32_t per_second = options_.reports_per_second / options_.stores;
    for (uint32_t sent = 0; sent < per_second * options_.seconds; ++sent) {
      const Duration due = begin + Duration(seconds(1)) * sent / per_second;
      const Duration early = due - SystemClock().Now();
      if (early > Duration::zero()) co_await SleepFor(executor_, early + kReportPause);
      if (sent % per_second == 0) TKV_CO_RETURN_IF_ERROR(co_await ReportStore());
      TKV_CO_RETURN_IF_ERROR(co_await ReportNext());
    }
    co_return absl::OkStatus();
  }

 private:
  asio::awaitable<absl::Status> ReportNext() {
    SchedulerClient::RegionReport report = RegionReportOf(next_, options_);
    next_ += options_.stores;
    if (next_ >= options_.regions) next_ = id_ - 1;
    co_return co_await client_->ReportRegion(std::move(report));
  }

  asio::awaitable<absl::Status> ReportStore() {
    const uint32_t peers = kReplicas * options_.regions / options_.stores;
    schedulerpb::StoreStats stats;
    stats.set_store_id(id_);
    stats.set_region_count(peers);
    stats.set_used_size(peers * kRegionBytes);
    stats.set_available(stats.used_size());
    stats.set_capacity(2 * stats.used_size());
    co_return co_await client_->ReportStore(std::move(stats));
  }

  const std::unique_ptr<SchedulerClient> client_;
  const uint32_t id_;
  const SchedulerBenchOptions& options_;
  Executor& executor_;
  uint32_t next_;  // the region to report next
};

// RegionAsker is a client that asks the scheduler for regions.
//
// Thread-safety: none. All methods run on one executor.
class RegionAsker {
 public:
  RegionAsker(SchedulerConnection& connection, const SchedulerBenchOptions& options,
              Executor& executor)
      : connection_(connection), options_(options), executor_(executor) {}

  // Waits until the scheduler knows all regions. Each store reports its regions in order, so only
  // the last ones count.
  asio::awaitable<absl::Status> AwaitAll() {
    for (uint32_t i = 1; i <= options_.stores;) {
      TKV_CO_ASSIGN_OR_RETURN(const bool is_known, co_await Ask(options_.regions - i));
      if (is_known) {
        ++i;
      } else {
        co_await SleepFor(executor_, kQuestionPause);
      }
    }
    co_return absl::OkStatus();
  }

  // Asks for one region after the other, and measures the latencies.
  asio::awaitable<absl::Status> Work() {
    Random random(1);
    const Duration end = SystemClock().Now() + seconds(options_.seconds);
    while (SystemClock().Now() < end) {
      const Duration asked = SystemClock().Now();
      const auto region = static_cast<uint32_t>(random.Uniform(options_.regions));
      TKV_CO_ASSIGN_OR_RETURN(const bool is_known, co_await Ask(region));
      if (!is_known) co_return Internal("the scheduler has forgotten region ", region + 1);
      const Duration taken = SystemClock().Now() - asked;
      answers_.latencies_us.push_back(static_cast<uint32_t>(taken / std::chrono::microseconds(1)));
      co_await SleepFor(executor_, kQuestionPause);
    }
    std::sort(answers_.latencies_us.begin(), answers_.latencies_us.end());
    co_return absl::OkStatus();
  }

  const LoadResult& answers() const { return answers_; }

 private:
  asio::awaitable<absl::StatusOr<bool>> Ask(uint32_t region) {
    schedulerpb::GetRegionByIDRequest request;
    request.set_region_id(region + 1);
    TKV_CO_ASSIGN_OR_RETURN(
        const auto response,
        co_await connection_.Call(&SchedulerConnection::Rpcs::GetRegionByID, std::move(request)));
    co_return response.has_region();
  }

  SchedulerConnection& connection_;
  const SchedulerBenchOptions& options_;
  Executor& executor_;
  LoadResult answers_;
};

// Runs one coroutine for each store, and `other`. Returns the first error.
absl::Status RunAll(Executor& executor, std::vector<std::unique_ptr<FakeStore>>& stores,
                    asio::awaitable<absl::Status> (FakeStore::*work)(),
                    asio::awaitable<absl::Status> other) {
  std::vector<std::future<absl::Status>> running;
  for (const auto& store : stores) {
    running.push_back(
        asio::co_spawn(AsioExecutor(executor), (store.get()->*work)(), asio::use_future));
  }
  running.push_back(asio::co_spawn(AsioExecutor(executor), std::move(other), asio::use_future));
  absl::Status first;
  for (auto& one : running) first.Update(one.get());
  return first;
}

absl::StatusOr<Row> MeasureReports(const SchedulerBenchOptions& options) {
  const std::unique_ptr<Executor> executor = MakeThreadExecutor({.name = "stores"});
  const ClientOptions client_options = {.address = options.address, .executor = executor.get()};
  TKV_ASSIGN_OR_RETURN(const auto connection, SchedulerConnection::Open(client_options));
  std::vector<std::unique_ptr<FakeStore>> stores;
  for (uint32_t id = 1; id <= options.stores; ++id) {
    TKV_ASSIGN_OR_RETURN(auto client, GrpcSchedulerClient::Open(client_options));
    stores.push_back(std::make_unique<FakeStore>(std::move(client), id, options, *executor));
  }
  RegionAsker asker(*connection, options, *executor);
  TKV_RETURN_IF_ERROR(RunAll(*executor, stores, &FakeStore::Begin, asker.AwaitAll()));

  const Duration begin = SystemClock().Now();
  TKV_ASSIGN_OR_RETURN(const ProcessUsage before, UsageOf(options.pids));
  TKV_RETURN_IF_ERROR(RunAll(*executor, stores, &FakeStore::Work, asker.Work()));
  TKV_ASSIGN_OR_RETURN(const ProcessUsage after, UsageOf(options.pids));

  Row row;
  row.workload = "reports";
  row.subject = "tinykv";
  row.in_flight = options.stores;
  row.seconds = std::chrono::duration<double>(SystemClock().Now() - begin).count();
  row.operations =
      uint64_t{options.reports_per_second / options.stores} * options.stores * options.seconds;
  row.ops_per_second = static_cast<double>(row.operations) / row.seconds;
  row.p50_ms = asker.answers().LatencyMs(0.5);
  row.p99_ms = asker.answers().LatencyMs(0.99);
  row.p999_ms = asker.answers().LatencyMs(0.999);
  // A busy machine may not reach the wanted rate, so count the processor time of each report.
  const double cpu_seconds = (after - before).cpu_seconds / static_cast<double>(row.operations);
  row.more = {{"regions", options.regions},
              {"cpu_us_per_report", cpu_seconds * 1e6},
              {"scheduler_cores", cpu_seconds * options.reports_per_second}};
  return row;
}

}  // namespace

absl::Status RunSchedulerBench(const SchedulerBenchOptions& options) {
  if (options.only_check) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const Row row, MeasureReports(options));
  TKV_RETURN_IF_ERROR(Publish({row}, options.json_file));
  const double cores = row.more.back().second;
  std::printf("%u reports per second take %.2f processors; the target is at most %.1f: %s\n",
              options.reports_per_second, cores, kCoresMax, cores <= kCoresMax ? "met" : "MISSED");
  if (row.ops_per_second < 0.9 * options.reports_per_second) {
    std::printf("this is an estimate: the machine was too busy for more than %.0f per second\n",
                row.ops_per_second);
  }
  return absl::OkStatus();
}

}  // namespace tinykv::bench
