// This file tells the state of a transaction, and moves its commit behind a reader.
#include <optional>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/extras/locks/command_storage.h"
#include "stage4-txn/extras/locks/lock_messages.h"
#include "stage4-txn/extras/locks/locking_handlers.h"

namespace tinykv::txn {
namespace {

// Lets the reader at `caller` pass a running transaction, if that is possible.
WriteSet Push(const std::string& key, LockRecord lock, uint64_t caller,
              lockpb::CheckTxnStatusResponse& response) {
  WriteSet writes;
  // A reader of the newest value only needs to know that the transaction is not committed yet. A
  // writer that has sent no minimum would not repeat its commit.
  if (caller == kNewest || (caller != 0 && lock.min_commit_ts != 0)) {
    response.set_action(lockpb::MinCommitTSPushed);
    if (caller != kNewest && lock.min_commit_ts <= caller) {
      lock.min_commit_ts = caller + 1;
      writes.Put(ColumnFamily::kLock, EncodeBytes(key), Encode(lock));
    }
  }
  *response.mutable_lock_info() = InfoOf(key, lock);
  return writes;
}

}  // namespace

LockingHandlers::Answer<kvrpcpb::CheckTxnStatusResponse> LockingHandlers::KvCheckTxnStatus(
    const kvrpcpb::CheckTxnStatusRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto status,
                          co_await CheckPrimary(request, request.met_lock_ttl() != 0));
  if (status.has_error() && !request.met_pessimistic_lock()) {
    co_return InvalidArgument(status.error().abort());
  }
  kvrpcpb::CheckTxnStatusResponse response;
  response.set_lock_ttl(status.lock_ttl());
  response.set_commit_version(status.commit_version());
  response.set_is_pushed(status.action() == lockpb::MinCommitTSPushed);
  if (kvrpcpb::Action_IsValid(status.action())) {
    response.set_action(static_cast<kvrpcpb::Action>(status.action()));
  }
  co_return response;
}

LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> LockingHandlers::CheckPrimary(
    const kvrpcpb::CheckTxnStatusRequest& request, bool has_met_lock) {
  const std::string& key = request.primary_key();
  TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.lock_ts()));
  uint64_t caller = request.caller_start_ts();
  if (caller != 0 && caller != kNewest) {
    const absl::Status checked = co_await future_.Check(caller);
    if (!checked.ok()) caller = 0;  // The writer could not commit until then, so the reader waits.
  }
  CommandStorage storage(storage_, *waits_);
  lockpb::CheckTxnStatusResponse response;
  const auto around = [&](const MvccReader& reader,
                          CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    TKV_ASSIGN_OR_RETURN(auto lock, storage.LockOf(key));
    if (lock && lock->start != request.lock_ts()) lock.reset();
    // If a prewritten lock names this key, it is the primary, whatever a pessimistic lock says.
    if (lock && lock->primary != key &&
        (!lock->is_pessimistic() || request.met_pessimistic_lock())) {
      lockpb::KeyError& error = *response.mutable_error();
      *error.mutable_primary_mismatch()->mutable_lock_info() = InfoOf(key, *lock);
      error.set_abort(Concat("the primary key of transaction ", lock->start, " is ",
                             Quote(lock->primary), ", not ", Quote(key)));
      return WriteSet();
    }
    TKV_ASSIGN_OR_RETURN(WriteSet rollback, decide(reader));
    if (rollback.empty()) return lock ? Push(key, *lock, caller, response) : WriteSet();
    if (request.met_pessimistic_lock() && (!lock || lock->is_pessimistic())) {
      // The transaction may go on with another primary, so a record here would mislead clients.
      response.set_action(lock ? lockpb::TTLExpirePessimisticRollback
                               : lockpb::LockNotExistDoNothing);
      WriteSet removal;
      if (lock) removal.Delete(ColumnFamily::kLock, EncodeBytes(key));
      return removal;
    }
    if (!lock && !has_met_lock) TKV_RETURN_IF_ERROR(CheckLockAt(request.lock_ts()));
    response.set_action(lock ? lockpb::TTLExpireRollback : lockpb::LockNotExistRollback);
    return KeepVersions(reader, std::move(rollback));
  };
  CommandRunner runner(storage, latches_);
  const Command command(runner, request.context(), around);
  TKV_CO_ASSIGN_OR_RETURN(const auto status, co_await HandleCheckStatus(request, command));
  response.set_lock_ttl(status.lock_ttl());
  response.set_commit_version(status.commit_version());
  co_return response;
}

}  // namespace tinykv::txn
