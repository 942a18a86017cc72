#include "stage4-txn/product/locks/lock_messages.h"

#include <google/protobuf/unknown_field_set.h>

#include "common/base/check.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/version_cursor.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {
namespace {

absl::StatusOr<Committed> FirstCommitted(VersionCursor at, bool counts_locks) {
  for (; at.Valid(); at.Next()) {
    const RecordKind kind = at.record().kind;
    if (kind == RecordKind::kRollback || (kind == RecordKind::kLock && !counts_locks)) continue;
    return Committed{at.record().start, at.timestamp(), kind == RecordKind::kPut};
  }
  TKV_RETURN_IF_ERROR(at.status());
  return Committed();
}

tikvpb::Op LockTypeOf(const LockRecord& lock) {
  if (lock.is_pessimistic()) return tikvpb::PessimisticLock;
  if (lock.kind == RecordKind::kLock) return tikvpb::Lock;
  return lock.kind == RecordKind::kDelete ? tikvpb::Del : tikvpb::Put;
}

}  // namespace

absl::StatusOr<Committed> LastChange(StorageReader& reader, const std::string& key,
                                     uint64_t timestamp) {
  return FirstCommitted(VersionCursor(reader, key, timestamp), /*counts_locks=*/false);
}

absl::StatusOr<Committed> LastCommit(StorageReader& reader, const std::string& key) {
  return FirstCommitted(VersionCursor(reader, key, kNewest), /*counts_locks=*/true);
}

lockpb::ContextAdditions AdditionsOf(const kvrpcpb::Context& context) {
  using Additions = lockpb::ContextAdditions;
  Additions additions;
  const auto& fields = kvrpcpb::Context::GetReflection()->GetUnknownFields(context);
  // Most requests have none of the fields, and need not be parsed again.
  for (int i = 0; i < fields.field_count(); ++i) {
    if (Additions::descriptor()->FindFieldByNumber(fields.field(i).number()) == nullptr) continue;
    if (!additions.ParseFromString(context.SerializeAsString())) additions.Clear();
    break;
  }
  return additions;
}

lockpb::LockInfo InfoOf(const std::string& key, const LockRecord& lock) {
  lockpb::LockInfo info;
  info.set_key(key);
  info.set_primary_lock(lock.primary);
  info.set_lock_version(lock.start);
  info.set_lock_ttl(lock.ttl_ms);
  info.set_txn_size(lock.txn_size);
  info.set_lock_type(LockTypeOf(lock));
  info.set_lock_for_update_ts(lock.for_update_ts);
  info.set_min_commit_ts(lock.min_commit_ts);
  return info;
}

lockpb::KeyError LockedBy(const std::string& key, const LockRecord& lock) {
  lockpb::KeyError error;
  *error.mutable_locked() = InfoOf(key, lock);
  return error;
}

lockpb::KeyError ErrorOf(const Conflict& conflict) {
  lockpb::KeyError error;
  lockpb::WriteConflict& info = *error.mutable_conflict();
  info.set_key(conflict.key);
  info.set_primary(conflict.primary);
  info.set_start_ts(conflict.start);
  info.set_conflict_ts(conflict.winner.start);
  info.set_conflict_commit_ts(conflict.winner.commit);
  info.set_reason(conflict.reason);
  return error;
}

lockpb::KeyError AbortOf(const std::string& message, const char* name) {
  lockpb::KeyError error;
  error.set_abort(Concat(message, " (", name, ")"));
  return error;
}

kvrpcpb::KeyError TinyKvErrorOf(const lockpb::KeyError& error) {
  TKV_CHECK(!IsPessimisticLock(error));
  if (error.has_locked()) {
    const lockpb::LockInfo& info = error.locked();
    return LockedError({.key = info.key(),
                        .lock = {.start = info.lock_version(),
                                 .ttl_ms = info.lock_ttl(),
                                 .primary = info.primary_lock(),
                                 .min_commit_ts = info.min_commit_ts()}});
  }
  if (error.has_commit_ts_expired()) {
    const lockpb::CommitTsExpired& expired = error.commit_ts_expired();
    return RetryableError(Concat("a reader has passed transaction ", expired.start_ts(),
                                 ", so it cannot commit before ", expired.min_commit_ts()));
  }
  if (!error.retryable().empty()) return RetryableError(error.retryable());
  if (!error.has_conflict()) return AbortError(error.abort());
  kvrpcpb::PrewriteRequest loser;
  loser.set_start_version(error.conflict().start_ts());
  loser.set_primary_lock(error.conflict().primary());
  return ConflictError(error.conflict().key(), loser, error.conflict().conflict_commit_ts());
}

}  // namespace tinykv::txn
