#include "stage4-txn/server/call_table.h"

#include <functional>

#include "stage4-txn/server/set_once.h"

namespace tinykv::txn {

void AddTxnCalls(TinyKvHandlers& table, const CallTargets& to) {
  using std::bind_front;
  TxnHandlers* const txn = &to.handlers;
  SetOnce(table.kv_get, bind_front(&TxnHandlers::KvGet, txn));
  SetOnce(table.kv_batch_get, bind_front(&TxnHandlers::KvBatchGet, txn));
  SetOnce(table.kv_scan, bind_front(&TxnHandlers::KvScan, txn));
  SetOnce(table.kv_changes, bind_front(&TxnHandlers::KvChanges, txn));
  SetOnce(table.coprocessor, bind_front(&sql::Coprocessor::Handle, &to.coprocessor));
  SetOnce(table.kv_prewrite, bind_front(&TxnHandlers::KvPrewrite, txn));
  SetOnce(table.kv_commit, bind_front(&TxnHandlers::KvCommit, txn));
  SetOnce(table.kv_batch_rollback, bind_front(&TxnHandlers::KvBatchRollback, txn));
  SetOnce(table.kv_txn_heart_beat, bind_front(&TxnHandlers::KvTxnHeartBeat, txn));
  SetOnce(table.kv_check_txn_status, bind_front(&TxnHandlers::KvCheckTxnStatus, txn));
  SetOnce(table.kv_resolve_lock, bind_front(&TxnHandlers::CheckAndResolveLock, txn));
  SetOnce(table.kv_scan_lock, bind_front(&TxnHandlers::KvScanLock, txn));
  SetOnce(table.kv_check_txn_status_for_reader,
          bind_front(&VerifiedCalls::CheckStatusForReader, &to.verified));
  SetOnce(table.kv_resolve_lock_for_reader,
          bind_front(&VerifiedCalls::ResolveForReader, &to.verified));
  SetOnce(table.kv_gc, bind_front(&VerifiedCalls::CollectGarbage, &to.verified));
}

}  // namespace tinykv::txn
