#include "common/client/txn/lock_resolver.h"

#include <utility>

#include "common/base/status.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {

asio::awaitable<absl::Status> LockResolver::ResolveQuickly(kvrpcpb::LockInfo lock) {
  const std::optional<uint64_t> commit = RecallForOne(lock.lock_version());
  if (!commit && IsLive(lock.lock_version())) {
    co_return Unavailable("key ", Quote(lock.key()), " is locked by transaction ",
                          lock.lock_version(), " of this client");
  }
  if (!commit) co_return co_await Resolve(std::move(lock));
  const absl::Status status = co_await ResolveOne(lock, *commit);
  // A user who may only read must let the store find out how the transaction has ended.
  if (absl::IsPermissionDenied(status)) co_return co_await Resolve(std::move(lock));
  co_return status;
}

asio::awaitable<absl::Status> LockResolver::ResolveOne(const kvrpcpb::LockInfo& lock,
                                                       uint64_t commit) {
  // The requests of the transaction itself do the same. The store ignores the second one.
  const KeySpan locked(lock.key());
  if (commit == 0) {
    kvrpcpb::BatchRollbackRequest rollback;
    rollback.set_start_version(lock.lock_version());
    rollback.add_keys(lock.key());
    TKV_CO_ASSIGN_OR_RETURN(const kvrpcpb::BatchRollbackResponse answer,
                            co_await cluster_.Call(locked, std::move(rollback)));
    co_return answer.has_error() ? StatusOf(answer.error()) : absl::OkStatus();
  }
  kvrpcpb::CommitRequest late;
  late.set_start_version(lock.lock_version());
  late.set_commit_version(commit);
  late.add_keys(lock.key());
  TKV_CO_ASSIGN_OR_RETURN(const kvrpcpb::CommitResponse answer,
                          co_await cluster_.Call(locked, std::move(late)));
  co_return answer.has_error() ? StatusOf(answer.error()) : absl::OkStatus();
}

void LockResolver::Remember(uint64_t start, uint64_t commit) {
  if (commit == 0 && start == doubted_) return;
  MutexLock lock(memory_.mutex);
  if (!memory_.ends.try_emplace(start, End{.commit = commit}).second) return;
  memory_.remembered.push_back(start);
  if (memory_.remembered.size() <= kRememberedMax) return;
  memory_.ends.erase(memory_.remembered.front());
  memory_.remembered.pop_front();
}

std::optional<uint64_t> LockResolver::Recall(uint64_t start) const {
  MutexLock lock(memory_.mutex);
  const auto found = memory_.ends.find(start);
  if (found == memory_.ends.end()) return std::nullopt;
  return found->second.commit;
}

bool LockResolver::IsLive(uint64_t start) const {
  MutexLock lock(memory_.mutex);
  return !memory_.ends.contains(start) && memory_.live.contains(start);
}

std::optional<uint64_t> LockResolver::RecallForOne(uint64_t start) {
  MutexLock lock(memory_.mutex);
  const auto found = memory_.ends.find(start);
  if (found == memory_.ends.end() || found->second.single_locks == kSingleLocksMax)
    return std::nullopt;
  ++found->second.single_locks;
  return found->second.commit;
}

}  // namespace tinykv
