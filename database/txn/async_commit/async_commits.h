// AsyncCommits lets a client report a commit as soon as it has prewritten all keys. This saves the
// wait for one write through Raft. The lock of the primary lists the other keys, so a store can
// find out whether a silent client has got this far. These invariants hold:
//   1. The min_commit_ts of an async lock is a new timestamp, which the store has requested while
//      readers of the key had to wait. So each reader with a later one finds the lock. It never
//      changes, and the transaction commits at the largest one.
//   2. A prewrite answers with the min_commit_ts 0 only if one of its keys has an ordinary lock.
//      The transaction then commits in two phases, and only its primary decides.
//   3. If all keys have async locks, only the transaction's own client can roll it back. Every
//      other attempt commits it. So clients that do not know async commit need no change.
//   4. A key that is found without a lock gets a rollback record, so the finding is final.
//   5. Stores end the primary before the other keys. So a client that gives up and a store that
//      commits for it cannot both succeed.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/metrics.h"
#include "common/client/txn/cluster.h"
#include "database/tikv/lock_messages.h"
#include "proto/lockpb.pb.h"
#include "stage4-txn/txn/extras/async_extension.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

class AsyncCommits final : public AsyncExtension {
 public:
  struct Parts {
    TxnHandlers& handlers;
    Cluster& cluster;
    // Returns OK if all stores can read async locks.
    std::function<absl::Status()> check_format;
  };

  // Becomes the extension of the handlers. The references must outlive this object.
  explicit AsyncCommits(Parts parts);

  AsyncCommits(const AsyncCommits&) = delete;
  AsyncCommits& operator=(const AsyncCommits&) = delete;

  // Serves TinyKV's protocol, in which a garbage collection also rolls back other transactions.
  TikvAnswer<kvrpcpb::BatchRollbackResponse> KvBatchRollback(
      const kvrpcpb::BatchRollbackRequest& request);
  // These two handlers serve TiKV's protocol. Its clients roll back only their own transactions.
  TikvAnswer<kvrpcpb::BatchRollbackResponse> TikvRollBack(
      const kvrpcpb::BatchRollbackRequest& request);
  TikvAnswer<lockpb::CheckSecondaryLocksResponse> CheckSecondaryLocks(
      const lockpb::CheckSecondaryLocksRequest& request);

  TikvAnswer<std::unique_ptr<AsyncLocks>> BeginPrewrite(PrewriteParts parts) override;
  asio::awaitable<absl::Status> CommitIfComplete(const kvrpcpb::Context& context,
                                                 const LockRecord& primary) override;
  TikvAnswer<uint64_t> GiveUp(const std::string& primary, uint64_t start) override {
    return EndAtPrimary(primary, start, /*is_owner=*/true);
  }

  void Collect(MetricSink& sink) const;

 private:
  // Prewritten is what a transaction has at some keys. If both are empty, it was rolled back.
  struct Prewritten {
    uint64_t commit = 0;
    std::vector<LockedKey> locks = {};  // one for each key, unless the transaction has ended
  };

  // Rolls the keys back, unless all of them are prewritten.
  TikvAnswer<Prewritten> RollBackIfIncomplete(const kvrpcpb::BatchRollbackRequest& request);
  // Rolls the keys back. If one has an async lock, first ends the transaction at its primary.
  TikvAnswer<kvrpcpb::BatchRollbackResponse> RollBackAfterPrimary(
      const kvrpcpb::BatchRollbackRequest& request, bool is_owner);
  // Returns the commit timestamp, or 0 after a rollback.
  TikvAnswer<uint64_t> EndAtPrimary(std::string primary, uint64_t start, bool is_owner);
  // Asks the regions of the secondaries. Returns the commit timestamp, or 0 if there is none.
  TikvAnswer<uint64_t> FindCommit(const LockRecord& primary);

  const Parts parts_;
  TxnHandlers& handlers_ = parts_.handlers;
  std::atomic<uint64_t> prewrites_ = 0;
  std::atomic<uint64_t> recoveries_ = 0;
};

}  // namespace tinykv::txn
