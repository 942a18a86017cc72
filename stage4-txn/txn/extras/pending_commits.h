// PendingCommits knows which keys are being committed in one phase at the moment (one_phase.h).
//
// These keys have no locks, and their commit timestamp may be older than that of a new reader. So
// each reader first waits for the commits of its keys, and then opens its StorageReader. A store
// with async commit also adds keys whose locks are being committed
// (TxnHandlers::WriteCommitWhilePending()).
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/functional/any_invocable.h"
#include "common/base/mutex.h"
#include "common/env/executor.h"
#include "stage4-txn/txn/extras/burst_queue.h"

namespace tinykv::txn {

class PendingCommits {
 public:
  class Entry;

  // Readers that had to wait continue on `executor`, which must outlive this object.
  explicit PendingCommits(Executor& executor) : readers_(executor) {}

  PendingCommits(const PendingCommits&) = delete;
  PendingCommits& operator=(const PendingCommits&) = delete;

  // Adds the commit of a transaction that began at `start`. It ends when the result is destroyed.
  // REQUIRES: the caller holds the latches of `keys`. It has no commit timestamp yet, or the keys
  // have locks.
  Entry Add(std::vector<std::string> keys, uint64_t start);

  // Waits for the commits of `key` that a reader at `timestamp` may have to see. Those that are
  // added after the call do not count, because they get later timestamps.
  asio::awaitable<void> WaitFor(const std::string& key, uint64_t timestamp) {
    return WaitForRange(key, key + '\0', timestamp);
  }
  // Does the same for all keys from `start` on, and before `end`. An empty `end` means no limit.
  asio::awaitable<void> WaitForRange(const std::string& start, const std::string& end,
                                     uint64_t timestamp) {
    return WaitForAll(Find(start, end, timestamp), timestamp);
  }

 private:
  struct Waiter {
    uint64_t timestamp = 0;
    Task resume;
  };
  struct Commit {
    std::vector<std::string> keys;
    uint64_t earliest = 0;  // Readers with a lower timestamp do not see the commit.
    bool has_ended = false;
    std::vector<Waiter> waiting = {};
  };

  using Commits = std::vector<std::shared_ptr<Commit>>;

  Commits Find(const std::string& start, const std::string& end, uint64_t timestamp);
  asio::awaitable<void> WaitForAll(Commits commits, uint64_t timestamp);
  // Continues the reader as soon as `commit` has ended, or is known to be later.
  void Wait(Commit& commit, Waiter reader);
  void Raise(Commit& commit, uint64_t earliest);
  void End(Commit& commit);

  BurstQueue readers_;
  Mutex mutex_;
  // A key has one commit at most, because of its latch.
  std::map<std::string, std::shared_ptr<Commit>> commits_ ABSL_GUARDED_BY(mutex_);
};

// Entry ends its commit at the end of its life.
class PendingCommits::Entry {
 public:
  Entry(Entry&& other) noexcept
      : owner_(std::exchange(other.owner_, nullptr)), commit_(std::move(other.commit_)) {}
  Entry& operator=(Entry&&) = delete;
  ~Entry() {
    if (owner_ != nullptr) owner_->End(*commit_);
  }

  // Tells that the keys commit at `timestamp` or later, so that earlier readers need not wait.
  void SetTimestamp(uint64_t timestamp) const { owner_->Raise(*commit_, timestamp); }

 private:
  friend class PendingCommits;
  Entry(PendingCommits& owner, std::shared_ptr<Commit> commit)
      : owner_(&owner), commit_(std::move(commit)) {}

  PendingCommits* owner_;  // null after a move
  std::shared_ptr<Commit> commit_;
};

}  // namespace tinykv::txn
