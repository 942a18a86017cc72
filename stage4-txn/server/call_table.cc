#include "stage4-txn/server/call_table.h"

#include <functional>
#include <string>
#include <utility>

#include "database/tikv/tikv_locks.h"
#include "database/tikv/tikv_reads.h"
#include "database/tikv/tikv_service.h"
#include "database/tikv/tikv_writes.h"
#include "stage4-txn/server/set_once.h"

#ifdef TINYKV_PRODUCT
#include "database/txn/async_commit/async_commits.h"
#include "database/txn/large_data/large_data.h"
#include "database/txn/large_data/packed_pairs.h"
#include "database/txn/locks/pessimistic_locks.h"
#include "database/txn/serializable/serializable_calls.h"
#endif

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

// Makes a read at a timestamp fail if the old versions of its keys have changed since.
template <typename Read>
Read GuardedRead([[maybe_unused]] const CallTargets& to, Read read) {
#ifdef TINYKV_PRODUCT
  read = to.large->Guarded(std::move(read));
#endif
  return read;
}

#ifdef TINYKV_PRODUCT
TikvAnswer<kvextpb::LockWaitsResponse> ListWaits(PessimisticLocks& locks,
                                                 SerializableCalls& serializable,
                                                 const kvextpb::LockWaitsRequest& request) {
  auto response = co_await locks.KvLockWaits(request);
  if (response.ok()) serializable.ListReservations(*response);
  co_return response;
}
#endif

}  // namespace

void InstallTinyKvCalls(Server& server, const CallTargets& to) {
  TxnHandlers& txn = to.handlers;
  auto prewrite = Bound(txn, &TxnHandlers::KvPrewrite);
  auto changes = Bound(txn, &TxnHandlers::KvChanges);
  auto roll_back = Bound(txn, &TxnHandlers::KvBatchRollback);
  auto scan = GuardedRead(to, Bound(txn, &TxnHandlers::KvScan));
#ifdef TINYKV_PRODUCT
  scan = WithPackedPairs(std::move(scan));
  roll_back = Bound(*to.async, &AsyncCommits::KvBatchRollback);
  prewrite = to.large->WithThreadsForLoads(std::move(prewrite));
  changes = to.large->WithCheckForBreaks(std::move(changes));
  PessimisticLocks& locks = PessimisticLocks::Of(txn);
  const Rpc::Unary lock = server.runner().Serve("KvLock", Bound(locks, &PessimisticLocks::KvLock));
  const Rpc::Unary waits = server.runner().Serve(
      "KvLockWaits", Handler<kvextpb::LockWaitsRequest, kvextpb::LockWaitsResponse>(
                         std::bind_front(ListWaits, std::ref(locks), std::ref(*to.serializable))));
  server.AddRpc({"/tinykvpb.TinyKv/KvCheckReads", Role::kWrite,
                 server.runner().Serve("KvCheckReads",
                                       Bound(*to.serializable, &SerializableCalls::KvCheckReads))});
  server.AddRpc(
      {"/tinykvpb.TinyKv/KvReserve", Role::kWrite,
       server.runner().Serve("KvReserve", Bound(*to.serializable, &SerializableCalls::KvReserve))});
#else
  const std::string reason = "the course has no pessimistic locks";
  const Rpc::Unary lock = server.runner().Refuse("KvLock", reason);
  const Rpc::Unary waits = server.runner().Refuse("KvLockWaits", reason);
#endif
  TinyKvHandlers& table = server.handlers();
  SetOnce(table.kv_get, GuardedRead(to, Bound(txn, &TxnHandlers::KvGet)));
  SetOnce(table.kv_batch_get, GuardedRead(to, Bound(txn, &TxnHandlers::KvBatchGet)));
  SetOnce(table.kv_scan, std::move(scan));
  SetOnce(table.kv_changes, GuardedRead(to, std::move(changes)));
  SetOnce(table.coprocessor, GuardedRead(to, Bound(to.coprocessor, &sql::Coprocessor::Handle)));
  SetOnce(table.kv_prewrite, std::move(prewrite));
  SetOnce(table.kv_commit, Bound(txn, &TxnHandlers::KvCommit));
  SetOnce(table.kv_batch_rollback, std::move(roll_back));
  SetOnce(table.kv_txn_heart_beat, Bound(txn, &TxnHandlers::KvTxnHeartBeat));
  SetOnce(table.kv_check_txn_status, Bound(txn, &TxnHandlers::KvCheckTxnStatus));
  SetOnce(table.kv_resolve_lock, Bound(txn, &TxnHandlers::CheckAndResolveLock));
  SetOnce(table.kv_scan_lock, Bound(txn, &TxnHandlers::KvScanLock));
  SetOnce(table.kv_check_txn_status_for_reader,
          Bound(to.verified, &VerifiedCalls::CheckStatusForReader));
  SetOnce(table.kv_resolve_lock_for_reader, Bound(to.verified, &VerifiedCalls::ResolveForReader));
  SetOnce(table.kv_gc, Bound(to.verified, &VerifiedCalls::CollectGarbage));
  server.AddRpc({"/tinykvpb.TinyKv/KvLock", Role::kWrite, lock});
  server.AddRpc({"/tinykvpb.TinyKv/KvLockWaits", Role::kRead, waits});
  to.raw.AddTinyKvCalls(table);
}

void InstallTikvCalls(const StoreParts& parts, const CallTargets& to) {
  using enum Role;
  TxnHandlers& txn = to.handlers;
  const StatusHandler check = Bound(txn, &TxnHandlers::KvCheckTxnStatus);
  const StatusHandler check_for_reader = Bound(to.verified, &VerifiedCalls::CheckStatusForReader);
  const ResolveHandler resolve_for_reader = Bound(to.verified, &VerifiedCalls::ResolveForReader);
  TikvService service(parts.server);
  service.Add("KvGet", kRead, GuardedRead(to, Bound(txn, TikvGet)));
  service.Add("KvBatchGet", kRead, GuardedRead(to, Bound(txn, TikvBatchGet)));
  service.Add("KvScan", kRead, GuardedRead(to, Bound(txn, TikvScan)));
  service.Add("KvScanLock", kRead, Bound(txn, TikvScanLock));
  service.Add("KvPrewrite", kWrite, Bound(txn, TikvPrewrite));
  service.Add("KvCommit", kWrite, Bound(txn, TikvCommit));
  service.Add("KvTxnHeartBeat", kWrite, Bound(txn, &TxnHandlers::KvTxnHeartBeat));
  service.AddByRole<lockpb::CheckTxnStatusRequest, lockpb::CheckTxnStatusResponse>(
      "KvCheckTxnStatus",
      std::bind_front(TikvCheckStatusPatiently, std::ref(txn), std::ref(to.timers)),
      std::bind_front(TikvCheckStatusForReader, check_for_reader));
  service.AddByRole<tikvpb::CleanupRequest, tikvpb::CleanupResponse>(
      "KvCleanup", std::bind_front(TikvCleanup, check),
      std::bind_front(TikvCleanup, check_for_reader));
  service.AddByRole<tikvpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>(
      "KvResolveLock", std::bind_front(TikvResolveLock, std::ref(txn), to.ask_primary),
      std::bind_front(TikvResolveLockForReader, resolve_for_reader));
#ifdef TINYKV_PRODUCT
  service.Add("KvBatchRollback", kWrite, Bound(*to.async, &AsyncCommits::TikvRollBack));
  service.Add("KvCheckSecondaryLocks", kWrite,
              Bound(*to.async, &AsyncCommits::CheckSecondaryLocks));
  PessimisticLocks& locks = PessimisticLocks::Of(txn);
  service.Add("KvPessimisticLock", kWrite, Bound(locks, &PessimisticLocks::LockKeys));
  service.Add("KVPessimisticRollback", kWrite, Bound(locks, &PessimisticLocks::UnlockKeys));
  to.raw.AddTikvCalls(service);
  parts.add_store_calls(service);      // SplitRegion, and the refusals of what TinyKV lacks
  to.large->deleter().AddTo(service);  // KvDeleteRange and UnsafeDestroyRange
#else
  service.Add("KvBatchRollback", kWrite, Bound(txn, &TxnHandlers::KvBatchRollback));
  service.Refuse("KvCheckSecondaryLocks", kNoAsyncCommit);
  service.Refuse("KvPessimisticLock", kNoPessimisticLocks);
  service.Refuse("KVPessimisticRollback", kNoPessimisticLocks);
  service.Refuse("KvDeleteRange",
                 "TinyKV can't delete a range at once; delete its keys in transactions");
#endif
  std::move(service).Install(
      "this cluster stores transactions; use a transactional client, or start a cluster of stage 3 "
      "for raw keys");
}

}  // namespace tinykv::txn
