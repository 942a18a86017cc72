#include "stage4-txn/product/locks/deadlock_client.h"

#include "common/client/client_channel.h"
#include "common/env/wait_for.h"

namespace tinykv::txn {
namespace {

constexpr Monitor::Job kDetectJob = {
    .name = "detect_deadlocks",
    .trouble = "cannot detect deadlocks, so they last until a timeout",
    .remedy = "start the scheduler, or upgrade it"};

}  // namespace

asio::awaitable<absl::StatusOr<lockpb::DetectResponse>> DeadlockClient::Detect(
    const lockpb::DetectRequest& request) {
  return AwaitCallback<absl::StatusOr<lockpb::DetectResponse>>([this, &request](auto done) {
    {
      MutexLock lock(mutex_);
      if (thread_ != nullptr) {
        return thread_->Post([this, &request, done = std::move(done)]() mutable {
          auto response = Ask(request);
          monitor_.Report(kDetectJob, response.status());
          done(std::move(response));
        });
      }
    }
    done(Unavailable("the store is shutting down"));
  });
}

void DeadlockClient::Close() {
  std::unique_ptr<Executor> thread;  // is joined after the lock is released
  MutexLock lock(mutex_);
  thread = std::move(thread_);
}

absl::StatusOr<lockpb::DetectResponse> DeadlockClient::Ask(const lockpb::DetectRequest& request) {
  if (scheduler_ == nullptr) {
    TKV_ASSIGN_OR_RETURN(scheduler_, SchedulerConnection::Open(options_));
  }
  TKV_ASSIGN_OR_RETURN(const auto* leader, WaitFor(InlineExecutor(), scheduler_->FindLeader()));
  if (std::exchange(connected_, leader) != leader) {
    stub_ = lockpb::Deadlocks::NewStub(MakeClientChannel(leader->address, options_));
  }
  grpc::ClientContext context;
  SetDeadline(context, options_.deadline);
  lockpb::DetectResponse response;
  const grpc::Status status = stub_->Detect(&context, request, &response);
  if (status.ok()) return response;
  connected_ = nullptr;  // A channel that has failed would pause before it connects again.
  scheduler_->ForgetLeader(leader);
  return StatusOfAttempt({.address = leader->address, .timeout = options_.deadline}, status,
                         nullptr);
}

}  // namespace tinykv::txn
