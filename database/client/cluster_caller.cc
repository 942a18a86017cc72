#include "database/client/cluster_caller.h"

#include <algorithm>
#include <future>

#include <grpcpp/generic/generic_stub.h>

#include "common/client/server_link.h"
#include "common/client/store_routes.h"

namespace tinykv::ranges {
namespace {

using Rpcs = SchedulerConnection::Rpcs;

// A member that hangs must not hold up a call for much longer than an election takes.
constexpr Duration kFirstAttemptTimeout = std::chrono::seconds(2);
constexpr Duration kLeaderSearchTimeout = 3 * kFirstAttemptTimeout;
constexpr Duration kOpenCheckInterval = std::chrono::seconds(1);
constexpr Duration kUnusedLinkTime = std::chrono::minutes(10);

// Cancels a running call once `check_open` fails. A stopping server waits for its handlers.
void CancelWhenClosed(Executor& timers, std::function<absl::Status()> check_open,
                      const std::weak_ptr<grpc::ClientContext>& call) {
  timers.PostAfter(kOpenCheckInterval, [&timers, check = std::move(check_open), call] {
    const std::shared_ptr<grpc::ClientContext> context = call.lock();
    if (context == nullptr) return;
    check().ok() ? CancelWhenClosed(timers, check, call) : context->TryCancel();
  });
}

ClientOptions ForScheduler(ClientOptions options, Executor& timers) {
  options.deadline = std::min(options.deadline, kLeaderSearchTimeout);
  options.executor = &timers;
  return options;
}

}  // namespace

struct ClusterCaller::Link {
  Link(const std::string& address, const ClientOptions& options) : stub(address, options) {}

  LinkWith<grpc::TemplatedGenericStub<Message, Message>> stub;
  Duration last_use = {};  // guarded by ClusterCaller::mutex_
};

ClusterCaller::ClusterCaller(const ClientOptions& options, std::function<absl::Status()> check_open)
    : options_(options),
      scheduler_(SchedulerConnection::Open(ForScheduler(options, *timers_))),
      check_open_(std::move(check_open)) {}

asio::awaitable<absl::Status> ClusterCaller::Send(std::string address, std::string path,
                                                  const Message& request, Message& response,
                                                  Duration timeout) {
  using Done = absl::AnyInvocable<void(grpc::Status)>;
  TKV_CO_RETURN_IF_ERROR(CheckStoreAddress(address));
  const std::shared_ptr<Link> link = LinkTo(address);
  const auto context = std::make_shared<grpc::ClientContext>();
  const Duration now = SystemClock().Now();
  timeout = std::min(timeout, EndOfCall(options_, now) - now);
  SetDeadline(*context, timeout);
  if (check_open_) CancelWhenClosed(*timers_, check_open_, context);
  const grpc::Status status = co_await AwaitCallback<grpc::Status>([&](Done done) {
    // gRPC needs a function that can be copied.
    const auto shared = std::make_shared<Done>(std::move(done));
    link->stub->UnaryCall(context.get(), path, grpc::StubOptions(), &request, &response,
                          [shared](grpc::Status result) { (*shared)(std::move(result)); });
  });
  if (!status.ok()) link->stub.Doubt();
  if (!status.ok() && check_open_) TKV_CO_RETURN_IF_ERROR(check_open_());
  const Attempt attempt = {.address = address, .timeout = timeout};
  co_return StatusOfAttempt(attempt, status, nullptr);
}

absl::Status ClusterCaller::AtLeaderOf(const std::string& key,
                                       absl::FunctionRef<absl::Status(const Leader&)> attempt) {
  RetrySchedule schedule(options_, options_.seed, SystemClock().Now());
  while (true) {
    if (check_open_) TKV_RETURN_IF_ERROR(check_open_());
    const absl::StatusOr<Leader> leader = FindLeaderOf(key);
    absl::Status status = leader.ok() ? attempt(*leader) : leader.status();
    if (const auto error = RegionErrorOf(status);
        leader.ok() && error && error->has_store_not_match()) {
      LinkTo(leader->address)->stub.Doubt();
    }
    const auto pause = schedule.PauseAfter(status, SystemClock().Now());
    if (!pause) return status;
    std::promise<void> promise;
    const std::future<void> paused = promise.get_future();
    timers_->PostAfter(*pause, [promise = std::move(promise)]() mutable { promise.set_value(); });
    paused.wait();
  }
}

asio::awaitable<absl::Status> ClusterCaller::AskWithHeader(const char* path,
                                                           schedulerpb::RequestHeader* header,
                                                           const Message& request,
                                                           Message& response) {
  TKV_CO_RETURN_IF_ERROR(scheduler_.status());
  SchedulerConnection& scheduler = **scheduler_;
  const std::string name = path;
  for (bool is_first = true;; is_first = false) {
    const auto leader = co_await scheduler.FindLeader();
    absl::Status status = leader.status();
    if (leader.ok()) {
      if (header != nullptr) header->set_cluster_id(scheduler.cluster_id());
      const Duration timeout =
          is_first ? std::min(options_.deadline, kFirstAttemptTimeout) : options_.deadline;
      status = co_await Send((*leader)->address, name, request, response, timeout);
      if (absl::IsUnavailable(status)) scheduler.ForgetLeader(*leader);
    }
    if (!absl::IsUnavailable(status) || !is_first) co_return status;
    // The connection repeats this call until it has found the leader.
    const schedulerpb::IsBootstrappedRequest probe;
    const auto found = co_await scheduler.Call(&Rpcs::IsBootstrapped, probe);
    TKV_CO_RETURN_IF_ERROR(found.status());
  }
}

absl::StatusOr<ClusterCaller::Leader> ClusterCaller::FindLeaderOf(const std::string& key) {
  schedulerpb::GetRegionRequest lookup;
  lookup.set_region_key(key);
  schedulerpb::GetRegionResponse found;
  TKV_RETURN_IF_ERROR(
      WaitFor(InlineExecutor(), AskScheduler("/schedulerpb.Scheduler/GetRegion", lookup, found)));
  if (!found.has_leader()) return Unavailable("the region of ", Quote(key), " has not reported");
  schedulerpb::GetStoreRequest question;
  question.set_store_id(found.leader().store_id());
  schedulerpb::GetStoreResponse answer;
  TKV_RETURN_IF_ERROR(
      WaitFor(InlineExecutor(), AskScheduler("/schedulerpb.Scheduler/GetStore", question, answer)));
  Leader leader = {.region = found.region(), .context = {}, .address = answer.store().address()};
  leader.context.set_cluster_id((*scheduler_)->cluster_id());
  leader.context.set_region_id(found.region().id());
  *leader.context.mutable_region_epoch() = found.region().region_epoch();
  *leader.context.mutable_peer() = found.leader();
  return leader;
}

std::shared_ptr<ClusterCaller::Link> ClusterCaller::LinkTo(const std::string& address) {
  const Duration now = SystemClock().Now();
  MutexLock lock(mutex_);
  std::shared_ptr<Link>& link = links_[address];
  const bool is_new = link == nullptr;
  if (is_new) link = std::make_shared<Link>(address, options_);
  link->last_use = now;
  // Forget the servers that may have left. An older link remains, because this may be a thread of
  // gRPC, which cannot destroy the last channel that has made calls.
  if (!is_new) {
    std::erase_if(links_, [now](const auto& entry) {
      return entry.second.use_count() == 1 && now - entry.second->last_use > kUnusedLinkTime;
    });
  }
  return link;
}

}  // namespace tinykv::ranges
