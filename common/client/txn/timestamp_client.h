// TimestampClient gets timestamps from the scheduler. Callers that wait at the same time share a
// request.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/client/client_options.h"
#include "common/client/scheduler_connection.h"
#include "common/client/txn/timestamp_stream.h"
#include "common/env/executor.h"

namespace tinykv {

class TimestampClient {
 public:
  // Creates a client without connecting. `options` must have a clock and an executor.
  // Errors: kInvalidArgument, naming the address.
  static absl::StatusOr<std::unique_ptr<TimestampClient>> Open(const ClientOptions& options);
  // REQUIRES: no call is running, and the caller is not a thread of gRPC.
  ~TimestampClient() = default;

  // Returns a new timestamp. Tries again until ClientOptions::deadline if no scheduler answers.
  // Gives up at the time `until` at the latest.
  asio::awaitable<absl::StatusOr<uint64_t>> Get(std::optional<Duration> until = std::nullopt);

  // Asks an overloaded scheduler to serve this client first. REQUIRES: no call has begun.
  void MarkAsStore() { is_store_ = true; }

  // Other requests may use the same connection to the scheduler.
  SchedulerConnection& connection() { return *connection_; }

 private:
  using Done = absl::AnyInvocable<void(absl::StatusOr<uint64_t>)>;
  struct Caller {
    Done done;
    Duration until;
    // If this is set, a timer may answer the caller. The first one to set the flag answers.
    std::shared_ptr<std::atomic<bool>> is_taken = nullptr;
  };

  TimestampClient(const ClientOptions& options, std::unique_ptr<SchedulerConnection> connection)
      : options_(options), connection_(std::move(connection)) {}

  // Answers `done` with the next request.
  void Join(Caller caller, Duration now);
  // Makes `caller` fail at its deadline if it is still waiting for its request to start.
  void LimitWait(Caller& caller, Duration now) const;
  // Returns the callers that get the next timestamps.
  std::vector<Caller> TakeWaiting();
  // Answers `callers`, and then those that have arrived meanwhile.
  asio::awaitable<absl::Status> Serve(std::vector<Caller> callers);
  // Returns the highest of `count` new timestamps.
  asio::awaitable<absl::StatusOr<uint64_t>> Ask(uint32_t count, Duration until);
  void DropStream();
  // Returns the error of an attempt at `address`, with the last errors of all other schedulers.
  absl::Status WithOtherErrors(const std::string& address, const absl::Status& error);

  const ClientOptions options_;
  const std::unique_ptr<SchedulerConnection> connection_;
  bool is_store_ = false;

  Mutex mutex_;
  std::vector<Caller> waiting_ ABSL_GUARDED_BY(mutex_);
  bool is_serving_ ABSL_GUARDED_BY(mutex_) = false;
  uint64_t calls_ ABSL_GUARDED_BY(mutex_) = 0;

  // Only Serve() uses these. There is one at a time.
  const SchedulerConnection::Member* leader_ = nullptr;
  std::shared_ptr<TimestampStream> stream_;    // null if there is no connection
  Duration last_wait_ = {};                    // `leader_` has announced this wait.
  std::map<std::string, std::string> errors_;  // since the last timestamp, by address
};

}  // namespace tinykv
