// StoreLocks connects the PessimisticLocks of a store to the scheduler and to the metrics.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <optional>

#include "database/client/cluster_caller.h"
#include "database/txn/locks/pessimistic_locks.h"
#include "stage4-txn/server/store_parts.h"

namespace tinykv::txn {

class StoreLocks {
 public:
  // `parts` must outlive this object.
  explicit StoreLocks(const StoreParts& parts);

  // Returns the last argument for TxnHandlers, whose storage is `memory`. This object must outlive
  // them and their executor.
  TxnHandlers::MakeLocks Maker(StatusHandler ask_primary, MemoryLocks& memory);

  // Blocks until the locks in memory are stored, or for `timeout`. Later locks go through Raft.
  static void Drain(TxnHandlers& handlers, Executor& timers, Duration timeout);

  // Stops the work in the background.
  static void Close(TxnHandlers& handlers) { PessimisticLocks::Of(handlers).handovers()->Close(); }

  static void Collect(TxnHandlers& handlers, MetricSink& sink);

 private:
  // Sends the waits of the store to the leading scheduler. Blocks.
  absl::StatusOr<lockpb::DetectResponse> Detect(const lockpb::DetectRequest& request);

  const StoreParts& parts_;
  Monitor& monitor_ = parts_.server.monitor();
  std::optional<ranges::ClusterCaller> scheduler_;  // Without a scheduler, neither member is set.
  std::unique_ptr<Executor> detecting_;             // Its destructor waits for the running call.
};

}  // namespace tinykv::txn
