// This is the chain of storages that a transaction passes in a store, from the top down. Each one
// has one job, and passes reads and writes on to the next.
//
//   In TxnHandlers (txn/extras/):
//     1. CommandStorage    wakes the requests that wait for a lock. Only commands pass it. For
//                          KvResolveLock it is a ResolveStorage. Prewrites and commits have steps
//                          of their own before it (prewrite_steps.cc, step_runner.h).
//     2. CollectedStorage  knows the safe point, below which versions may be gone.
//     3. LeaderWrites      knows which versions the leader has written in its term.
//   In MakeStorageChain():
//     4. MemoryLocks       adds the pessimistic locks that are not stored yet.
//     5. HistoryGuard      knows where old versions were deleted or restored.
//     6. IngestingStorage  turns a large one-phase commit into sorted tables.
//     7. TimestampLeases   lets a leader answer reads by itself, without trusting its clock.
//   In StoreServer::client_storage() of the earlier stages:
//     8. AddressingStorage adds the leader's address to the error "not leader".
//     9. SampledStorage    samples the keys, so that a busy region can be split.
//    10. RaftStorage       replicates.
//
// A store without a scheduler lacks 5, 6, 7 and 9.
#pragma once

#include <memory>
#include <vector>

#include "common/storage/storage.h"
#include "stage4-txn/server/store_parts.h"

namespace tinykv::txn {

class HistoryGuard;
class IngestingStorage;
class MemoryLocks;

struct StorageChain {
  Storage* top = nullptr;  // the storage for TxnHandlers
  // These are null if the store lacks them.
  MemoryLocks* locks = nullptr;
  HistoryGuard* history = nullptr;
  IngestingStorage* ingesting = nullptr;
  bool has_timestamp_leases = false;
  std::vector<std::unique_ptr<Storage>> owned = {};
};

// Requests that have waited continue on `executor`, which must outlive the chain.
StorageChain MakeStorageChain(const StoreParts& parts, Executor& executor);

}  // namespace tinykv::txn
