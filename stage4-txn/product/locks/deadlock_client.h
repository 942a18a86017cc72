// DeadlockClient sends the waits of a store to the leading scheduler. It repeats no call.
//
// Thread-safety: safe.
#pragma once

#include <memory>
#include <utility>

#include <asio/awaitable.hpp>

#include "common/base/monitor.h"
#include "common/base/mutex.h"
#include "common/client/scheduler_connection.h"
#include "proto/lockpb.grpc.pb.h"

namespace tinykv::txn {

class DeadlockClient {
 public:
  // `monitor` gets the outcome of each call until Close().
  explicit DeadlockClient(ClientOptions options, Monitor& monitor = Monitor::None())
      : options_(std::move(options)), monitor_(monitor) {}

  asio::awaitable<absl::StatusOr<lockpb::DetectResponse>> Detect(
      const lockpb::DetectRequest& request);
  // Waits for the running calls, and makes later ones fail. It must precede the destructor.
  void Close();

 private:
  absl::StatusOr<lockpb::DetectResponse> Ask(const lockpb::DetectRequest& request);

  const ClientOptions options_;
  Monitor& monitor_;
  // Only thread_ uses these.
  std::unique_ptr<SchedulerConnection> scheduler_;
  const SchedulerConnection::Member* connected_ = nullptr;  // null before a call and after an error
  std::unique_ptr<lockpb::Deadlocks::Stub> stub_;

  Mutex mutex_;
  std::unique_ptr<Executor> thread_ ABSL_GUARDED_BY(mutex_) =
      MakeThreadExecutor({.name = "deadlocks"});
};

}  // namespace tinykv::txn
