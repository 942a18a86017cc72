// TxnHandlers handles the requests of transactions. proto/kvrpcpb.proto says what each request and
// each field means.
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
#include "stage4-txn/txn/extras/collected_storage.h"
#include "stage4-txn/txn/extras/one_phase.h"
#include "stage4-txn/txn/extras/pending_commits.h"
#include "stage4-txn/txn/extras/recent_commits.h"
#include "stage4-txn/txn/extras/timestamp_limit.h"
#include "stage4-txn/txn/key_commands.h"
#include "stage4-txn/txn/latches.h"

namespace tinykv::txn {

struct TxnLimits {
  uint64_t key_bytes_max = 4 << 10;
  uint64_t value_bytes_max = 8 << 20;
};

// SchedulerAnswers are what a store asks the scheduler while it handles transactions.
struct SchedulerAnswers {
  TimestampSource new_timestamp = nullptr;  // If it is null, no transaction commits in one phase.
  CollectedStorage::AskSafePoint safe_point = nullptr;
  // Measures the time between the answers. If it is null, timestamps may be in the future.
  const Clock* clock = nullptr;
};

// PrewriteCondition is what a prewrite demands of the data, in addition to the usual rules.
struct PrewriteCondition {
  std::vector<std::string> keys = {};  // those that `holds` reads and the prewrite does not lock
  // Runs under the latches, once all keys can be locked. If it returns false, nothing is written.
  // It does not run if an earlier copy of the request has locked the keys. It may be null.
  std::function<absl::StatusOr<bool>(const MvccReader& reader)> holds = nullptr;
};

class TxnHandlers {
 public:
  // Commands that had to wait for others continue on `executor`. `storage` and `executor` must
  // outlive the handlers, and the handlers must outlive all requests.
  TxnHandlers(Storage& storage, Executor& executor, const TxnLimits& limits,
              SchedulerAnswers scheduler = {})
      : recent_(storage),
        storage_(recent_, std::move(scheduler.safe_point)),
        executor_(executor),
        limits_(limits),
        new_timestamp_(std::move(scheduler.new_timestamp)),
        future_(new_timestamp_, scheduler.clock) {}
  virtual ~TxnHandlers() = default;

  // Returns a reader that sees everything in `keys` that was committed up to `timestamp`.
  // `context` must be valid until the coroutine ends. Errors: those of the storage; the data of
  // this timestamp may have been deleted.
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> ReaderAt(
      const kvrpcpb::Context& context, KeyRange keys, uint64_t timestamp);

  asio::awaitable<absl::StatusOr<kvrpcpb::GetResponse>> KvGet(const kvrpcpb::GetRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::BatchGetResponse>> KvBatchGet(
      const kvrpcpb::BatchGetRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::ScanResponse>> KvScan(
      const kvrpcpb::ScanRequest& request);
  virtual asio::awaitable<absl::StatusOr<kvrpcpb::PrewriteResponse>> KvPrewrite(
      const kvrpcpb::PrewriteRequest& request) {
    return PrewriteIf(request, {});
  }
  asio::awaitable<absl::StatusOr<kvrpcpb::PrewriteResponse>> PrewriteIf(
      const kvrpcpb::PrewriteRequest& request, PrewriteCondition condition);
  virtual asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> KvCommit(
      const kvrpcpb::CommitRequest& request);
  virtual asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> KvBatchRollback(
      const kvrpcpb::BatchRollbackRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::TxnHeartBeatResponse>> KvTxnHeartBeat(
      const kvrpcpb::TxnHeartBeatRequest& request);
  virtual asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> KvCheckTxnStatus(
      const kvrpcpb::CheckTxnStatusRequest& request);
  // Commits or rolls back all locks of the transaction in the region, with the promises of
  // commands.h. A region may have very many of them. So one write changes a limited number of keys,
  // at most 4,096, and other tasks of the executor can run between two writes. Errors: those of
  // CheckCommit(), unless the request rolls the locks back; those of the storage.
  virtual asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> KvResolveLock(
      const kvrpcpb::ResolveLockRequest& request);
  // Servers call this instead of KvResolveLock(). It refuses a commit timestamp in the future.
  asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> CheckAndResolveLock(
      const kvrpcpb::ResolveLockRequest& request);
  virtual asio::awaitable<absl::StatusOr<kvrpcpb::ScanLockResponse>> KvScanLock(
      const kvrpcpb::ScanLockRequest& request);
  asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> KvGC(const kvrpcpb::GCRequest& request);
  asio::awaitable<absl::StatusOr<kvextpb::ChangesResponse>> KvChanges(
      const kvextpb::ChangesRequest& request);

  // Errors: kInvalidArgument if `safe_point` is above that of the cluster.
  asio::awaitable<absl::Status> CheckSafePoint(uint64_t safe_point);

  // Returns how many prewrites have met a lock or a later write of another transaction.
  uint64_t conflicts() const { return conflicts_.load(std::memory_order_relaxed); }

 private:
  // Returns the Command for a commit or a rollback. `context` must outlive it.
  Command CommandFor(const kvrpcpb::Context& context);
  // Calls ChangeKeys() with such a Command.
  asio::awaitable<KeyResult> RunForKeys(const kvrpcpb::Context& context,
                                        std::vector<std::string> keys, KeyCommand change);

  // Refuses to lock keys for a transaction whose records may be gone. REQUIRES: the reader is open.
  absl::Status CheckLockAt(uint64_t start) const;
  // Returns `writes` without the rollback records that would replace a version.
  // Such a version was committed at the start timestamp, so it also makes a late prewrite fail.
  static absl::StatusOr<WriteSet> KeepVersions(const MvccReader& reader, WriteSet writes);
  // Returns OK if a transaction that began at `start` can commit at `commit`. Errors:
  // kInvalidArgument if `commit` is not after `start`.
  static absl::Status CheckCommit(uint64_t start, uint64_t commit);
  absl::Status CheckKey(const std::string& key) const;
  absl::Status CheckMutation(const kvrpcpb::Mutation& mutation) const;

  // The product adds pessimistic locks in a subclass, which hides them from reads with this method.
  friend class LockingHandlers;
  virtual std::unique_ptr<StorageReader> ViewAt(std::unique_ptr<StorageReader> reader,
                                                const kvrpcpb::Context&, uint64_t /*timestamp*/) {
    return reader;
  }

  std::atomic<uint64_t> conflicts_ = 0;
  RecentCommits recent_;
  CollectedStorage storage_;
  Executor& executor_;
  const TxnLimits limits_;
  const TimestampSource new_timestamp_;
  TimestampLimit future_;
  PendingCommits commits_{executor_};
  Latches latches_{executor_};
  CommandRunner runner_{storage_, latches_};
};

// Makes `server` handle the requests of transactions with `handlers`, which must outlive the
// server.
void InstallTxn(Server& server, TxnHandlers& handlers);

}  // namespace tinykv::txn
