#include "stage4-txn/txn/txn_handlers.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"
#include "stage4-txn/txn/extras/heart_beat.h"
#include "stage4-txn/txn/extras/read_view.h"
#include "stage4-txn/txn/extras/step_runner.h"
#include "stage4-txn/txn/extras/write_edits.h"
#include "stage4-txn/txn/get.h"
#include "stage4-txn/txn/key_errors.h"
#include "stage4-txn/txn/scan.h"

namespace tinykv::txn {
namespace {

// A scan waits for all pending keys in its range, even after its last pair. So the keys of a larger
// commit request do not become pending.
constexpr int kPendingKeysMax = 256;

// Returns the first primary among the keys of `request` whose lock forbids the commit. A
// transaction that has changed its primary may have several. An async lock counts like a primary.
// Sets `has_primary` if one of the keys has a primary lock.
absl::StatusOr<std::optional<LockedKey>> PrimaryThatForbids(const MvccReader& reader,
                                                            const kvrpcpb::CommitRequest& request,
                                                            bool& has_primary) {
  for (const std::string& key : request.keys()) {
    TKV_ASSIGN_OR_RETURN(auto lock, reader.GetLock(key));
    if (!lock || lock->start != request.start_version()) continue;
    has_primary = has_primary || lock->primary == key;
    if (lock->primary != key && !lock->is_async) continue;
    if (lock->is_pessimistic() || request.commit_version() < lock->min_commit_ts) {
      return LockedKey{key, *std::move(lock)};
    }
  }
  return std::nullopt;
}

absl::Status CheckKeyLength(const std::string& key, uint64_t bytes_max) {
  if (!key.empty() && key.size() <= bytes_max) return absl::OkStatus();
  return InvalidArgument("key ", Quote(key), " has ", key.size(), " bytes; it must have 1 to ",
                         bytes_max);
}

}  // namespace

asio::awaitable<absl::Status> TxnHandlers::CheckTimestamp(const kvrpcpb::Context& context,
                                                          uint64_t timestamp) {
  const absl::Status checked = co_await future_.Check(timestamp);
  if (!RegionErrorOf(checked)) co_return checked;
  // In a group that is its own scheduler, a follower never gets a timestamp.
  const auto reader = co_await storage().Reader(context);
  co_return reader.ok() ? checked : reader.status();
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> TxnHandlers::ReaderAt(
    const kvrpcpb::Context& asked, KeyRange keys, uint64_t timestamp) {
  const kvrpcpb::Context context = ContextForReadAt(asked, timestamp);
  co_await commits_.WaitForRange(keys.start, keys.end, timestamp);
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await collected_.Reader(context));
  TKV_CO_RETURN_IF_ERROR(collected_.CheckReadAt(timestamp));
  co_return WithoutPassedLocks(std::move(reader), context, timestamp);
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> TxnHandlers::ReaderAtSingleKeys(
    const kvrpcpb::Context& asked, std::vector<const std::string*> keys, uint64_t timestamp) {
  const kvrpcpb::Context context = ContextForReadAt(asked, timestamp);
  for (const std::string* key : keys) {
    TKV_CO_RETURN_IF_ERROR(CheckKey(*key));
    co_await commits_.WaitFor(*key, timestamp);
  }
  TKV_CO_ASSIGN_OR_RETURN(auto opened, co_await collected_.Reader(context));
  TKV_CO_RETURN_IF_ERROR(collected_.CheckReadAt(timestamp));
  for (const std::string* key : keys) TKV_CO_RETURN_IF_ERROR(opened->Covers(EncodeBytes(*key)));
  co_return WithoutPassedLocks(std::move(opened), context, timestamp);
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
  std::vector<const std::string*> keys;
  for (const std::string& key : request.keys()) keys.push_back(&key);
  TKV_CO_ASSIGN_OR_RETURN(
      const auto reader,
      co_await ReaderAtSingleKeys(request.context(), std::move(keys), request.version()));
  kvrpcpb::BatchGetResponse response;
  size_t bytes = 0;
  int unread = request.keys_size();
  for (const std::string& key : request.keys()) {
    if (request.partial_ok() && bytes >= ReadBudget::kPageBytes) break;
    --unread;
    TKV_CO_ASSIGN_OR_RETURN(auto found, Get(MvccReader(*reader), key, request.version()));
    if (found.not_found()) continue;
    TKV_CO_RETURN_IF_ERROR(CheckReadSize(bytes));
    kvrpcpb::KvPair& pair = *response.add_pairs();
    pair.set_key(key);
    if (found.has_error()) *pair.mutable_error() = std::move(*found.mutable_error());
    pair.set_value(std::move(*found.mutable_value()));
    bytes += sizeof(pair) + pair.ByteSizeLong();
  }
  response.set_unread_keys(unread);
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

asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> TxnHandlers::KvCommitInDetail(
    const kvrpcpb::CommitRequest& request, std::string* primary) {
  TKV_CO_RETURN_IF_ERROR(CheckCommit(request.start_version(), request.commit_version()));
  TKV_CO_RETURN_IF_ERROR(co_await CheckTimestamp(request.context(), request.commit_version()));
  for (const std::string& key : request.keys()) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  std::optional<LockedKey> forbidding;
  bool has_primary = false;
  const auto around = [&](const MvccReader& reader,
                          CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    TKV_ASSIGN_OR_RETURN(forbidding, PrimaryThatForbids(reader, request, has_primary));
    if (forbidding) return WriteSet();
    TKV_ASSIGN_OR_RETURN(WriteSet writes, decide(reader));
    TKV_RETURN_IF_ERROR(SpareUnwrittenKeys(reader, writes));
    return writes;
  };
  const auto write =
      std::bind_front(&TxnHandlers::WriteCommitWhilePending, this, std::cref(request));
  StepRunner steps(collected_, latches_, write);
  const bool readers_wait = async_extension_ != nullptr && request.keys_size() <= kPendingKeysMax;
  const kvrpcpb::Context context = ContextForReadAt(request.context(), request.commit_version());
  const Command command(readers_wait ? steps.runner() : command_runner_, context, around);
  TKV_CO_ASSIGN_OR_RETURN(auto response, co_await HandleCommit(request, command));
  if (forbidding && !forbidding->lock.is_pessimistic()) {
    *response.mutable_error() = PassedByReaderError(forbidding->lock);
    response.set_min_commit_ts(forbidding->lock.min_commit_ts);
    if (primary != nullptr) *primary = forbidding->key;
    co_return response;
  }
  if (forbidding) {
    *response.mutable_error() =
        RetryableError(Concat("transaction ", request.start_version(),
                              " has not prewritten its primary key ", Quote(forbidding->key)));
  }
  if (has_primary && !response.has_error()) ++committed_transactions_;
  // The transaction may have been committed, but the record is gone.
  if (response.has_error()) TKV_CO_RETURN_IF_ERROR(CheckLockAt(request.start_version()));
  co_return response;
}

// A reader that meets a lock needs further requests, and often writes the same commit again. So the
// keys are pending until the write is done, and readers wait in the store instead.
asio::awaitable<absl::Status> TxnHandlers::WriteCommitWhilePending(
    const kvrpcpb::CommitRequest& request, const kvrpcpb::Context& context, WriteSet writes) {
  const PendingCommits::Entry pending =
      commits_.Add({request.keys().begin(), request.keys().end()}, request.commit_version());
  // The engine inserts several records of one column family faster than alternating ones.
  std::ranges::stable_sort(writes.mutable_modifies(), {}, &Modify::column_family);
  co_return co_await command_storage_.Write(context, std::move(writes));
}

asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> TxnHandlers::KvBatchRollback(
    const kvrpcpb::BatchRollbackRequest& request) {
  static constexpr auto kAlways = [](const MvccReader&) -> absl::StatusOr<bool> { return true; };
  return KvBatchRollbackIf(request, kAlways);
}

asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> TxnHandlers::KvBatchRollbackIf(
    const kvrpcpb::BatchRollbackRequest& request, RollbackCondition is_allowed) {
  TKV_CO_RETURN_IF_ERROR(co_await CheckTimestamp(request.context(), request.start_version()));
  for (const std::string& key : request.keys()) TKV_CO_RETURN_IF_ERROR(CheckKey(key));
  const auto around = [&](const MvccReader& reader,
                          CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    TKV_ASSIGN_OR_RETURN(const bool goes_on, is_allowed(reader));
    if (!goes_on) return WriteSet();
    TKV_ASSIGN_OR_RETURN(WriteSet writes, decide(reader));
    return KeepVersions(reader, std::move(writes));
  };
  const Command command(command_runner_, request.context(), around);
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
  TKV_CO_RETURN_IF_ERROR(co_await command_runner_.Run(request.context(), std::move(keys), decide));
  co_return response;
}

void TxnHandlers::CountConflictAt(const std::string& key) {
  conflicts_.fetch_add(1, std::memory_order_relaxed);
  if (locks_ != nullptr) locks_->NoteConflict(key);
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
  std::set<std::string> dropped;
  for (const Modify& modify : writes.modifies()) {
    if (modify.column_family != ColumnFamily::kWrite) continue;
    const absl::StatusOr<WriteRecord> record = DecodeWrite(modify.value);
    if (!record.ok() || record->kind != RecordKind::kRollback) continue;
    TKV_ASSIGN_OR_RETURN(const VersionKey version, DecodeVersionKey(modify.key));
    TKV_ASSIGN_OR_RETURN(const auto old, reader.GetRecord(version));
    if (old && old->kind != RecordKind::kRollback) dropped.insert(modify.key);
  }
  if (dropped.empty()) return writes;
  RemoveWritesIf(writes, [&](const Modify& modify) {
    return modify.column_family == ColumnFamily::kWrite && dropped.contains(modify.key);
  });
  return writes;
}

asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> TxnHandlers::CheckAndResolveLock(
    const kvrpcpb::ResolveLockRequest& request) {
  TKV_CO_RETURN_IF_ERROR(co_await CheckTimestamp(request.context(), request.commit_version()));
  if (locks_ != nullptr) {
    const uint64_t start = request.start_version();
    if (request.commit_version() != 0) {
      TKV_CO_RETURN_IF_ERROR(CheckCommit(start, request.commit_version()));
    }
    const auto is_own = [start](const LockRecord& lock) { return lock.start == start; };
    TKV_CO_RETURN_IF_ERROR(co_await locks_->UnlockRegion(request.context(), start, is_own));
  }
  auto response = co_await KvResolveLock(request);
  if (!absl::IsAborted(response.status())) co_return response;
  // Only ResolveStorage has this code, for a commit that is too early.
  kvrpcpb::ResolveLockResponse refused;
  *refused.mutable_error() = RetryableError(std::string(MessageOf(response.status())));
  co_return refused;
}

absl::Status TxnHandlers::CheckCommit(uint64_t start, uint64_t commit) {
  if (commit > start) return absl::OkStatus();
  return InvalidArgument("commit timestamp ", commit, " must be greater than start timestamp ",
                         start);
}

absl::Status TxnHandlers::CheckKey(const std::string& key) const {
  if (!key.empty() && key.size() <= limits_.any_key_bytes_max) return absl::OkStatus();
  return CheckKeyLength(key, limits_.key_bytes_max);
}

absl::Status TxnHandlers::CheckMutation(const kvrpcpb::Mutation& mutation) const {
  TKV_RETURN_IF_ERROR(mutation.op() == kvrpcpb::Op::Put
                          ? CheckKeyLength(mutation.key(), limits_.key_bytes_max)
                          : CheckKey(mutation.key()));
  if (mutation.op() != kvrpcpb::Op::Put && mutation.op() != kvrpcpb::Op::Del &&
      mutation.op() != kvrpcpb::Op::Lock) {
    return InvalidArgument("key ", Quote(mutation.key()), ": operation ", int{mutation.op()},
                           " is not Put, Del or Lock");
  }
  if (mutation.value().size() <= limits_.value_bytes_max) return absl::OkStatus();
  return InvalidArgument("value of key ", Quote(mutation.key()), " has ", mutation.value().size(),
                         " bytes; the limit is ", limits_.value_bytes_max);
}

}  // namespace tinykv::txn
