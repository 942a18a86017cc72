#include "database/server/call_table.h"

#include <functional>
#include <string>
#include <utility>

#include "database/tikv/store_calls.h"
#include "database/tikv/tikv_locks.h"
#include "database/tikv/tikv_reads.h"
#include "database/tikv/tikv_service.h"
#include "database/tikv/tikv_writes.h"
#include "database/txn/large_data/direct_scan.h"
#include "database/txn/locks/pessimistic_locks.h"

namespace tinykv::txn {
namespace {

template <typename Object, typename Request, typename Response>
Handler<Request, Response> Bound(Object& object,
                                 TikvAnswer<Response> (Object::*method)(const Request&)) {
  return std::bind_front(method, &object);
}

template <typename Request, typename Response>
Handler<Request, Response> Bound(TxnHandlers& handlers,
                                 TikvAnswer<Response> (*translate)(TxnHandlers&, const Request&)) {
  return std::bind_front(translate, std::ref(handlers));
}

TikvAnswer<kvextpb::LockWaitsResponse> ListWaits(PessimisticLocks& locks,
                                                 SerializableCalls& serializable,
                                                 const kvextpb::LockWaitsRequest& request) {
  auto response = co_await locks.KvLockWaits(request);
  if (response.ok()) serializable.ListReservations(*response);
  co_return response;
}

}  // namespace

void InstallTinyKvCalls(Server& server, DatabaseCalls& to) {
  TinyKvHandlers& table = server.handlers();
  AddTxnCalls(table, to.course);
  // Guarded() makes a read at a timestamp fail if the old versions of its keys have changed since.
  table.kv_get = to.large.Guarded(table.kv_get);
  table.kv_batch_get = to.large.Guarded(table.kv_batch_get);
  table.kv_scan = to.large.Guarded(Bound(to.course.handlers, KvScanDirectly));
  table.kv_changes = to.large.Guarded(to.large.WithCheckForBreaks(table.kv_changes));
  table.coprocessor = to.large.Guarded(table.coprocessor);
  table.kv_prewrite = to.large.WithThreadsForLoads(table.kv_prewrite);
  table.kv_batch_rollback = Bound(to.async, &AsyncCommits::KvBatchRollback);
  to.raw->AddTinyKvCalls(table);

  using enum CallKind;
  const auto add = [&server](const char* name, Role role, CallKind kind, auto handler) {
    server.AddRpc({Concat("/tinykvpb.TinyKv/", name), role, kind,
                   server.runner().Serve(name, std::move(handler))});
  };
  PessimisticLocks& locks = PessimisticLocks::Of(to.course.handlers);
  add("KvLock", Role::kWrite, kLocking, Bound(locks, &PessimisticLocks::KvLock));
  add("KvLockWaits", Role::kRead, kUrgent,
      Handler<kvextpb::LockWaitsRequest, kvextpb::LockWaitsResponse>(
          std::bind_front(ListWaits, std::ref(locks), std::ref(to.serializable))));
  add("KvCheckReads", Role::kWrite, kUrgent,
      Bound(to.serializable, &SerializableCalls::KvCheckReads));
  add("KvReserve", Role::kWrite, kReading, Bound(to.serializable, &SerializableCalls::KvReserve));
}

void InstallTikvCalls(const StoreParts& parts, DatabaseCalls& to) {
  using enum Role;
  using enum CallKind;
  TxnHandlers& txn = to.course.handlers;
  const StatusHandler check = Bound(txn, &TxnHandlers::KvCheckTxnStatus);
  const StatusHandler check_for_reader =
      Bound(to.course.verified, &VerifiedCalls::CheckStatusForReader);
  const ResolveHandler resolve_for_reader =
      Bound(to.course.verified, &VerifiedCalls::ResolveForReader);
  TikvService service(parts.server);
  service.Add("KvGet", kRead, kReading, to.large.Guarded(Bound(txn, TikvGet)));
  service.Add("KvBatchGet", kRead, kReading, to.large.Guarded(Bound(txn, TikvBatchGet)));
  service.Add("KvScan", kRead, kReading, to.large.Guarded(Bound(txn, TikvScan)));
  service.Add("KvScanLock", kRead, kReading, Bound(txn, TikvScanLock));
  service.Add("KvPrewrite", kWrite, kWriting, Bound(txn, TikvPrewrite));
  service.Add("KvCommit", kWrite, kUrgent, Bound(txn, TikvCommit));
  service.Add("KvTxnHeartBeat", kWrite, kUrgent, Bound(txn, &TxnHandlers::KvTxnHeartBeat));
  service.AddByRole<lockpb::CheckTxnStatusRequest, lockpb::CheckTxnStatusResponse>(
      "KvCheckTxnStatus", kUrgent,
      std::bind_front(TikvCheckStatusPatiently, std::ref(txn), std::ref(to.timers)),
      std::bind_front(TikvCheckStatusForReader, check_for_reader));
  service.AddByRole<tikvpb::CleanupRequest, tikvpb::CleanupResponse>(
      "KvCleanup", kUrgent, std::bind_front(TikvCleanup, check),
      std::bind_front(TikvCleanup, check_for_reader));
  service.AddByRole<tikvpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>(
      "KvResolveLock", kUrgent, std::bind_front(TikvResolveLock, std::ref(txn), to.ask_primary),
      std::bind_front(TikvResolveLockForReader, resolve_for_reader));
  service.Add("KvBatchRollback", kWrite, kUrgent, Bound(to.async, &AsyncCommits::TikvRollBack));
  service.Add("KvCheckSecondaryLocks", kWrite, kUrgent,
              Bound(to.async, &AsyncCommits::CheckSecondaryLocks));
  PessimisticLocks& locks = PessimisticLocks::Of(txn);
  service.Add("KvPessimisticLock", kWrite, kLocking, Bound(locks, &PessimisticLocks::LockKeys));
  service.Add("KVPessimisticRollback", kWrite, kUrgent,
              Bound(locks, &PessimisticLocks::UnlockKeys));
  to.raw->AddTikvCalls(service);
  ranges::AddStoreCalls(service,
                        *parts.regions);  // SplitRegion, and the refusals of what TinyKV lacks
  to.large.deleter().AddTo(service);      // KvDeleteRange and UnsafeDestroyRange
  std::move(service).Install(
      "this cluster stores transactions; use a transactional client, or start a cluster of stage 3 "
      "for raw keys");
}

}  // namespace tinykv::txn
