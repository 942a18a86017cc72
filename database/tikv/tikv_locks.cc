#include "database/tikv/tikv_locks.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/key_codec.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "common/storage/timestamp.h"

namespace tinykv::txn {
namespace {

constexpr int kTxnsPerResolveMax = 4096;
constexpr Limit<uint64_t> kLargeTxnKeysMin = {"keys of a large transaction", 512};

using ResolveAnswer = TikvAnswer<kvrpcpb::ResolveLockResponse>;

// Returns a question about a transaction, one of whose locks the client has met.
kvrpcpb::CheckTxnStatusRequest StatusQuestion(const std::string& primary, uint64_t start) {
  kvrpcpb::CheckTxnStatusRequest question;
  question.set_primary_key(primary);
  question.set_lock_ts(start);
  question.set_current_ts(kAfterAllCommits);  // All locks have expired then.
  question.set_met_lock_ttl(1);               // The client does not tell the ttl.
  return question;
}

// Rolls back the transaction of a prewritten lock and returns 0, or returns its commit timestamp.
TikvAnswer<uint64_t> EndAtPrimary(const StatusHandler& ask_primary, const LockRecord& lock) {
  const kvrpcpb::CheckTxnStatusRequest question = StatusQuestion(lock.primary, lock.start);
  const auto status = co_await ask_primary(question);
  if (status.ok() && status->has_error()) co_return FailedPrecondition(status->error().abort());
  if (status.ok() && !status->has_region_error() && status->lock_ttl() == 0) {
    co_return status->commit_version();
  }
  co_return ServerIsBusy(Concat("the end of transaction ", lock.start, " is not known yet"));
}

// FoundLocks are the locks of a transaction that a request names.
struct FoundLocks {
  bool is_whole_region = false;  // Then `prewritten` has one lock at most.
  std::vector<LockedKey> prewritten = {};
  std::vector<std::string> pessimistic = {};
};

absl::StatusOr<FoundLocks> FindNamedLocks(StorageReader& reader, uint64_t start,
                                          const std::vector<std::string>& keys) {
  FoundLocks found = {.is_whole_region = keys.empty()};
  for (const std::string& key : keys) {
    TKV_RETURN_IF_ERROR(reader.Covers(EncodeBytes(key)));
    TKV_ASSIGN_OR_RETURN(auto met, MvccReader(reader).GetLock(key));
    if (!met || met->start != start) continue;
    // A scan of client-go names only the first lock. It would read past each other one with a
    // request of its own, and leave them all to the next scan.
    if (met->txn_size >= kLargeTxnKeysMin) return FoundLocks{true, {{key, *std::move(met)}}};
    if (met->is_pessimistic()) {
      found.pessimistic.push_back(key);
    } else {
      found.prewritten.push_back({key, *std::move(met)});
    }
  }
  if (!keys.empty()) return found;
  const auto is_prewritten = [&](const LockedKey& met) {
    return met.lock.start == start && !met.lock.is_pessimistic();
  };
  TKV_ASSIGN_OR_RETURN(found.prewritten,
                       MvccReader(reader).GetLocks({}, {.limit = 1}, is_prewritten));
  return found;
}

// Commits these locks or rolls them back, as `request` says.
ResolveAnswer EndNamedLocks(TxnHandlers& handlers, const kvrpcpb::ResolveLockRequest& request,
                            const std::vector<LockedKey>& locks) {
  const auto fill = [&](auto& command) {
    *command.mutable_context() = request.context();
    command.set_start_version(request.start_version());
    for (const LockedKey& locked : locks) command.add_keys(locked.key);
  };
  kvrpcpb::ResolveLockResponse answer;
  if (request.commit_version() != 0) {
    kvrpcpb::CommitRequest commit;
    fill(commit);
    commit.set_commit_version(request.commit_version());
    TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await handlers.KvCommit(commit));
    if (result.has_error()) *answer.mutable_error() = result.error();
  } else {
    kvrpcpb::BatchRollbackRequest rollback;
    fill(rollback);
    TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await handlers.KvBatchRollback(rollback));
    if (result.has_error()) *answer.mutable_error() = result.error();
  }
  co_return answer;
}

// Resolves the transaction's locks at `keys`, or in the whole region if there are no keys.
ResolveAnswer ResolveVerified(TxnHandlers& handlers, const StatusHandler& ask_primary,
                              const std::vector<std::string>& keys,
                              kvrpcpb::ResolveLockRequest request) {
  const uint64_t start = request.start_version();
  if (request.commit_version() != 0) {
    if (keys.empty()) co_return co_await handlers.CheckAndResolveLock(request);
    TKV_CO_RETURN_IF_ERROR(
        co_await handlers.CheckTimestamp(request.context(), request.commit_version()));
    TKV_CO_RETURN_IF_ERROR(TxnHandlers::CheckCommit(start, request.commit_version()));
  }
  TKV_CO_ASSIGN_OR_RETURN(auto opened, co_await handlers.storage().Reader(request.context()));
  TKV_CO_ASSIGN_OR_RETURN(FoundLocks found, FindNamedLocks(*opened, start, keys));
  opened.reset();
  if (LockExtension* const locks = handlers.locks()) {
    const auto is_own = [&](const LockRecord& lock) { return lock.start == start; };
    // Without a prewritten lock, no primary can say whether the transaction has ended.
    if (found.is_whole_region && found.prewritten.empty()) {
      TKV_CO_RETURN_IF_ERROR(co_await locks->UnlockRegion(request.context(), start, is_own));
    }
    TKV_CO_RETURN_IF_ERROR(
        co_await locks->Unlock(request.context(), std::move(found.pessimistic), is_own));
  }
  if (found.prewritten.empty()) co_return kvrpcpb::ResolveLockResponse();
  // client-go may have found all async locks, but only the primary's store can commit them.
  if (request.commit_version() == 0 || found.prewritten.front().lock.is_async) {
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t end,
                            co_await EndAtPrimary(ask_primary, found.prewritten.front().lock));
    request.set_commit_version(end);
  }
  if (found.is_whole_region) co_return co_await handlers.CheckAndResolveLock(request);
  co_return co_await EndNamedLocks(handlers, request, found.prewritten);
}

// Calls `resolve` for each transaction in `request`.
ResolveAnswer ResolveEach(const tikvpb::ResolveLockRequest& request, ResolveHandler resolve) {
  if (request.txn_infos_size() > kTxnsPerResolveMax) {
    co_return InvalidArgument("the request has ", request.txn_infos_size(),
                              " transactions; the limit is ", kTxnsPerResolveMax);
  }
  kvrpcpb::ResolveLockRequest one;
  *one.mutable_context() = request.context();
  one.set_start_version(request.start_version());
  one.set_commit_version(request.commit_version());
  if (request.start_version() != 0) co_return co_await resolve(one);
  for (const tikvpb::TxnInfo& txn : request.txn_infos()) {
    one.set_start_version(txn.txn());
    one.set_commit_version(txn.status());
    auto response = co_await resolve(one);
    if (!response.ok() || response->has_error()) co_return response;
  }
  co_return kvrpcpb::ResolveLockResponse();
}

}  // namespace

TikvAnswer<tikvpb::CleanupResponse> TikvCleanup(const StatusHandler& check,
                                                const tikvpb::CleanupRequest& request) {
  const uint64_t start = request.start_version();
  kvrpcpb::CheckTxnStatusRequest question = StatusQuestion(request.key(), start);
  *question.mutable_context() = request.context();
  // The met lock of the question must count as expired.
  if (request.current_ts() != 0) {
    question.set_current_ts(std::max(request.current_ts(), start + (uint64_t{1} << kLogicalBits)));
  }
  TKV_CO_ASSIGN_OR_RETURN(const auto status, co_await check(question));
  tikvpb::CleanupResponse response;
  response.set_commit_version(status.commit_version());
  if (status.lock_ttl() != 0) {
    kvrpcpb::LockInfo& lock = *response.mutable_error()->mutable_locked();
    lock.set_key(request.key());
    lock.set_primary_lock(request.key());
    lock.set_lock_version(start);
    lock.set_lock_ttl(status.lock_ttl());
  }
  co_return response;
}

ResolveAnswer TikvResolveLock(TxnHandlers& handlers, const StatusHandler& ask_primary,
                              const tikvpb::ResolveLockRequest& request) {
  std::vector<std::string> named;
  if (request.start_version() != 0) named.assign(request.keys().begin(), request.keys().end());
  return ResolveEach(request, [&handlers, &ask_primary, keys = std::move(named)](const auto& one) {
    return ResolveVerified(handlers, ask_primary, keys, one);
  });
}

ResolveAnswer TikvResolveLockForReader(const ResolveHandler& resolve,
                                       const tikvpb::ResolveLockRequest& request) {
  return ResolveEach(request, resolve);
}

}  // namespace tinykv::txn
