// TimedOperation gives all requests of one read or commit a common deadline.
//
// Each request has its own deadline, too. Without this class, the last attempt could begin shortly
// before the operation's deadline, and the clean-up would then wait again. The code of the
// operation only has to use services(), so this also holds for the code of students.
//
// No attempt begins after the deadline. A request may take up to half a second more, so that a
// store that works can still say how a transaction has ended. If the cluster has no time limit, as
// in simulations, this class only passes the requests on.
//
// Thread-safety: safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/client/txn/cluster.h"
#include "common/client/txn/services.h"
#include "common/env/clock.h"

namespace tinykv {

class Snapshot;
class Transaction;

class TimedOperation : public Cluster {
 public:
  // Begins an operation that ends at the time `end`, or after the usual deadline. `shared` must
  // outlive it. Nothing extends it beyond `limit`, or beyond the time limit of `reader`.
  TimedOperation(Services& shared, Duration end, Duration limit = Duration::max());
  TimedOperation(Services& shared, const Snapshot& reader);
  explicit TimedOperation(Services& shared) : TimedOperation(shared, shared.EndFromNow()) {}

  Services& services() { return services_; }

  // These methods implement Cluster.
  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override;
  std::vector<Keys> GroupByRegion(Keys keys) override;
  bool has_locking() const override { return shared_.cluster.has_locking(); }
  asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> Lock(
      kvextpb::LockRequest request) override;
  const TimeLimit* time_limit() const override { return shared_.cluster.time_limit(); }
  asio::awaitable<absl::StatusOr<kvextpb::RangesResponse>> SendRanges(
      kvextpb::RangesRequest request, Duration until) override {
    return shared_.cluster.SendRanges(std::move(request), until);
  }

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override;

  // Does what Send() does with a prewrite, but through Cluster::SendWatched().
  asio::awaitable<absl::StatusOr<TxnResponse>> WatchPrewrite(KeySpan keys, TxnRequest request,
                                                             std::atomic<Duration>& sent_at) {
    return shared_.cluster.SendWatched(std::move(keys), std::move(request), end_, sent_at);
  }

  // Counts the deadline from now.
  void Renew() { end_.store(std::min(shared_.EndFromNow(), limit_)); }
  // If the deadline has passed, gives the next requests their half second again.
  void RenewGrace() { end_.store(std::max(end_.load(), shared_.clock.Now())); }

 private:
  Duration EndOfRequests() const;

  Services& shared_;
  const Duration limit_;
  std::atomic<Duration> end_;
  Services services_;
};

// TimedCommit also knows whether a store may have a trace of the transaction. If none has, the
// transaction needs no rollback, and its outcome is known even if the stores refuse all writes.
// And while the prewrite of its primary key waits for an overloaded store, it needs no heartbeats.
//
// Thread-safety: safe.
class TimedCommit : public TimedOperation {
 public:
  TimedCommit(Services& shared, const Transaction& txn, Duration end);

  // Returns the result of the commit, given that of its Committer.
  virtual asio::awaitable<absl::StatusOr<uint64_t>> Conclude(absl::StatusOr<uint64_t> result) {
    co_return result;
  }

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override {
    return Forward(std::move(keys), std::move(request), nullptr);
  }
  // Implements Send(). Sets `*is_refused` if a prewrite has failed without a trace. It may be null.
  asio::awaitable<absl::StatusOr<TxnResponse>> Forward(KeySpan keys, TxnRequest request,
                                                       bool* is_refused);

  uint64_t start() const { return start_; }

 private:
  // Students write their own Committer, which need not know pessimistic locks.
  void MarkLockedKeys(kvrpcpb::PrewriteRequest& request) const;
  // Returns the answer of a successful rollback, if `request` is one of this transaction.
  std::optional<TxnResponse> AnswerToRollback(const TxnRequest& request) const;
  // Returns whether `request` is a heartbeat for a lock that does not exist yet, or is still new.
  bool IsNeedlessBeat(const TxnRequest& request);

  const uint64_t start_;
  // The for_update_ts of each key with a pessimistic lock. This is a copy, because a commit may
  // outlive its transaction.
  const std::map<std::string, uint64_t> locked_;
  // Counts the requests that may have locked or committed keys, or may still do so.
  std::atomic<int64_t> traces_;
  // The primary key may have had its lock since this time. Duration::max() means that it has none.
  std::atomic<Duration> primary_sent_at_;
  std::atomic<bool> has_asked_ = false;  // for the outcome
};

// Commits `txn` with a Committer, and gives up at the time `end`. The deadline begins again
// whenever a store has accepted a part of the transaction, so a large one may take longer.
// REQUIRES: `txn` has writes. Errors: those of Committer::Commit().
asio::awaitable<absl::StatusOr<uint64_t>> CommitUntil(Services& services, const Transaction& txn,
                                                      Duration end);

}  // namespace tinykv
