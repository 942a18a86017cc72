#include "database/client/pessimistic_locks.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/client/txn/services.h"
#include "common/client/txn/timed_operation.h"
#include "common/client/txn/transaction.h"
#include "common/client/txn/txn_status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"

namespace tinykv {
namespace {

constexpr Duration kMillisecond = std::chrono::milliseconds(1);
// One request waits this long in the store, which is well below the timeout of an attempt. Its
// repetition gets the same place in the queue, because the start timestamp decides.
constexpr Duration kWaitInStoreMax = std::chrono::milliseconds(500);
// More unanswered heartbeats would only add to the queue of a slow store.
constexpr int kOpenBeatsMax = 3;
constexpr Limit<size_t> kReleasedKeysMax = {"keys of a release", 128};  // in one request
constexpr Limit<size_t> kLockedKeysMax = {"keys of a request for locks", 256, 2};

// Returns the ttl for a lock of a transaction that began at `began`.
uint64_t TtlFromNow(const Services& services, Duration began) {
  return (services.clock.Now() - began + services.options.lock_ttl) / kMillisecond;
}

Duration BeatInterval(const Services& services) {
  return std::max(services.options.lock_ttl / 3, kMillisecond);
}

// Pulse extends the life of a primary key's lock until it is destroyed.
class Pulse : public std::enable_shared_from_this<Pulse> {
 public:
  Pulse(Services& services, const Transaction& txn, const std::string& primary)
      : running_(services.background), services_(services), began_(txn.began()) {
    request_.set_primary_lock(primary);
    request_.set_start_version(txn.start_timestamp());
  }

  // The next beat does not wait for the last one, which may hang at a store that has failed.
  void ScheduleBeat() {
    services_.executor.PostAfter(BeatInterval(services_), [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      if (*self->open_ < kOpenBeatsMax) self->StartBeat();
      self->ScheduleBeat();
    });
  }

 private:
  void StartBeat() {
    ++*open_;
    request_.set_advise_lock_ttl(TtlFromNow(services_, began_));
    services_.background.Start(Beat(services_, open_, request_));
  }

  static asio::awaitable<absl::Status> Beat(Services& services,
                                            std::shared_ptr<std::atomic<int>> open,
                                            kvrpcpb::TxnHeartBeatRequest request) {
    const KeySpan primary(request.primary_lock());
    // A beat that takes longer than the lock lives is useless, and ~Database() would wait for it.
    TimedOperation operation(services, std::min(services.EndFromNow(),
                                                services.clock.Now() + services.options.lock_ttl));
    const auto response = co_await operation.Call(primary, std::move(request));
    --*open;
    co_return response.status();
  }

  const Background::Running running_;  // the first member, so that it is destroyed last
  Services& services_;
  const Duration began_;
  kvrpcpb::TxnHeartBeatRequest request_;
  // Counts the unanswered beats, which may outlive this object.
  const std::shared_ptr<std::atomic<int>> open_ = std::make_shared<std::atomic<int>>(0);
};

// Removes locks. The rollback records also stop requests for these locks that arrive late.
asio::awaitable<absl::Status> ReleaseKeys(Services& shared, uint64_t start, Keys keys,
                                          Duration end) {
  TimedOperation operation(shared, std::max(end, shared.clock.Now()));
  Services& services = operation.services();
  const KeySpan span(keys);
  kvrpcpb::BatchRollbackRequest request;
  request.set_start_version(start);
  for (const std::string& key : keys) request.add_keys(key);
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    std::vector<Keys> groups = services.cluster.GroupByRegion(keys);
    if (groups.size() > 1) {
      for (Keys& group : groups) {
        services.background.Start(ReleaseKeys(shared, start, std::move(group), end));
      }
      co_return absl::OkStatus();
    }
    const auto response = co_await services.cluster.Call(span, request);
    if (response.ok()) co_return absl::OkStatus();
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(response.status(), schedule));
  }
}

absl::Status DeadlockOf(const kvextpb::LockResponse& response) {
  std::string cycle;
  for (const kvextpb::LockWait& wait : response.deadlock()) {
    cycle += Concat(cycle.empty() ? "" : "; ", "transaction ", wait.waiter(), " waits for ",
                    wait.owner(), " at key ", Quote(wait.key()));
  }
  return Deadlock(response.deadlock().rbegin()->key(), Concat("deadlock: ", cycle));
}

bool IsRefusal(const absl::StatusOr<kvextpb::LockResponse>& response) {
  if (!response.ok()) return BackoffOf(response.status()).count() > 0;
  return response->held_by() != 0 || response->error().has_locked() ||
         !response->deadlock().empty();
}

// Invariant: the write buffer of the transaction has all locked keys. So its prewrite finds out if
// a lock was lost, and its commit leaves none behind.
class PessimisticLocks final : public HeldLocks {
 public:
  PessimisticLocks(Services& services, Turns& lane, Transaction& txn)
      : services_(services), lane_(lane), txn_(txn), start_(txn.start_timestamp()) {}
  ~PessimisticLocks() override {
    if (end_.ok()) Release(services_.EndFromNow());
  }

  asio::awaitable<absl::StatusOr<std::optional<std::string>>> GetForUpdate(
      std::string key) override {
    Keys keys;
    keys.push_back(std::move(key));
    TKV_CO_ASSIGN_OR_RETURN(auto found, co_await GetManyForUpdate(std::move(keys)));
    if (found.empty()) co_return std::nullopt;
    co_return std::move(found.begin()->second);
  }

  asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> GetManyForUpdate(
      std::vector<std::string> keys) override {
    TKV_CO_RETURN_IF_ERROR(end_);
    // All transactions lock their keys in the same order, so they form no cycle.
    Wanted wanted = {.since = services_.clock.Now()};
    for (const std::string& key : keys) {
      if (!held_.contains(key)) wanted.was_written.emplace(key, txn_.writes()->contains(key));
    }
    for (const auto& [key, was_written] : wanted.was_written) txn_.Lock(key);
    while (!wanted.was_written.empty()) {
      const Duration end = services_.EndFromNow();
      end_ = co_await AcquireFirstKeys(wanted);
      if (end_.ok()) continue;
      // These keys have their own request. If one is invalid, the store refuses all of them.
      if (!wanted.is_refused) {
        services_.background.Start(ReleaseKeys(services_, start_, wanted.FirstKeys(), end));
      }
      Release(end);
      co_return end_;
    }
    std::map<std::string, std::string> found;
    for (std::string& key : keys) {
      const BufferedWrite& own = txn_.writes()->at(key);
      const std::optional<std::string>& newest = held_.at(key).value;
      if (own.op == kvrpcpb::Op::Put) {
        found.emplace(std::move(key), own.value);
      } else if (own.op == kvrpcpb::Op::Lock && newest) {
        found.emplace(std::move(key), *newest);
      }
    }
    co_return found;
  }

  asio::awaitable<absl::StatusOr<uint64_t>> Commit() override {
    TKV_CO_RETURN_IF_ERROR(end_);
    // From here on, the destructor could roll back a part of a committed transaction.
    end_ = FailedPrecondition("the transaction has ended");
    const Duration end = services_.EndFromNow();
    absl::StatusOr<uint64_t> result = co_await CommitUntil(services_, txn_, end);
    pulse_.reset();
    if (!result.ok() && !MayHaveCommitted(result.status())) Release(end);
    co_return result;
  }

  bool is_aborted() const override { return absl::IsAborted(end_); }
  const std::string& primary() const override { return primary_; }

  void Mark(kvrpcpb::Mutation& mutation) const override {
    const auto found = held_.find(mutation.key());
    if (found != held_.end()) mutation.set_for_update_ts(found->second.timestamp);
  }

  void RequireUnchanged(const std::string& key) override {
    const auto found = held_.find(key);
    if (!end_.ok() || found == held_.end() || found->second.timestamp == start_) return;
    end_ = Conflict(
        key, Concat("key ", Quote(key), " was changed or locked at ", found->second.timestamp,
                    ", after transaction ", start_, " had begun"));
    Release(services_.EndFromNow());
  }

  asio::awaitable<absl::Status> RequireOneMoment() override {
    uint64_t moment = 0;
    for (const auto& [key, newest] : held_) moment = std::max(moment, newest.timestamp);
    Keys older;
    for (const auto& [key, newest] : held_) {
      if (newest.timestamp < moment) older.push_back(key);
    }
    if (!end_.ok() || older.empty()) co_return absl::OkStatus();
    const Snapshot snapshot(services_, moment, txn_.time_limit());
    TKV_CO_ASSIGN_OR_RETURN(const auto values, co_await snapshot.GetMany(older));
    for (const std::string& key : older) {
      const auto found = values.find(key);
      const std::optional<std::string>& seen = held_.at(key).value;
      if (found == values.end() ? !seen : seen == found->second) continue;
      end_ =
          Conflict(key, Concat("transaction ", start_, " has lost the lock of key ", Quote(key)));
      Release(services_.EndFromNow());
      break;
    }
    co_return absl::OkStatus();
  }

 private:
  // Newest is the state of a key when it was locked.
  struct Newest {
    std::optional<std::string> value = std::nullopt;
    uint64_t timestamp = 0;  // The key has had no later commit.
  };

  // Wanted has the keys that a call still has to lock.
  struct Wanted {
    Keys FirstKeys() const {
      Keys keys;
      for (const auto& [key, unused] : was_written) {
        if (keys.size() == kLockedKeysMax) break;
        keys.push_back(key);
      }
      return keys;
    }

    // Returns one key that stands for all of them.
    Keys Name() const {
      Keys name(1);
      for (const std::string& key : FirstKeys()) name.front() += key + '\0';
      return name;
    }

    std::map<std::string, bool> was_written = {};  // by the transaction, before the call
    Duration since = {};
    // The store has answered the last request, and has granted nothing. If a late copy still gets a
    // lock, that lock expires.
    bool is_refused = false;
  };

  // Moves at least one key from `wanted` to `held_`.
  asio::awaitable<absl::Status> AcquireFirstKeys(Wanted& wanted) {
    if (held_.empty()) primary_ = wanted.was_written.begin()->first;
    TKV_CO_ASSIGN_OR_RETURN(kvextpb::LockResponse response, co_await WaitForLocks(wanted));
    // Until now, each request for the first lock has brought a new ttl.
    if (held_.empty()) {
      pulse_ = std::make_shared<Pulse>(services_, txn_, primary_);
      pulse_->ScheduleBeat();
    }
    TKV_CO_RETURN_IF_ERROR(HoldFirstKey(wanted, response));
    for (kvextpb::LockedValue& locked : *response.mutable_more()) {
      if (!wanted.was_written.empty()) TKV_CO_RETURN_IF_ERROR(HoldFirstKey(wanted, locked));
    }
    co_return absl::OkStatus();
  }

  template <typename Locked>
  absl::Status HoldFirstKey(Wanted& wanted, Locked& locked) {
    const auto& [key, was_written] = *wanted.was_written.begin();
    // The earlier write may depend on the value in the snapshot.
    if (was_written && locked.commit_version() != 0) {
      return Conflict(
          key, Concat("key ", Quote(key), " was changed at ", locked.commit_version(),
                      ", and transaction ", start_, " has written it before it took the lock"));
    }
    Newest& newest = held_[key];
    newest.timestamp = std::max(start_, locked.commit_version());
    if (locked.has_value()) newest.value = std::move(*locked.mutable_value());
    wanted.was_written.erase(wanted.was_written.begin());
    return absl::OkStatus();
  }

  // A wait in the lane needs no timer, because the transactions ahead give up earlier. This is not
  // so with a time limit. And they may be waiting for the reservation of this one.
  bool MayWaitInLane() const {
    return held_.empty() && txn_.time_limit() == Duration::max() && !txn_.has_reservation();
  }

  // Returns the response that has granted the locks of the first keys.
  asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> WaitForLocks(Wanted& wanted) {
    const TransactionOptions& options = services_.options;
    const Duration until = std::min(
        txn_.time_limit(), wanted.since + std::min(options.for_update_wait_max, options.deadline));
    TimedOperation operation(services_, txn_);
    Services& timed = operation.services();
    RetrySchedule schedule = timed.NewSchedule();
    std::optional<Turns::Turn> turn;
    if (MayWaitInLane()) turn.emplace(co_await lane_.Wait(wanted.Name()));
    while (true) {
      const Duration sent = services_.clock.Now();
      const Duration wait =
          std::min(until - sent, std::min(kWaitInStoreMax, BeatInterval(services_)));
      auto response = co_await timed.cluster.Lock(RequestFor(wanted, wait));
      absl::Status obstacle = response.status();
      wanted.is_refused = IsRefusal(response);
      if (absl::IsUnimplemented(obstacle)) {
        co_return Annotate(obstacle, "the store has no pessimistic locks");
      }
      if (response.ok()) {
        if (!response->deadlock().empty()) co_return DeadlockOf(*response);
        if (response->has_error()) {
          obstacle = co_await timed.Settle(std::move(*response->mutable_error()));
        } else if (response->held_by() != 0) {
          obstacle = Unavailable("key ", Quote(wanted.was_written.begin()->first),
                                 wanted.was_written.size() > 1 ? " or a later one" : "",
                                 " is locked by transaction ", response->held_by());
        } else {
          co_return response;
        }
        const Duration now = services_.clock.Now();
        if (!obstacle.ok() && now >= until) co_return obstacle;
        if (const Duration pause = response->pause_ms() * kMillisecond; pause > Duration::zero()) {
          co_await SleepFor(services_.executor, std::min(pause, until - now));
          continue;
        }
        // Others could overtake during a pause. It is needed only if the store has not waited.
        if (absl::IsUnavailable(obstacle) && now - sent >= wait / 2) continue;
      }
      TKV_CO_RETURN_IF_ERROR(co_await services_.PauseAfter(std::move(obstacle), schedule));
    }
  }

  kvextpb::LockRequest RequestFor(const Wanted& wanted, Duration wait) const {
    kvextpb::LockRequest request;
    Keys keys = std::move(services_.cluster.GroupByRegion(wanted.FirstKeys()).front());
    request.set_key(std::move(keys.front()));
    for (size_t i = 1; i < keys.size(); ++i) request.add_more_keys(std::move(keys[i]));
    request.set_waited_ms(
        static_cast<uint32_t>((services_.clock.Now() - wanted.since) / kMillisecond));
    request.set_primary_lock(primary_);
    request.set_start_version(start_);
    request.set_lock_ttl(TtlFromNow(services_, txn_.began()));
    request.set_is_repeatable(txn_.is_repeatable());
    request.set_is_first_lock(held_.empty());
    request.set_wait_timeout(wait < kMillisecond ? -1 : wait / kMillisecond);
    return request;
  }

  // Starts to remove all locks, and tries it until the time `end`. REQUIRES: the transaction can't
  // be committed any more.
  void Release(Duration end) {
    pulse_.reset();
    while (!held_.empty()) {
      Keys keys;
      while (!held_.empty() && keys.size() < kReleasedKeysMax) {
        keys.push_back(std::move(held_.extract(held_.begin()).key()));
      }
      services_.background.Start(ReleaseKeys(services_, start_, std::move(keys), end));
    }
  }

  Services& services_;
  Turns& lane_;
  Transaction& txn_;
  const uint64_t start_;
  std::string primary_;
  std::map<std::string, Newest> held_;
  std::shared_ptr<Pulse> pulse_;  // null before the first lock and after the end
  absl::Status end_;              // the result of all further calls, unless it is OK
};

}  // namespace

std::unique_ptr<HeldLocks> NewPessimisticLocks(Services& services, Turns& lane, Transaction& txn) {
  return std::make_unique<PessimisticLocks>(services, lane, txn);
}

}  // namespace tinykv
