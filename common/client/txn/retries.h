// Retries decides when a transaction tries again after a conflict, and when it gives up.
//
// Thread-safety: none.
#pragma once

#include <optional>
#include <string>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "common/client/retry_schedule.h"
#include "common/client/txn/cluster.h"
#include "common/client/txn/run_scope.h"
#include "common/client/txn/services.h"
#include "common/client/txn/turns.h"

namespace tinykv {

class Retries {
 public:
  // The time begins now. `services` must outlive this object.
  explicit Retries(Services& services);

  // Gives the next Retries of this thread a time at which its whole run ends. Students write Run(),
  // so it cannot pass one on. Such a run waits for no turn and no reservation, which have no limit.
  static void LimitNext(Duration limit);
  Duration limit() const { return limit_; }

  // Waits until the next attempt makes sense. `conflict` is the error of the last one. Returns
  // false if the time is over.
  asio::awaitable<bool> Wait(absl::Status conflict);

  // Call this before an attempt to commit `txn`. Returns a conflict if another transaction of
  // this client has its turn for one of the written keys, and this one has no turn. So a
  // transaction that has failed before is not overtaken again and again.
  absl::Status CheckTurn(const Transaction& txn);

  // Returns whether the commit that CheckTurn() has allowed should take a turn first. This is so in
  // the database if it has several keys. A rival then has its conflict before any request, and its
  // next attempt begins when this commit has ended, and not too early to see it.
  bool WantsTurn() const;
  // Waits for the turn for the keys of the last CheckTurn() and for `read`, and gives up any
  // earlier turn.
  asio::awaitable<void> TakeTurn(Keys read = {});

  // Returns the deadline of a commit that starts now. It is that of all attempts together, but at
  // least a quarter of the usual time. After a body that has used up all time, it is the usual one.
  Duration EndOfCommit() const;

  // Only the database needs the next two methods; see RangeReservation.
  void NoteConflict(const Transaction& txn, Duration commit_began);
  // Returns null unless the next attempt needs the reservation.
  RangeReservation* reservation() const {
    return reservation_ != nullptr && reservation_->is_needed() ? reservation_.get() : nullptr;
  }

  // Database::BeginAttemptOf() calls this; see RunScope. `coroutine` is the CallingCoroutine().
  void EnterScope(const void* coroutine, const Transaction& txn);

  bool is_first_attempt() const { return schedule_.attempts() == 0; }

  // Notes how long the last commit has taken to find its conflict.
  void NoteCommitTime(Duration time) { commit_time_ = time; }

 private:
  bool is_limited() const { return limit_ != Duration::max(); }
  // Returns whether the whole last attempt has had its turn for a key, or for any key if `key` is
  // empty. Its conflict then came from another client.
  bool HasTurnFor(const std::string& key) const;
  // Sets `read_` after a conflict of `txn`.
  void NoteReads(const Transaction& txn);

  Services& services_;
  const Duration limit_;
  RetrySchedule schedule_;
  Keys keys_;  // of the last attempt
  Keys read_;  // the single keys that it has only read
  bool has_begun_with_turn_ = false;
  std::optional<Turns::Turn> turn_;                // for the keys of an earlier attempt
  std::unique_ptr<RangeReservation> reservation_;  // null before NoteConflict()
  Duration commit_time_ = {};
  std::unique_ptr<RunScopes::Entry> entry_;  // null before EnterScope()
};

}  // namespace tinykv
