// Handovers gives keys to their next transactions with locks in memory (memory_locks.h).
//
// Most of these locks are prewritten within milliseconds. The others are stored after kMemoryTime.
// So a long transaction keeps its locks if the leader changes.
//
// Thread-safety: safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/monitor.h"
#include "common/base/mutex.h"
#include "common/client/txn/background.h"
#include "database/txn/locks/lock_waits.h"
#include "database/txn/locks/memory_locks.h"
#include "stage4-txn/txn/latches.h"

namespace tinykv::txn {

class Handovers {
 public:
  static constexpr Duration kMemoryTime = std::chrono::milliseconds(100);

  // These must outlive the object.
  struct Parts {
    MemoryLocks& memory;
    LockWaits& waits;
    Latches& latches;
    Executor& executor;
    Monitor& monitor;
  };

  explicit Handovers(const Parts& parts) : parts_(parts) {}
  // Waits for the locks that are being stored. REQUIRES: not called by a task of the executor.
  ~Handovers() { Close(); }

  // Takes `locks` for the transaction `start` in memory. Returns false if the caller must write
  // them. REQUIRES: the same as for MemoryLocks::Hold().
  bool Take(const StorageReader& reader, uint64_t start, const WriteSet& locks);

  // Takes no more locks, and waits until none is only in memory. A store does this before it stops.
  // Errors: kDeadlineExceeded after `timeout`.
  asio::awaitable<absl::Status> Drain(const Clock& clock, Executor& timers, Duration timeout);

  // Stores no more locks, because the storage is about to close.
  void Close();

  const MemoryLocks& memory() const { return parts_.memory; }

 private:
  struct Group {
    uint64_t id = 0;
    uint64_t start = 0;
    kvrpcpb::Context context;
    std::vector<std::string> keys;
  };
  // Timers reach this object through a Link, because they may outlive it.
  struct Link {
    explicit Link(Handovers* handovers) : owner(handovers) {}
    Mutex mutex;
    Handovers* owner ABSL_GUARDED_BY(mutex);  // null after Close()
  };

  // Writes the locks of a group. If this fails, they are lost.
  asio::awaitable<absl::Status> Store(Group group);

  const Parts parts_;
  const std::shared_ptr<Link> link_ = std::make_shared<Link>(this);
  Background background_{parts_.executor};
};

}  // namespace tinykv::txn
