#include "benchmarks/timestamp_bench.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/support/client_callback.h>

#include <algorithm>
#include <cstdio>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "benchmarks/load.h"
#include "benchmarks/process_usage.h"
#include "benchmarks/report.h"
#include "benchmarks/series.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "proto/schedulerpb.grpc.pb.h"

namespace tinykv::bench {
namespace {

struct TimestampWorkload {
  const char* name;
  uint32_t clients;
  uint32_t count;  // timestamps for each request
};

constexpr TimestampWorkload kTimestampWorkloads[] = {
    {"1-at-a-time", 1, 1}, {"32-clients", 32, 1}, {"100-at-a-time", 8, 100}};

// TimestampClient is one client with its own connection and stream.
//
// Thread-safety: none.
class TimestampClient final
    : public grpc::ClientBidiReactor<schedulerpb::TsoRequest, schedulerpb::TsoResponse> {
 public:
  // `number` differs between the clients, which would otherwise share a connection.
  TimestampClient(const std::string& address, int number, uint32_t count) {
    grpc::ChannelArguments arguments;
    arguments.SetInt("tinykv.client", number);
    scheduler_ = schedulerpb::Scheduler::NewStub(
        grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments));
    request_.mutable_header()->set_cluster_id(1);
    request_.set_count(count);
    scheduler_->async()->Tso(&context_, this);
    AddHold();  // Ask() may be called at any time.
    StartCall();
  }
  ~TimestampClient() override {
    context_.TryCancel();
    RemoveHold();
    ended_.get_future().wait();
  }

  // REQUIRES: the last request was answered.
  void Ask(Done done) {
    done_ = std::move(done);
    StartWrite(&request_);
  }

 private:
  void OnWriteDone(bool) override {
    StartRead(&response_);
  }  // If the write failed, this fails too.
  void OnReadDone(bool ok) override {
    const bool is_right = ok && response_.count() == request_.count();
    std::exchange(done_, nullptr)(is_right ? "" : "the scheduler has ended the stream");
  }
  void OnDone(const grpc::Status&) override { ended_.set_value(); }

  std::unique_ptr<schedulerpb::Scheduler::Stub> scheduler_;
  grpc::ClientContext context_;
  schedulerpb::TsoRequest request_;
  schedulerpb::TsoResponse response_;
  Done done_;
  std::promise<void> ended_;
};

absl::StatusOr<Row> Measure(const TimestampWorkload& workload,
                            const TimestampBenchOptions& options) {
  std::vector<std::unique_ptr<TimestampClient>> clients;
  for (uint32_t i = 0; i < workload.clients; ++i) {
    clients.push_back(std::make_unique<TimestampClient>(options.address, i, workload.count));
  }
  const StartCall ask = [&](uint32_t slot, Done done) { clients[slot]->Ask(std::move(done)); };
  Row row;
  row.workload = workload.name;
  row.subject = "tinykv";
  row.in_flight = workload.clients;
  Series series(std::move(row));
  double cpu_seconds = 0;
  // Round 0 is a warm-up and does not count.
  for (uint32_t round = 0; round <= options.rounds; ++round) {
    TKV_ASSIGN_OR_RETURN(const ProcessUsage before, UsageOf(options.pids));
    const LoadResult result =
        RunLoad({.in_flight = workload.clients,
                 .duration = std::chrono::seconds(options.seconds_per_workload)},
                SystemClock(), ask);
    TKV_ASSIGN_OR_RETURN(const ProcessUsage after, UsageOf(options.pids));
    if (round == 0) continue;
    series.Add(result);
    cpu_seconds += (after - before).cpu_seconds;
  }
  Row finished = series.Finish();
  finished.more.emplace_back("timestamps_per_second", finished.ops_per_second * workload.count);
  const auto requests = static_cast<double>(std::max<uint64_t>(finished.operations, 1));
  finished.more.emplace_back("cpu_us_per_request", 1e6 * cpu_seconds / requests);
  return finished;
}

void PrintTarget(const Row& row) {
  const double rate = row.more.front().second;
  std::printf(
      "%.0f timestamps per second, p99 latency %.2f ms; the target is 500000 and 1 ms: %s\n", rate,
      row.p99_ms, rate >= 500'000 && row.p99_ms <= 1 ? "met" : "MISSED");
}

}  // namespace

absl::Status RunTimestampBench(const TimestampBenchOptions& options) {
  if (options.only_check) return absl::OkStatus();
  std::vector<Row> rows;
  uint64_t errors = 0;
  for (const TimestampWorkload& workload : kTimestampWorkloads) {
    TKV_ASSIGN_OR_RETURN(Row row, Measure(workload, options));
    rows.push_back(std::move(row));
    errors += rows.back().errors;
  }
  TKV_RETURN_IF_ERROR(Publish(rows, options.json_file));
  PrintTarget(rows.back());
  if (errors == 0) return absl::OkStatus();
  return Internal(errors, " requests failed; did the leader of the scheduler change?");
}

}  // namespace tinykv::bench
