// GrpcCluster connects transactions with the stores and the scheduler of a real cluster.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "common/client/client_options.h"
#include "common/client/connection.h"
#include "common/client/txn/cluster.h"
#include "common/client/txn/timestamp_client.h"

namespace tinykv {

class GrpcCluster final : public Cluster {
 public:
  // Creates the cluster without connecting. `options` must have a clock and an executor.
  // Errors: kInvalidArgument, naming the option.
  static absl::StatusOr<std::unique_ptr<GrpcCluster>> Open(const ClientOptions& options);

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override { return timestamps_->Get(); }
  asio::awaitable<absl::StatusOr<uint64_t>> SafePoint(uint64_t minimum) override;
  asio::awaitable<absl::StatusOr<uint64_t>> Hold(uint64_t timestamp) override;
  std::vector<Keys> GroupByRegion(Keys keys) override {
    return connection_->GroupByRegion(std::move(keys));
  }
  bool has_locking() const override { return true; }
  asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> Lock(
      kvextpb::LockRequest request) override;
  const TimeLimit* time_limit() const override {
    return time_limit_ != nullptr ? time_limit_ : &no_limit_;
  }
  asio::awaitable<absl::StatusOr<uint64_t>> TimestampUntil(Duration until) override {
    return timestamps_->Get(until);
  }
  asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> LockUntil(kvextpb::LockRequest request,
                                                                   Duration until) override;
  asio::awaitable<absl::StatusOr<TxnResponse>> SendUntil(KeySpan keys, TxnRequest request,
                                                         Duration until) override;
  asio::awaitable<absl::StatusOr<TxnResponse>> SendWatched(KeySpan keys, TxnRequest request,
                                                           Duration until,
                                                           std::atomic<Duration>& sent_at) override;
  CallGate* gate() override { return &connection_->gate(); }
  asio::awaitable<absl::StatusOr<kvextpb::RangesResponse>> SendRanges(
      kvextpb::RangesRequest request, Duration until) override;

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override;

 private:
  GrpcCluster(std::unique_ptr<Connection> connection, std::unique_ptr<TimestampClient> timestamps,
              const TimeLimit* time_limit)
      : connection_(std::move(connection)),
        timestamps_(std::move(timestamps)),
        time_limit_(time_limit) {}

  const std::unique_ptr<Connection> connection_;
  const std::unique_ptr<TimestampClient> timestamps_;
  const TimeLimit* const time_limit_;  // null if the options have none
  const TimeLimit no_limit_{};
};

}  // namespace tinykv
