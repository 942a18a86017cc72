#include "database/tikv/lock_messages.h"

#include <google/protobuf/unknown_field_set.h>

#include "common/base/status.h"

namespace tinykv::txn {
namespace {

tikvpb::Op LockTypeOf(const LockRecord& lock) {
  if (lock.is_pessimistic()) return tikvpb::PessimisticLock;
  if (lock.kind == RecordKind::kLock) return tikvpb::Lock;
  return lock.kind == RecordKind::kDelete ? tikvpb::Del : tikvpb::Put;
}

}  // namespace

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
  info.set_primary_lock(lock.primary_at(key));
  info.set_lock_version(lock.start);
  info.set_lock_ttl(lock.ttl_ms);
  info.set_txn_size(lock.txn_size);
  info.set_lock_type(LockTypeOf(lock));
  info.set_lock_for_update_ts(lock.for_update_ts);
  info.set_min_commit_ts(lock.min_commit_ts);
  info.set_use_async_commit(lock.is_async);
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

}  // namespace tinykv::txn
