// This file prewrites a key of a pessimistic transaction. Its conflicts were checked when the
// transaction took its locks, so HandlePrewrite() cannot decide it.
#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "database/txn/locks/pessimistic_locks.h"

namespace tinykv::txn {
namespace {

using KeyOutcome = LockExtension::Outcome;

absl::StatusOr<KeyOutcome> CheckPessimisticKey(const MvccReader& reader, uint64_t start,
                                               const LockExtension::Key& key) {
  using enum KeyRefusal::Reason;
  const KeyRule& rule = key.rule;
  const auto refused = [&](KeyRefusal::Reason reason, const CommitSummary& version = {}) {
    return KeyOutcome{.refusal = KeyRefusal{.reason = reason, .key = key.name, .version = version}};
  };
  const bool is_own = key.lock && key.lock->start == start;
  // With another for_update_ts, the lock was lost, and a late request has taken it again.
  const bool is_expected =
      is_own && (rule.for_update_ts == 0 || rule.for_update_ts == key.lock->for_update_ts);
  if (rule.needs_lock && is_expected) return KeyOutcome{.is_accepted = true};
  TKV_ASSIGN_OR_RETURN(const History history, reader.GetHistory(key.name, start));
  if (history.own && history.own->kind != RecordKind::kRollback) return KeyOutcome();
  // If no other transaction has used the key meanwhile, the loss of the lock has done no harm.
  if (rule.needs_lock && key.may_retake && !key.lock && !history.own && history.conflict == 0) {
    return KeyOutcome{.is_accepted = true};
  }
  if (rule.needs_lock || (is_own && !is_expected)) return refused(kLostLock);
  if (history.own) return refused(kConflict, {start, start});
  if (history.conflict > rule.conflicts_after) {
    if (rule.conflicts_after != 0) return refused(kLostLock);
    TKV_ASSIGN_OR_RETURN(const auto record, reader.GetRecord({key.name, history.conflict}));
    return refused(kConflict, {.start = record ? record->start : 0, .commit = history.conflict});
  }
  if (is_own || !key.lock) return KeyOutcome{.is_accepted = true};
  return KeyOutcome{.refusal = KeyRefusal{.reason = kLocked, .key = key.name, .lock = *key.lock}};
}

}  // namespace

absl::StatusOr<KeyOutcome> PessimisticLocks::Prewrite(const MvccReader& reader,
                                                      const kvrpcpb::PrewriteRequest& request,
                                                      const Key& key, MvccWriter& writer) {
  TKV_ASSIGN_OR_RETURN(Outcome outcome, CheckPessimisticKey(reader, request.start_version(), key));
  if (!outcome.is_accepted || key.mutation == nullptr) return outcome;
  LockRecord lock = {.kind = KindOf(key.mutation->op()),
                     .start = request.start_version(),
                     .ttl_ms = request.lock_ttl(),
                     .primary = request.primary_lock()};
  if (key.lock) {
    // Keep what heartbeats and readers have raised.
    lock.ttl_ms = std::max(lock.ttl_ms, key.lock->ttl_ms);
    // A serializable transaction would have to check its reads again after each push. So its lock
    // allows none, unless a reader already relies on it.
    const bool was_pushed = key.lock->min_commit_ts > lock.start + 1;
    if (was_pushed || !request.has_reads()) lock.min_commit_ts = key.lock->min_commit_ts;
  }
  writer.Lock(key.name, std::move(lock), key.mutation->value());
  return outcome;
}

}  // namespace tinykv::txn
