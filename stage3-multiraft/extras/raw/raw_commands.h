// RawCommands handles the raw requests that stage 1 does not have: those with a time to live or a
// condition (proto/kvextpb.proto), and those of TiKV's clients (proto/tikvpb.proto).
//
// Keys and column families have the rules of RawHandlers.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <string>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/env/executor.h"
#include "proto/kvextpb.pb.h"
#include "proto/tikvpb.pb.h"
#include "stage1-standalone/raw_handlers.h"
#include "stage3-multiraft/extras/raw/raw_storage.h"

namespace tinykv {

class RawCommands {
 public:
  template <typename Response>
  using Answer = asio::awaitable<absl::StatusOr<Response>>;

  // Requests that may read a whole region run on `bulk`. It and `storage` must outlive this object.
  RawCommands(RawStorage& storage, const RawLimits& limits, Executor& bulk)
      : storage_(storage), limits_(limits), handlers_(storage, limits), bulk_(bulk) {}

  // Returns the handlers for the four requests of stage 1.
  RawHandlers& handlers() { return handlers_; }

  Answer<kvrpcpb::RawPutResponse> Put(const kvextpb::RawPutWithTTLRequest& request);
  Answer<kvextpb::RawGetKeyTTLResponse> GetKeyTtl(const kvextpb::RawGetKeyTTLRequest& request);
  Answer<kvextpb::RawCASResponse> CompareAndSwap(const kvextpb::RawCASRequest& request);

  Answer<tikvpb::RawPairsResponse> BatchGet(const tikvpb::RawKeysRequest& request);
  Answer<kvrpcpb::RawPutResponse> BatchPut(const tikvpb::RawBatchPutRequest& request);
  Answer<kvrpcpb::RawDeleteResponse> BatchDelete(const tikvpb::RawKeysRequest& request);

  Answer<tikvpb::RawPairsResponse> Scan(const tikvpb::RawScanRequest& request);
  Answer<tikvpb::RawPairsResponse> BatchScan(const tikvpb::RawBatchScanRequest& request);
  Answer<kvrpcpb::RawDeleteResponse> DeleteRange(const tikvpb::RawDeleteRangeRequest& request);
  Answer<tikvpb::RawChecksumResponse> Checksum(const tikvpb::RawChecksumRequest& request);

 private:
  // Checks the size of `value`, and returns its stored form.
  absl::StatusOr<std::string> Encode(const std::string& value, uint64_t ttl_seconds);

  RawStorage& storage_;
  const RawLimits limits_;
  RawHandlers handlers_;
  Executor& bulk_;
};

// Makes `server` handle the raw requests of TinyKV's protocol with `commands`, which must outlive
// the server.
void InstallRawCommands(Server& server, RawCommands& commands);

}  // namespace tinykv
