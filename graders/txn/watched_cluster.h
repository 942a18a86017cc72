// WatchedCluster is the connection of one Database with real servers. It shows all requests to a
// ClientWatch.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/client/txn/database.h"
#include "common/client/txn/grpc_cluster.h"
#include "graders/txn/client_watch.h"

namespace tinykv::grading {

// SharedWatch is a watch for clients in several threads.
struct SharedWatch {
  Result finding() {
    MutexLock lock(mutex);
    return watch.finding();
  }

  Mutex mutex;
  ClientWatch watch ABSL_GUARDED_BY(mutex);
  uint64_t clients ABSL_GUARDED_BY(mutex) = 0;
};

class WatchedCluster final : public Cluster {
 public:
  // `shared` must outlive this object. REQUIRES: the options are valid.
  WatchedCluster(ClientOptions client, const TransactionOptions& options, SharedWatch& shared);
  ~WatchedCluster() override { database_.reset(); }  // Its clean-up still sends requests.

  Database& database() { return *database_; }

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override {
    return TimestampUntil(time_limit()->end());
  }
  std::vector<Keys> GroupByRegion(Keys keys) override {
    return real_->GroupByRegion(std::move(keys));
  }
  bool has_locking() const override { return real_->has_locking(); }
  const TimeLimit* time_limit() const override { return real_->time_limit(); }
  asio::awaitable<absl::StatusOr<uint64_t>> TimestampUntil(Duration until) override;
  asio::awaitable<absl::StatusOr<TxnResponse>> SendUntil(KeySpan keys, TxnRequest request,
                                                         Duration until) override;

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override {
    return SendUntil(std::move(keys), std::move(request), time_limit()->end());
  }

 private:
  SharedWatch& shared_;
  uint64_t number_ = 0;
  const std::unique_ptr<Executor> executor_;
  std::unique_ptr<GrpcCluster> real_;
  std::unique_ptr<Database> database_;
};

}  // namespace tinykv::grading
