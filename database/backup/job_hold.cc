#include "database/backup/job_hold.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/blocking.h"
#include "database/client/cluster_caller.h"

namespace tinykv::ctl {
namespace {

class RenewedHold final : public JobHold {
 public:
  // No other hold has this `id`.
  RenewedHold(const ClientOptions& options, Job job, uint64_t id)
      : job_(std::move(job)),
        name_(Concat(kNamePrefix, job_.kind, '-', id)),
        timeout_(std::min(options.deadline, kTimeoutMax)),
        caller_({.address = options.address,
                 .credentials = options.credentials,
                 .deadline = timeout_,
                 .seed = options.seed,
                 .time_limit = &limit_}) {}

  ~RenewedHold() override {
    if (renewals_ == nullptr) return;
    limit_.set_end(SystemClock().Now() + timeout_);
    renewals_.reset();
    if (!renewed_.ok()) Note("cannot renew the hold ", name_, ": ", MessageOf(renewed_));
    const absl::Status ended = Ask("/rangepb.History/DeleteGCBarrier");
    if (ended.ok()) return;
    Note("cannot end the hold ", name_, ", which expires within ", kTtl.count(),
         " s: ", MessageOf(ended));
  }

  // Sets the hold, and keeps doing so unless the scheduler has refused it.
  absl::Status Begin() {
    absl::Status status = Set();
    if (!status.ok() && !absl::IsUnavailable(status)) return status;
    renewals_ = MakeThreadExecutor({.name = "hold"});
    RenewLater(*renewals_);
    return status;
  }

 private:
  static constexpr Duration kInterval = std::chrono::seconds(2);
  // The job's own deadline may be longer than the hold lives.
  static constexpr Duration kTimeoutMax = std::chrono::seconds(5);

  // Does not use renewals_, because the destructor clears it before the last renewal has ended.
  void RenewLater(Executor& thread) {
    thread.PostAfter(kInterval, [this, &thread] {
      renewed_ = Set();
      RenewLater(thread);
    });
  }

  absl::Status Set() { return Ask("/rangepb.History/SetGCBarrier"); }

  absl::Status Ask(const char* path) {
    rangepb::BarrierRequest request;
    request.set_name(name_);
    request.set_timestamp(job_.timestamp);
    request.set_ttl_seconds(kTtl.count());
    rangepb::BarrierResponse response;
    return WaitFor(InlineExecutor(), caller_.AskScheduler(path, request, response));
  }

  void Note(const auto&... parts) const { job_.on_note(Concat(parts...)); }

  const Job job_;
  const std::string name_;
  const Duration timeout_;
  TimeLimit limit_;
  ranges::ClusterCaller caller_;
  absl::Status renewed_;                // Only the thread uses this while it runs.
  std::unique_ptr<Executor> renewals_;  // null if the hold was refused
};

}  // namespace

absl::StatusOr<std::unique_ptr<JobHold>> JobHold::Take(Database& database,
                                                       const ClientOptions& options,
                                                       const Job& job) {
  // Several jobs may read at the same timestamp, so the name needs a new one.
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(database));
  auto hold = std::make_unique<RenewedHold>(options, job, now.timestamp());
  const absl::Status held = hold->Begin();
  if (held.ok()) return hold;
  TKV_ASSIGN_OR_RETURN(const uint64_t oldest,
                       WaitFor(InlineExecutor(), database.OldestTimestamp()));
  if (oldest > job.timestamp) return std::unique_ptr<JobHold>();
  job.on_note(Concat("cannot hold the versions of this ", job.kind,
                     ", so a garbage collection can make it fail: ", MessageOf(held)));
  return hold;
}

}  // namespace tinykv::ctl
