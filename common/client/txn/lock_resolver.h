// LockResolver removes locks that other transactions have left.
//
// A client may die at any time, and then its locks stay. They refer to the primary key of their
// transaction, whose region knows whether the transaction was committed (Percolator, section 2.2).
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include <asio/awaitable.hpp>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/client/txn/cluster.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

class LockResolver {
 public:
  // `cluster` must outlive the resolver.
  explicit LockResolver(Cluster& cluster)
      : cluster_(cluster), own_memory_(std::make_unique<Memory>()), memory_(*own_memory_) {}
  // Creates a resolver that shares its knowledge with `shared`, which must outlive it.
  LockResolver(Cluster& cluster, LockResolver& shared)
      : cluster_(cluster), memory_(shared.memory_) {}

  LockResolver(const LockResolver&) = delete;
  LockResolver& operator=(const LockResolver&) = delete;

  // Finds out how the transaction of `lock` has ended, and makes the locked key's region commit or
  // roll back all its locks. A transaction that has not ended in time is rolled back.
  // Errors: kUnavailable if the transaction is still running; others of the cluster.
  asio::awaitable<absl::Status> Resolve(kvrpcpb::LockInfo lock);

  // Does the same, but faster if this client knows the transaction. Then it asks no store whether
  // the transaction is running. If the transaction has ended, it resolves only this lock, so that
  // the region need not search all its locks. If a transaction seems to have left many locks, it
  // resolves all of them at once.
  asio::awaitable<absl::Status> ResolveQuickly(kvrpcpb::LockInfo lock);

  // While a Live exists, this client is committing the transaction with the start timestamp
  // `start`.
  class Live {
   public:
    Live(LockResolver& resolver, uint64_t start) : resolver_(resolver), start_(start) {
      MutexLock lock(resolver_.memory_.mutex);
      resolver_.memory_.live.insert(start_);
    }
    Live(const Live&) = delete;
    Live& operator=(const Live&) = delete;
    ~Live() {
      MutexLock lock(resolver_.memory_.mutex);
      resolver_.memory_.live.erase(start_);
    }

   private:
    LockResolver& resolver_;
    const uint64_t start_;
  };

  // Records how the transaction with this start timestamp has ended. `commit` is its commit
  // timestamp, or 0 if it was rolled back. REQUIRES: this can't change any more.
  void Remember(uint64_t start, uint64_t commit);

  // Makes Remember() ignore a rollback of this transaction, in this object only. An async commit
  // can succeed after its Committer has given up.
  void DoubtRollbackOf(uint64_t start) { doubted_ = start; }

  // Returns what Remember() has recorded, unless it was too long ago.
  std::optional<uint64_t> Recall(uint64_t start) const;

 private:
  static constexpr size_t kRememberedMax = 4096;
  static constexpr int kSingleLocksMax = 16;

  struct End {
    uint64_t commit = 0;
    int single_locks = 0;  // that ResolveQuickly() has resolved
  };

  struct Memory {
    Mutex mutex;
    absl::flat_hash_map<uint64_t, End> ends ABSL_GUARDED_BY(mutex);  // by start timestamp
    absl::flat_hash_set<uint64_t> live ABSL_GUARDED_BY(mutex);       // start timestamps
    std::deque<uint64_t> remembered ABSL_GUARDED_BY(mutex);  // the keys of `ends`, oldest first
  };

  // Commits or rolls back a single lock. `commit` is the same as in Remember().
  asio::awaitable<absl::Status> ResolveOne(const kvrpcpb::LockInfo& lock, uint64_t commit);
  // Returns how the transaction has ended if ResolveQuickly() should resolve another single lock.
  std::optional<uint64_t> RecallForOne(uint64_t start);
  bool IsLive(uint64_t start) const;

  Cluster& cluster_;
  const std::unique_ptr<Memory> own_memory_;  // null if another resolver owns it
  Memory& memory_;
  std::atomic<uint64_t> doubted_ = 0;
};

}  // namespace tinykv
