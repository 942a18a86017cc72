// This file takes pessimistic locks, and waits for them.
#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "database/txn/locks/key_hash.h"
#include "database/txn/locks/pessimistic_locks.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"

namespace tinykv::txn {
namespace {

using LockRequest = lockpb::PessimisticLockRequest;

// After this time, the client gets the chance to find out that the owner has died.
constexpr int64_t kWaitMillisMax = 1000;
// A waiting request notices within this time that its region has split or has another leader.
constexpr Duration kRegionCheckInterval = std::chrono::milliseconds(200);
constexpr size_t kTagBytesMax = 256;
// With more bytes of values, a request of TinyKV's protocol leaves its other keys to the next one.
constexpr size_t kLockedValueBytesMax = 1 << 20;

absl::Status CheckLockRequest(const LockRequest& request) {
  for (const tikvpb::Mutation& mutation : request.mutations()) {
    if (mutation.op() == tikvpb::PessimisticLock) continue;
    return InvalidArgument("key ", Quote(mutation.key()), ": operation ", int{mutation.op()},
                           " is not PessimisticLock; TinyKV has no shared locks");
  }
  if (request.for_update_ts() == 0) return InvalidArgument("a lock needs a for_update_ts");
  if (request.min_commit_ts() == kAfterAllCommits)
    return InvalidArgument("min_commit_ts is too large");
  if (request.force() || !LockRequest::WakeUpMode_IsValid(request.wake_up_mode())) {
    return InvalidArgument("TinyKV locks keys only in the modes Normal and ForceLock");
  }
  if (request.lock_only_if_exists() && !request.return_values()) {
    return InvalidArgument("lock_only_if_exists needs return_values");
  }
  return absl::OkStatus();
}

Duration WaitTimeOf(const LockRequest& request) {
  const int64_t wanted = request.wait_timeout() == 0 ? kWaitMillisMax : request.wait_timeout();
  return std::chrono::milliseconds(std::clamp<int64_t>(wanted, 0, kWaitMillisMax));
}

// Locker makes the decisions for one request. Each attempt runs under the latches of all keys.
class Locker {
 public:
  Locker(const LockRequest& request, LockWaits& waits, Duration since)
      : request_(request), waits_(waits), since_(since) {
    for (const tikvpb::Mutation& mutation : request.mutations()) keys_.push_back(mutation.key());
  }

  // Returns the locks to write. Returns none if the request has failed, or has got a ticket.
  absl::StatusOr<WriteSet> Attempt(StorageReader& reader, bool may_wait, Duration now) {
    reader_ = &reader;
    renews_ = false;
    TKV_ASSIGN_OR_RETURN(const int free, CountFreeKeys(may_wait));
    // A request that was passed for too long takes its first keys, so that it cannot starve.
    const bool takes_some = is_passable_ && may_wait && has_waited_ && free > 0 &&
                            now - since_ >= LockWaits::kPassingTime;
    const bool is_blocked = free < request_.mutations_size() && !takes_some;
    WriteSet writes;
    for (int i = 0; i < free; ++i) {
      if (is_passable_ && (is_blocked || bytes_ >= kLockedValueBytesMax)) break;
      TKV_ASSIGN_OR_RETURN(auto error, LockKey(request_.mutations(i), writes));
      if (!error) continue;
      // The wait ends with a conflict anyway, and until then the request keeps its turns.
      if (is_blocked && error->has_conflict()) break;
      is_expected_again_ = error->has_conflict();
      if (is_expected_again_) waits_.ExpectAgain(keys_, start_);
      Fail(*std::move(error));
      return WriteSet();
    }
    if (!is_blocked) return writes;
    response_.Clear();
    bytes_ = 0;
    TKV_RETURN_IF_ERROR(MeetOther(keys_[free], may_wait));
    return WriteSet();
  }

  // Gets a ticket without an attempt, if the queues show that it would be blocked.
  absl::Status JoinIfOwned() {
    if (!is_forced_) return absl::OkStatus();
    TKV_ASSIGN_OR_RETURN(ticket_, waits_.JoinIfOwned(NewWish(keys_.front())));
    has_waited_ = has_waited_ || ticket_.has_value();
    return absl::OkStatus();
  }

  // Answers a request if the queues show that it would be blocked for all of `time_left`.
  bool Dismiss(Duration time_left, kvextpb::LockResponse& answer) const {
    // A transaction with locks must stay where the deadlock detector sees it.
    const auto advice = waits_.Advise(keys_, start_, time_left, /*may_pause=*/is_first_lock_);
    if (!advice) return false;
    answer.set_held_by(advice->owner);
    answer.set_pause_ms(static_cast<uint32_t>(advice->pause / std::chrono::milliseconds(1)));
    return true;
  }

  void Fail(lockpb::KeyError error) {
    response_.Clear();
    *response_.add_errors() = std::move(error);
    if (is_forced_) response_.add_results()->set_type(lockpb::LockResult::Failed);
  }

  lockpb::PessimisticLockResponse Finish() {
    if (!is_expected_again_) waits_.EndTurns(keys_, start_);
    return std::move(response_);
  }

  std::optional<LockWaits::Ticket> TakeTicket() { return std::exchange(ticket_, std::nullopt); }
  bool has_ticket() const { return ticket_.has_value(); }
  bool has_waited() const { return has_waited_; }
  const std::vector<std::string>& keys() const { return keys_; }
  // Returns whether the last attempt has met a lock of its own transaction.
  bool renews() const { return renews_; }

 private:
  // Returns the number of keys before the first one at which another transaction has the lock or
  // the turn.
  absl::StatusOr<int> CountFreeKeys(bool may_wait) {
    int free = 0;
    for (const std::string& key : keys_) {
      TKV_ASSIGN_OR_RETURN(const auto lock, MvccReader(*reader_).GetLock(key));
      if (lock ? lock->start != start_ : may_wait && waits_.MustYield(key, start_)) break;
      if (lock) is_first_lock_ = false;  // The answer to an earlier request was lost.
      ++free;
    }
    return free;
  }

  // Joins the queue of a key that is not free, or fails the request.
  absl::Status MeetOther(const std::string& key, bool may_wait) {
    TKV_ASSIGN_OR_RETURN(const auto lock, MvccReader(*reader_).GetLock(key));
    if (!may_wait) {
      Fail(LockedBy(key, *lock));
      return absl::OkStatus();
    }
    if (lock) awaited_ = key;
    LockWaits::Wish wish = NewWish(key);
    wish.owner = lock ? lock->start : 0;
    TKV_ASSIGN_OR_RETURN(ticket_, waits_.Join(std::move(wish), keys_));
    has_waited_ = true;
    return absl::OkStatus();
  }

  LockWaits::Wish NewWish(const std::string& key) const {
    return {.key = key,
            .start = start_,
            .is_first_lock = is_first_lock_,
            .tag = AdditionsOf(request_.context()).resource_group_tag().substr(0, kTagBytesMax),
            .since = since_,
            .passable = is_passable_ ? &keys_ : nullptr};
  }

  // Returns the error for a key that the transaction has prewritten or left. It is no conflict,
  // because clients answer a conflict with another request.
  lockpb::KeyError TooLate(const std::string& key, const History& history) const {
    const std::string subject = Concat("transaction ", start_);
    if (history.own && history.own->kind == RecordKind::kRollback) {
      return AbortOf(Concat(subject, " was rolled back at key ", Quote(key)),
                     "PessimisticLockRolledBack");
    }
    if (history.own)
      return AbortOf(Concat(subject, " has committed key ", Quote(key)), "Committed");
    return AbortOf(Concat(subject, " has prewritten key ", Quote(key)), "LockTypeNotMatch");
  }

  // REQUIRES: no other transaction has locked the key.
  absl::StatusOr<std::optional<lockpb::KeyError>> LockKey(const tikvpb::Mutation& mutation,
                                                          WriteSet& writes) {
    const std::string& key = mutation.key();
    const MvccReader reader(*reader_);
    TKV_ASSIGN_OR_RETURN(const auto own, reader.GetLock(key));
    TKV_ASSIGN_OR_RETURN(const History history, reader.GetHistory(key, start_));
    if (history.own || (own && !own->is_pessimistic())) return TooLate(key, history);
    renews_ = renews_ || own.has_value();
    TKV_ASSIGN_OR_RETURN(const CommitSummary last, ReadLastCommit(*reader_, key));
    const auto conflict = [&] {
      return ErrorOf(
          {key, request_.primary_lock(), start_, last, lockpb::WriteConflict::PessimisticRetry});
    };
    const bool is_newer = last.commit > request_.for_update_ts();
    // TiKV's clients expect the conflict even if the awaited transaction was rolled back.
    if (!is_forced_ && (is_newer || (key == awaited_ && !own))) return conflict();
    // The client must learn a newer for_update_ts of the lock, because its prewrite names it.
    const uint64_t newest = std::max(last.commit, own ? own->for_update_ts : 0);
    const uint64_t forced_to = is_forced_ && newest > request_.for_update_ts() ? newest : 0;
    const bool must_be_new = mutation.assertion() == tikvpb::NotExist;
    std::optional<std::string> value;
    if (forced_to != 0 || must_be_new || request_.return_values() || request_.check_existence()) {
      TKV_ASSIGN_OR_RETURN(value, reader.GetValue(key, kAfterAllCommits));
    }
    const bool is_unwanted = value ? must_be_new : request_.lock_only_if_exists() && !own;
    if (is_unwanted && is_newer) return conflict();
    if (is_unwanted && value) {
      lockpb::KeyError error;
      error.mutable_already_exist()->set_key(key);
      return error;
    }
    if (!is_unwanted) PutLock(key, own.value_or(LockRecord()), last.commit, writes);
    TKV_RETURN_IF_ERROR(AddResult(std::move(value), forced_to));
    return std::nullopt;
  }

  void PutLock(const std::string& key, const LockRecord& old, uint64_t last_commit,
               WriteSet& writes) const {
    const LockRecord lock = {.kind = RecordKind::kLock,
                             .start = start_,
                             .ttl_ms = std::max(old.ttl_ms, request_.lock_ttl()),
                             .primary = request_.primary_lock(),
                             .min_commit_ts = std::max(old.min_commit_ts, request_.min_commit_ts()),
                             .for_update_ts = std::max(last_commit, request_.for_update_ts())};
    if (lock.for_update_ts <= old.for_update_ts) return;
    writes.Put(ColumnFamily::kLock, EncodeBytes(key), Encode(lock));
  }

  absl::Status AddResult(std::optional<std::string> value, uint64_t conflict) {
    const bool exists = value.has_value();
    std::string returned;
    if (exists && (request_.return_values() || conflict != 0)) returned = *std::move(value);
    bytes_ += returned.size();
    if (is_forced_) {
      lockpb::LockResult& result = *response_.add_results();
      if (conflict != 0) result.set_type(lockpb::LockResult::LockedWithConflict);
      result.set_locked_with_conflict_ts(conflict);
      result.set_existence(exists);
      result.set_value(std::move(returned));
    } else if (request_.return_values() || request_.check_existence()) {
      if (request_.return_values()) response_.add_values(std::move(returned));
      response_.add_not_founds(!exists);
    }
    return CheckReadSize(bytes_);
  }

  const LockRequest& request_;
  const uint64_t start_ = request_.start_version();
  const bool is_forced_ = request_.wake_up_mode() == LockRequest::ForceLock;
  // Only TinyKV's protocol has such requests.
  const bool is_passable_ = is_forced_ && request_.mutations_size() > 1;
  StorageReader* reader_ = nullptr;  // that of the running attempt
  LockWaits& waits_;
  const Duration since_;
  std::vector<std::string> keys_;
  std::string awaited_;  // the last key for whose lock the request has waited
  std::optional<LockWaits::Ticket> ticket_;
  bool is_expected_again_ = false;
  bool is_first_lock_ = request_.is_first_lock();
  bool has_waited_ = false;
  bool renews_ = false;
  size_t bytes_ = 0;
  lockpb::PessimisticLockResponse response_;
};

}  // namespace

PessimisticLocks::Answer<lockpb::PessimisticLockResponse> PessimisticLocks::LockKeys(
    const LockRequest& request) {
  if (request.wake_up_mode() == LockRequest::ForceLock && request.mutations_size() != 1) {
    co_return InvalidArgument("ForceLock needs one key, not ", request.mutations_size());
  }
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t reserver, co_await AwaitReservations(request));
  if (reserver != 0) {
    co_return ServerIsBusy(Concat("transaction ", reserver, " has reserved one of the keys"));
  }
  co_return co_await WaitAndLock(request, nullptr, nullptr);
}

PessimisticLocks::Answer<lockpb::PessimisticLockResponse> PessimisticLocks::WaitAndLock(
    const LockRequest& request, const kvextpb::LockRequest* own, kvextpb::LockResponse* dismissal) {
  const Clock& clock = environment_.clock;
  const Duration since = clock.Now();
  const Duration deadline = since + WaitTimeOf(request);
  StorageReader* reader = nullptr;
  CommandStorage storage(handlers_.storage(), this, &reader);
  Locker locker(request, *waits_,
                since - std::chrono::milliseconds(own != nullptr ? own->waited_ms() : 0));
  TKV_CO_RETURN_IF_ERROR(CheckLockRequest(request));
  for (const std::string& key : locker.keys()) TKV_CO_RETURN_IF_ERROR(handlers_.CheckKey(key));
  TKV_CO_RETURN_IF_ERROR(Annotate(handlers_.CheckKey(request.primary_lock()), "the primary"));
  TKV_CO_RETURN_IF_ERROR(CheckLockFields());
  const uint64_t newest = std::max(request.start_version(), request.for_update_ts());
  TKV_CO_RETURN_IF_ERROR(co_await handlers_.CheckTimestamp(request.context(), newest));

  const auto decide = [&](const MvccReader&) -> absl::StatusOr<WriteSet> {
    TKV_RETURN_IF_ERROR(handlers_.CheckLockAt(request.start_version()));
    const Duration now = clock.Now();
    TKV_ASSIGN_OR_RETURN(WriteSet locks, locker.Attempt(*reader, now < deadline, now));
    const bool is_repeatable = own != nullptr && own->is_repeatable();
    const bool is_in_memory = handovers_ && !locks.empty() && !locker.renews() &&
                              (is_repeatable || waits_->IsContended(locker.keys())) &&
                              handovers_->Take(*reader, request.start_version(), locks);
    return is_in_memory ? WriteSet() : std::move(locks);
  };
  CommandRunner runner(storage, parts_.latches);
  const kvrpcpb::Context context = handlers_.ContextForReadAt(request.context(), newest);
  absl::Status status;
  while (status.ok()) {
    const Duration time_left = std::max(deadline - clock.Now(), Duration::zero());
    const bool may_wait = time_left > Duration::zero();
    if (dismissal != nullptr && locker.Dismiss(time_left, *dismissal)) break;
    if (may_wait) status = locker.JoinIfOwned();
    if (status.ok() && !locker.has_ticket()) {
      // A request that was woken has its turn, so it does not queue behind other requests again.
      std::vector<std::string> outer_keys;
      if (!may_wait || !locker.has_waited()) outer_keys = locker.keys();
      auto attempt = runner.Run(context, locker.keys(), decide);
      status = co_await handlers_.outer_latches().Run(std::move(outer_keys), std::move(attempt));
    }
    const std::optional<LockWaits::Ticket> ticket = locker.TakeTicket();
    if (!ticket) break;
    if (status.ok()) status = co_await AwaitTurn(context, *ticket, deadline);
    if (std::optional<lockpb::Deadlock> deadlock = waits_->Leave(*ticket)) {
      deadlock->set_deadlock_key_hash(KeyHash(deadlock->deadlock_key()));
      lockpb::KeyError error;
      *error.mutable_deadlock() = *std::move(deadlock);
      locker.Fail(std::move(error));
      break;
    }
  }
  lockpb::PessimisticLockResponse response = locker.Finish();
  TKV_CO_RETURN_IF_ERROR(status);
  co_return response;
}

asio::awaitable<absl::StatusOr<uint64_t>> PessimisticLocks::AwaitReservations(
    const LockRequest& request) {
  SerializableExtension* const extension = handlers_.serializable_extension();
  if (extension == nullptr || !extension->HasReservations()) co_return 0;
  std::vector<std::string> keys;
  for (const tikvpb::Mutation& mutation : request.mutations()) keys.push_back(mutation.key());
  co_return co_await extension->AwaitReservations(std::move(keys), request.start_version(),
                                                  WaitTimeOf(request));
}

asio::awaitable<absl::Status> PessimisticLocks::AwaitTurn(const kvrpcpb::Context& context,
                                                          LockWaits::Ticket ticket,
                                                          Duration deadline) {
  while (true) {
    const Duration left = deadline - environment_.clock.Now();
    const Duration timeout = std::clamp(left, Duration(0), kRegionCheckInterval);
    const bool is_woken = co_await waits_->Wait(ticket, timeout);
    if (is_woken || left <= timeout) co_return absl::OkStatus();
    const auto reader = co_await handlers_.storage().Reader(context);
    TKV_CO_RETURN_IF_ERROR(reader.status());
  }
}

}  // namespace tinykv::txn
