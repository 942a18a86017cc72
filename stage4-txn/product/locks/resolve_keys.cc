// This file ends the locks that another client has left.
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage4-txn/product/locks/lock_messages.h"
#include "stage4-txn/product/locks/locking_handlers.h"

namespace tinykv::txn {
namespace {

constexpr int kTxnsPerResolveMax = 4096;
constexpr uint64_t kLargeTxnKeysMin = 512;

}  // namespace

LockingHandlers::Answer<kvrpcpb::ResolveLockResponse> LockingHandlers::KvResolveLock(
    const kvrpcpb::ResolveLockRequest& request) {
  return Resolve(request, {}, /*verifies=*/false);
}

LockingHandlers::Answer<kvrpcpb::ResolveLockResponse> LockingHandlers::ResolveKeys(
    const tikvpb::ResolveLockRequest& request) {
  if (request.txn_infos_size() > kTxnsPerResolveMax) {
    co_return InvalidArgument("the request has ", request.txn_infos_size(),
                              " transactions; the limit is ", kTxnsPerResolveMax);
  }
  std::vector<std::pair<uint64_t, uint64_t>> ends;
  std::vector<std::string> keys;
  if (request.start_version() != 0) {
    ends.emplace_back(request.start_version(), request.commit_version());
    keys.assign(request.keys().begin(), request.keys().end());
  } else {
    for (const auto& txn : request.txn_infos()) ends.emplace_back(txn.txn(), txn.status());
  }
  kvrpcpb::ResolveLockRequest one;
  *one.mutable_context() = request.context();
  for (const auto& end : ends) {
    one.set_start_version(end.first);
    one.set_commit_version(end.second);
    TKV_CO_RETURN_IF_ERROR(co_await future_.Check(one.commit_version()));
    auto response = co_await Resolve(one, keys, /*verifies=*/environment_.ask_primary != nullptr);
    if (!response.ok() || response->has_error()) co_return response;
  }
  co_return kvrpcpb::ResolveLockResponse();
}

LockingHandlers::Answer<kvrpcpb::ResolveLockResponse> LockingHandlers::Resolve(
    kvrpcpb::ResolveLockRequest request, std::vector<std::string> keys, bool verifies) {
  const uint64_t start = request.start_version();
  if (request.commit_version() != 0) {
    TKV_CO_RETURN_IF_ERROR(CheckCommit(start, request.commit_version()));
  }
  if (!keys.empty()) {
    std::vector<LockedKey> named;
    TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(request.context()));
    for (std::string& key : keys) {
      TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(key)));
      TKV_CO_ASSIGN_OR_RETURN(auto lock, MvccReader(*reader).GetLock(key));
      if (lock && lock->start == start) named.push_back({std::move(key), *std::move(lock)});
    }
    reader.reset();
    // A scan of client-go names only the first lock. It would read past each other one with a
    // request of its own, and leave them all to the next scan.
    if (named.empty() || named.front().lock.txn_size < kLargeTxnKeysMin) {
      co_return co_await ResolveFound(request, std::move(named), verifies);
    }
  }
  KeyRange rest;
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(auto locks, co_await NextLocks(request.context(), start, rest));
    const bool is_last = locks.size() < kReleasedKeysMax;
    auto response = co_await ResolveFound(request, std::move(locks), verifies);
    if (is_last || !response.ok() || response->has_error()) co_return response;
  }
}

LockingHandlers::Answer<kvrpcpb::ResolveLockResponse> LockingHandlers::ResolveFound(
    const kvrpcpb::ResolveLockRequest& request, std::vector<LockedKey> locks, bool verifies) {
  std::vector<std::string> pessimistic;
  for (const auto& [key, lock] : locks) {
    if (lock.is_pessimistic()) pessimistic.push_back(key);
  }
  const auto is_own = [&](const LockRecord& lock) { return lock.start == request.start_version(); };
  TKV_CO_RETURN_IF_ERROR(co_await Unlock(request.context(), std::move(pessimistic), is_own));
  std::erase_if(locks, [](const LockedKey& locked) { return locked.lock.is_pessimistic(); });
  kvrpcpb::ResolveLockResponse response;
  if (locks.empty()) co_return response;

  uint64_t commit_timestamp = request.commit_version();
  if (verifies && commit_timestamp == 0) {
    TKV_CO_ASSIGN_OR_RETURN(commit_timestamp, co_await EndAtPrimary(locks.front().lock));
  }
  const auto fill = [&](auto& command) {
    *command.mutable_context() = request.context();
    command.set_start_version(request.start_version());
    for (const LockedKey& locked : locks) command.add_keys(locked.key);
  };
  if (commit_timestamp != 0) {
    kvrpcpb::CommitRequest commit;
    fill(commit);
    commit.set_commit_version(commit_timestamp);
    TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await RunCommit(commit));
    if (result.has_error()) *response.mutable_error() = TinyKvErrorOf(result.error());
  } else {
    kvrpcpb::BatchRollbackRequest rollback;
    fill(rollback);
    TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await RunRollback(rollback));
    if (result.has_error()) *response.mutable_error() = result.error();
  }
  co_return response;
}

LockingHandlers::Answer<uint64_t> LockingHandlers::EndAtPrimary(const LockRecord& lock) {
  kvrpcpb::CheckTxnStatusRequest question;
  question.set_primary_key(lock.primary);
  question.set_lock_ts(lock.start);
  question.set_current_ts(kNewest);  // All locks have expired then.
  question.set_met_lock_ttl(1);
  const auto status = co_await environment_.ask_primary(question);
  if (status.ok() && status->has_error()) co_return FailedPrecondition(status->error().abort());
  if (status.ok() && !status->has_region_error() && status->lock_ttl() == 0) {
    co_return status->commit_version();
  }
  co_return ServerIsBusy(Concat("the end of transaction ", lock.start, " is not known yet"));
}

}  // namespace tinykv::txn
