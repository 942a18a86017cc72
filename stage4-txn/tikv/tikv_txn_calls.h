// TikvTxnCalls handles those requests of TiKV's clients that differ from TinyKV's. It translates
// them for the same handlers. proto/tikvpb.proto says what the fields mean.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/server/server.h"
#include "proto/tikvpb.pb.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

class TikvTxnCalls {
 public:
  template <typename Response>
  using Answer = asio::awaitable<absl::StatusOr<Response>>;
  using Resolver = Handler<kvrpcpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>;

  // `handlers` must outlive this object. `for_reader` resolves locks for callers that may only
  // read.
  TikvTxnCalls(TxnHandlers& handlers, Resolver for_reader)
      : handlers_(handlers), for_reader_(std::move(for_reader)) {}

  Answer<kvrpcpb::GetResponse> Get(const kvrpcpb::GetRequest& request);
  Answer<kvrpcpb::ScanResponse> Scan(const tikvpb::ScanRequest& request);
  Answer<tikvpb::PrewriteResponse> Prewrite(const tikvpb::PrewriteRequest& request);
  Answer<tikvpb::CheckTxnStatusResponse> CheckTxnStatus(
      const tikvpb::CheckTxnStatusRequest& request);
  Answer<tikvpb::CleanupResponse> Cleanup(const tikvpb::CleanupRequest& request);
  Answer<kvrpcpb::ResolveLockResponse> ResolveLock(const tikvpb::ResolveLockRequest& request);
  Answer<kvrpcpb::ResolveLockResponse> ResolveLockForReader(
      const tikvpb::ResolveLockRequest& request);
  Answer<kvrpcpb::ScanLockResponse> ScanLock(const tikvpb::ScanLockRequest& request);

 private:
  // Returns the error of an Insert or a CheckNotExists, if it has one.
  Answer<std::optional<tikvpb::KeyError>> CheckMissing(const tikvpb::PrewriteRequest& request,
                                                       const std::string& key);

  TxnHandlers& handlers_;
  const Resolver for_reader_;
};

// Makes `server` handle the transactions of TiKV's clients with `calls`, which must outlive the
// server. REQUIRES: InstallTxn() was called.
void InstallTikvTxn(Server& server, TikvTxnCalls& calls);

}  // namespace tinykv::txn
