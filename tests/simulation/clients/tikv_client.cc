// This client follows client-go, except where TikvKind says otherwise. A pessimistic transaction
// waits for a lock as long as its owner lives, so only the servers can end a deadlock.
#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "common/client/txn/blocking.h"
#include "common/storage/timestamp.h"
#include "proto/lockpb.pb.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/clients/tikv_reader.h"
#include "tests/simulation/clients/tikv_regions.h"
#include "tests/simulation/clients/tikv_resolver.h"
#include "tests/simulation/clients/txn_client.h"

namespace tinykv::simulation {
namespace {

constexpr uint64_t kLockTtlMillis = 3000;
constexpr uint64_t kAbandonedTtlMillis = 3'600'000;
constexpr int kOptimisticWaitsMax = 10;

class TikvClient final : public TxnClient {
 public:
  TikvClient(Cluster& cluster, TikvKind kind, Abandon abandon)
      : cluster_(cluster), kind_(kind), abandon_(abandon), regions_(cluster), beats_(cluster) {
    Beat(*heart_);
  }

  absl::StatusOr<uint64_t> Begin() override {
    if (random_.OneIn(3)) regions_.RepeatOldWrite();
    TKV_ASSIGN_OR_RETURN(start_, Now());
    for_update_ = 0;
    existing_.clear();
    forced_.clear();
    reader_.BeginAt(start_);
    return start_;
  }
  void BeginAt(uint64_t timestamp) override { reader_.BeginAt(timestamp); }

  absl::StatusOr<Value> Get(const std::string& key) override {
    TKV_ASSIGN_OR_RETURN(Value value, reader_.Get(key));
    if (value) existing_.insert(key);
    return value;
  }
  absl::StatusOr<Pairs> GetMany(std::vector<std::string> keys) override {
    return reader_.GetMany(std::move(keys));
  }
  absl::StatusOr<std::vector<KeyValue>> Scan(Range range) override {
    return reader_.Scan(std::move(range));
  }

  absl::StatusOr<Value> GetForUpdate(const std::string& key) override {
    lockpb::PessimisticLockRequest request;
    request.add_mutations()->set_op(tikvpb::PessimisticLock);
    request.mutable_mutations(0)->set_key(key);
    request.set_is_first_lock(locked_.empty());
    if (locked_.empty()) primary_ = key;
    locked_.insert(key);
    request.set_primary_lock(primary_);
    request.set_start_version(start_);
    request.set_wait_timeout(random_.OneIn(4) ? static_cast<int64_t>(random_.Uniform(50)) - 5
                                              : 1000);
    request.set_return_values(true);
    const bool forces = kind_ == TikvKind::kGo && random_.OneIn(3);
    if (forces) request.set_wake_up_mode(lockpb::PessimisticLockRequest::ForceLock);
    while (true) {
      TKV_ASSIGN_OR_RETURN(for_update_, Now());
      request.set_for_update_ts(for_update_);
      request.set_min_commit_ts(for_update_ + 1);
      request.set_lock_ttl(TtlAt(for_update_));
      TKV_ASSIGN_OR_RETURN(auto got, regions_.Ask<lockpb::PessimisticLockResponse>(
                                         key, "KvPessimisticLock", request));
      request.set_wait_timeout(1000);  // No store could find a deadlock of clients that never wait.
      if (got.errors().empty()) {
        if (forces && got.results(0).type() == lockpb::LockResult::Failed) continue;
        if (random_.OneIn(forces ? 3 : 30)) LoseAndRetakeLock(request);
        if (!forces) return got.not_founds(0) ? Value() : got.values(0);
        const lockpb::LockResult& result = got.results(0);
        forced_[key] = for_update_ = std::max(for_update_, result.locked_with_conflict_ts());
        return result.existence() ? result.value() : Value();
      }
      const lockpb::KeyError& error = got.errors(0);
      if (error.has_deadlock()) return Deadlock(key, "the store has found a cycle");
      const bool may_repeat = error.conflict().reason() == lockpb::WriteConflict::PessimisticRetry;
      if (!may_repeat) TKV_RETURN_IF_ERROR(Settle(error));
    }
  }

  absl::StatusOr<uint64_t> Commit(const Writes& writes) override {
    if (locked_.empty()) primary_ = writes.begin()->first;
    std::set<std::string> keys = locked_;
    for (const auto& [key, value] : writes) keys.insert(key);
    prewritten_ = keys;
    is_async_ = cluster_.plan().Has(Feature::kAsyncCommit) && kind_ != TikvKind::kOld &&
                (abandons_ ? abandon_ == Abandon::kAsyncLocks : !random_.OneIn(3));
    async_commit_ = 0;
    const auto& [first_key, first_value] = *writes.begin();
    inserts_ = first_value && existing_.contains(first_key) && random_.OneIn(10) ? first_key : "";
    TKV_ASSIGN_OR_RETURN(uint64_t commit, Prewrite(std::move(keys), writes));
    if (!inserts_.empty())
      Found("transaction ", start_, " has inserted ", Quote(inserts_), ", which exists");
    if (commit == 0 && is_async_) {
      commit = async_commit_;
      FinishAsyncCommit(writes);
    } else if (commit == 0) {
      TKV_ASSIGN_OR_RETURN(commit, CommitPrimary());
      // Readers finish what is left.
      for (const std::string& key : prewritten_) {
        if (key != primary_ && !abandons_ && !random_.OneIn(10))
          CommitKey(key, commit).IgnoreError();
      }
    }
    if (!abandons_ && random_.OneIn(4))
      resolver_.AskAboutEnd(primary_, *prewritten_.rbegin(), start_);
    locked_.clear();
    prewritten_.clear();
    return commit;
  }

  // Other clients remove the locks that an error leaves behind.
  void End() override {
    primary_.clear();
    for (const std::string& key : std::exchange(locked_, {}))
      resolver_.Unlock(key, start_).IgnoreError();
    for (const std::string& key : std::exchange(prewritten_, {})) {
      kvrpcpb::BatchRollbackRequest request;
      request.set_start_version(start_);
      request.add_keys(key);
      regions_.Ask<kvrpcpb::BatchRollbackResponse>(key, "KvBatchRollback", request).IgnoreError();
    }
  }

 private:
  absl::StatusOr<uint64_t> Now() {
    TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*timestamps_));
    return now.timestamp();
  }

  uint64_t TtlAt(uint64_t now) const { return MillisecondsOf(now - start_) + kLockTtlMillis; }

  // Keeps the running transaction alive. After an error, the next beat tries again.
  void Beat(Executor& heart) {
    heart.PostAfter(std::chrono::seconds(1), [this, &heart] { Beat(heart); });
    const absl::StatusOr<uint64_t> now = primary_.empty() ? 0 : Now();
    if (!now.ok() || *now < start_ || primary_.empty()) return;
    kvrpcpb::TxnHeartBeatRequest request;
    request.set_primary_lock(primary_);
    request.set_start_version(start_);
    request.set_advise_lock_ttl(TtlAt(*now));
    beats_.Ask<kvrpcpb::TxnHeartBeatResponse>(request.primary_lock(), "KvTxnHeartBeat", request)
        .IgnoreError();
  }

  // Removes the lock that `error` names if its transaction has ended, and otherwise pauses.
  absl::Status Settle(const lockpb::KeyError& error) {
    if (!error.has_locked()) return Conflict("", error.ShortDebugString());
    TKV_ASSIGN_OR_RETURN(const uint64_t now, Now());
    return resolver_.Settle(error.locked(), now);
  }

  // Acts as if a store had lost the lock, and a late copy of `request` had arrived afterwards. If
  // another transaction has written the key in between, the prewrite must fail.
  void LoseAndRetakeLock(const lockpb::PessimisticLockRequest& request) {
    const std::string& key = request.mutations(0).key();
    resolver_.Unlock(key, start_).IgnoreError();
    Rest(cluster_, 3 * cluster_.plan().think_time);
    regions_.Ask<lockpb::PessimisticLockResponse>(key, "KvPessimisticLock", request).IgnoreError();
  }

  // Returns a request with those of `keys` that come before `end`.
  lockpb::PrewriteRequest PrewriteOf(const std::set<std::string>& keys, const std::string& end,
                                     const Writes& writes) const {
    lockpb::PrewriteRequest request;
    request.set_primary_lock(primary_);
    request.set_start_version(start_);
    request.set_for_update_ts(for_update_);
    request.set_lock_ttl(TtlAt(std::max(start_, for_update_)));
    request.set_min_commit_ts(std::max(start_, for_update_) + 1);
    for (const std::string& key : keys) {
      if (!end.empty() && key >= end) break;
      tikvpb::Mutation& mutation = *request.add_mutations();
      mutation.set_key(key);
      const auto write = writes.find(key);
      const bool is_put = write != writes.end() && write->second.has_value();
      mutation.set_op(is_put ? tikvpb::Put : (write == writes.end() ? tikvpb::Lock : tikvpb::Del));
      if (is_put) mutation.set_value(*write->second);
      if (key == inserts_) mutation.set_op(tikvpb::Insert);
      if (for_update_ == 0) continue;
      request.add_pessimistic_actions(locked_.contains(key)
                                          ? lockpb::PrewriteRequest::NeedLock
                                          : lockpb::PrewriteRequest::CheckConflict);
      if (!forced_.contains(key)) continue;
      lockpb::PrewriteRequest::Constraint& constraint = *request.add_for_update_ts_constraints();
      constraint.set_index(request.mutations_size() - 1);
      constraint.set_expected_for_update_ts(forced_.at(key));
    }
    request.set_txn_size(request.mutations_size());
    return request;
  }

  void AskForAsyncCommit(lockpb::PrewriteRequest& request) {
    request.set_use_async_commit(true);
    for (const std::string& key : prewritten_) {
      if (key != primary_) request.add_secondaries(key);
    }
    if (kind_ == TikvKind::kRust) request.clear_min_commit_ts();
    // A store then falls back to two phases, even if others have not.
    if (kind_ == TikvKind::kGo && random_.OneIn(10)) request.set_max_commit_ts(start_);
    if (abandons_) request.set_lock_ttl(kAbandonedTtlMillis);
  }

  // Prewrites one region after the other. Returns the timestamp of a one-phase commit, or 0.
  absl::StatusOr<uint64_t> Prewrite(std::set<std::string> keys, const Writes& writes) {
    const bool tries_one_phase = !abandons_ && random_.OneIn(is_async_ ? 5 : 2);
    bool may_be_committed = false;
    const auto give_up = [&](const absl::Status& reason) {
      return may_be_committed ? LeaveOpen(reason) : reason;
    };
    for (int errors = 0, waits = 0; !keys.empty();) {
      const auto route = regions_.Find(*keys.begin());
      if (!route.ok()) return give_up(route.status());
      lockpb::PrewriteRequest request = PrewriteOf(keys, route->end, writes);
      request.set_try_one_pc(tries_one_phase && !may_be_committed &&
                             std::cmp_equal(request.mutations_size(), prewritten_.size()));
      if (is_async_) AskForAsyncCommit(request);
      const auto got = regions_.Send<lockpb::PrewriteResponse>(*route, "KvPrewrite", request);
      if (!got.ok()) {
        if (request.try_one_pc() && MayHaveArrived(got.status())) return LeaveOpen(got.status());
        may_be_committed = may_be_committed || (is_async_ && MayHaveArrived(got.status()));
        if (++errors == TikvRegions::kAttemptsMax) return give_up(got.status());
      } else if (got->errors().empty()) {
        // The rare fallback to two phases is repeated more often.
        const bool falls_back = is_async_ && got->min_commit_ts() == 0;
        if (random_.OneIn(falls_back ? 2 : 15)) RepeatPrewrite(*route, request, *got);
        if (got->one_pc_commit_ts() != 0) return got->one_pc_commit_ts();
        if (is_async_) TKV_RETURN_IF_ERROR(NoteAsyncLocks(request, got->min_commit_ts()));
        for (const tikvpb::Mutation& mutation : request.mutations()) keys.erase(mutation.key());
        // A client may also die between two regions.
        if (is_async_ && !keys.empty() && !abandons_ && random_.OneIn(20)) {
          return LeaveOpen(absl::CancelledError());
        }
      } else {
        if (const auto status = Settle(got->errors(0)); !status.ok()) return give_up(status);
        if (for_update_ == 0 && ++waits == kOptimisticWaitsMax) {
          return give_up(Conflict("", "is locked"));
        }
      }
    }
    return 0;
  }

  // A client whose first answer is lost must learn the same kind of commit from the second one.
  // AnswerWatch compares the timestamps of a one-phase commit.
  void RepeatPrewrite(const TikvRegions::Route& route, const lockpb::PrewriteRequest& request,
                      const lockpb::PrewriteResponse& first) {
    const auto second = regions_.Send<lockpb::PrewriteResponse>(route, "KvPrewrite", request);
    if (!second.ok() || !second->errors().empty() || first.one_pc_commit_ts() != 0) return;
    // A store may have finished an async commit meanwhile, and then tells its timestamp.
    const uint64_t minimum = first.min_commit_ts();
    if (minimum == 0 ? second->min_commit_ts() == 0 : second->min_commit_ts() >= minimum) return;
    Found("a prewrite of transaction ", start_, " has returned the min_commit_ts ", minimum,
          ", but its repetition ", second->min_commit_ts(), "; 0 means that a lock is not async");
  }

  absl::Status NoteAsyncLocks(const lockpb::PrewriteRequest& request, uint64_t minimum) {
    async_commit_ = std::max(async_commit_, minimum);
    is_async_ = minimum != 0;
    if (is_async_ || kind_ != TikvKind::kRust) return absl::OkStatus();
    if (!request.try_one_pc()) Found("a store has declined async commit for the Rust client");
    return absl::AbortedError("the one-phase commit has failed");
  }

  // Ends a transaction whose keys all have async locks. The keys may be committed in any order.
  void FinishAsyncCommit(const Writes& writes) {
    cluster_.Note(Feature::kAsyncCommit);
    if (abandons_) return;
    const bool dies = random_.OneIn(10);
    if (dies) CheckNewestValue(writes);
    if (dies) cluster_.Note(Feature::kAbandonedCommit);
    for (const std::string& key : prewritten_) {
      if (!dies || random_.OneIn(4)) CommitKey(key, async_commit_).IgnoreError();
    }
  }

  // A read at the largest timestamp may pass an ordinary primary lock, but not an async one.
  void CheckNewestValue(const Writes& writes) {
    lockpb::GetRequest request;
    request.set_key(primary_);
    request.set_version(UINT64_MAX);
    request.set_need_commit_ts(true);
    const auto got = regions_.Ask<lockpb::GetResponse>(primary_, "KvGet", request);
    if (!got.ok() || got->has_error() || got->not_found() || !writes.contains(primary_)) return;
    if (got->commit_ts() < async_commit_) {
      Found("a read of the newest value of ", primary_, " misses the commit at ", async_commit_);
    }
  }

  absl::StatusOr<uint64_t> CommitPrimary() {
    // A client may die at any time, and this is the worst one.
    if (random_.OneIn(50)) return LeaveOpen(absl::CancelledError());
    const bool lacks_lock = random_.OneIn(3) && IsPrimaryUnlisted();
    for (bool is_first = true;; is_first = false) {
      absl::StatusOr<uint64_t> commit = Now();
      if (!commit.ok()) return is_first ? commit.status() : LeaveOpen(commit.status());
      const auto got = CommitKey(primary_, *commit);
      if (!got.ok()) return LeaveOpen(got.status());
      if (!got->has_error() && lacks_lock) {
        Found("KvScanLock has missed the primary lock of transaction ", start_);
      }
      if (!got->has_error()) return commit;
      // The record of an earlier attempt may be older than the safe point, so no error is final.
      if (!got->error().has_commit_ts_expired()) return LeaveOpen(absl::AbortedError("refused"));
    }
  }

  // Returns whether a scan of locks covers the primary key, and does not have its lock.
  bool IsPrimaryUnlisted() {
    tikvpb::ScanLockRequest request;
    request.set_max_version(start_ + random_.Uniform(2) * (uint64_t{1} << 32));
    request.set_start_key(primary_);
    if (random_.OneIn(2)) request.set_end_key(*prewritten_.rbegin() + '\0');
    request.set_limit(random_.Uniform(3));
    const auto got = regions_.Ask<lockpb::ScanLockResponse>(primary_, "KvScanLock", request);
    if (!got.ok() || got->has_error()) return false;
    std::string next = primary_;
    for (const lockpb::LockInfo& lock : got->locks()) {
      if (lock.key() < next || (!request.end_key().empty() && lock.key() >= request.end_key()) ||
          lock.lock_version() > request.max_version() ||
          (request.limit() != 0 && std::cmp_greater(got->locks_size(), request.limit()))) {
        Found("KvScanLock {", request.ShortDebugString(), "} has returned ",
              got->ShortDebugString());
      }
      next = lock.key() + '\0';
    }
    return got->locks().empty() || got->locks(0).key() != primary_ ||
           got->locks(0).lock_version() != start_;
  }

  absl::StatusOr<lockpb::CommitResponse> CommitKey(const std::string& key, uint64_t commit) {
    kvrpcpb::CommitRequest request;
    request.set_start_version(start_);
    request.set_commit_version(commit);
    request.add_keys(key);
    return regions_.Ask<lockpb::CommitResponse>(key, "KvCommit", request);
  }

  // Leaves all locks to other clients.
  absl::Status LeaveOpen(const absl::Status& reason) {
    locked_.clear();
    prewritten_.clear();
    return OutcomeUnknown(reason);
  }

  Cluster& cluster_;
  const TikvKind kind_;
  Random& random_ = cluster_.random();
  const Abandon abandon_;
  const bool abandons_ = abandon_ != Abandon::kNothing;
  const std::shared_ptr<Database> timestamps_ = OpenDatabase(cluster_);
  TikvRegions regions_;
  TikvRegions beats_;
  TikvResolver resolver_{cluster_, regions_, kind_};
  TikvReader reader_{cluster_, regions_, resolver_, [this] { return Now(); }};

  uint64_t start_ = 0;
  uint64_t for_update_ = 0;         // 0 in an optimistic transaction
  std::string primary_;             // empty while the transaction can have no lock
  bool is_async_ = false;           // All locks so far are async.
  uint64_t async_commit_ = 0;       // their largest min_commit_ts
  std::set<std::string> existing_;  // Get() has found these keys.
  std::string inserts_;             // one of them, whose prewrite must fail, or ""
  // These keys may have a lock of the transaction.
  std::set<std::string> locked_;
  std::set<std::string> prewritten_;
  std::map<std::string, uint64_t> forced_;  // the for_update_ts of each forced lock

  const std::unique_ptr<Executor> heart_ = MakeThreadExecutor({.name = "heartbeats"});
};

}  // namespace

std::unique_ptr<TxnClient> OpenTikvClient(Cluster& cluster) {
  using enum TikvKind;
  constexpr std::array kKinds = {kGo, kGo, kRust, kOld};
  const TikvKind kind = kKinds[cluster.random().Uniform(kKinds.size())];
  return std::make_unique<TikvClient>(cluster, kind, Abandon::kNothing);
}

absl::Status AbandonCommit(Cluster& cluster, const TxnClient::Writes& writes, Abandon abandon) {
  TikvClient client(cluster, TikvKind::kGo, abandon);
  TKV_RETURN_IF_ERROR(client.Begin().status());
  absl::Status committed = client.Commit(writes).status();
  client.End();
  return committed;
}

}  // namespace tinykv::simulation
