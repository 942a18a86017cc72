// Locking creates the handlers of transactions.
//
// The course needs only TxnHandlers. product/locks/ adds pessimistic locks and readers that pass
// locks. Hand-outs lack that folder, so students need not compile it.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <utility>

#include "stage4-txn/server/large_data.h"

namespace tinykv::txn {

class Locking {
 public:
  // `store` is needed only during Make(). The other references must outlive the object.
  struct Parts {
    const LargeData::Parts& store;
    Server& server;
    Cluster& cluster;
    Storage& storage;
    Executor& executor;
    TxnLimits limits;
    SchedulerAnswers scheduler;
  };
  // Also adds the rpcs KvLock and KvLockWaits to the server.
  static std::unique_ptr<Locking> Make(const Parts& parts);

  explicit Locking(std::unique_ptr<TxnHandlers> handlers) : handlers_(std::move(handlers)) {}
  virtual ~Locking() = default;

  TxnHandlers& handlers() { return *handlers_; }
  // REQUIRES: InstallVerified() was called.
  virtual void AddTikvCalls(TikvService&) {}

 private:
  const std::unique_ptr<TxnHandlers> handlers_;
};

}  // namespace tinykv::txn
