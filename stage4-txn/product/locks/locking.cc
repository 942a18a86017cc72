// This file connects LockingHandlers to the server, the scheduler and the other stores.
#include "stage4-txn/server/locking.h"

#include <algorithm>
#include <functional>
#include <string>

#include "common/server/batch_stream.h"
#include "stage3-multiraft/extras/tikv/tikv_service.h"
#include "stage3-multiraft/product/upgrades/format_level.h"
#include "stage4-txn/extras/tikv/tikv_txn_calls.h"
#include "stage4-txn/product/locks/deadlock_client.h"
#include "stage4-txn/product/locks/tikv_reads.h"
#include "stage4-txn/product/locks/tikv_writes.h"

namespace tinykv::txn {
namespace {

class LockingOfProduct final : public Locking {
 public:
  // `deadlocks` may be null.
  LockingOfProduct(const Parts& parts, LockEnvironment environment,
                   std::shared_ptr<DeadlockClient> deadlocks)
      : Locking(std::make_unique<LockingHandlers>(parts.storage, parts.executor, parts.limits,
                                                  parts.scheduler, std::move(environment))),
        server_(parts.server),
        executor_(parts.executor),
        deadlocks_(std::move(deadlocks)),
        collector_(parts.store.metrics.AddCollector([this](MetricSink& sink) { Collect(sink); })) {
    AddRpc("KvLock", Role::kWrite, &LockingHandlers::KvLock);
    AddRpc("KvLockWaits", Role::kRead, &LockingHandlers::KvLockWaits);
  }

  ~LockingOfProduct() override {
    if (deadlocks_ != nullptr) deadlocks_->Close();
  }

  void AddTikvCalls(TikvService& service) override {
    using enum Role;
    service.Add("KvGet", kRead, Bound(TikvGet));
    service.Add("KvBatchGet", kRead, Bound(TikvBatchGet));
    service.Add("KvScan", kRead, Bound(TikvScan));
    service.Add("KvScanLock", kRead, Bound(TikvScanLock));
    service.Add("KvPrewrite", kWrite, Bound(TikvPrewrite));
    service.Add("KvCommit", kWrite, Bound(TikvCommit));
    service.Add("KvPessimisticLock", kWrite, locks_, &LockingHandlers::LockKeys);
    service.Add("KVPessimisticRollback", kWrite, locks_, &LockingHandlers::UnlockKeys);
    const TinyKvHandlers& verified = server_.handlers();
    service.AddByRole<lockpb::CheckTxnStatusRequest, lockpb::CheckTxnStatusResponse>(
        "KvCheckTxnStatus",
        std::bind_front(TikvCheckStatusPatiently, std::ref(locks_), std::ref(executor_)),
        std::bind_front(TikvCheckStatusForReader, verified.kv_check_txn_status_for_reader));
    service.AddByRole<tikvpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>(
        "KvResolveLock", std::bind_front(&LockingHandlers::ResolveKeys, &locks_),
        std::bind_front(
            &TikvTxnCalls::ResolveLockForReader,
            std::make_shared<TikvTxnCalls>(locks_, verified.kv_resolve_lock_for_reader)));
  }

 private:
  template <typename Request, typename Response>
  Handler<Request, Response> Bound(LockingHandlers::Answer<Response> (*call)(LockingHandlers&,
                                                                             const Request&)) {
    return std::bind_front(call, std::ref(locks_));
  }

  template <typename Request, typename Response>
  void AddRpc(const std::string& name, Role role,
              LockingHandlers::Answer<Response> (LockingHandlers::*method)(const Request&)) {
    server_.AddRpc(
        {"/tinykvpb.TinyKv/" + name, role,
         server_.runner().Serve<Request, Response>(name, std::bind_front(method, &locks_))});
  }

  void Collect(MetricSink& sink) const {
    sink.Gauge("tinykv_txn_lock_waiters", "Requests that wait for a lock of another transaction.",
               static_cast<double>(locks_.waits().waiting()));
    sink.Counter("tinykv_txn_deadlocks_total", "Requests for locks that have ended in a deadlock.",
                 static_cast<double>(locks_.waits().deadlocks()));
  }

  Server& server_;
  Executor& executor_;
  LockingHandlers& locks_ = static_cast<LockingHandlers&>(handlers());
  const std::shared_ptr<DeadlockClient> deadlocks_;  // A timer of the handlers may outlive us.
  const std::unique_ptr<Metrics::Registration> collector_;
};

}  // namespace

std::unique_ptr<Locking> Locking::Make(const Parts& parts) {
  const ServerConfig& config = parts.store.config;
  LockEnvironment environment = {
      .clock = *parts.scheduler.clock,
      .ask_primary =
          [&cluster = parts.cluster](const kvrpcpb::CheckTxnStatusRequest& request) {
            return cluster.Call(KeySpan(request.primary_key()), request);
          },
      .check_format =
          std::bind_front(parts.store.check_level, care::kLevelOfLockFields, "a pessimistic lock"),
      .waiters_max = std::min<size_t>(kBatchedCallsMax, config.limits.requests_in_flight) / 2};
  std::shared_ptr<DeadlockClient> deadlocks;
  if (!config.cluster.scheduler.empty()) {
    deadlocks =
        std::make_shared<DeadlockClient>(ClientOptions{.address = config.cluster.scheduler,
                                                       .credentials = parts.server.credentials(),
                                                       .deadline = std::chrono::seconds(1)},
                                         parts.server.monitor());
    environment.detect = std::bind_front(&DeadlockClient::Detect, deadlocks);
  }
  return std::make_unique<LockingOfProduct>(parts, std::move(environment), std::move(deadlocks));
}

}  // namespace tinykv::txn
