// This file prewrites keys that may have pessimistic locks.
#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage4-txn/product/locks/command_storage.h"
#include "stage4-txn/product/locks/lock_messages.h"
#include "stage4-txn/product/locks/locking_handlers.h"

namespace tinykv::txn {
namespace {

// A new cluster reaches its format level within this time. Later, no prewrite waits for the level.
constexpr Duration kStartTime = std::chrono::seconds(3);

// Prewriter makes the decisions for one request.
class Prewriter {
 public:
  // Locks get their optional fields only if `may_tag` is true.
  Prewriter(const kvrpcpb::PrewriteRequest& request, const PrewriteRules& rules, bool may_tag,
            Storage& storage, LockWaits& waits)
      : request_(request),
        rules_(rules),
        may_tag_(may_tag),
        storage_(storage, waits, [this](WriteSet& writes) { return BeforeWrite(writes); }) {
    probe_.set_op(kvrpcpb::Lock);
  }

  // Returns the locks. After errors, returns only the rollback records that the rules ask for.
  absl::StatusOr<WriteSet> Decide() {
    std::map<std::string_view, int> last_mutations;
    for (int i = 0; i < request_.mutations_size(); ++i) {
      last_mutations[request_.mutations(i).key()] = i;
    }
    MvccWriter writer;
    for (const auto& [unused, i] : last_mutations) {
      const kvrpcpb::Mutation& mutation = request_.mutations(i);
      TKV_ASSIGN_OR_RETURN(const auto old, storage_.LockOf(mutation.key()));
      TKV_ASSIGN_OR_RETURN(const bool is_open, Check(mutation.key(), rules_.mutations[i], old));
      if (is_open) writer.Lock(mutation.key(), NewLock(mutation, old), mutation.value());
    }
    WriteSet locks = std::move(writer).Take();
    // If an earlier copy of the request has passed the checks, the transaction may be committed.
    if (!locks.empty() || last_mutations.empty()) {
      for (const auto& [key, rule] : rules_.only_checked) {
        TKV_ASSIGN_OR_RETURN(const auto old, storage_.LockOf(key));
        TKV_RETURN_IF_ERROR(Check(key, rule, old).status());
      }
    }
    if (response_.errors().empty()) return locks;
    return std::move(rollbacks_).Take();
  }

  // Returns the timestamp for a one-phase commit. After an error, the keys are only locked.
  LockingHandlers::Answer<uint64_t> CommitTimestamp(const TimestampSource& source) {
    if (!response_.errors().empty() || source == nullptr) co_return absl::CancelledError();
    absl::StatusOr<uint64_t> timestamp = co_await source();
    lacks_timestamp_ = !timestamp.ok();
    commits_ = timestamp.ok() && *timestamp >= lowest_commit_ && *timestamp <= rules_.max_commit_ts;
    if (!commits_) co_return absl::CancelledError();
    co_return timestamp;
  }

  Storage& storage() { return storage_; }
  lockpb::PrewriteResponse& response() { return response_; }

 private:
  // Returns whether the key can be locked now. If not, it has an error or was prewritten before.
  absl::StatusOr<bool> Check(const std::string& key, const KeyRule& rule,
                             const std::optional<LockRecord>& lock) {
    const bool is_own = lock && lock->start == start_;
    if (is_own && !lock->is_pessimistic()) return false;
    if (is_own && rules_.is_optimistic) {
      *response_.add_errors() =
          AbortOf(Concat("transaction ", start_, " has a pessimistic lock of key ", Quote(key),
                         ", but its prewrite has no for_update_ts"),
                  "LockTypeNotMatch");
      return false;
    }
    const bool is_optimistic = !is_own && !rule.needs_lock && rule.conflicts_after == 0;
    TKV_ASSIGN_OR_RETURN(const bool is_open, is_optimistic ? CheckOptimistic(key, lock)
                                                           : CheckPessimistic(key, rule, lock));
    if (!is_open) return false;
    const bool is_protected = (is_own && rule.needs_lock) || rule.conflicts_after == kNewest;
    return CheckExistence(key, rule, /*asserts=*/rules_.asserts_always || !is_protected);
  }

  absl::StatusOr<bool> CheckOptimistic(const std::string& key,
                                       const std::optional<LockRecord>& lock) {
    probe_.set_key(key);
    MvccWriter trial;
    TKV_ASSIGN_OR_RETURN(const auto error,
                         Prewrite(MvccReader(storage_.reader()), request_, probe_, trial));
    if (!error) return !std::move(trial).Take().empty();
    if (lock && error->has_locked()) return MeetLock(key, *lock);
    return MeetRecord(key, error->conflict().conflict_ts(), rules_.reason);
  }

  absl::StatusOr<bool> CheckPessimistic(const std::string& key, const KeyRule& rule,
                                        const std::optional<LockRecord>& lock) {
    const bool is_own = lock && lock->start == start_;
    // With another for_update_ts, the lock was lost, and a late request has taken it again.
    const bool is_expected =
        is_own && (rule.for_update_ts == 0 || rule.for_update_ts == lock->for_update_ts);
    if (rule.needs_lock && is_expected) return true;
    TKV_ASSIGN_OR_RETURN(const History history,
                         MvccReader(storage_.reader()).GetHistory(key, start_));
    if (history.own && history.own->kind != RecordKind::kRollback) return false;
    if (rule.needs_lock && rules_.ends_if_lock_is_lost)
      return End(key, is_own ? lock : std::nullopt);
    // If no other transaction has used the key meanwhile, the loss of the lock has done no harm.
    if (rule.needs_lock && !lock && !history.own && history.conflict == 0) return true;
    if (rule.needs_lock || (is_own && !is_expected)) return MissLock(key);
    if (history.own) return MeetRecord(key, start_, rules_.reason);
    if (history.conflict > rule.conflicts_after) {
      if (rule.conflicts_after != 0) return MissLock(key);
      return MeetRecord(key, history.conflict, rules_.reason);
    }
    return is_own || !lock || MeetLock(key, *lock);
  }

  absl::StatusOr<bool> CheckExistence(const std::string& key, const KeyRule& rule, bool asserts) {
    const tikvpb::Assertion assertion = asserts ? rule.assertion : tikvpb::None;
    if (!rule.must_be_new && assertion == tikvpb::None) return true;
    TKV_ASSIGN_OR_RETURN(const Committed last, LastChange(storage_.reader(), key, kNewest));
    if (rule.must_be_new && last.exists) {
      response_.add_errors()->mutable_already_exist()->set_key(key);
      return false;
    }
    if (assertion != (last.exists ? tikvpb::NotExist : tikvpb::Exist)) return true;
    // A failed assertion would mean damaged data, but here another transaction has changed the key.
    if (last.commit > rules_.for_update_ts) return MissLock(key);
    tikvpb::AssertionFailed& failed = *response_.add_errors()->mutable_assertion_failed();
    failed.set_start_ts(start_);
    failed.set_key(key);
    failed.set_assertion(assertion);
    failed.set_existing_start_ts(last.start);
    failed.set_existing_commit_ts(last.commit);
    return false;
  }

  // The next four methods add an error, and return the result for Check().
  bool MissLock(const std::string& key) {
    // Programs also look for the first words.
    *response_.add_errors() = AbortOf(Concat("pessimistic lock not found: transaction ", start_,
                                             " has lost its lock of key ", Quote(key)),
                                      "PessimisticLockNotFound");
    return false;
  }

  bool MeetLock(const std::string& key, const LockRecord& lock) {
    if (lock.is_pessimistic() && rules_.ends_at_pessimistic_lock) return End(key, std::nullopt);
    *response_.add_errors() = LockedBy(key, lock);
    return false;
  }

  absl::StatusOr<bool> MeetRecord(const std::string& key, uint64_t timestamp,
                                  lockpb::WriteConflict::Reason reason) {
    TKV_ASSIGN_OR_RETURN(const auto record,
                         MvccReader(storage_.reader()).GetRecord({key, timestamp}));
    const Committed winner = {.start = record ? record->start : 0, .commit = timestamp};
    if (winner.start == start_) reason = lockpb::WriteConflict::SelfRolledBack;
    *response_.add_errors() = ErrorOf({key, request_.primary_lock(), start_, winner, reason});
    return false;
  }

  bool End(const std::string& key, const std::optional<LockRecord>& own) {
    std::optional<LockRecord> plain;
    if (own) plain = {.kind = RecordKind::kLock, .start = start_};
    rollbacks_.RollBack(key, start_, plain);
    *response_.add_errors() = ErrorOf({key, request_.primary_lock(), start_, {start_, start_}});
    return false;
  }

  // `old` is the pessimistic lock that the new one replaces, if any.
  LockRecord NewLock(const kvrpcpb::Mutation& mutation, const std::optional<LockRecord>& old) {
    LockRecord lock = {.kind = KindOf(mutation.op()),
                       .start = start_,
                       .ttl_ms = request_.lock_ttl(),
                       .primary = request_.primary_lock()};
    if (may_tag_) lock.txn_size = rules_.txn_size;
    // TiKV's Java client sends its start timestamp, but does not repeat a commit.
    if (may_tag_ && request_.min_commit_ts() > start_)
      lock.min_commit_ts = request_.min_commit_ts();
    if (old) {
      // Keep what heartbeats and readers have raised.
      lock.ttl_ms = std::max(lock.ttl_ms, old->ttl_ms);
      lock.min_commit_ts = std::max(lock.min_commit_ts, old->min_commit_ts);
      lowest_commit_ = std::max({lowest_commit_, old->min_commit_ts, old->for_update_ts + 1});
      replaced_.push_back(EncodeBytes(mutation.key()));
    }
    return lock;
  }

  absl::Status BeforeWrite(WriteSet& writes) {
    if (lacks_timestamp_ && rules_.needs_one_phase) {
      errorpb::Error error;  // It has no kind, because the Rust client gives up on a busy server.
      error.set_message("the store has got no timestamp for a one-phase commit");
      return RegionErrorStatus(error);
    }
    if (!commits_) return absl::OkStatus();
    for (std::string& key : replaced_) writes.Delete(ColumnFamily::kLock, std::move(key));
    return absl::OkStatus();
  }

  const kvrpcpb::PrewriteRequest& request_;
  const PrewriteRules& rules_;
  const uint64_t start_ = request_.start_version();
  const bool may_tag_;
  CommandStorage storage_;
  kvrpcpb::Mutation probe_;  // lets Prewrite() check a key without copying its value

  std::vector<std::string> replaced_;  // the storage keys of pessimistic locks
  uint64_t lowest_commit_ = std::max(start_ + 1, request_.min_commit_ts());
  bool lacks_timestamp_ = false;
  bool commits_ = false;

  lockpb::PrewriteResponse response_;
  MvccWriter rollbacks_;
};

}  // namespace

LockingHandlers::Answer<lockpb::PrewriteResponse> LockingHandlers::PrewriteKeys(
    const kvrpcpb::PrewriteRequest& request, const PrewriteRules& rules) {
  std::vector<std::string> keys;
  for (const auto& [key, rule] : rules.only_checked) {
    TKV_CO_RETURN_IF_ERROR(CheckKey(key));
    keys.push_back(key);
  }
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    TKV_CO_RETURN_IF_ERROR(CheckMutation(mutation));
    keys.push_back(mutation.key());
  }
  if (!request.mutations().empty()) {
    TKV_CO_RETURN_IF_ERROR(Annotate(CheckKey(request.primary_lock()), "the primary"));
  }
  if (request.min_commit_ts() == kNewest) co_return InvalidArgument("min_commit_ts is too large");
  TKV_CO_RETURN_IF_ERROR(co_await future_.Check(request.start_version()));
  absl::Status format;
  if (request.min_commit_ts() != 0 || rules.txn_size != 0) {
    const Duration deadline = started_ + kStartTime;
    format = co_await AwaitFormat(deadline);
  }

  Prewriter prewriter(request, rules, format.ok(), storage_, *waits_);
  lockpb::PrewriteResponse& response = prewriter.response();
  const TimestampSource timestamp = [&] { return prewriter.CommitTimestamp(new_timestamp_); };
  OnePhaseStorage storage(prewriter.storage(), commits_, timestamp, request);
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    TKV_RETURN_IF_ERROR(CheckLockAt(request.start_version()));
    TKV_ASSIGN_OR_RETURN(WriteSet writes, prewriter.Decide());
    if (!response.errors().empty()) return KeepVersions(reader, std::move(writes));
    TKV_RETURN_IF_ERROR(storage.CheckEarlier(reader, writes));
    return writes;
  };
  CommandRunner runner(storage, latches_);
  TKV_CO_RETURN_IF_ERROR(co_await runner.Run(request.context(), std::move(keys), decide));
  if (response.errors().empty()) {
    response.set_one_pc_commit_ts(storage.commit_timestamp());
  } else if (response.errors(0).has_locked() || response.errors(0).has_conflict()) {
    conflicts_.fetch_add(1, std::memory_order_relaxed);
  }
  co_return std::move(response);
}

}  // namespace tinykv::txn
