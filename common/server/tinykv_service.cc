#include "common/server/tinykv_service.h"

#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/server/handler_runner.h"

namespace tinykv {
namespace {

constexpr char kPathPrefix[] = "/tinykvpb.TinyKv/";

constexpr char kRaw[] = "raw requests come with stage 1";
constexpr char kExpiring[] = "only clusters of stage 3 have raw keys that expire or are swapped";
constexpr char kStatus[] = "the status of stores comes with stage 2";
constexpr char kBackup[] = "backups come with stage 2";
constexpr char kCheck[] = "checks of tables come with stage 2";
constexpr char kChangeRegion[] = "regions change from stage 3 on";
constexpr char kStoreToStore[] = "messages between stores come with stage 2";
constexpr char kTransactions[] = "transactions come with stage 4";
constexpr char kCoprocessor[] = "the coprocessor is the last part of stage 4";
constexpr char kScheduler[] =
    "this is a scheduler; use the address of a store, or start one if there is no store yet";

std::string NotServedHere(const char* rpc, const char* comes_with) {
  return Concat(rpc, " is not served here: ", comes_with);
}

}  // namespace

std::vector<Rpc> TinyKvRpcs(const TinyKvHandlers& handlers, HandlerRunner& runner) {
  std::vector<Rpc> rpcs;
  // Only a scheduler has a region that can change, but no keys for clients.
  const bool is_scheduler = handlers.change_region && !handlers.raw_get && !handlers.kv_get;
  const auto serve = [&](const char* name, const char* comes_with, const auto& handler) {
    if (handler) return runner.Serve(name, handler);
    return runner.Refuse(name, NotServedHere(name, is_scheduler ? kScheduler : comes_with));
  };
  const auto add = [&](const char* name, Role role, CallKind kind, const char* comes_with,
                       const auto& handler) {
    rpcs.push_back({Concat(kPathPrefix, name), role, kind, serve(name, comes_with, handler)});
  };
  using enum Role;
  using enum CallKind;
  add("RawGet", kRead, kReading, kRaw, handlers.raw_get);
  add("RawScan", kRead, kReading, kRaw, handlers.raw_scan);
  add("RawPut", kWrite, kWriting, kRaw, handlers.raw_put);
  add("RawDelete", kWrite, kWriting, kRaw, handlers.raw_delete);
  add("RawGetKeyTTL", kRead, kReading, kExpiring, handlers.raw_get_key_ttl);
  add("RawPutWithTTL", kWrite, kWriting, kExpiring, handlers.raw_put_with_ttl);
  add("RawCompareAndSwap", kWrite, kWriting, kExpiring, handlers.raw_compare_and_swap);
  add("KvGet", kRead, kReading, kTransactions, handlers.kv_get);
  add("KvBatchGet", kRead, kReading, kTransactions, handlers.kv_batch_get);
  add("KvScan", kRead, kReading, kTransactions, handlers.kv_scan);
  add("KvChanges", kRead, kReading, kTransactions, handlers.kv_changes);
  add("KvScanLock", kRead, kReading, kTransactions, handlers.kv_scan_lock);
  add("Coprocessor", kRead, kReading, kCoprocessor, handlers.coprocessor);
  // A reader needs the next two calls to get past the locks of clients that have died.
  const auto by_role = [&](const char* name, const auto& trusted, const auto& for_reader) {
    rpcs.push_back({Concat(kPathPrefix, name), kRead, kUrgent,
                    ByRole(kWrite, serve(name, kTransactions, trusted),
                           serve(name, kTransactions, for_reader))});
  };
  by_role("KvCheckTxnStatus", handlers.kv_check_txn_status,
          handlers.kv_check_txn_status_for_reader);
  by_role("KvResolveLock", handlers.kv_resolve_lock, handlers.kv_resolve_lock_for_reader);
  add("KvPrewrite", kWrite, kWriting, kTransactions, handlers.kv_prewrite);
  add("KvCommit", kWrite, kUrgent, kTransactions, handlers.kv_commit);
  add("KvBatchRollback", kWrite, kUrgent, kTransactions, handlers.kv_batch_rollback);
  add("KvTxnHeartBeat", kWrite, kUrgent, kTransactions, handlers.kv_txn_heart_beat);
  add("KvGC", kAdmin, kUrgent, kTransactions, handlers.kv_gc);
  add("StoreStatus", kRead, kUrgent, kStatus, handlers.store_status);
  add("Backup", kAdmin, kUrgent, kBackup, handlers.backup);
  add("Check", kAdmin, kUrgent, kCheck, handlers.check);
  add("ChangeRegion", kAdmin, kUrgent, kChangeRegion, handlers.change_region);
  return rpcs;
}

std::vector<Rpc> StoreRpcs(const StreamHandlers& handlers) {
  const auto upload = [](const char* name, Rpc::Upload serve) {
    if (!serve)
      serve = [name](const auto&) { return Unimplemented(NotServedHere(name, kStoreToStore)); };
    return Rpc{Concat(kPathPrefix, name), Role::kStore, CallKind::kUrgent, std::move(serve)};
  };
  return {upload("Raft", handlers.raft), upload("RaftBatches", handlers.raft_batches),
          upload("Snapshot", handlers.snapshot)};
}

}  // namespace tinykv
