#include "common/client/txn/grpc_cluster.h"

#include <string>

#include "common/base/status.h"
#include "common/client/txn/key_bounds.h"
#include "common/env/coroutine.h"

namespace tinykv {
namespace {

using Rpcs = Connection::Rpcs;

template <typename Request>
using MethodFor = Connection::Method<Request, ResponseTo<Request>>;

MethodFor<kvrpcpb::GetRequest> MethodOf(const kvrpcpb::GetRequest&) { return &Rpcs::KvGet; }
MethodFor<kvrpcpb::BatchGetRequest> MethodOf(const kvrpcpb::BatchGetRequest&) {
  return &Rpcs::KvBatchGet;
}
MethodFor<kvrpcpb::ScanRequest> MethodOf(const kvrpcpb::ScanRequest&) { return &Rpcs::KvScan; }
MethodFor<kvrpcpb::PrewriteRequest> MethodOf(const kvrpcpb::PrewriteRequest&) {
  return &Rpcs::KvPrewrite;
}
MethodFor<kvrpcpb::CommitRequest> MethodOf(const kvrpcpb::CommitRequest&) {
  return &Rpcs::KvCommit;
}
MethodFor<kvrpcpb::BatchRollbackRequest> MethodOf(const kvrpcpb::BatchRollbackRequest&) {
  return &Rpcs::KvBatchRollback;
}
MethodFor<kvrpcpb::CheckTxnStatusRequest> MethodOf(const kvrpcpb::CheckTxnStatusRequest&) {
  return &Rpcs::KvCheckTxnStatus;
}
MethodFor<kvrpcpb::ResolveLockRequest> MethodOf(const kvrpcpb::ResolveLockRequest&) {
  return &Rpcs::KvResolveLock;
}
MethodFor<kvrpcpb::TxnHeartBeatRequest> MethodOf(const kvrpcpb::TxnHeartBeatRequest&) {
  return &Rpcs::KvTxnHeartBeat;
}
MethodFor<kvrpcpb::ScanLockRequest> MethodOf(const kvrpcpb::ScanLockRequest&) {
  return &Rpcs::KvScanLock;
}
MethodFor<kvrpcpb::GCRequest> MethodOf(const kvrpcpb::GCRequest&) { return &Rpcs::KvGC; }
MethodFor<kvextpb::ChangesRequest> MethodOf(const kvextpb::ChangesRequest&) {
  return &Rpcs::KvChanges;
}

template <typename Request>
asio::awaitable<absl::StatusOr<TxnResponse>> CallRegion(Connection& connection, KeySpan keys,
                                                        Request request, Duration until,
                                                        std::atomic<Duration>* sent_at) {
  using Result = absl::StatusOr<ResponseTo<Request>>;
  EncodedKeys encoded = KeyBounds(keys, request);
  co_return co_await AwaitCallback<Result>([&](auto done) {
    const MethodFor<Request> method = MethodOf(request);
    connection.Start<Request, ResponseTo<Request>>(method, std::move(request), std::move(done),
                                                   std::move(encoded), until, sent_at);
  });
}

asio::awaitable<absl::StatusOr<TxnResponse>> SendToRegion(Connection& connection, KeySpan keys,
                                                          TxnRequest request, Duration until,
                                                          std::atomic<Duration>* sent_at) {
  return std::visit(
      [&](auto typed) {
        return CallRegion(connection, std::move(keys), std::move(typed), until, sent_at);
      },
      std::move(request));
}

}  // namespace

absl::StatusOr<std::unique_ptr<GrpcCluster>> GrpcCluster::Open(const ClientOptions& options) {
  const ClientOptions shared = WithBinding(options);
  TKV_ASSIGN_OR_RETURN(auto connection, Connection::Open(shared));
  TKV_ASSIGN_OR_RETURN(auto timestamps, TimestampClient::Open(shared));
  return std::unique_ptr<GrpcCluster>(
      new GrpcCluster(std::move(connection), std::move(timestamps), options.time_limit));
}

asio::awaitable<absl::StatusOr<uint64_t>> GrpcCluster::SafePoint(uint64_t minimum) {
  using Scheduler = SchedulerConnection::Rpcs;
  const schedulerpb::GetGCSafePointRequest question;
  TKV_CO_ASSIGN_OR_RETURN(
      const schedulerpb::GetGCSafePointResponse current,
      co_await timestamps_->connection().Call(&Scheduler::GetGCSafePoint, question));
  if (current.safe_point() >= minimum) co_return current.safe_point();
  schedulerpb::UpdateGCSafePointRequest update;
  update.set_safe_point(minimum);
  TKV_CO_ASSIGN_OR_RETURN(
      const schedulerpb::UpdateGCSafePointResponse updated,
      co_await timestamps_->connection().Call(&Scheduler::UpdateGCSafePoint, update));
  co_return updated.new_safe_point();
}

asio::awaitable<absl::StatusOr<uint64_t>> GrpcCluster::Hold(uint64_t timestamp) {
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t now, co_await Timestamp());
  schedulerpb::UpdateGCSafePointRequest update;
  update.mutable_hold()->set_timestamp(timestamp);
  update.mutable_hold()->set_until(now);
  TKV_CO_ASSIGN_OR_RETURN(const schedulerpb::UpdateGCSafePointResponse updated,
                          co_await timestamps_->connection().Call(
                              &SchedulerConnection::Rpcs::UpdateGCSafePoint, update));
  co_return updated.new_safe_point();
}

asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> GrpcCluster::Lock(
    kvextpb::LockRequest request) {
  return LockUntil(std::move(request), time_limit()->end());
}

asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> GrpcCluster::LockUntil(
    kvextpb::LockRequest request, Duration until) {
  KeySpan keys(request.key());
  if (!request.more_keys().empty()) keys.last = *request.more_keys().rbegin();
  EncodedKeys encoded = KeyBounds(keys, request);
  co_return co_await AwaitCallback<absl::StatusOr<kvextpb::LockResponse>>([&](auto done) {
    connection_->Start<kvextpb::LockRequest, kvextpb::LockResponse>(
        &Rpcs::KvLock, std::move(request), std::move(done), std::move(encoded), until);
  });
}

asio::awaitable<absl::StatusOr<kvextpb::RangesResponse>> GrpcCluster::SendRanges(
    kvextpb::RangesRequest request, Duration until) {
  if (request.ranges().empty()) co_return kvextpb::RangesResponse();
  EncodedKeys encoded = KeyBounds(KeySpan(request.ranges(0).start_key()), request);
  Connection::Method<kvextpb::RangesRequest, kvextpb::RangesResponse> method = &Rpcs::KvCheckReads;
  if (request.has_reservation()) method = &Rpcs::KvReserve;
  co_return co_await AwaitCallback<absl::StatusOr<kvextpb::RangesResponse>>([&](auto done) {
    connection_->Start<kvextpb::RangesRequest, kvextpb::RangesResponse>(
        method, std::move(request), std::move(done), std::move(encoded), until);
  });
}

asio::awaitable<absl::StatusOr<TxnResponse>> GrpcCluster::Send(KeySpan keys, TxnRequest request) {
  return SendUntil(std::move(keys), std::move(request), time_limit()->end());
}

asio::awaitable<absl::StatusOr<TxnResponse>> GrpcCluster::SendUntil(KeySpan keys,
                                                                    TxnRequest request,
                                                                    Duration until) {
  return SendToRegion(*connection_, std::move(keys), std::move(request), until, nullptr);
}

asio::awaitable<absl::StatusOr<TxnResponse>> GrpcCluster::SendWatched(
    KeySpan keys, TxnRequest request, Duration until, std::atomic<Duration>& sent_at) {
  return SendToRegion(*connection_, std::move(keys), std::move(request), until, &sent_at);
}

}  // namespace tinykv
