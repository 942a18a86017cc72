// Students write the Committer, so async commit lies between it and the cluster. The Committer runs
// both phases as usual. But once all keys have async locks, its request for a timestamp and the
// commit of its primary are answered here, without waiting for a server.
//
// A prewrite without an answer may have completed the transaction. So a Committer that gives up may
// be wrong, and its result counts only if some key can never get an async lock.
#include "database/client/async_commit.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/client/txn/transaction.h"
#include "common/client/txn/txn_status.h"
#include "common/env/coroutine.h"

namespace tinykv {
namespace {

// The lock of the primary lists all keys. These are also the limits of client-go.
constexpr size_t kAsyncKeysMax = 256;
constexpr size_t kAsyncKeyBytesMax = 4 << 10;

// AsyncLocks knows which keys of a transaction have async locks, or may have them.
//
// Thread-safety: safe.
class AsyncLocks {
 public:
  explicit AsyncLocks(const WriteBuffer& writes) {
    for (const auto& [key, write] : writes) keys_.emplace(key, KeyState());
  }

  // Makes `request` ask for async locks, unless it is too late for them. Returns whether it does.
  bool Prepare(kvrpcpb::PrewriteRequest& request) {
    MutexLock lock(mutex_);
    // A one-phase commit is faster, and leaves ordinary locks if it does not happen.
    if (primary_.empty() && request.key_count() != 0) is_ordinary_ = true;
    if (is_ordinary_) return false;
    primary_ = request.primary_lock();
    request.clear_key_count();
    request.set_use_async_commit(true);
    for (const kvrpcpb::Mutation& mutation : request.mutations()) {
      ++keys_[mutation.key()].attempts;
      if (mutation.key() != primary_) continue;
      for (const auto& [key, state] : keys_) {
        if (key != primary_) request.add_secondaries(key);
      }
    }
    return true;
  }

  // Notes that an attempt for `keys` has locked none of them, and never will.
  void OnRefusal(const Keys& keys) {
    MutexLock lock(mutex_);
    for (const std::string& key : keys) --keys_[key].attempts;
  }

  void OnResponse(const Keys& keys, const kvrpcpb::PrewriteResponse& response) {
    if (response.is_only_copy()) OnRefusal(keys);
    MutexLock lock(mutex_);
    // A conflict also makes all other copies of the request fail.
    if (std::ranges::any_of(response.errors(), &kvrpcpb::KeyError::has_conflict)) {
      is_ordinary_ = true;
    }
    if (!response.errors().empty()) return;
    if (response.min_commit_ts() == 0) is_ordinary_ = true;
    commit_ = std::max(commit_, response.min_commit_ts());
    for (const std::string& key : keys) keys_[key].is_locked = true;
  }

  // Returns the commit timestamp if all keys are known to have async locks, and otherwise 0.
  uint64_t CommitTimestamp() const {
    MutexLock lock(mutex_);
    const auto is_locked = [](const auto& entry) { return entry.second.is_locked; };
    return !is_ordinary_ && std::ranges::all_of(keys_, is_locked) ? commit_ : 0;
  }

  // Returns true if some key has no async lock, and none is on its way. It will then get none.
  bool RuleOut() {
    MutexLock lock(mutex_);
    const auto is_untouched = [](const auto& entry) { return entry.second.attempts == 0; };
    if (std::ranges::any_of(keys_, is_untouched)) is_ordinary_ = true;
    return is_ordinary_;
  }

  // Returns an empty key if no request has asked for async locks.
  std::string primary() const {
    MutexLock lock(mutex_);
    return primary_;
  }

  Keys AllKeys() const {
    MutexLock lock(mutex_);
    Keys all;
    for (const auto& [key, state] : keys_) all.push_back(key);
    return all;
  }

 private:
  struct KeyState {
    int attempts = 0;  // that may have locked the key, or may still do so
    bool is_locked = false;
  };

  mutable Mutex mutex_;
  std::map<std::string, KeyState> keys_ ABSL_GUARDED_BY(mutex_);
  std::string primary_ ABSL_GUARDED_BY(mutex_);
  uint64_t commit_ ABSL_GUARDED_BY(mutex_) = 0;
  // Some key will never have an async lock, so only a commit of the primary commits.
  bool is_ordinary_ ABSL_GUARDED_BY(mutex_) = false;
};

class AsyncCommit final : public TimedCommit, public std::enable_shared_from_this<AsyncCommit> {
 public:
  AsyncCommit(Services& shared, const Transaction& txn, Duration end)
      : TimedCommit(shared, txn, end), shared_resolver_(shared.resolver), locks_(*txn.writes()) {}

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override {
    if (const uint64_t commit = locks_.CommitTimestamp(); commit != 0) co_return commit;
    co_return co_await TimedCommit::Timestamp();
  }

  asio::awaitable<absl::StatusOr<uint64_t>> Conclude(absl::StatusOr<uint64_t> result) override {
    if (locks_.primary().empty()) co_return result;
    uint64_t commit = locks_.CommitTimestamp();
    if (result.ok()) co_return commit != 0 ? commit : *result;
    if (commit == 0 && locks_.RuleOut()) {
      if (MayHaveCommitted(result.status())) co_return result;
    } else if (commit == 0) {
      TKV_CO_ASSIGN_OR_RETURN(commit,
                              co_await EndOwnAtPrimary(services(), locks_.primary(), start()));
    }
    shared_resolver_.Remember(start(), commit);
    if (commit == 0) co_return result;
    StartSecondPhase(commit);
    co_return commit;
  }

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override {
    if (auto* const prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request)) {
      if (locks_.Prepare(*prewrite)) return PrewriteAsync(std::move(keys), std::move(*prewrite));
    } else if (auto* const rollback = std::get_if<kvrpcpb::BatchRollbackRequest>(&request)) {
      // Without this promise, the store first finds out whether the transaction is committed.
      if (rollback->start_version() == start()) rollback->set_has_failed(locks_.RuleOut());
    } else if (auto* const commit = std::get_if<kvrpcpb::CommitRequest>(&request)) {
      const uint64_t timestamp = commit->start_version() == start() ? locks_.CommitTimestamp() : 0;
      if (timestamp != 0) return CommitLater(timestamp);
    }
    return TimedCommit::Send(std::move(keys), std::move(request));
  }

 private:
  asio::awaitable<absl::StatusOr<TxnResponse>> PrewriteAsync(KeySpan span,
                                                             kvrpcpb::PrewriteRequest request) {
    services().resolver.DoubtRollbackOf(start());
    Keys keys;
    for (const kvrpcpb::Mutation& mutation : request.mutations()) keys.push_back(mutation.key());
    bool is_refused = false;
    auto response = co_await Forward(std::move(span), std::move(request), &is_refused);
    if (is_refused) locks_.OnRefusal(keys);
    if (response.ok()) locks_.OnResponse(keys, std::get<kvrpcpb::PrewriteResponse>(*response));
    co_return response;
  }

  // The transaction is committed, so the commit of its keys cannot be refused.
  asio::awaitable<absl::StatusOr<TxnResponse>> CommitLater(uint64_t commit) {
    StartSecondPhase(commit);
    co_return kvrpcpb::CommitResponse();
  }

  void StartSecondPhase(uint64_t commit) {
    if (!has_second_phase_.exchange(true)) StartCommitOf(locks_.AllKeys(), commit);
  }

  // The requests start on this thread. So those of all transactions that one answer has completed
  // share a message, and they reach a store before the reads of the next transactions.
  void StartCommitOf(Keys keys, uint64_t commit) {
    for (Keys& group : GroupByRegion(std::move(keys))) {
      auto running = std::make_unique<Background::Running>(services().background);
      StartCoroutine(InlineExecutor(), CommitKeys(shared_from_this(), std::move(group), commit),
                     [running = std::move(running)](std::exception_ptr, absl::Status) {});
    }
  }

  // If this fails, other clients finish the work as soon as they need the keys.
  static asio::awaitable<absl::Status> CommitKeys(std::shared_ptr<AsyncCommit> self, Keys keys,
                                                  uint64_t commit) {
    Services& services = self->services();
    kvrpcpb::CommitRequest request;
    request.set_start_version(self->start());
    request.set_commit_version(commit);
    for (const std::string& key : keys) request.add_keys(key);
    RetrySchedule schedule = services.NewSchedule();
    while (true) {
      const auto response = co_await self->Forward(KeySpan(keys), request, nullptr);
      if (response.ok()) co_return absl::OkStatus();
      TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(response.status(), schedule));
      if (self->GroupByRegion(keys).size() == 1) continue;
      self->StartCommitOf(std::move(keys), commit);
      co_return absl::OkStatus();
    }
  }

  LockResolver& shared_resolver_;
  AsyncLocks locks_;
  std::atomic<bool> has_second_phase_ = false;
};

}  // namespace

std::shared_ptr<TimedCommit> NewAsyncCommit(Services& services, const Transaction& txn,
                                            Duration end) {
  const WriteBuffer& writes = *txn.writes();
  if (!services.options.async_commit || writes.size() < 2 || writes.size() > kAsyncKeysMax) {
    return nullptr;
  }
  size_t bytes = 0;
  for (const auto& [key, write] : writes) bytes += key.size();
  if (bytes > kAsyncKeyBytesMax) return nullptr;
  return std::make_shared<AsyncCommit>(services, txn, end);
}

asio::awaitable<absl::StatusOr<uint64_t>> EndOwnAtPrimary(Services& services, std::string primary,
                                                          uint64_t start) {
  kvrpcpb::CheckTxnStatusRequest request;
  request.set_primary_key(std::move(primary));
  request.set_lock_ts(start);
  request.set_current_ts(std::numeric_limits<uint64_t>::max());  // All locks have expired then.
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    const auto answer = co_await services.cluster.Call(KeySpan(request.primary_key()), request);
    if (answer.ok() && answer->has_error()) co_return OutcomeUnknown(StatusOf(answer->error()));
    if (answer.ok() && answer->lock_ttl() == 0) co_return answer->commit_version();
    absl::Status status = answer.ok() ? Unavailable("the primary is locked") : answer.status();
    status = co_await services.PauseAfter(std::move(status), schedule);
    if (!status.ok()) co_return OutcomeUnknown(status);
  }
}

}  // namespace tinykv
