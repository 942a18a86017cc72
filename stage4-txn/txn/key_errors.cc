#include "stage4-txn/txn/key_errors.h"

#include <utility>

namespace tinykv::txn {

kvrpcpb::KeyError LockedError(const LockedKey& locked) {
  kvrpcpb::KeyError error;
  kvrpcpb::LockInfo& info = *error.mutable_locked();
  info.set_key(locked.key);
  info.set_primary_lock(locked.lock.primary_at(locked.key));
  info.set_lock_version(locked.lock.start);
  info.set_lock_ttl(locked.lock.ttl_ms);
  info.set_min_commit_ts(locked.lock.min_commit_ts);
  info.set_is_async(locked.lock.is_async);
  return error;
}

kvrpcpb::KeyError ConflictError(const std::string& key, const kvrpcpb::PrewriteRequest& request,
                                uint64_t conflict) {
  kvrpcpb::KeyError error;
  kvrpcpb::WriteConflict& info = *error.mutable_conflict();
  info.set_start_ts(request.start_version());
  info.set_conflict_ts(conflict);
  info.set_key(key);
  info.set_primary(request.primary_lock());
  return error;
}

kvrpcpb::KeyError RetryableError(std::string text) {
  kvrpcpb::KeyError error;
  error.set_retryable(std::move(text));
  return error;
}

kvrpcpb::KeyError AbortError(std::string text) {
  kvrpcpb::KeyError error;
  error.set_abort(std::move(text));
  return error;
}

}  // namespace tinykv::txn
