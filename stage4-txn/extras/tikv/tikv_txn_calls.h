// TikvTxnCalls handles those requests of TiKV's clients that differ from TinyKV's. It translates
// them for the same handlers. proto/tikvpb.proto says what the fields mean.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/server/server.h"
#include "proto/tikvpb.pb.h"
#include "stage3-multiraft/extras/tikv/tikv_service.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

class TikvTxnCalls {
 public:
  template <typename Response>
  using Answer = asio::awaitable<absl::StatusOr<Response>>;
  using Resolver = Handler<kvrpcpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>;
  using Checker = Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse>;

  // `handlers` must outlive this object. For callers that may only read, `for_reader` resolves
  // locks, and `check_for_reader` checks the status of transactions.
  TikvTxnCalls(TxnHandlers& handlers, Resolver for_reader, Checker check_for_reader = nullptr)
      : handlers_(handlers),
        for_reader_(std::move(for_reader)),
        check_for_reader_(std::move(check_for_reader)) {}

  Answer<kvrpcpb::GetResponse> Get(const kvrpcpb::GetRequest& request);
  Answer<kvrpcpb::ScanResponse> Scan(const tikvpb::ScanRequest& request);
  Answer<tikvpb::PrewriteResponse> Prewrite(const tikvpb::PrewriteRequest& request);
  Answer<tikvpb::CheckTxnStatusResponse> CheckTxnStatus(
      const tikvpb::CheckTxnStatusRequest& request);
  Answer<tikvpb::CheckTxnStatusResponse> CheckTxnStatusForReader(
      const tikvpb::CheckTxnStatusRequest& request);
  Answer<tikvpb::CleanupResponse> Cleanup(const tikvpb::CleanupRequest& request);
  Answer<tikvpb::CleanupResponse> CleanupForReader(const tikvpb::CleanupRequest& request);
  Answer<kvrpcpb::ResolveLockResponse> ResolveLock(const tikvpb::ResolveLockRequest& request);
  Answer<kvrpcpb::ResolveLockResponse> ResolveLockForReader(
      const tikvpb::ResolveLockRequest& request);
  Answer<kvrpcpb::ScanLockResponse> ScanLock(const tikvpb::ScanLockRequest& request);

 private:
  TxnHandlers& handlers_;
  const Resolver for_reader_;
  const Checker check_for_reader_;
};

// Makes `server` handle the transactions of TiKV's clients with `calls`, which must outlive the
// server. `more` may add or replace calls. REQUIRES: InstallTxn() was called.
void InstallTikvTxn(Server& server, TikvTxnCalls& calls, const MoreTikvCalls& more = {});

}  // namespace tinykv::txn
