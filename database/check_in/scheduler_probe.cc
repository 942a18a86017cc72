#include "database/check_in/scheduler_probe.h"

#include <algorithm>
#include <chrono>

#include "common/base/status.h"

namespace tinykv::control {
namespace {

constexpr Duration kQuestionInterval = std::chrono::seconds(1);
constexpr Duration kUnansweredMax = std::chrono::seconds(4);

constexpr Monitor::Job kProbeSchedulerJob = {
    .name = "probe_scheduler",
    .trouble = "cannot get from the scheduler what a new leader needs",
    .remedy = "check the network between them, also for large packets",
    .tolerance = std::chrono::seconds(3),
    .expiry = std::chrono::seconds(8),
    .is_remote = true};

}  // namespace

SchedulerProbe::SchedulerProbe(const ClientOptions& options, const Clock& clock, Monitor& monitor)
    : clock_(clock),
      monitor_(monitor),
      scheduler_(
          options,
          [this] { return is_closing_ ? Unavailable("the store stops") : absl::OkStatus(); }),
      timestamps_(TimestampClient::Open({.address = options.address,
                                         .credentials = options.credentials,
                                         .deadline = options.deadline,
                                         .clock = &clock,
                                         .executor = timers_.get()})) {
  if (timestamps_.ok()) (*timestamps_)->MarkAsStore();
  thread_->Post([this, &thread = *thread_] { Probe(thread); });
}

SchedulerProbe::~SchedulerProbe() { is_closing_ = true; }

void SchedulerProbe::ExpectAnswers(bool expects) {
  if (!expects_answers_) answered_at_ = clock_.Now();
  expects_answers_ = expects;
}

bool SchedulerProbe::LacksAnswers(Duration awake) const {
  return expects_answers_ && std::min(clock_.Now() - answered_at_.load(), awake) > kUnansweredMax;
}

void SchedulerProbe::Probe(Executor& thread) {
  if (expects_answers_) {
    const absl::Status status = Ask();
    monitor_.Report(kProbeSchedulerJob, status);
    if (status.ok()) answered_at_ = clock_.Now();
  }
  thread.PostAfter(kQuestionInterval, [this, &thread] { Probe(thread); });
}

absl::Status SchedulerProbe::Ask() {
  const auto ask = [this](const char* path, auto request, auto response) {
    const absl::Status status =
        WaitFor(InlineExecutor(), scheduler_.AskScheduler(path, request, response));
    // A student's scheduler has no breaks.
    return absl::IsUnimplemented(status) ? absl::OkStatus() : Annotate(status, path);
  };
  TKV_RETURN_IF_ERROR(timestamps_.status());
  TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), (*timestamps_)->Get()).status());
  TKV_RETURN_IF_ERROR(ask("/schedulerpb.Scheduler/GetGCSafePoint",
                          schedulerpb::GetGCSafePointRequest(),
                          schedulerpb::GetGCSafePointResponse()));
  return ask("/rangepb.History/ListDeletions", rangepb::DeletionRequest(),
             rangepb::DeletionResponse());
}

}  // namespace tinykv::control
