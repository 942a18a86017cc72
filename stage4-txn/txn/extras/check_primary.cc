// This file has the code around HandleCheckStatus(). It verifies the primary key, knows pessimistic
// and async locks, and moves the commit of a running transaction behind a reader.
#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {
namespace {

// client-go ends an expired async commit itself, and expects to find the lock unchanged. The Rust
// client sends the same request, but only waits. So the store takes over after this time.
constexpr uint64_t kAsyncGraceMillis = 2000;

// LockRole says what the transaction's lock at the key of a status check tells about it.
enum class LockRole {
  kPrimary,    // The lock decides, or there is none.
  kStale,      // The lock is left from a time when the transaction had another primary.
  kSecondary,  // The client has asked at the wrong key. This lock may expire after a commit.
  kTolerated,  // So has an older client. It can only be told to wait until the lock expires.
};

LockRole RoleOf(const std::optional<LockRecord>& lock,
                const kvrpcpb::CheckTxnStatusRequest& request, StatusProtocol protocol) {
  if (!lock || lock->primary == request.primary_key()) return LockRole::kPrimary;
  // If a prewritten lock names this key, it is the primary, whatever a pessimistic lock says.
  if (lock->is_pessimistic() && !request.met_pessimistic_lock()) {
    return protocol == StatusProtocol::kTikv ? LockRole::kStale : LockRole::kPrimary;
  }
  return protocol == StatusProtocol::kOlderTikv ? LockRole::kTolerated : LockRole::kSecondary;
}

// Returns whether a transaction without a lock or a record at its primary counts as running.
// HandleCheckStatus() gives it up if another one has locked or committed that key. But TiKV's
// clients wait for such a lock, and a pessimistic transaction may lock the key after such a commit.
bool MayStillLock(const kvrpcpb::CheckTxnStatusRequest& request, StatusProtocol protocol) {
  if (protocol == StatusProtocol::kTinyKv && !request.met_pessimistic_lock()) return false;
  const uint64_t now = std::max(request.current_ts(), request.lock_ts());
  return MillisecondsOf(now) - MillisecondsOf(request.lock_ts()) < request.met_lock_ttl();
}

// StatusReview decides which writes of one status check are applied.
class StatusReview {
 public:
  // A reader at `caller` may pass the transaction. 0 means none.
  StatusReview(const kvrpcpb::CheckTxnStatusRequest& request, StatusProtocol protocol,
               uint64_t caller)
      : request_(request), protocol_(protocol), caller_(caller) {}

  absl::StatusOr<WriteSet> Run(const MvccReader& reader, CommandRunner::Decide decide) {
    std::optional<LockRecord>& own = status_.lock;
    TKV_ASSIGN_OR_RETURN(own, reader.GetLock(key_));
    if (own && own->start != request_.lock_ts()) own.reset();
    const LockRole role = RoleOf(own, request_, protocol_);
    if (role == LockRole::kSecondary) return Overrule(DetailedTxnStatus::Finding::kWrongKey);
    if (role == LockRole::kStale) return EndAtStaleLock();
    TKV_ASSIGN_OR_RETURN(WriteSet rollback, decide(reader));
    if (rollback.empty()) return own && role == LockRole::kPrimary ? Push(*own) : WriteSet();
    if (own && own->is_async && role == LockRole::kPrimary && !request_.force_sync_commit()) {
      return SpareAsyncLock(*own);
    }
    if (own && !own->is_pessimistic()) {
      if (role == LockRole::kPrimary) return rollback;
      return Overrule(DetailedTxnStatus::Finding::kWrongKey);
    }
    if (!own) {
      // A solution may write the record of an earlier rollback again.
      TKV_ASSIGN_OR_RETURN(const auto old, reader.GetRecord({key_, request_.lock_ts()}));
      if (old && old->kind == RecordKind::kRollback) return WriteSet();
      if (MayStillLock(request_, protocol_)) return KeepRunning();
    }
    if (!request_.met_pessimistic_lock()) return rollback;
    // The transaction may go on with another primary, so a record here would mislead clients.
    WriteSet removal = Overrule(own ? DetailedTxnStatus::Finding::kLockRemoved
                                    : DetailedTxnStatus::Finding::kNoLock);
    if (own) removal.Delete(ColumnFamily::kLock, EncodeBytes(key_));
    return removal;
  }

  bool has_lock() const { return status_.lock.has_value(); }
  // Returns an expired async lock, whose secondaries decide the transaction, or else null.
  const LockRecord* undecided() const { return is_undecided_ ? &*status_.lock : nullptr; }

  DetailedTxnStatus Finish(kvrpcpb::CheckTxnStatusResponse decided) {
    if (!is_overruled_) status_.response = std::move(decided);
    status_.response.set_is_pushed(is_pushed_);
    return std::move(status_);
  }

 private:
  // Replaces the answer of HandleCheckStatus(), and returns no writes.
  WriteSet Overrule(DetailedTxnStatus::Finding finding) {
    is_overruled_ = true;
    status_.finding = finding;
    return {};
  }

  WriteSet KeepRunning() {
    status_.response.set_lock_ttl(request_.met_lock_ttl());
    return Overrule(DetailedTxnStatus::Finding::kAnswered);
  }

  WriteSet SpareAsyncLock(const LockRecord& lock) {
    const uint64_t age_ms =
        MillisecondsOf(std::max(request_.current_ts(), lock.start)) - MillisecondsOf(lock.start);
    is_undecided_ = protocol_ != StatusProtocol::kTikv || age_ms - lock.ttl_ms >= kAsyncGraceMillis;
    status_.response.set_lock_ttl(std::max<uint64_t>(lock.ttl_ms, 1));
    return Overrule(DetailedTxnStatus::Finding::kAnswered);
  }

  WriteSet EndAtStaleLock() {
    const std::optional<LockRecord> stale = std::exchange(status_.lock, std::nullopt);
    if (MayStillLock(request_, protocol_)) return KeepRunning();
    is_overruled_ = true;
    status_.response.set_action(kvrpcpb::LockNotExistRollback);
    MvccWriter writer;
    writer.RollBack(key_, stale->start, stale);
    return std::move(writer).Take();
  }

  // Lets the reader pass a running transaction, if that is possible.
  WriteSet Push(LockRecord& lock) {
    // The client of an async lock may have reported its commit timestamp already.
    if (lock.is_async) {
      is_pushed_ = caller_ != 0 && caller_ < lock.min_commit_ts;
      return {};
    }
    // A reader of the newest value only needs to know that the transaction is not committed yet. A
    // writer that has sent no minimum would not repeat its commit.
    is_pushed_ = caller_ == kAfterAllCommits || (caller_ != 0 && lock.min_commit_ts != 0);
    WriteSet writes;
    if (is_pushed_ && caller_ != kAfterAllCommits && lock.min_commit_ts <= caller_) {
      lock.min_commit_ts = caller_ + 1;
      writes.Put(ColumnFamily::kLock, EncodeBytes(key_), Encode(lock));
    }
    return writes;
  }

  const kvrpcpb::CheckTxnStatusRequest& request_;
  const std::string& key_ = request_.primary_key();
  const StatusProtocol protocol_;
  const uint64_t caller_;
  DetailedTxnStatus status_;
  bool is_overruled_ = false;
  bool is_pushed_ = false;
  bool is_undecided_ = false;
};

}  // namespace

std::string WrongPrimaryText(const std::string& key, const LockRecord& lock) {
  return Concat("the primary key of transaction ", lock.start, " is ", Quote(lock.primary),
                ", not ", Quote(key));
}

asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> TxnHandlers::KvCheckTxnStatus(
    const kvrpcpb::CheckTxnStatusRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(DetailedTxnStatus status,
                          co_await KvCheckTxnStatusInDetail(request, StatusProtocol::kTinyKv));
  if (status.finding == DetailedTxnStatus::Finding::kWrongKey && !request.met_pessimistic_lock()) {
    co_return InvalidArgument(WrongPrimaryText(request.primary_key(), *status.lock));
  }
  co_return std::move(status.response);
}

asio::awaitable<absl::StatusOr<DetailedTxnStatus>> TxnHandlers::KvCheckTxnStatusInDetail(
    const kvrpcpb::CheckTxnStatusRequest& request, StatusProtocol protocol) {
  TKV_CO_RETURN_IF_ERROR(CheckKey(request.primary_key()));
  TKV_CO_RETURN_IF_ERROR(co_await CheckTimestamp(request.context(), request.lock_ts()));
  uint64_t caller = request.caller_start_ts();
  if (caller != 0 && caller != kAfterAllCommits) {
    const absl::Status checked = co_await future_.Check(caller);
    if (!checked.ok()) caller = 0;  // The writer could not commit until then, so the reader waits.
  }
  StatusReview review(request, protocol, caller);
  const bool has_met_lock = protocol != StatusProtocol::kTinyKv || request.met_lock_ttl() != 0;
  const auto around = [&](const MvccReader& reader,
                          CommandRunner::Decide decide) -> absl::StatusOr<WriteSet> {
    TKV_ASSIGN_OR_RETURN(WriteSet writes, review.Run(reader, decide));
    // Without a record, an old transaction may have been committed. But if it has left a lock, all
    // its records are still there.
    const bool is_unknown = !writes.empty() && !review.has_lock() && !has_met_lock;
    if (is_unknown) TKV_RETURN_IF_ERROR(CheckLockAt(request.lock_ts()));
    return KeepVersions(reader, std::move(writes));
  };
  const Command command(command_runner_, request.context(), around);
  // A client that gives up its own transaction asks at the end of time.
  std::vector<std::string> outer_keys;
  if (locks_ != nullptr && request.current_ts() != kAfterAllCommits) {
    outer_keys.push_back(request.primary_key());
  }
  auto check = outer_latches_.Run(std::move(outer_keys), HandleCheckStatus(request, command));
  TKV_CO_ASSIGN_OR_RETURN(auto decided, co_await std::move(check));
  if (review.undecided() == nullptr) co_return review.Finish(std::move(decided));
  if (async_extension_ == nullptr) co_return FailedPrecondition("this store has no async commit");
  TKV_CO_RETURN_IF_ERROR(
      co_await async_extension_->CommitIfComplete(request.context(), *review.undecided()));
  kvrpcpb::CheckTxnStatusRequest again = request;
  again.set_force_sync_commit(true);
  co_return co_await KvCheckTxnStatusInDetail(again, protocol);
}

}  // namespace tinykv::txn
