// This file removes locks: by commits, by rollbacks, and without ending their transactions.
#include <set>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "stage4-txn/product/locks/command_storage.h"
#include "stage4-txn/product/locks/lock_messages.h"
#include "stage4-txn/product/locks/locking_handlers.h"

namespace tinykv::txn {
namespace {

// Sets the error of `response` if the lock of the primary `key` forbids the commit.
void CheckPrimaryCommit(const kvrpcpb::CommitRequest& request, const std::string& key,
                        const LockRecord& lock, lockpb::CommitResponse& response) {
  if (lock.is_pessimistic()) {
    response.mutable_error()->set_retryable(
        Concat("transaction ", lock.start, " has not prewritten its primary key ", Quote(key)));
  } else if (request.commit_version() < lock.min_commit_ts) {
    lockpb::CommitTsExpired& expired = *response.mutable_error()->mutable_commit_ts_expired();
    expired.set_start_ts(lock.start);
    expired.set_attempted_commit_ts(request.commit_version());
    expired.set_key(key);
    expired.set_min_commit_ts(lock.min_commit_ts);
  }
}

// Returns `writes` without the puts of these storage keys.
WriteSet WithoutPuts(WriteSet writes, const std::set<std::string>& dropped) {
  if (dropped.empty()) return writes;
  WriteSet kept;
  for (const Modify& modify : writes.modifies()) {
    if (modify.type == Modify::Type::kDelete) {
      kept.Delete(modify.column_family, modify.key);
    } else if (!dropped.contains(modify.key)) {
      kept.Put(modify.column_family, modify.key, modify.value);
    }
  }
  return kept;
}

}  // namespace

LockingHandlers::Answer<kvrpcpb::CommitResponse> LockingHandlers::KvCommit(
    const kvrpcpb::CommitRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await CommitKeys(request));
  kvrpcpb::CommitResponse response;
  if (result.has_error()) *response.mutable_error() = TinyKvErrorOf(result.error());
  response.set_min_commit_ts(result.error().commit_ts_expired().min_commit_ts());
  co_return response;
}

LockingHandlers::Answer<kvrpcpb::BatchRollbackResponse> LockingHandlers::KvBatchRollback(
    const kvrpcpb::BatchRollbackRequest& request) {
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.start_version()));
  for (const std::string& key : request.keys()) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  co_return co_await RunRollback(request);
}

LockingHandlers::Answer<lockpb::PrewriteResponse> LockingHandlers::UnlockKeys(
    const lockpb::PessimisticRollbackRequest& request) {
  const uint64_t start = request.start_version();
  const auto is_meant = [&](const LockRecord& lock) {
    return lock.start == start && lock.for_update_ts <= request.for_update_ts();
  };
  std::vector<std::string> keys(request.keys().begin(), request.keys().end());
  for (const std::string& key : keys) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  if (keys.empty()) {
    TKV_CO_RETURN_IF_ERROR(co_await UnlockRegion(request.context(), start, is_meant));
  } else {
    TKV_CO_RETURN_IF_ERROR(co_await Unlock(request.context(), std::move(keys), is_meant));
  }
  co_return lockpb::PrewriteResponse();
}

LockingHandlers::Answer<lockpb::CommitResponse> LockingHandlers::CommitKeys(
    const kvrpcpb::CommitRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckCommit(request.start_version(), request.commit_version()));
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.commit_version()));
  for (const std::string& key : request.keys()) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  auto response = co_await RunCommit(request);
  if (response.ok() && !response->error().retryable().empty()) {
    // The transaction may have been committed, but the record is gone.
    TKV_CO_RETURN_IF_ERROR(CheckLockAt(request.start_version()));
  }
  co_return response;
}

asio::awaitable<absl::Status> LockingHandlers::Unlock(const kvrpcpb::Context& context,
                                                      std::vector<std::string> keys,
                                                      LockFilter is_meant) {
  if (keys.empty()) co_return absl::OkStatus();
  CommandStorage storage(storage_, *waits_);
  const auto decide = [&](const MvccReader&) -> absl::StatusOr<WriteSet> {
    WriteSet writes;
    for (const std::string& key : keys) {
      TKV_ASSIGN_OR_RETURN(const auto lock, storage.LockOf(key));
      if (!lock || !lock->is_pessimistic() || !is_meant(*lock)) continue;
      writes.Delete(ColumnFamily::kLock, EncodeBytes(key));
    }
    return writes;
  };
  CommandRunner runner(storage, latches_);
  co_return co_await runner.Run(context, keys, decide);
}

asio::awaitable<absl::Status> LockingHandlers::UnlockRegion(const kvrpcpb::Context& context,
                                                            uint64_t start, LockFilter is_meant) {
  KeyRange rest;
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(const auto locks, co_await NextLocks(context, start, rest));
    std::vector<std::string> keys;
    for (const LockedKey& locked : locks) keys.push_back(locked.key);
    TKV_CO_RETURN_IF_ERROR(co_await Unlock(context, std::move(keys), is_meant));
    if (locks.size() < kReleasedKeysMax) co_return absl::OkStatus();
  }
}

LockingHandlers::Answer<std::vector<LockedKey>> LockingHandlers::NextLocks(
    const kvrpcpb::Context& context, uint64_t start, KeyRange& rest) {
  if (!rest.start.empty()) co_await SwitchTo(executor_);
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await storage_.Reader(context));
  const auto is_own = [&](const LockedKey& locked) { return locked.lock.start == start; };
  auto locks = MvccReader(*reader).GetLocks(rest, {.limit = kReleasedKeysMax}, is_own);
  if (locks.ok() && !locks->empty()) rest.start = locks->back().key + '\0';
  co_return locks;
}

LockingHandlers::Answer<lockpb::CommitResponse> LockingHandlers::RunCommit(
    const kvrpcpb::CommitRequest& request) {
  CommandStorage storage(storage_, *waits_);
  lockpb::CommitResponse response;
  const auto around = [&](const MvccReader& reader,
                          CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    std::set<std::string> unwritten;
    for (const std::string& key : request.keys()) {
      TKV_ASSIGN_OR_RETURN(const auto lock, storage.LockOf(key));
      if (!lock || lock->start != request.start_version()) continue;
      if (lock->primary == key) CheckPrimaryCommit(request, key, *lock, response);
      if (response.has_error()) return WriteSet();
      if (lock->is_pessimistic())
        unwritten.insert(Encode(VersionKey{key, request.commit_version()}));
    }
    TKV_ASSIGN_OR_RETURN(WriteSet writes, decide(reader));
    return WithoutPuts(std::move(writes), unwritten);
  };
  CommandRunner runner(storage, latches_);
  const Command command(runner, request.context(), around);
  TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await HandleCommit(request, command));
  if (result.has_error()) response.mutable_error()->set_retryable(result.error().retryable());
  co_return response;
}

LockingHandlers::Answer<kvrpcpb::BatchRollbackResponse> LockingHandlers::RunRollback(
    const kvrpcpb::BatchRollbackRequest& request) {
  const auto around = [](const MvccReader& reader,
                         CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    TKV_ASSIGN_OR_RETURN(WriteSet writes, decide(reader));
    return KeepVersions(reader, std::move(writes));
  };
  CommandStorage storage(storage_, *waits_);
  CommandRunner runner(storage, latches_);
  const Command command(runner, request.context(), around);
  co_return co_await HandleRollback(request, command);
}

}  // namespace tinykv::txn
