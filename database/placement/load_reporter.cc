// This file exports what a process uses, and sends the load of a store to the scheduler.
#include <memory>
#include <utility>

#include "database/client/cluster_caller.h"
#include "database/placement/load_meter.h"
#include "database/server/additions.h"
#include "stage3-multiraft/dashboard/cluster_json.h"
#include "stage3-multiraft/raftstore/request_sample.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv::load {
namespace {

constexpr Duration kLoadInterval = std::chrono::seconds(5);

constexpr Monitor::Job kReportLoadJob = {.name = "report_load",
                                         .trouble = "cannot report its load to the dashboard",
                                         .remedy = "read the log of the scheduler",
                                         .is_note = true,
                                         .is_remote = true};

class SentLoad final : public LoadReporter {
 public:
  explicit SentLoad(const Parts& parts)
      : parts_(parts),
        meter_(parts.metrics, ReadProcessUsage(), SystemClock().Now()),
        // The next report follows soon, and a store that stops must wait for this one.
        caller_({.address = parts.config.cluster.scheduler,
                 .credentials = parts.server.credentials(),
                 .deadline = std::chrono::seconds(1),
                 .attempts_max = 4}),
        monitor_(parts.server.monitor()) {
    ReportLater(*thread_);
  }

 private:
  // Does not use thread_, because its last task may run while it is destroyed.
  void ReportLater(Executor& thread) {
    thread.PostAfter(kLoadInterval, [this, &thread] {
      Report();
      ReportLater(thread);
    });
  }

  void Report() {
    loadpb::ReportRequest request;
    request.set_store_id(parts_.store_id);
    loadpb::Load& load = *request.mutable_load();
    load = meter_.Measure(ReadProcessUsage(), SystemClock().Now());
    const raftstore::RequestSample::HotKey hot = parts_.requests.FindHotKey();
    load.set_hot_key(KeyText(hot.key, parts_.has_transactions));
    load.set_hot_key_accesses_per_second(hot.rate);
    load.set_accesses_per_second(hot.rate_of_all);
    const raftstore::RequestSample::HotKey contended = parts_.contention.FindHotKey();
    load.set_contended_key(KeyText(contended.key, /*is_encoded=*/false));
    load.set_contended_key_weight(contended.rate);
    load.set_contention_weight(contended.rate_of_all);
    load.set_has_transactions(parts_.has_transactions);
    loadpb::ReportResponse response;
    const absl::Status status = WaitFor(
        InlineExecutor(), caller_.AskScheduler("/loadpb.Dashboard/Report", request, response));
    // A student's scheduler takes no load. The job "report" names a scheduler that is missing.
    const bool is_known = absl::IsUnimplemented(status) || absl::IsUnavailable(status) ||
                          absl::IsDeadlineExceeded(status) || absl::IsNotFound(status);
    monitor_.Report(kReportLoadJob, is_known ? absl::OkStatus() : status);
  }

  const Parts parts_;
  LoadMeter meter_;
  ranges::ClusterCaller caller_;
  Monitor& monitor_;
  const std::unique_ptr<Executor> thread_ = MakeThreadExecutor({.name = "load"});
};

}  // namespace
}  // namespace tinykv::load

namespace tinykv {

std::unique_ptr<LoadReporter> DatabaseAdditions::StartLoadReporter(
    const LoadReporter::Parts& parts) const {
  return std::make_unique<load::SentLoad>(parts);
}

void DatabaseAdditions::CollectProcessMetrics(MetricSink& sink) const {
  if (!sink.wants_details()) return;
  const load::ProcessUsage usage = load::ReadProcessUsage();
  sink.Counter("tinykv_process_cpu_seconds_total", "Processor time of all threads of the process.",
               std::chrono::duration<double>(usage.processor_time).count());
  sink.Gauge("tinykv_process_cpu_limit", "Processors that the process may use.", usage.processors);
  sink.Gauge("tinykv_process_memory_bytes", "Resident memory of the process.",
             static_cast<double>(usage.memory_bytes));
  sink.Gauge("tinykv_process_memory_limit_bytes", "Memory of the machine or of the control group.",
             static_cast<double>(usage.memory_bytes_max));
}

}  // namespace tinykv
