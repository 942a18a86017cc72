// LockingHandlers adds pessimistic locks to TxnHandlers, and lets readers pass the locks of running
// transactions.
//
// The methods whose names begin with Kv serve TinyKV's protocol. They are built on the other ones,
// which also serve TiKV's.
//
// Invariants:
//   1. A pessimistic lock never becomes a version. Removing one is always safe, because the
//      prewrite of its key then fails if another transaction has used the key.
//   2. A transaction may change its primary key until it prewrites. So the primary in a pessimistic
//      lock never decides a transaction, and TinyKV's protocol never shows such a lock.
//   3. No primary commits below its min_commit_ts.
//
// Thread-safety: safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "proto/lockpb.pb.h"
#include "stage4-txn/product/locks/lock_waits.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

struct LockEnvironment {
  const Clock& clock;
  DetectDeadlocks detect = nullptr;  // If it is null, the store finds only its own deadlocks.
  // Sends a request to the region of its primary key. If it is null, a lock's own ttl decides.
  Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse> ask_primary = nullptr;
  // Returns OK if all stores can read the optional fields of locks, and kUnavailable if that is
  // about to be so. Null means OK.
  std::function<absl::Status()> check_format = nullptr;
  // This must be less than the calls that a server or one stream may have. Otherwise the waiting
  // requests could shut out the commit that they wait for.
  size_t waiters_max = 512;
};

// KeyRule is what a prewrite demands of one key.
struct KeyRule {
  uint64_t conflicts_after = 0;  // Later commits are conflicts. 0 means the start timestamp.
  bool needs_lock = false;       // The transaction has taken a pessimistic lock.
  uint64_t for_update_ts = 0;    // If it is not 0, that lock must have this value.
  bool must_be_new = false;
  tikvpb::Assertion assertion = tikvpb::None;
};

// PrewriteRules has what a kvrpcpb::PrewriteRequest cannot say.
struct PrewriteRules {
  std::vector<KeyRule> mutations = {};  // one for each mutation of the request
  std::vector<std::pair<std::string, KeyRule>> only_checked = {};  // keys that get no lock
  lockpb::WriteConflict::Reason reason = lockpb::WriteConflict::Optimistic;
  uint64_t txn_size = 0;
  uint64_t max_commit_ts = UINT64_MAX;  // for a one-phase commit
  bool needs_one_phase = false;         // The client has no second phase.
  // In these cases, the prewrite rolls its transaction back, and reports a conflict. No late copy
  // of the request can succeed after that.
  bool ends_if_lock_is_lost = false;
  bool ends_at_pessimistic_lock = false;
  uint64_t for_update_ts = UINT64_MAX;  // The transaction has taken its locks up to this time.
  bool is_optimistic = false;           // It is an error if the transaction has a pessimistic lock.
  bool asserts_always = true;  // Otherwise, only keys with a check for conflicts are asserted.
};

// StatusProtocol says whose rules a status check follows. With TiKV's rules, a transaction whose
// primary is not locked yet runs until met_lock_ttl has passed, whatever has happened to that key.
enum class StatusProtocol {
  kTinyKv,
  kTikv,
  kOlderTikv,  // The client does not know the error primary_mismatch.
};

class LockingHandlers : public TxnHandlers {
 public:
  template <typename Response>
  using Answer = asio::awaitable<absl::StatusOr<Response>>;

  LockingHandlers(Storage& storage, Executor& executor, const TxnLimits& limits,
                  SchedulerAnswers scheduler, LockEnvironment environment);

  Answer<kvextpb::LockResponse> KvLock(const kvextpb::LockRequest& request);
  Answer<kvextpb::LockWaitsResponse> KvLockWaits(const kvextpb::LockWaitsRequest& request);
  Answer<kvrpcpb::PrewriteResponse> KvPrewrite(const kvrpcpb::PrewriteRequest& request) override;
  Answer<kvrpcpb::CommitResponse> KvCommit(const kvrpcpb::CommitRequest& request) override;
  Answer<kvrpcpb::BatchRollbackResponse> KvBatchRollback(
      const kvrpcpb::BatchRollbackRequest& request) override;
  Answer<kvrpcpb::CheckTxnStatusResponse> KvCheckTxnStatus(
      const kvrpcpb::CheckTxnStatusRequest& request) override;
  Answer<kvrpcpb::ResolveLockResponse> KvResolveLock(
      const kvrpcpb::ResolveLockRequest& request) override;
  // Also removes the pessimistic locks up to the safe point.
  Answer<kvrpcpb::ScanLockResponse> KvScanLock(const kvrpcpb::ScanLockRequest& request) override;

  Answer<lockpb::PessimisticLockResponse> LockKeys(const lockpb::PessimisticLockRequest& request);
  Answer<lockpb::PrewriteResponse> UnlockKeys(const lockpb::PessimisticRollbackRequest& request);
  Answer<lockpb::PrewriteResponse> PrewriteKeys(const kvrpcpb::PrewriteRequest& request,
                                                const PrewriteRules& rules);
  Answer<lockpb::CommitResponse> CommitKeys(const kvrpcpb::CommitRequest& request);
  // Asks the primary before it rolls a prewritten key back. Some of TiKV's clients take a
  // transaction for rolled back after they have asked at the old primary of a pessimistic lock.
  Answer<kvrpcpb::ResolveLockResponse> ResolveKeys(const tikvpb::ResolveLockRequest& request);
  // A running transaction whose primary is not locked yet has a ttl, but no lock_info. Unless the
  // caller `has_met_lock`, an unknown transaction from before the safe point is an error.
  Answer<lockpb::CheckTxnStatusResponse> CheckPrimary(
      const kvrpcpb::CheckTxnStatusRequest& request, bool has_met_lock,
      StatusProtocol protocol = StatusProtocol::kTinyKv);
  // Returns the first `request.limit()` locks, including pessimistic ones.
  Answer<std::vector<LockedKey>> FindLocks(const tikvpb::ScanLockRequest& request);
  // Does what ReaderAt() does, for single keys. Also checks the keys.
  Answer<std::unique_ptr<StorageReader>> ReaderOf(const kvrpcpb::Context& context,
                                                  std::vector<const std::string*> keys,
                                                  uint64_t timestamp);

  const LockWaits& waits() const { return *waits_; }

 private:
  // One command changes this many locks of a region at most, so that it holds no latch for long.
  static constexpr size_t kReleasedKeysMax = 256;

  using LockFilter = absl::FunctionRef<bool(const LockRecord& lock)>;

  std::unique_ptr<StorageReader> ViewAt(std::unique_ptr<StorageReader> reader,
                                        const kvrpcpb::Context& context,
                                        uint64_t timestamp) override;
  // Returns the result of check_format. While that is about to change, waits until `deadline`.
  asio::awaitable<absl::Status> AwaitFormat(Duration deadline);

  // Waits in a queue until the request is woken, or until `deadline`. Errors: region errors.
  asio::awaitable<absl::Status> AwaitTurn(const kvrpcpb::Context& context, LockWaits::Ticket ticket,
                                          Duration deadline);
  // Removes the pessimistic locks at `keys` that `is_meant` accepts.
  asio::awaitable<absl::Status> Unlock(const kvrpcpb::Context& context,
                                       std::vector<std::string> keys, LockFilter is_meant);
  // Does the same for all keys of the transaction `start` in the region.
  asio::awaitable<absl::Status> UnlockRegion(const kvrpcpb::Context& context, uint64_t start,
                                             LockFilter is_meant);
  // Removes a pessimistic lock and its like from the region, unless their transaction may still
  // need them. Returns whether it has done so.
  Answer<bool> RemoveIfDead(const kvrpcpb::Context& context, const lockpb::LockInfo& lock);
  // Returns the next locks of a transaction in `rest`, as many as one command should change, and
  // moves `rest` past them.
  Answer<std::vector<LockedKey>> NextLocks(const kvrpcpb::Context& context, uint64_t start,
                                           KeyRange& rest);

  // Resolves the transaction's locks at `keys`, or in the whole region if there are no keys.
  Answer<kvrpcpb::ResolveLockResponse> Resolve(kvrpcpb::ResolveLockRequest request,
                                               std::vector<std::string> keys, bool verifies);
  Answer<kvrpcpb::ResolveLockResponse> ResolveFound(const kvrpcpb::ResolveLockRequest& request,
                                                    std::vector<LockedKey> locks, bool verifies);
  // Rolls back the transaction of a prewritten lock and returns 0, or returns its commit timestamp.
  Answer<uint64_t> EndAtPrimary(const LockRecord& lock);

  // These two methods do not check their requests.
  Answer<lockpb::CommitResponse> RunCommit(const kvrpcpb::CommitRequest& request);
  Answer<kvrpcpb::BatchRollbackResponse> RunRollback(const kvrpcpb::BatchRollbackRequest& request);

  const LockEnvironment environment_;
  const Duration started_ = environment_.clock.Now();
  const std::shared_ptr<LockWaits> waits_;
};

}  // namespace tinykv::txn
