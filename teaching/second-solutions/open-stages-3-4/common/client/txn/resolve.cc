#include "common/base/status.h"
#include "common/client/txn/lock_resolver.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {
namespace {

// Returns the commit timestamp of the lock's transaction, or 0 if it was rolled back.
asio::awaitable<absl::StatusOr<uint64_t>> AskPrimary(Cluster& cluster,
                                                     const kvrpcpb::LockInfo& lock) {
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t now, co_await cluster.Timestamp());
  kvrpcpb::CheckTxnStatusRequest request;
  request.set_primary_key(lock.primary_lock());
  request.set_lock_ts(lock.lock_version());
  request.set_current_ts(now);
  request.set_met_lock_ttl(lock.lock_ttl());
  const KeySpan primary(lock.primary_lock());
  TKV_CO_ASSIGN_OR_RETURN(const auto answer, co_await cluster.Call(primary, std::move(request)));
  if (answer.has_error()) co_return StatusOf(answer.error());
  if (answer.lock_ttl() == 0) co_return answer.commit_version();
  co_return Unavailable("key ", Quote(lock.key()), " is locked by transaction ",
                        lock.lock_version(), ", which is still running");
}

}  // namespace

asio::awaitable<absl::Status> LockResolver::Resolve(kvrpcpb::LockInfo lock) {
  std::optional<uint64_t> commit = Recall(lock.lock_version());
  if (!commit) {
    TKV_CO_ASSIGN_OR_RETURN(commit, co_await AskPrimary(cluster_, lock));
    Remember(lock.lock_version(), *commit);
  }
  kvrpcpb::ResolveLockRequest request;
  request.set_start_version(lock.lock_version());
  request.set_commit_version(*commit);
  const KeySpan locked(lock.key());
  TKV_CO_ASSIGN_OR_RETURN(const auto answer, co_await cluster_.Call(locked, std::move(request)));
  co_return answer.has_error() ? StatusOf(answer.error()) : absl::OkStatus();
}

}  // namespace tinykv
