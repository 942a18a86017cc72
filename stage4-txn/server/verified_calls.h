// VerifiedCalls handles the requests whose claims a store cannot check within one region. It asks
// the cluster first.
//
// A reader must be able to remove the locks of a client that has died. But the normal handlers
// believe what their caller says about the time, a primary key, or the end of a transaction. So a
// user with the role read could make them roll back one half of a transaction.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/client/txn/cluster.h"
#include "common/client/txn/lock_resolver.h"
#include "common/storage/storage.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

class VerifiedCalls {
 public:
  using Collector = Handler<kvrpcpb::GCRequest, kvrpcpb::GCResponse>;

  // All references must outlive this object. `storage` is that of `handlers`. CollectGarbage()
  // calls `delete_versions` after its checks, or TxnHandlers::KvGC() if that is null.
  VerifiedCalls(Storage& storage, TxnHandlers& handlers, Cluster& cluster,
                Collector delete_versions = nullptr)
      : storage_(storage),
        handlers_(handlers),
        cluster_(cluster),
        delete_versions_(delete_versions ? std::move(delete_versions)
                                         : std::bind_front(&TxnHandlers::KvGC, &handlers)),
        resolver_(cluster) {}

  // Handles KvCheckTxnStatus, but does not believe that a lock exists or has expired. If no lock in
  // the cluster names the primary key, the transaction counts as running.
  asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> CheckStatusForReader(
      const kvrpcpb::CheckTxnStatusRequest& request);

  // Handles KvResolveLock, but ignores the commit timestamp in the request, and asks at the primary
  // key instead. Errors: "server is busy" if the transaction is still running.
  asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> ResolveForReader(
      const kvrpcpb::ResolveLockRequest& request);

  // Handles KvGC. Errors: kFailedPrecondition if some region has a lock from the safe point or
  // before, because the request could delete the record that says how its transaction has ended;
  // "server is busy" while an earlier request still searches for such locks.
  asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> CollectGarbage(
      const kvrpcpb::GCRequest& request);

  // Returns the highest safe point up to which some caller has begun to delete versions here.
  uint64_t collected() const { return collected_; }

 private:
  enum class Trace { kNone, kPessimisticLock, kLockOrRecord };
  using IsWanted = absl::FunctionRef<bool(const kvrpcpb::LockInfo& lock)>;

  // Returns OK if no region has a lock up to `safe_point`. Errors: see CollectGarbage().
  asio::awaitable<absl::Status> CheckNoLocks(uint64_t safe_point);
  // Does the same, but searches only if the leader of the first region cannot confirm it. So one
  // search serves all stores.
  asio::awaitable<absl::Status> AskFirstRegion(uint64_t safe_point);
  // Marks a search for locks up to `safe_point` as running, until the result is destroyed. Returns
  // null if a running search covers these locks.
  std::shared_ptr<const uint64_t> BeginSearch(uint64_t safe_point);
  // Searches all regions for a lock whose start timestamp is at most `start_max`.
  asio::awaitable<absl::StatusOr<std::optional<kvrpcpb::LockInfo>>> FindLock(uint64_t start_max,
                                                                             IsWanted is_wanted);
  // Returns what the transaction of `request` has left at its key.
  asio::awaitable<absl::StatusOr<Trace>> FindTrace(const kvrpcpb::CheckTxnStatusRequest& request);

  Storage& storage_;
  TxnHandlers& handlers_;
  Cluster& cluster_;
  const Collector delete_versions_;
  LockResolver resolver_;
  std::atomic<uint64_t> collected_ = 0;  // The cluster has no locks up to this start timestamp.
  Mutex mutex_;
  std::weak_ptr<const uint64_t> search_ ABSL_GUARDED_BY(mutex_);  // its safe point, if one runs
};

}  // namespace tinykv::txn
