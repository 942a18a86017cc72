// This file has the handlers that find old locks and delete old versions. The client library calls
// them in the right order (common/client/txn/collect_garbage.h).
#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "stage4-txn/txn/extras/garbage.h"
#include "stage4-txn/txn/key_errors.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {
namespace {

constexpr Limit<uint32_t> kLocksMax = {"locks of a scan", 1024};

}  // namespace

asio::awaitable<absl::StatusOr<std::vector<LockedKey>>> TxnHandlers::KvScanLockInDetail(
    const kvrpcpb::ScanLockRequest& request, std::string end_key, size_t limit) {
  TKV_CO_RETURN_IF_ERROR(co_await collected_.LearnSafePoint(request.max_version()));
  // Some commands may have checked an earlier safe point, and write their locks only now.
  TKV_CO_RETURN_IF_ERROR(co_await latches_.WaitForAll());
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await collected_.Reader(request.context()));
  TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(request.start_key())));
  const KeyRange range = {.start = request.start_key(), .end = std::move(end_key)};
  const auto is_old = [&](const LockedKey& met) { return met.lock.start <= request.max_version(); };
  co_return MvccReader(*reader).GetLocks(range, {.limit = limit}, is_old);
}

asio::awaitable<absl::StatusOr<kvrpcpb::ScanLockResponse>> TxnHandlers::KvScanLock(
    const kvrpcpb::ScanLockRequest& request) {
  const uint32_t most = kLocksMax;
  const size_t limit = request.limit() == 0 ? most : std::min(request.limit(), most);
  TKV_CO_ASSIGN_OR_RETURN(const auto found,
                          co_await KvScanLockInDetail(request, std::string(), limit));
  // The prewrite of such a transaction would be refused.
  const auto is_too_old = [&](const LockRecord& lock) {
    return lock.start <= collected_.safe_point();
  };
  kvrpcpb::ScanLockResponse response;
  std::vector<std::string> garbage;
  for (const LockedKey& locked : found) {
    if (!locked.lock.is_pessimistic()) {
      *response.add_locks() = LockedError(locked).locked();
    } else if (is_too_old(locked.lock)) {
      garbage.push_back(locked.key);
    }
  }
  if (locks_ != nullptr) {
    TKV_CO_RETURN_IF_ERROR(
        co_await locks_->Unlock(request.context(), std::move(garbage), is_too_old));
  }
  if (found.size() == limit) response.set_next_key(found.back().key + '\0');
  co_return response;
}

asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> TxnHandlers::KvGC(
    const kvrpcpb::GCRequest& request) {
  TKV_CO_RETURN_IF_ERROR(co_await CheckSafePoint(request.safe_point()));
  const VersionKey start = {.key = request.start_key(), .timestamp = request.start_version()};
  kvrpcpb::Context leader;
  Garbage garbage;
  {
    TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await collected_.Reader(request.context()));
    TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(start.key)));
    TKV_CO_ASSIGN_OR_RETURN(garbage, FindGarbage(*reader, start, request.safe_point()));
    leader = reader->context();
  }
  if (!garbage.deletions.empty()) {
    TKV_CO_RETURN_IF_ERROR(co_await collected_.Write(leader, std::move(garbage.deletions)));
  }
  kvrpcpb::GCResponse response;
  if (garbage.next) {
    response.set_next_key(garbage.next->key);
    response.set_next_version(garbage.next->timestamp);
  }
  co_return response;
}

asio::awaitable<absl::Status> TxnHandlers::CheckSafePoint(uint64_t safe_point) {
  TKV_CO_RETURN_IF_ERROR(co_await collected_.LearnSafePoint(safe_point));
  if (safe_point <= collected_.safe_point()) co_return absl::OkStatus();
  co_return InvalidArgument("safe point ", safe_point, " is above that of the cluster, ",
                            collected_.safe_point(), "; raise it first");
}

absl::Status TxnHandlers::CheckLockAt(uint64_t start) const {
  const uint64_t safe_point = collected_.safe_point();
  if (start > safe_point) return absl::OkStatus();
  return FailedPrecondition("transaction ", start, " is too old; it must be newer than ",
                            safe_point, " (see txn.keep_versions)");
}

}  // namespace tinykv::txn
