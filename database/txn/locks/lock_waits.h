// LockWaits has a queue for each key whose lock is awaited, and reports the queues to the deadlock
// detector.
//
// When a key becomes free, its oldest transaction is woken and has the turn: for a short time,
// younger ones wait as if the key were locked. Queues and turns only decide the order of requests.
// The locks in the storage decide what is correct.
//
// A request for several keys waits in one queue at a time. If it can be passed, it is not woken
// while another of its keys has an owner. It moves to that queue, and the next request gets the
// free key.
//
// A queue knows the owner of its key. So further requests join it and leave it without the latch,
// which the owner needs, and only a few of them find out whether the owner is still alive.
//
// Thread-safety: safe. A std::shared_ptr must own the object, because timers may outlive it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/server/server.h"
#include "proto/lockpb.pb.h"
#include "stage4-txn/txn/extras/burst_queue.h"

namespace tinykv::txn {

// Lets the WaitGraph of the cluster handle a request. A store makes one call at a time.
using DetectDeadlocks = Handler<lockpb::DetectRequest, lockpb::DetectResponse>;

// Gets each key at which a transaction meets another one.
using NoteContention = std::function<void(std::string_view key)>;

class LockWaits : public std::enable_shared_from_this<LockWaits> {
 public:
  static constexpr Duration kTurn = std::chrono::milliseconds(20);
  // Later requests may pass one that has waited for less than this.
  static constexpr Duration kPassingTime = std::chrono::milliseconds(250);

  using Ticket = uint64_t;
  using KeyList = std::vector<std::string>;

  struct Wish {
    std::string key = {};
    uint64_t start = 0;
    uint64_t owner = 0;  // 0 if the key is free, but another transaction has the turn
    bool is_first_lock = false;
    std::string tag = {};
    Duration since = {};
    // All keys of a request that can be passed, or null. They must live until Leave().
    const KeyList* passable = nullptr;
  };

  // Advice is the answer to a request that waits no longer.
  struct Advice {
    uint64_t owner = 0;
    Duration pause = {};  // Older transactions will probably need the key for this long.
  };

  // `executor` and `clock` must outlive this object. One key may have half of `waiters_max`.
  LockWaits(Executor& executor, const Clock& clock, DetectDeadlocks detect, size_t waiters_max,
            NoteContention note = nullptr)
      : executor_(executor),
        clock_(clock),
        detect_(std::move(detect)),
        waiters_max_(waiters_max),
        note_(std::move(note)) {}

  // REQUIRES (for the next six methods): the caller holds the latches of the keys. So no change of
  // an owner gets lost between the read of a lock and Join().

  // Returns true only if there are no queues.
  bool IsIdle() const { return is_idle_; }
  // Returns whether one of the keys has a queue.
  bool IsContended(const KeyList& keys) const;
  // Returns whether an older transaction than `start` has the turn.
  bool MustYield(const std::string& key, uint64_t start) const;
  // Adds a request to the queue of one of its `keys`. Leave() must follow. If the request can be
  // passed or is not the first there, its turns at the other keys end.
  // Errors: "server is busy" if too many wait.
  absl::StatusOr<Ticket> Join(Wish wish, const KeyList& keys);
  // Records who has the lock of `key` now. 0 wakes the next transaction.
  void SetOwner(const std::string& key, uint64_t owner);
  // Records that a client is told to ask again for the free `keys`. Some clients begin a new
  // transaction instead. So the keys are kept only for a transaction that has come back before.
  void ExpectAgain(const KeyList& keys, uint64_t start);

  // Does what Join() does, without latches, if the key of `wish` or one of its passable keys is
  // known to have another owner.
  absl::StatusOr<std::optional<Ticket>> JoinIfOwned(Wish wish);
  // Returns who has one of `keys`, if the request should return to its client: because its time is
  // over, or because it `may_pause` and will not get its turn in `time_left`. Returns nothing if no
  // owner is known, or if it is time to find out whether that owner is alive.
  std::optional<Advice> Advise(const KeyList& keys, uint64_t start, Duration time_left,
                               bool may_pause);

  // Waits until the request is woken, and returns true. Returns false after `timeout`.
  asio::awaitable<bool> Wait(Ticket ticket, Duration timeout);
  // Removes the request. Returns the deadlock that has ended its wait, if any.
  std::optional<lockpb::Deadlock> Leave(Ticket ticket);
  // Wakes the next transaction if `start` is the owner of `key`, because it has lost the lock.
  void ForgetOwner(const std::string& key, uint64_t start);
  // Gives the turns that `start` has at `keys` to the next transactions.
  void EndTurns(const KeyList& keys, uint64_t start);

  // Ignores later answers of the detector, so that they do not use the executor.
  void Close();

  kvextpb::LockWaitsResponse List() const;
  size_t waiting() const;
  uint64_t deadlocks() const { return deadlocks_; }
  // Return the number of the waits that have ended, and their total time.
  uint64_t ended_waits() const { return ended_waits_; }
  Duration wait_time() const { return Duration(wait_nanoseconds_); }

 private:
  struct Waiter {
    Wish wish = {};
    Duration joined{0};
    bool is_woken = false;  // It has left its queue.
    std::optional<lockpb::Deadlock> deadlock = std::nullopt;
    absl::AnyInvocable<void(bool)> resume = nullptr;
  };
  struct Turn {
    uint64_t start = 0;
    uint64_t id = 0;
    bool is_exclusive = false;  // Otherwise new requests may take the key.
  };
  // A queue exists while it has waiters or a turn. It has either an owner or a turn.
  struct Queue {
    uint64_t owner = 0;
    Duration next_check = {};  // The owner counts as alive until this time.
    Duration owned_at = {};
    Duration interval = {};  // the usual time from one owner to the next
    Turn turn = {};
    std::set<std::pair<uint64_t, Ticket>> order = {};  // by start timestamp
    std::map<uint64_t, Duration> away = {};            // the ends of the pauses, by start timestamp
  };
  using Queues = std::map<std::string, Queue>;

  // Returns for how long the transaction `start` may stay away from `queue`.
  static Duration PauseFor(Queue& queue, uint64_t start, Duration now);

  // Calls `step` after `delay`, unless this object is gone.
  void After(Duration delay, absl::AnyInvocable<void(LockWaits&)> step);
  void OnWaitTimeout(Ticket ticket);
  void OnTurnTimeout(const std::string& key, uint64_t id);

  absl::StatusOr<Ticket> Enqueue(Wish wish) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the queue of the first key that another transaction than `start` owns, or the end.
  Queues::iterator FindOwned(std::span<const std::string> keys, uint64_t start)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Does the same for the passable keys, as long as the request may be passed.
  Queues::iterator FindOwned(const Wish& wish) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Moves the first requests to other queues, as long as they could not use the key of this one.
  void PassBlocked(Queue& queue) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Restores the invariant of a queue that has changed. This may remove it.
  void Settle(Queues::iterator queue) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void BeginTurn(Queues::iterator queue, uint64_t start) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Wake(Queue& queue, Ticket ticket) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Wakes all requests of one transaction.
  void WakeTransaction(Queue& queue, uint64_t start,
                       const std::optional<lockpb::Deadlock>& deadlock)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  kvextpb::LockWait Describe(const Wish& wish) const;

  void ReportSoon(const std::string& key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  lockpb::DetectRequest TakeChanges();
  void Report();
  static asio::awaitable<void> Send(std::weak_ptr<LockWaits> weak, DetectDeadlocks detect,
                                    lockpb::DetectRequest request);
  void OnReported(const lockpb::DetectResponse& response);

  Executor& executor_;
  BurstQueue woken_{executor_};
  const Clock& clock_;
  const DetectDeadlocks detect_;
  const size_t waiters_max_;
  const NoteContention note_;  // may be null
  std::atomic<bool> is_idle_ = true;
  std::atomic<uint64_t> deadlocks_ = 0;
  std::atomic<uint64_t> ended_waits_ = 0;
  std::atomic<int64_t> wait_nanoseconds_ = 0;

  mutable Mutex mutex_;
  uint64_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  Queues queues_ ABSL_GUARDED_BY(mutex_);
  std::map<Ticket, Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
  std::set<uint64_t> sent_back_ ABSL_GUARDED_BY(mutex_);    // the transactions of ExpectAgain()
  std::set<std::string> changed_ ABSL_GUARDED_BY(mutex_);   // the keys for the next report
  std::set<std::string> reported_ ABSL_GUARDED_BY(mutex_);  // those whose last report had waits
  bool is_reporting_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv::txn
