// TikvTxnCalls lets a server of your own handle the transactions of TiKV's clients, without
// pessimistic locks. It only forwards to the functions that server/call_table.cc lists.
//
// Thread-safety: safe.
#pragma once

#include <functional>
#include <utility>

#include "common/base/status.h"
#include "stage3-multiraft/extras/tikv/tikv_service.h"
#include "stage4-txn/extras/tikv/tikv_locks.h"
#include "stage4-txn/extras/tikv/tikv_reads.h"
#include "stage4-txn/extras/tikv/tikv_writes.h"

namespace tinykv::txn {

class TikvTxnCalls {
 public:
  template <typename Response>
  using Answer = TikvAnswer<Response>;
  using Resolver = ResolveHandler;
  using Checker = StatusHandler;

  // `handlers` must outlive this object. For callers that may only read, `for_reader` resolves
  // locks, and `check_for_reader` checks the status of transactions.
  TikvTxnCalls(TxnHandlers& handlers, Resolver for_reader, Checker check_for_reader = nullptr)
      : handlers_(handlers),
        for_reader_(std::move(for_reader)),
        check_for_reader_(check_for_reader ? std::move(check_for_reader) : Checker(RefuseCheck)) {}

  Answer<kvrpcpb::GetResponse> Get(const kvrpcpb::GetRequest& request) {
    return Forward<kvrpcpb::GetResponse>(TikvGet, handlers_, request);
  }
  Answer<kvrpcpb::ScanResponse> Scan(const tikvpb::ScanRequest& request) {
    return Forward<kvrpcpb::ScanResponse>(TikvScan, handlers_, request);
  }
  Answer<tikvpb::PrewriteResponse> Prewrite(const tikvpb::PrewriteRequest& request) {
    return Forward<tikvpb::PrewriteResponse>(TikvPrewrite, handlers_, request);
  }
  Answer<tikvpb::CheckTxnStatusResponse> CheckTxnStatus(
      const tikvpb::CheckTxnStatusRequest& request) {
    return Forward<tikvpb::CheckTxnStatusResponse>(TikvCheckStatus, handlers_, request);
  }
  Answer<tikvpb::CheckTxnStatusResponse> CheckTxnStatusForReader(
      const tikvpb::CheckTxnStatusRequest& request) {
    return Forward<tikvpb::CheckTxnStatusResponse>(TikvCheckStatusForReader, check_for_reader_,
                                                   request);
  }
  Answer<tikvpb::CleanupResponse> Cleanup(const tikvpb::CleanupRequest& request) {
    return TikvCleanup(check_, request);
  }
  Answer<tikvpb::CleanupResponse> CleanupForReader(const tikvpb::CleanupRequest& request) {
    return TikvCleanup(check_for_reader_, request);
  }
  // This class can't reach other regions, so it does not ask the primary.
  Answer<kvrpcpb::ResolveLockResponse> ResolveLock(const tikvpb::ResolveLockRequest& request) {
    return TikvResolveLockForReader(resolve_, request);
  }
  Answer<kvrpcpb::ResolveLockResponse> ResolveLockForReader(
      const tikvpb::ResolveLockRequest& request) {
    return TikvResolveLockForReader(for_reader_, request);
  }
  Answer<kvrpcpb::ScanLockResponse> ScanLock(const tikvpb::ScanLockRequest& request) {
    return Forward<kvrpcpb::ScanLockResponse>(TikvScanLock, handlers_, request);
  }

 private:
  // The messages of lockpb have the same field numbers, and more fields.
  template <typename Response, typename Target, typename FullRequest, typename FullResponse>
  static Answer<Response> Forward(Answer<FullResponse> (*call)(Target&, const FullRequest&),
                                  Target& target, const google::protobuf::Message& request) {
    FullRequest full;
    if (!full.ParseFromString(request.SerializeAsString())) {
      co_return InvalidArgument("the request is not a valid ", full.GetTypeName());
    }
    TKV_CO_ASSIGN_OR_RETURN(const FullResponse answer, co_await call(target, full));
    Response response;
    if (!response.ParseFromString(answer.SerializeAsString())) {
      co_return absl::InternalError(Concat("the answer is not a valid ", response.GetTypeName()));
    }
    co_return response;
  }

  static Answer<kvrpcpb::CheckTxnStatusResponse> RefuseCheck(
      const kvrpcpb::CheckTxnStatusRequest&) {
    co_return FailedPrecondition("this server lets only writers check the status of a transaction");
  }

  TxnHandlers& handlers_;
  const Resolver for_reader_;
  const Checker check_for_reader_;
  const Resolver resolve_ = std::bind_front(&TxnHandlers::CheckAndResolveLock, &handlers_);
  const Checker check_ = std::bind_front(&TxnHandlers::KvCheckTxnStatus, &handlers_);
};

// Makes `server` handle the transactions of TiKV's clients with `calls`, which must outlive the
// server. `more` may add other calls. REQUIRES: InstallTxn() was called.
inline void InstallTikvTxn(Server& server, TikvTxnCalls& calls, const MoreTikvCalls& more = {}) {
  using enum Role;
  using Calls = TikvTxnCalls;
  const TinyKvHandlers& same = server.handlers();
  TikvService service(server);
  service.Add("KvGet", kRead, calls, &Calls::Get);
  service.Add("KvBatchGet", kRead, same.kv_batch_get);
  service.Add("KvScan", kRead, calls, &Calls::Scan);
  service.Add("KvScanLock", kRead, calls, &Calls::ScanLock);
  service.Add("KvPrewrite", kWrite, calls, &Calls::Prewrite);
  service.Add("KvCommit", kWrite, same.kv_commit);
  service.Add("KvBatchRollback", kWrite, same.kv_batch_rollback);
  service.Add("KvTxnHeartBeat", kWrite, same.kv_txn_heart_beat);
  service.AddByRole<tikvpb::CheckTxnStatusRequest, tikvpb::CheckTxnStatusResponse>(
      "KvCheckTxnStatus", std::bind_front(&Calls::CheckTxnStatus, &calls),
      std::bind_front(&Calls::CheckTxnStatusForReader, &calls));
  service.AddByRole<tikvpb::CleanupRequest, tikvpb::CleanupResponse>(
      "KvCleanup", std::bind_front(&Calls::Cleanup, &calls),
      std::bind_front(&Calls::CleanupForReader, &calls));
  service.AddByRole<tikvpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>(
      "KvResolveLock", std::bind_front(&Calls::ResolveLock, &calls),
      std::bind_front(&Calls::ResolveLockForReader, &calls));
  if (more) more(service);
  std::move(service).Install("this server handles only optimistic transactions");
}

}  // namespace tinykv::txn
