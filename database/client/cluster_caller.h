// ClusterCaller makes calls by their paths, to the scheduler and to the leaders of regions.
//
// Thread-safety: safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <google/protobuf/message.h>

#include "absl/functional/function_ref.h"
#include "common/base/mutex.h"
#include "common/client/scheduler_connection.h"
#include "common/env/wait_for.h"
#include "common/storage/region_error.h"
#include "proto/rangepb.pb.h"

namespace tinykv::ranges {

class ClusterCaller {
 public:
  using Message = google::protobuf::Message;

  struct Leader {
    metapb::Region region;
    kvrpcpb::Context context;
    std::string address;
  };

  // `options.address` names the scheduler or a store. If it is malformed, all calls fail.
  // An error of `check_open`, which may be null, ends all calls and their attempts.
  explicit ClusterCaller(const ClientOptions& options,
                         std::function<absl::Status()> check_open = nullptr);

  // Makes one call. The messages must be valid until the coroutine ends.
  asio::awaitable<absl::Status> Send(std::string address, std::string path, const Message& request,
                                     Message& response, Duration timeout);

  // Sends `request` to the leading scheduler, twice if necessary. Names the cluster in it.
  template <typename Request>
  asio::awaitable<absl::Status> AskScheduler(const char* path, Request& request,
                                             Message& response) {
    schedulerpb::RequestHeader* header = nullptr;
    if constexpr (requires { request.mutable_header(); }) header = request.mutable_header();
    if constexpr (requires { request.mutable_context(); }) {
      if (scheduler_.ok()) request.mutable_context()->set_cluster_id((*scheduler_)->cluster_id());
    }
    return AskWithHeader(path, header, request, response);
  }

  // Calls `attempt` with the leader of the region that has the storage key `key`. Repeats this
  // after kUnavailable, until the deadline of the options. Blocks.
  absl::Status AtLeaderOf(const std::string& key,
                          absl::FunctionRef<absl::Status(const Leader&)> attempt);

 private:
  struct Link;

  asio::awaitable<absl::Status> AskWithHeader(const char* path, schedulerpb::RequestHeader* header,
                                              const Message& request, Message& response);
  absl::StatusOr<Leader> FindLeaderOf(const std::string& key);
  std::shared_ptr<Link> LinkTo(const std::string& address);

  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.name = "caller"});
  const ClientOptions options_;
  const absl::StatusOr<std::unique_ptr<SchedulerConnection>> scheduler_;
  const std::function<absl::Status()> check_open_;
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<Link>> links_ ABSL_GUARDED_BY(mutex_);
};

// Runs `work`, which may block, on `thread`, and returns its result.
template <typename Work>
auto RunOn(Executor& thread, Work work) {
  return AwaitCallback<decltype(work())>([&thread, work = std::move(work)](auto done) {
    thread.Post([work, done = std::move(done)]() mutable { done(work()); });
  });
}

}  // namespace tinykv::ranges
