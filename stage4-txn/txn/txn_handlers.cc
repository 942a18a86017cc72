#include "stage4-txn/txn/txn_handlers.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"
#include "stage4-txn/txn/extras/heart_beat.h"
#include "stage4-txn/txn/get.h"
#include "stage4-txn/txn/scan.h"

namespace tinykv::txn {
namespace {

bool ChangesLocks(const WriteSet& writes) {
  return std::ranges::count(writes.modifies(), ColumnFamily::kLock, &Modify::column_family) > 0;
}

// Refuses a status check at another key than the primary. The lock there may have expired although
// its transaction is committed.
absl::Status CheckIsPrimary(const MvccReader& reader,
                            const kvrpcpb::CheckTxnStatusRequest& request) {
  const std::string& named = request.primary_key();
  TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(named));
  if (!lock || lock->start != request.lock_ts() || lock->primary == named) return absl::OkStatus();
  return InvalidArgument("the primary key of transaction ", lock->start, " is ",
                         Quote(lock->primary), ", not ", Quote(named));
}

}  // namespace

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> TxnHandlers::ReaderAt(
    const kvrpcpb::Context& context, KeyRange keys, uint64_t timestamp) {
  co_await commits_.WaitForRange(keys.start, keys.end, timestamp);
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(context));
  TKV_CO_RETURN_IF_ERROR(storage_.CheckReadAt(timestamp));
  co_return ViewAt(std::move(reader), context, timestamp);
}

asio::awaitable<absl::StatusOr<kvrpcpb::GetResponse>> TxnHandlers::KvGet(
    const kvrpcpb::GetRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckKey(request.key()));
  KeyRange key = {.start = request.key(), .end = request.key() + '\0'};
  TKV_CO_ASSIGN_OR_RETURN(const auto reader,
                          co_await ReaderAt(request.context(), std::move(key), request.version()));
  TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(request.key())));
  co_return Get(MvccReader(*reader), request.key(), request.version());
}

asio::awaitable<absl::StatusOr<kvrpcpb::BatchGetResponse>> TxnHandlers::KvBatchGet(
    const kvrpcpb::BatchGetRequest& request) {
  for (const std::string& key : request.keys()) {
    TKV_CO_RETURN_IF_ERROR(CheckKey(key));
    co_await commits_.WaitFor(key, request.version());
  }
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(request.context()));
  TKV_CO_RETURN_IF_ERROR(storage_.CheckReadAt(request.version()));
  reader = ViewAt(std::move(reader), request.context(), request.version());
  kvrpcpb::BatchGetResponse response;
  size_t bytes = 0;
  for (const std::string& key : request.keys()) {
    TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(key)));
    TKV_CO_ASSIGN_OR_RETURN(auto found, Get(MvccReader(*reader), key, request.version()));
    if (found.not_found()) continue;
    kvrpcpb::KvPair& pair = *response.add_pairs();
    pair.set_key(key);
    if (found.has_error()) *pair.mutable_error() = std::move(*found.mutable_error());
    pair.set_value(std::move(*found.mutable_value()));
    bytes += sizeof(pair) + pair.ByteSizeLong();
    TKV_CO_RETURN_IF_ERROR(CheckReadSize(bytes));
  }
  co_return response;
}

asio::awaitable<absl::StatusOr<kvrpcpb::ScanResponse>> TxnHandlers::KvScan(
    const kvrpcpb::ScanRequest& request) {
  KeyRange keys = {.start = request.start_key(), .end = request.end_key()};
  TKV_CO_ASSIGN_OR_RETURN(const auto reader,
                          co_await ReaderAt(request.context(), std::move(keys), request.version()));
  // A reverse scan may start at the end of the region.
  if (!request.reverse()) {
    TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(request.start_key())));
  }
  co_return Scan(*reader, request);
}

asio::awaitable<absl::StatusOr<kvrpcpb::PrewriteResponse>> TxnHandlers::PrewriteIf(
    const kvrpcpb::PrewriteRequest& request, PrewriteCondition condition) {
  for (const std::string& key : condition.keys) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    TKV_CO_RETURN_IF_ERROR(CheckMutation(mutation));
  }
  if (!request.mutations().empty()) {
    // No status check would accept an invalid primary key, so the locks would stay forever.
    TKV_CO_RETURN_IF_ERROR(Annotate(CheckKey(request.primary_lock()), "the primary"));
  }
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.start_version()));
  OnePhaseStorage storage(storage_, commits_, new_timestamp_, request);
  const auto around = [&](const MvccReader& reader,
                          CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    TKV_RETURN_IF_ERROR(CheckLockAt(request.start_version()));
    TKV_ASSIGN_OR_RETURN(WriteSet locks, decide(reader));
    TKV_RETURN_IF_ERROR(storage.CheckEarlier(reader, locks));
    const bool is_refused_or_repeated = locks.empty() && !request.mutations().empty();
    if (condition.holds == nullptr || is_refused_or_repeated) return locks;
    TKV_ASSIGN_OR_RETURN(const bool holds, condition.holds(reader));
    return holds ? std::move(locks) : WriteSet();
  };
  CommandRunner runner(storage, latches_);
  const Command command(runner, request.context(), around, std::move(condition.keys));
  auto response = co_await HandlePrewrite(request, command);
  if (response.ok() && response->errors().empty()) {
    response->set_commit_version(storage.commit_timestamp());
  } else if (response.ok()) {
    const kvrpcpb::KeyError& error = response->errors(0);
    if (error.has_locked() || error.has_conflict())
      conflicts_.fetch_add(1, std::memory_order_relaxed);
  }
  co_return response;
}

asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> TxnHandlers::KvCommit(
    const kvrpcpb::CommitRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckCommit(request.start_version(), request.commit_version()));
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.commit_version()));
  for (const std::string& key : request.keys()) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  const Command command = CommandFor(request.context());
  auto response = co_await HandleCommit(request, command);
  if (response.ok() && response->has_error()) {
    // The transaction may have been committed, but the record is gone.
    TKV_CO_RETURN_IF_ERROR(CheckLockAt(request.start_version()));
  }
  co_return response;
}

asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> TxnHandlers::KvBatchRollback(
    const kvrpcpb::BatchRollbackRequest& request) {
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.start_version()));
  for (const std::string& key : request.keys()) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  const Command command = CommandFor(request.context());
  co_return co_await HandleRollback(request, command);
}

asio::awaitable<absl::StatusOr<kvrpcpb::TxnHeartBeatResponse>> TxnHandlers::KvTxnHeartBeat(
    const kvrpcpb::TxnHeartBeatRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckKey(request.primary_lock()));
  kvrpcpb::TxnHeartBeatResponse response;
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    TKV_RETURN_IF_ERROR(CheckLockAt(request.start_version()));
    return ExtendLock(reader, request, response);
  };
  std::vector<std::string> keys(1, request.primary_lock());
  TKV_CO_RETURN_IF_ERROR(co_await runner_.Run(request.context(), std::move(keys), decide));
  co_return response;
}

asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> TxnHandlers::KvCheckTxnStatus(
    const kvrpcpb::CheckTxnStatusRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckKey(request.primary_key()));
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.lock_ts()));
  const auto around = [&](const MvccReader& reader,
                          CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    TKV_RETURN_IF_ERROR(CheckIsPrimary(reader, request));
    TKV_ASSIGN_OR_RETURN(WriteSet writes, decide(reader));
    // Without a record, an old transaction may have been committed. But if it has left a lock, all
    // its records are still there.
    if (!writes.empty() && !ChangesLocks(writes) && request.met_lock_ttl() == 0) {
      TKV_RETURN_IF_ERROR(CheckLockAt(request.lock_ts()));
    }
    return KeepVersions(reader, std::move(writes));
  };
  const Command command(runner_, request.context(), around);
  co_return co_await HandleCheckStatus(request, command);
}

Command TxnHandlers::CommandFor(const kvrpcpb::Context& context) {
  static constexpr auto kAround = [](const MvccReader& reader,
                                     CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    TKV_ASSIGN_OR_RETURN(WriteSet writes, decide(reader));
    return KeepVersions(reader, std::move(writes));
  };
  return {runner_, context, kAround};
}

asio::awaitable<KeyResult> TxnHandlers::RunForKeys(const kvrpcpb::Context& context,
                                                   std::vector<std::string> keys,
                                                   KeyCommand change) {
  const Command command = CommandFor(context);
  co_return co_await ChangeKeys(command, std::move(keys), change);
}

absl::StatusOr<WriteSet> TxnHandlers::KeepVersions(const MvccReader& reader, WriteSet writes) {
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
