// TxnHandlers handles the requests of transactions. proto/kvrpcpb.proto says what each request and
// each field means. The graders and the servers use this class, for both protocols. Its methods
// check a request, and run the function of an exercise with the features of the server around it.
//
// The database adds pessimistic locks with a LockExtension. These invariants hold for them:
//   1. A pessimistic lock never becomes a version. Removing one is always safe, because the
//      prewrite of its key then fails if another transaction has used the key.
//   2. A transaction may change its primary key until it prewrites. So the primary in a pessimistic
//      lock never decides a transaction, and TinyKV's protocol never shows such a lock.
//   3. No primary commits below its min_commit_ts.
// It adds async commit with an AsyncExtension, and serializable transactions with a
// SerializableExtension.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/server/server.h"
#include "common/storage/storage.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/txn/command_runner.h"
#include "stage4-txn/txn/commands.h"
#include "stage4-txn/txn/extras/async_extension.h"
#include "stage4-txn/txn/extras/collected_storage.h"
#include "stage4-txn/txn/extras/command_storage.h"
#include "stage4-txn/txn/extras/leader_writes.h"
#include "stage4-txn/txn/extras/lock_extension.h"
#include "stage4-txn/txn/extras/one_phase.h"
#include "stage4-txn/txn/extras/outer_latches.h"
#include "stage4-txn/txn/extras/pending_commits.h"
#include "stage4-txn/txn/extras/prewrite_rules.h"
#include "stage4-txn/txn/extras/primary_status.h"
#include "stage4-txn/txn/extras/resolve_storage.h"
#include "stage4-txn/txn/extras/timestamp_limit.h"
#include "stage4-txn/txn/key_commands.h"
#include "stage4-txn/txn/latches.h"

namespace tinykv::txn {

struct TxnLimits {
  uint64_t key_bytes_max = 4 << 10;  // for the key of a put
  uint64_t value_bytes_max = 8 << 20;
  uint64_t any_key_bytes_max = 0;  // Other stores may have accepted keys of up to this size.
};

// SchedulerAnswers are what a store asks the scheduler while it handles transactions.
struct SchedulerAnswers {
  TimestampSource new_timestamp = nullptr;  // If it is null, no transaction commits in one phase.
  CollectedStorage::AskSafePoint safe_point = nullptr;
  // Measures the time between the answers. If it is null, timestamps may be in the future.
  const Clock* clock = nullptr;
  // If this is set, one-phase commits use it instead of `new_timestamp`. It should give up soon,
  // because readers wait meanwhile.
  TimestampSource commit_timestamp = nullptr;
};

class TxnHandlers final {
 public:
  // LockParts are what a LockExtension may use once the handlers are constructed.
  struct LockParts {
    TxnHandlers& handlers;
    Executor& executor;
    Latches& latches;
    const TimestampSource& new_timestamp;
  };
  using MakeLocks = std::function<std::unique_ptr<LockExtension>(const LockParts& parts)>;
  // A PrewriteView returns null, or a view of `reader` in which a key may seem to have no write
  // records if all of them are older than `start`. `leader` is the context of `reader`.
  using PrewriteView = std::function<std::unique_ptr<StorageReader>(
      StorageReader& reader, const kvrpcpb::Context& leader, uint64_t start)>;

  // Commands that had to wait for others continue on `executor`. `storage` and `executor` must
  // outlive the handlers, and the handlers must outlive all requests. `make_locks` may be null.
  TxnHandlers(Storage& storage, Executor& executor, const TxnLimits& limits,
              SchedulerAnswers scheduler = {}, const MakeLocks& make_locks = nullptr)
      : executor_(executor),
        limits_(limits),
        new_timestamp_(std::move(scheduler.new_timestamp)),
        commit_timestamp_(scheduler.commit_timestamp ? scheduler.commit_timestamp : new_timestamp_),
        future_(new_timestamp_, scheduler.clock),
        leader_writes_(storage, future_.FutureMillisMax()),
        collected_(leader_writes_, std::move(scheduler.safe_point)),
        locks_(make_locks ? make_locks({*this, executor_, latches_, new_timestamp_}) : nullptr) {}

  // Returns a reader that sees everything in `keys` that was committed up to `timestamp`.
  // `asked` is the context of the request. Errors: those of the storage; the data of this timestamp
  // may have been deleted.
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> ReaderAt(
      const kvrpcpb::Context& asked, KeyRange keys, uint64_t timestamp);
  // Does the same for single keys, and checks them.
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> ReaderAtSingleKeys(
      const kvrpcpb::Context& asked, std::vector<const std::string*> keys, uint64_t timestamp);

  asio::awaitable<absl::StatusOr<kvrpcpb::GetResponse>> KvGet(const kvrpcpb::GetRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::BatchGetResponse>> KvBatchGet(
      const kvrpcpb::BatchGetRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::ScanResponse>> KvScan(
      const kvrpcpb::ScanRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::PrewriteResponse>> KvPrewrite(
      const kvrpcpb::PrewriteRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> KvCommit(
      const kvrpcpb::CommitRequest& request) {
    return KvCommitInDetail(request, nullptr);
  }
  asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> KvBatchRollback(
      const kvrpcpb::BatchRollbackRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::TxnHeartBeatResponse>> KvTxnHeartBeat(
      const kvrpcpb::TxnHeartBeatRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> KvCheckTxnStatus(
      const kvrpcpb::CheckTxnStatusRequest& request);
  // Its contract is in commands.h.
  asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> KvResolveLock(
      const kvrpcpb::ResolveLockRequest& request);
  // Servers call this instead of KvResolveLock(). It refuses a commit timestamp in the future, and
  // removes the pessimistic locks, which KvResolveLock() does not see.
  asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> CheckAndResolveLock(
      const kvrpcpb::ResolveLockRequest& request);
  // Also removes the pessimistic locks up to the safe point.
  asio::awaitable<absl::StatusOr<kvrpcpb::ScanLockResponse>> KvScanLock(
      const kvrpcpb::ScanLockRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> KvGC(const kvrpcpb::GCRequest& request);
  asio::awaitable<absl::StatusOr<kvextpb::ChangesResponse>> KvChanges(
      const kvextpb::ChangesRequest& request);

  // The next four methods do the work of the handlers above. TiKV's clients need their options, or
  // their more detailed results. REQUIRES: without a LockExtension, all rules are optimistic.
  asio::awaitable<absl::StatusOr<DetailedPrewrite>> KvPrewriteInDetail(
      const kvrpcpb::PrewriteRequest& request, const PrewriteRules& rules);
  // If the response has a min_commit_ts, sets `*primary` to its key. `primary` may be null.
  asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> KvCommitInDetail(
      const kvrpcpb::CommitRequest& request, std::string* primary);
  asio::awaitable<absl::StatusOr<DetailedTxnStatus>> KvCheckTxnStatusInDetail(
      const kvrpcpb::CheckTxnStatusRequest& request, StatusProtocol protocol);
  // Returns the first `limit` locks before `end_key`, including pessimistic ones.
  asio::awaitable<absl::StatusOr<std::vector<LockedKey>>> KvScanLockInDetail(
      const kvrpcpb::ScanLockRequest& request, std::string end_key, size_t limit);

  // Does what KvBatchRollback() does, unless `is_allowed` returns false under the latches.
  using RollbackCondition = absl::FunctionRef<absl::StatusOr<bool>(const MvccReader& reader)>;
  asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> KvBatchRollbackIf(
      const kvrpcpb::BatchRollbackRequest& request, RollbackCondition is_allowed);

  // Errors: kInvalidArgument if `safe_point` is above that of the cluster.
  asio::awaitable<absl::Status> CheckSafePoint(uint64_t safe_point);
  // Errors: those of TimestampLimit::Check(). Instead of "server is busy", a store that does not
  // lead the region gives the error of Storage::Reader(), which tells the client where to go.
  asio::awaitable<absl::Status> CheckTimestamp(const kvrpcpb::Context& context, uint64_t timestamp);
  // Refuses to lock keys for a transaction whose records may be gone. REQUIRES: the reader is open.
  absl::Status CheckLockAt(uint64_t start) const;
  // Returns OK if a transaction that began at `start` can commit at `commit`. Errors:
  // kInvalidArgument if `commit` is not after `start`.
  static absl::Status CheckCommit(uint64_t start, uint64_t commit);
  // Errors: kInvalidArgument if no store can have accepted `key`.
  absl::Status CheckKey(const std::string& key) const;

  // Returns `context` for a read that need only see the commits up to `timestamp`.
  kvrpcpb::Context ContextForReadAt(kvrpcpb::Context context, uint64_t timestamp) const {
    context.set_read_ts(has_timestamp_leases_ ? timestamp : 0);
    return context;
  }
  // Tells that the storage has TimestampLeases. REQUIRES: no request has begun.
  void UseTimestampLeases() { has_timestamp_leases_ = true; }

  // Returns the storage whose readers show all locks.
  Storage& storage() { return collected_; }
  // Returns null if there are no pessimistic locks.
  LockExtension* locks() { return locks_.get(); }
  // Returns null if there is no async commit.
  AsyncExtension* async_extension() { return async_extension_; }
  // KvBatchRollback() knows no async locks, so a server must then use the handlers of `extension`,
  // which must outlive the requests. REQUIRES: no request has begun.
  void set_async_extension(AsyncExtension& extension) { async_extension_ = &extension; }
  // Returns null if there are no serializable transactions. The setter has the same requirements.
  SerializableExtension* serializable_extension() { return serializable_extension_; }
  void set_serializable_extension(SerializableExtension& extension) {
    serializable_extension_ = &extension;
  }
  // Lets prewrites save seeks. This has the same requirements.
  void set_prewrite_view(PrewriteView view) { prewrite_view_ = std::move(view); }
  // Only a store with a LockExtension uses these latches.
  OuterLatches& outer_latches() { return outer_latches_; }
  LeaderWrites& leader_writes() { return leader_writes_; }
  PendingCommits& pending_one_phase_commits() { return commits_; }

  // Returns how many prewrites have met a lock or a later write of another transaction.
  uint64_t conflicts() const { return conflicts_.load(std::memory_order_relaxed); }
  // Counts a conflict at `key`, also one that the check of a transaction's reads has found.
  void CountConflictAt(const std::string& key);
  // Returns how many transactions have committed their primary key here, in one phase or in two.
  uint64_t committed_transactions() const {
    return committed_transactions_.load(std::memory_order_relaxed);
  }

 private:
  // Returns the Command for a commit or a rollback. `context` must outlive it.
  Command CommandFor(const kvrpcpb::Context& context);
  // Calls ChangeKeys() with such a Command.
  asio::awaitable<KeyResult> RunForKeys(const kvrpcpb::Context& context,
                                        std::vector<std::string> keys, KeyCommand change);

  // Returns `writes` without the rollback records that would replace a version.
  // Such a version was committed at the start timestamp, so it also makes a late prewrite fail.
  static absl::StatusOr<WriteSet> KeepVersions(const MvccReader& reader, WriteSet writes);
  absl::Status CheckMutation(const kvrpcpb::Mutation& mutation) const;
  // Writes what HandleCommit() has decided. REQUIRES: the keys of `request` are latched.
  asio::awaitable<absl::Status> WriteCommitWhilePending(const kvrpcpb::CommitRequest& request,
                                                        const kvrpcpb::Context& context,
                                                        WriteSet writes);

  // These are the steps of a prewrite. extras/prewrite_steps.cc explains them.
  struct PrewriteState;
  asio::awaitable<absl::Status> AdmitPrewrite(const kvrpcpb::PrewriteRequest& request,
                                              const PrewriteRules& rules);
  asio::awaitable<absl::Status> PlanPrewrite(PrewriteState& state);
  // `reader` reads from `stored`. `lock_keys` is the decision of HandlePrewrite().
  absl::StatusOr<WriteSet> DecidePrewrite(PrewriteState& state, StorageReader& stored,
                                          const MvccReader& reader,
                                          CommandRunner::Decide lock_keys);
  asio::awaitable<absl::Status> WritePrewrite(PrewriteState& state, kvrpcpb::Context context,
                                              WriteSet writes);
  asio::awaitable<absl::StatusOr<DetailedPrewrite>> AnswerPrewrite(
      PrewriteState& state, kvrpcpb::PrewriteResponse response);

  std::atomic<uint64_t> conflicts_ = 0;
  std::atomic<uint64_t> committed_transactions_ = 0;
  bool has_timestamp_leases_ = false;
  Executor& executor_;
  const TxnLimits limits_;
  const TimestampSource new_timestamp_;
  const TimestampSource commit_timestamp_;
  TimestampLimit future_;
  LeaderWrites leader_writes_;
  CollectedStorage collected_;
  PendingCommits commits_{executor_};
  OuterLatches outer_latches_{executor_};
  Latches latches_{executor_};
  const std::unique_ptr<LockExtension> locks_;               // may be null
  AsyncExtension* async_extension_ = nullptr;                // may be null
  SerializableExtension* serializable_extension_ = nullptr;  // may be null
  PrewriteView prewrite_view_;                               // may be null
  CommandStorage command_storage_{collected_, locks_.get()};
  CommandRunner command_runner_{command_storage_, latches_};
  // These two members are for KvResolveLock(). They keep the invariants above.
  ResolveStorage storage_{collected_, locks_.get(), KeepVersions};
  CommandRunner runner_{storage_, latches_};
};

}  // namespace tinykv::txn
