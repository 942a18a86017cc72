#include "graders/txn/watched_cluster.h"

#include "common/base/status.h"

namespace tinykv::grading {

WatchedCluster::WatchedCluster(ClientOptions client, const TransactionOptions& options,
                               SharedWatch& shared)
    : shared_(shared), executor_(MakeThreadExecutor({.threads = 1, .name = "client-timers"})) {
  client.executor = executor_.get();
  client.clock = &SystemClock();
  real_ = GrpcCluster::Open(client).value();
  database_ = std::make_unique<Database>(*this, SystemClock(), *executor_, options);
  MutexLock lock(shared_.mutex);
  number_ = ++shared_.clients;
}

asio::awaitable<absl::StatusOr<uint64_t>> WatchedCluster::TimestampUntil(Duration until) {
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t timestamp, co_await real_->TimestampUntil(until));
  MutexLock lock(shared_.mutex);
  shared_.watch.OnTimestamp(timestamp);
  co_return timestamp;
}

asio::awaitable<absl::StatusOr<TxnResponse>> WatchedCluster::SendUntil(KeySpan keys,
                                                                       TxnRequest request,
                                                                       Duration until) {
  {
    MutexLock lock(shared_.mutex);
    shared_.watch.OnRequest(number_, MessageIn(request));
  }
  TKV_CO_ASSIGN_OR_RETURN(TxnResponse response,
                          co_await real_->SendUntil(std::move(keys), request, until));
  MutexLock lock(shared_.mutex);
  shared_.watch.OnResponse(MessageIn(request), MessageIn(response));
  co_return response;
}

}  // namespace tinykv::grading
