// This file tells the state of a transaction, and moves its commit behind a reader.
#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"
#include "stage4-txn/product/locks/command_storage.h"
#include "stage4-txn/product/locks/lock_messages.h"
#include "stage4-txn/product/locks/locking_handlers.h"

namespace tinykv::txn {
namespace {

// Standing says what the transaction's lock at the key of a status check tells about it.
enum class Standing {
  kPrimary,    // The lock decides, or there is none.
  kStale,      // The lock is left from a time when the transaction had another primary.
  kSecondary,  // The client has asked at the wrong key.
  kTolerated,  // So has an older client. It can only be told to wait until the lock expires.
};

Standing StandingOf(const std::optional<LockRecord>& lock,
                    const kvrpcpb::CheckTxnStatusRequest& request, StatusProtocol protocol) {
  if (!lock || lock->primary == request.primary_key()) return Standing::kPrimary;
  // If a prewritten lock names this key, it is the primary, whatever a pessimistic lock says.
  if (lock->is_pessimistic() && !request.met_pessimistic_lock()) {
    return protocol == StatusProtocol::kTikv ? Standing::kStale : Standing::kPrimary;
  }
  return protocol == StatusProtocol::kOlderTikv ? Standing::kTolerated : Standing::kSecondary;
}

WriteSet RefuseSecondary(const std::string& key, const LockRecord& lock,
                         lockpb::CheckTxnStatusResponse& response) {
  lockpb::KeyError& error = *response.mutable_error();
  *error.mutable_primary_mismatch()->mutable_lock_info() = InfoOf(key, lock);
  error.set_abort(Concat("the primary key of transaction ", lock.start, " is ", Quote(lock.primary),
                         ", not ", Quote(key)));
  return {};
}

WriteSet RollBackStaleLock(const std::string& key, uint64_t start) {
  MvccWriter writer;
  writer.RollBack(key, start, LockRecord{.kind = RecordKind::kLock, .start = start});
  return std::move(writer).Take();
}

// Returns whether a transaction without a lock or a record at its primary counts as running.
// CheckStatus() gives it up if another one has locked or committed that key. But TiKV's clients
// wait for such a lock, and a pessimistic transaction may lock the key after such a commit.
bool MayStillLock(const kvrpcpb::CheckTxnStatusRequest& request, StatusProtocol protocol) {
  if (protocol == StatusProtocol::kTinyKv && !request.met_pessimistic_lock()) return false;
  const uint64_t now = std::max(request.current_ts(), request.lock_ts());
  return MillisecondsOf(now) - MillisecondsOf(request.lock_ts()) < request.met_lock_ttl();
}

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
    const kvrpcpb::CheckTxnStatusRequest& request, bool has_met_lock, StatusProtocol protocol) {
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
    const Standing standing = StandingOf(lock, request, protocol);
    if (standing == Standing::kSecondary) return RefuseSecondary(key, *lock, response);
    WriteSet rollback;
    if (standing == Standing::kStale) {
      rollback = RollBackStaleLock(key, lock->start);
      lock.reset();
    } else {
      TKV_ASSIGN_OR_RETURN(rollback, decide(reader));
    }
    const bool is_primary = standing == Standing::kPrimary;
    if (rollback.empty()) {
      return lock ? Push(key, *lock, is_primary ? caller : 0, response) : WriteSet();
    }
    if (lock && !is_primary && !lock->is_pessimistic()) {
      return RefuseSecondary(key, *lock, response);
    }
    if (!lock && MayStillLock(request, protocol)) {
      response.set_lock_ttl(request.met_lock_ttl());
      return WriteSet();
    }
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
  if (status.lock_ttl() != 0) response.set_lock_ttl(status.lock_ttl());
  response.set_commit_version(status.commit_version());
  co_return response;
}

}  // namespace tinykv::txn
