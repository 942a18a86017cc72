// This file has the parts of the handlers that are the same for all requests: it checks keys, runs
// a command for several keys, and connects the handlers to a server.
#include <set>
#include <utility>

#include "common/base/status.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

asio::awaitable<KeyResult> TxnHandlers::RunForKeys(const kvrpcpb::Context& context,
                                                   std::vector<std::string> keys,
                                                   KeyCommand command) {
  for (const std::string& key : keys) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  const std::set<std::string> unique(keys.begin(), keys.end());
  std::optional<kvrpcpb::KeyError> error;
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    MvccWriter writer;
    for (const std::string& key : unique) {
      TKV_ASSIGN_OR_RETURN(error, command(reader, key, writer));
      if (error) return WriteSet();
    }
    return KeepVersions(reader, std::move(writer));
  };
  TKV_CO_RETURN_IF_ERROR(co_await runner_.Run(context, std::move(keys), decide));
  co_return error;
}

absl::StatusOr<WriteSet> TxnHandlers::KeepVersions(const MvccReader& reader, MvccWriter writer) {
  WriteSet writes = std::move(writer).Take();
  std::set<const Modify*> dropped;
  for (const Modify& modify : writes.modifies()) {
    if (modify.column_family != ColumnFamily::kWrite) continue;
    const absl::StatusOr<WriteRecord> record = DecodeWrite(modify.value);
    if (!record.ok() || record->kind != RecordKind::kRollback) continue;
    TKV_ASSIGN_OR_RETURN(const VersionKey version, DecodeVersionKey(modify.key));
    TKV_ASSIGN_OR_RETURN(const auto old, reader.GetRecord(version));
    if (old && old->kind != RecordKind::kRollback) dropped.insert(&modify);
  }
  if (dropped.empty()) return writes;
  WriteSet kept;
  for (const Modify& modify : writes.modifies()) {
    if (modify.type == Modify::Type::kDelete) {
      kept.Delete(modify.column_family, modify.key);
    } else if (!dropped.contains(&modify)) {
      kept.Put(modify.column_family, modify.key, modify.value);
    }
  }
  return kept;
}

asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> TxnHandlers::CheckAndResolveLock(
    const kvrpcpb::ResolveLockRequest& request) {
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.commit_version()));
  co_return co_await KvResolveLock(request);
}

absl::Status TxnHandlers::CheckCommit(uint64_t start, uint64_t commit) {
  if (commit > start) return absl::OkStatus();
  return InvalidArgument("commit timestamp ", commit, " must be greater than start timestamp ",
                         start);
}

absl::Status TxnHandlers::CheckKey(const std::string& key) const {
  if (!key.empty() && key.size() <= limits_.key_bytes_max) return absl::OkStatus();
  return InvalidArgument("key ", Quote(key), " has ", key.size(), " bytes; it must have 1 to ",
                         limits_.key_bytes_max);
}

absl::Status TxnHandlers::CheckMutation(const kvrpcpb::Mutation& mutation) const {
  TKV_RETURN_IF_ERROR(CheckKey(mutation.key()));
  if (mutation.op() != kvrpcpb::Op::Put && mutation.op() != kvrpcpb::Op::Del &&
      mutation.op() != kvrpcpb::Op::Lock) {
    return InvalidArgument("key ", Quote(mutation.key()), ": operation ", int{mutation.op()},
                           " is not Put, Del or Lock");
  }
  if (mutation.value().size() <= limits_.value_bytes_max) return absl::OkStatus();
  return InvalidArgument("value of key ", Quote(mutation.key()), " has ", mutation.value().size(),
                         " bytes; the limit is ", limits_.value_bytes_max);
}

void InstallTxn(Server& server, TxnHandlers& handlers) {
  TinyKvHandlers& installed = server.handlers();
  installed.kv_get = [&](const auto& request) { return handlers.KvGet(request); };
  installed.kv_scan = [&](const auto& request) { return handlers.KvScan(request); };
  installed.kv_prewrite = [&](const auto& request) { return handlers.KvPrewrite(request); };
  installed.kv_commit = [&](const auto& request) { return handlers.KvCommit(request); };
  installed.kv_batch_rollback = [&](const auto& request) {
    return handlers.KvBatchRollback(request);
  };
  installed.kv_check_txn_status = [&](const auto& request) {
    return handlers.KvCheckTxnStatus(request);
  };
  installed.kv_batch_get = [&](const auto& request) { return handlers.KvBatchGet(request); };
  installed.kv_txn_heart_beat = [&](const auto& request) {
    return handlers.KvTxnHeartBeat(request);
  };
  installed.kv_scan_lock = [&](const auto& request) { return handlers.KvScanLock(request); };
  installed.kv_gc = [&](const auto& request) { return handlers.KvGC(request); };
  installed.kv_changes = [&](const auto& request) { return handlers.KvChanges(request); };
  installed.kv_resolve_lock = [&](const auto& request) {
    return handlers.CheckAndResolveLock(request);
  };
}

}  // namespace tinykv::txn
