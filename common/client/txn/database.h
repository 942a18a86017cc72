// Database runs transactions on a TinyKV cluster of stage 4.
//
//   TKV_CO_ASSIGN_OR_RETURN(const auto database, Database::Open({.address = "127.0.0.1:20161"}));
//   const auto result =
//       co_await database->Run([](Transaction& txn) -> asio::awaitable<absl::Status> {
//         TKV_CO_ASSIGN_OR_RETURN(const auto visits, co_await txn.Get("visits"));
//         txn.Put("visits", std::to_string(std::stoi(visits.value_or("0")) + 1));
//         co_return absl::OkStatus();
//       });
//
// Each transaction reads a snapshot from its beginning, and of two transactions that write the same
// key at the same time, only one is committed. This is snapshot isolation, which the course builds.
// If each of two transactions reads a key that the other one writes, it may commit both (write
// skew). IsolationLevel::kSerializable prevents this, and is the default except in a hand-out. If
// many transactions need the same keys, Transaction::GetForUpdate() lets them wait for each other
// instead of failing.
//
// A transaction that begins after another one has ended sees its writes, also if they belong to
// different clients.
//
// The body that a caller passes to Run() may be a lambda that captures references to the caller's
// variables, because it ends before Run() does.
//
// blocking.h has the same for threads.
//
// Thread-safety: safe. A Database must outlive its snapshots and all running calls.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/client/client_options.h"
#include "common/client/txn/change_stream.h"
#include "common/client/txn/cluster.h"
#include "common/client/txn/services.h"
#include "common/client/txn/snapshot.h"
#include "common/client/txn/transaction.h"
#include "common/client/txn/transaction_options.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {

class Retries;

class Database {
 public:
  using Body = absl::AnyInvocable<asio::awaitable<absl::Status>(Transaction& txn)>;

  // Creates a database without connecting to the cluster. `client.address` has the addresses of
  // some stores or schedulers. Errors: kInvalidArgument, naming the option.
  static absl::StatusOr<std::unique_ptr<Database>> Open(const ClientOptions& client,
                                                        const TransactionOptions& options = {});

  // Uses any implementation of a cluster. All arguments must outlive the database.
  Database(Cluster& cluster, const Clock& clock, Executor& executor,
           const TransactionOptions& options);
  // Waits until the locks of finished transactions are removed, or until their deadline.
  ~Database();

  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  // Calls `body`, and then commits what it has written. If another transaction was faster, calls
  // `body` again with a new snapshot. So `body` must have no other effects than its writes. Returns
  // the commit timestamp, or that of the snapshot if there are no writes.
  // Errors: all errors of `body`, which has then written nothing; kAborted if there were conflicts
  // until the deadline; those of snapshots; kUnimplemented if a store lacks the isolation level;
  // kFailedPrecondition if the body of another Run() calls this one, and has already committed a
  // transaction in an earlier attempt. After an error, nothing was written, unless
  // MayHaveCommitted() is true.
  asio::awaitable<absl::StatusOr<uint64_t>> Run(Body body);
  // Does the same at another level than that of the options.
  asio::awaitable<absl::StatusOr<uint64_t>> RunWith(IsolationLevel level, Body body);
  // Does the same, but gives up when `limit` has passed since the call, whichever step it is in. It
  // does not interrupt `body`, whose calls then fail.
  asio::awaitable<absl::StatusOr<uint64_t>> RunWithin(
      Duration limit, Body body, std::optional<IsolationLevel> level = std::nullopt);

  // Returns a snapshot of the current data. This call and all reads of the snapshot give up when
  // `limit` has passed since the call.
  asio::awaitable<absl::StatusOr<Snapshot>> Read(Duration limit = Duration::max());

  // Returns what a Get() of a new snapshot would return, but usually needs only one round trip.
  // In the body of a serializable transaction, the key counts as read by that transaction.
  // Errors: those of snapshots.
  asio::awaitable<absl::StatusOr<std::optional<std::string>>> Get(std::string key,
                                                                  Duration limit = Duration::max());

  // Returns a snapshot of past data. `timestamp` is that of an earlier snapshot or commit.
  Snapshot ReadAt(uint64_t timestamp) { return Snapshot(services_, timestamp); }

  // Returns a stream of the changes that are committed after the timestamp `after`, to the keys
  // from `start` on and before `end`. An empty `end` means that the range has no end.
  ChangeStream Watch(std::string start, std::string end, uint64_t after,
                     const WatchOptions& options = {}) {
    return ChangeStream(services_, std::move(start), std::move(end), after, options);
  }

  // Keeps the data of `timestamp` readable for as long as the current data, which is 10 minutes by
  // default (txn.keep_versions). A longer reader must repeat the call.
  // Errors: kFailedPrecondition if the data may already be deleted; those of the scheduler.
  asio::awaitable<absl::Status> Keep(uint64_t timestamp);

  // Returns the oldest timestamp at which data can still be read.
  asio::awaitable<absl::StatusOr<uint64_t>> OldestTimestamp() {
    return services_.cluster.SafePoint(0);
  }
  // Deletes the versions that only snapshots before `oldest` can see, in the whole cluster. Stores
  // do this regularly. Transactions that have begun at `oldest` or before may fail. Versions
  // that a reader holds with Keep() are not deleted.
  // Errors: kInvalidArgument if `oldest` is in the future; those of snapshots; kCancelled soon
  // after `stop` was requested.
  asio::awaitable<absl::Status> CollectGarbage(uint64_t oldest, std::stop_token stop = {});

  // Removes a lock that another transaction has left. Snapshots do this by themselves.
  // Errors: those of LockResolver::Resolve().
  asio::awaitable<absl::Status> Resolve(const kvrpcpb::LockInfo& lock);

  // Splits sorted keys into groups that belong to one region each, as far as this is known. A
  // transaction is faster if it writes only one group.
  std::vector<Keys> GroupByRegion(Keys keys) {
    return services_.cluster.GroupByRegion(std::move(keys));
  }

  // Begin() and Commit() are the steps of Run(), for programs that can't pass a body.
  asio::awaitable<absl::StatusOr<std::unique_ptr<Transaction>>> Begin();
  asio::awaitable<absl::StatusOr<std::unique_ptr<Transaction>>> BeginWith(IsolationLevel level);
  // Commits the transaction, which can't be used after this. Never repeats it.
  // Errors: those of Run(); kAborted if there was a conflict.
  asio::awaitable<absl::StatusOr<uint64_t>> Commit(const Transaction& txn);

 private:
  // Does the same for a transaction that may be repeated. It lets others go first that have already
  // failed because of a conflict at the same key.
  asio::awaitable<absl::StatusOr<uint64_t>> Commit(const Transaction& txn, Retries& retries);
  // Implements both forms of Commit(). The exercise does not need this.
  asio::awaitable<absl::StatusOr<uint64_t>> CommitInRunScope(const Transaction& txn, Duration end);
  // Does what Begin() does, but keeps the transaction from starving. The course has no
  // reservations, so the exercise does not need this.
  asio::awaitable<absl::StatusOr<std::unique_ptr<Transaction>>> BeginAttemptOf(Retries& retries);
  // Implements the methods that begin a transaction. `retries` is null outside of a run.
  asio::awaitable<absl::StatusOr<std::unique_ptr<Transaction>>> BeginAttempt(
      IsolationLevel level, const Retries* retries);
  // Returns the result of a body, or OK if GetForUpdate() has aborted `txn`. Commit() reports that.
  // The course has no pessimistic locks, so the exercise does not need this.
  static absl::Status OwnError(absl::Status result, const Transaction& txn);
  // Calls `body`, and returns OwnError(). If the body has failed after the loss of a lock has shown
  // it values of different moments, this aborts `txn`. The exercise does not need this, either.
  static asio::awaitable<absl::Status> CallBody(Body& body, Transaction& txn);

  // The cluster and the executor of Open(). Null if the caller provides them.
  struct Owned;
  Database(std::unique_ptr<Owned> owned, const TransactionOptions& options);

  const std::unique_ptr<Owned> owned_;
  Services services_;
};

}  // namespace tinykv
