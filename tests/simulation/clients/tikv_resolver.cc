#include "tests/simulation/clients/tikv_resolver.h"

#include <algorithm>
#include <chrono>

#include "common/client/txn/txn_status.h"
#include "common/storage/timestamp.h"
#include "graders/task/weighted.h"

namespace tinykv::simulation {
namespace {

constexpr Duration kLockPause = std::chrono::milliseconds(100);

bool IsPessimistic(const lockpb::LockInfo& lock) {
  return lock.lock_type() == tikvpb::PessimisticLock;
}

bool HasExpired(const lockpb::LockInfo& lock, uint64_t now) {
  return MillisecondsOf(now - lock.lock_version()) >= lock.lock_ttl();
}

}  // namespace

absl::Status TikvResolver::Settle(const lockpb::LockInfo& lock, uint64_t now, Reading* reading) {
  Random& random = cluster_.random();
  if (kind_ != TikvKind::kGo || random.OneIn(3)) reading = nullptr;
  const int passed = reading == nullptr ? 0 : reading->passed.resolved_locks_size();
  const bool cleans_up = kind_ == TikvKind::kOld && !IsPessimistic(lock) && HasExpired(lock, now);
  TKV_ASSIGN_OR_RETURN(const End end, cleans_up
                                          ? CleanUp(lock)
                                          : CheckStatus(lock, now, /*is_forced=*/false, reading));
  if (!end) {
    const bool is_pushed = reading != nullptr && reading->passed.resolved_locks_size() > passed;
    if (!is_pushed) Thread::Sleep(kLockPause);
    return absl::OkStatus();
  }
  if (IsPessimistic(lock)) return Unlock(lock.key(), lock.lock_version());
  if (reading != nullptr && !lock.use_async_commit()) {
    const bool is_visible = *end != 0 && *end <= reading->timestamp;
    is_visible ? reading->passed.add_committed_locks(lock.lock_version())
               : reading->passed.add_resolved_locks(lock.lock_version());
    return absl::OkStatus();
  }
  tikvpb::ResolveLockRequest resolve;
  if (random.OneIn(2) || (kind_ == TikvKind::kGo && lock.use_async_commit())) {
    resolve.add_keys(lock.key());
  }
  if (resolve.keys().empty() && random.OneIn(2)) {
    resolve.add_txn_infos()->set_txn(lock.lock_version());
    resolve.mutable_txn_infos(0)->set_status(*end);
  } else {
    resolve.set_start_version(lock.lock_version());
    resolve.set_commit_version(*end);
  }
  TKV_ASSIGN_OR_RETURN(const auto resolved, regions_.Ask<kvrpcpb::ResolveLockResponse>(
                                                lock.key(), "KvResolveLock", resolve));
  return resolved.has_error() ? StatusOf(resolved.error()) : absl::OkStatus();
}

absl::Status TikvResolver::Unlock(const std::string& key, uint64_t start) {
  lockpb::PessimisticRollbackRequest request;
  request.set_start_version(start);
  request.set_for_update_ts(UINT64_MAX);
  if (!cluster_.random().OneIn(4)) request.add_keys(key);
  return regions_.Ask<lockpb::PrewriteResponse>(key, "KVPessimisticRollback", request).status();
}

void TikvResolver::AskAboutEnd(const std::string& primary, const std::string& key, uint64_t start) {
  lockpb::LockInfo lock;  // It has expired.
  lock.set_primary_lock(primary);
  lock.set_lock_version(start);
  lock.set_key(key);
  lockpb::CheckSecondaryLocksRequest secondary;
  secondary.set_start_version(start);
  secondary.add_keys(key);
  enum Question { kCleanUp, kCheckStatus, kCheckSecondary };
  switch (grading::DrawWeighted<Question>(
      cluster_.random(), {{kCleanUp, 1}, {kCheckStatus, 1}, {kCheckSecondary, 1}})) {
    case kCleanUp:
      return CleanUp(lock).IgnoreError();
    case kCheckStatus:
      return CheckStatus(lock, start, /*is_forced=*/false).IgnoreError();
    case kCheckSecondary:
      return regions_
          .Ask<lockpb::CheckSecondaryLocksResponse>(key, "KvCheckSecondaryLocks", secondary)
          .IgnoreError();
  }
}

absl::StatusOr<TikvResolver::End> TikvResolver::CheckStatus(const lockpb::LockInfo& lock,
                                                            uint64_t now, bool is_forced,
                                                            Reading* reading) {
  lockpb::CheckTxnStatusRequest request;
  request.set_primary_key(lock.primary_lock());
  request.set_lock_ts(lock.lock_version());
  request.set_current_ts(lock.lock_ttl() == 0 ? UINT64_MAX : now);
  request.set_rollback_if_not_exist(HasExpired(lock, now));
  request.set_resolving_pessimistic_lock(IsPessimistic(lock));
  request.set_verify_is_primary(true);
  request.set_force_sync_commit(is_forced);
  if (reading != nullptr) request.set_caller_start_ts(reading->timestamp);
  TKV_ASSIGN_OR_RETURN(const auto status, regions_.Ask<lockpb::CheckTxnStatusResponse>(
                                              lock.primary_lock(), "KvCheckTxnStatus", request));
  if (reading != nullptr && status.action() == lockpb::MinCommitTSPushed) {
    reading->passed.add_resolved_locks(lock.lock_version());
    return End();
  }
  const lockpb::LockInfo& primary = status.lock_info();
  if (kind_ == TikvKind::kGo && !is_forced && primary.use_async_commit() &&
      HasExpired(primary, now)) {
    return CheckSecondaries(lock, primary, now);
  }
  if (status.error().has_txn_not_found() || status.lock_ttl() != 0) return End();
  if (status.has_error() && !IsPessimistic(lock)) {
    return Conflict(lock.key(), status.error().ShortDebugString());
  }
  return End(status.commit_version());
}

absl::StatusOr<TikvResolver::End> TikvResolver::CheckSecondaries(const lockpb::LockInfo& lock,
                                                                 const lockpb::LockInfo& primary,
                                                                 uint64_t now) {
  uint64_t commit = primary.min_commit_ts();
  for (const std::string& key : primary.secondaries()) {
    lockpb::CheckSecondaryLocksRequest request;
    request.set_start_version(lock.lock_version());
    request.add_keys(key);
    TKV_ASSIGN_OR_RETURN(const auto found, regions_.Ask<lockpb::CheckSecondaryLocksResponse>(
                                               key, "KvCheckSecondaryLocks", request));
    if (found.locks().empty()) return End(found.commit_ts());
    if (!found.locks(0).use_async_commit()) return CheckStatus(lock, now, /*is_forced=*/true);
    commit = std::max(commit, found.locks(0).min_commit_ts());
  }
  return End(commit);
}

absl::StatusOr<TikvResolver::End> TikvResolver::CleanUp(const lockpb::LockInfo& lock) {
  tikvpb::CleanupRequest request;
  request.set_key(lock.primary_lock());
  request.set_start_version(lock.lock_version());
  TKV_ASSIGN_OR_RETURN(const auto ended, regions_.Ask<tikvpb::CleanupResponse>(
                                             lock.primary_lock(), "KvCleanup", request));
  if (ended.has_error()) return StatusOf(ended.error());
  return End(ended.commit_version());
}

}  // namespace tinykv::simulation
