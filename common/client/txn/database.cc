#include "common/client/txn/database.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/client/call_gate.h"
#include "common/client/txn/collect_garbage.h"
#include "common/client/txn/grpc_cluster.h"
#include "common/client/txn/retries.h"
#include "common/client/txn/run_scope.h"
#include "common/client/txn/timed_operation.h"
#include "common/env/coroutine.h"

namespace tinykv {
namespace {

// Returns the time at which `limit` has passed from now on.
Duration TimeAfter(const Services& services, Duration limit) {
  const Duration now = services.clock.Now();
  return limit < Duration::max() - now ? now + limit : Duration::max();
}

asio::awaitable<absl::Status> WaitAt(CallGate& gate, Duration end) {
  return AwaitCallback<absl::Status>([&gate, end](auto done) { gate.Wait(end, std::move(done)); });
}

asio::awaitable<absl::Status> ResolveInTime(Services& services, kvrpcpb::LockInfo lock) {
  TimedOperation operation(services);
  co_return co_await operation.services().resolver.Resolve(std::move(lock));
}

// Returns the run whose body has begun `txn` beside its own transaction, or null. `txn` is about to
// commit, so it gets the reads that its own run has noted.
asio::awaitable<RunScope*> ScopeAround(Services& services, const Transaction& txn) {
  const void* const coroutine = co_await CallingCoroutine();
  RunScope* const scope = services.scopes->Find(coroutine);
  if (scope == nullptr || scope->txn() != &txn) co_return scope;
  scope->HandOverReads();
  co_return scope->outer();
}

}  // namespace

struct Database::Owned {
  std::unique_ptr<Executor> executor;  // null if the options provide one
  std::unique_ptr<GrpcCluster> cluster;
  const Clock& clock;
  Executor& timers;
};

absl::StatusOr<std::unique_ptr<Database>> Database::Open(const ClientOptions& client,
                                                         const TransactionOptions& options) {
  ClientOptions used = client;
  std::unique_ptr<Executor> executor;
  if (used.executor == nullptr) {
    executor = MakeThreadExecutor({.threads = 1, .name = "client-timers"});
    used.executor = executor.get();
  }
  if (used.clock == nullptr) used.clock = &SystemClock();
  TKV_ASSIGN_OR_RETURN(auto cluster, GrpcCluster::Open(used));
  std::unique_ptr<Owned> owned(
      new Owned{std::move(executor), std::move(cluster), *used.clock, *used.executor});
  // A program that has only raised the deadline of its calls expects them to take that long.
  TransactionOptions limits = options;
  if (limits.deadline == Duration::zero()) {
    limits.deadline = std::max(kUsualTxnDeadline, client.deadline);
  }
  return std::unique_ptr<Database>(new Database(std::move(owned), limits));  // private constructor
}

Database::Database(Cluster& cluster, const Clock& clock, Executor& executor,
                   const TransactionOptions& options)
    : services_(cluster, clock, executor, options) {}

Database::Database(std::unique_ptr<Owned> owned, const TransactionOptions& options)
    : owned_(std::move(owned)),
      services_(*owned_->cluster, owned_->clock, owned_->timers, options) {}

Database::~Database() = default;

asio::awaitable<absl::StatusOr<Snapshot>> Database::Read(Duration limit) {
  const Duration time_limit = TimeAfter(services_, limit);
  const Duration end = std::min(services_.EndFromNow(), time_limit);
  CallGate* const gate = services_.cluster.gate();
  if (gate != nullptr && !gate->TryEnter()) TKV_CO_RETURN_IF_ERROR(co_await WaitAt(*gate, end));
  const absl::StatusOr<uint64_t> timestamp = co_await services_.cluster.TimestampUntil(end);
  if (gate != nullptr) gate->Leave();
  TKV_CO_RETURN_IF_ERROR(timestamp.status());
  co_return Snapshot(services_, *timestamp, time_limit);
}

asio::awaitable<absl::StatusOr<std::optional<std::string>>> Database::Get(std::string key,
                                                                          Duration limit) {
  const void* const coroutine = co_await CallingCoroutine();
  if (RunScope* const scope = services_.scopes->Find(coroutine)) scope->NoteRead(key, key + '\0');
  const Duration end = std::min(services_.EndFromNow(), TimeAfter(services_, limit));
  if (CallGate* const gate = services_.cluster.gate()) {
    if (!gate->TryEnter()) TKV_CO_RETURN_IF_ERROR(co_await WaitAt(*gate, end));
    gate->Leave();  // The request counts by itself.
  }
  const Snapshot newest(services_, Snapshot::kNewestTimestamp, end);
  co_return co_await newest.Get(std::move(key));
}

asio::awaitable<absl::Status> Database::Keep(uint64_t timestamp) {
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t oldest, co_await services_.cluster.Hold(timestamp));
  if (oldest <= timestamp) co_return absl::OkStatus();
  co_return FailedPrecondition(
      "the data of timestamp ", timestamp,
      " may have been deleted; choose a later one (see txn.keep_versions)");
}

asio::awaitable<absl::Status> Database::CollectGarbage(uint64_t oldest, std::stop_token stop) {
  return tinykv::CollectGarbage(services_, oldest, std::move(stop));
}

asio::awaitable<absl::StatusOr<uint64_t>> Database::RunWith(IsolationLevel level, Body body) {
  co_return co_await Run([level, &body](Transaction& txn) -> asio::awaitable<absl::Status> {
    TKV_CO_RETURN_IF_ERROR(txn.SetIsolation(level));
    co_return co_await body(txn);
  });
}

asio::awaitable<absl::StatusOr<uint64_t>> Database::RunWithin(Duration limit, Body body,
                                                              std::optional<IsolationLevel> level) {
  // Nothing suspends between here and the start of Run().
  Retries::LimitNext(TimeAfter(services_, limit));
  auto run = level ? RunWith(*level, std::move(body)) : Run(std::move(body));
  co_return co_await std::move(run);
}

asio::awaitable<absl::StatusOr<std::unique_ptr<Transaction>>> Database::Begin() {
  return BeginWith(services_.options.isolation);
}

asio::awaitable<absl::StatusOr<std::unique_ptr<Transaction>>> Database::BeginWith(
    IsolationLevel level) {
  return BeginAttempt(level, nullptr);
}

asio::awaitable<absl::StatusOr<std::unique_ptr<Transaction>>> Database::BeginAttemptOf(
    Retries& retries) {
  TKV_CO_ASSIGN_OR_RETURN(auto txn, co_await BeginAttempt(services_.options.isolation, &retries));
  txn->is_repeatable_ = true;
  const void* const coroutine = co_await CallingCoroutine();
  retries.EnterScope(coroutine, *txn);
  co_return txn;
}

asio::awaitable<absl::StatusOr<std::unique_ptr<Transaction>>> Database::BeginAttempt(
    IsolationLevel level, const Retries* retries) {
  const Duration time_limit = retries != nullptr ? retries->limit() : Duration::max();
  const Duration end = std::min(services_.EndFromNow(), time_limit);
  // A repeated attempt does not wait, because other transactions may be waiting for it.
  const bool is_new = retries == nullptr || retries->is_first_attempt();
  CallGate* const gate = is_new ? services_.cluster.gate() : nullptr;
  if (gate != nullptr && !gate->TryEnter()) TKV_CO_RETURN_IF_ERROR(co_await WaitAt(*gate, end));
  const Duration began = services_.clock.Now();
  RangeReservation* const reservation = is_new ? nullptr : retries->reservation();
  auto timestamp =
      reservation != nullptr ? reservation->Renew() : services_.cluster.TimestampUntil(end);
  const absl::StatusOr<uint64_t> start = co_await std::move(timestamp);
  if (gate != nullptr) gate->Leave();
  TKV_CO_RETURN_IF_ERROR(start.status());
  auto txn = std::make_unique<Transaction>(services_, *start, began);
  txn->time_limit_ = time_limit;
  txn->has_reservation_ = reservation != nullptr;
  TKV_CO_RETURN_IF_ERROR(txn->SetIsolation(level));
  co_return txn;
}

asio::awaitable<absl::StatusOr<uint64_t>> Database::Commit(const Transaction& txn,
                                                           Retries& retries) {
  absl::Status turn = retries.CheckTurn(txn);
  if (!turn.ok()) {
    // An outer run may have the turn, and it waits for this transaction.
    const RunScope* const scope = co_await ScopeAround(services_, txn);
    if (scope != nullptr) co_return co_await CommitInRunScope(txn, retries.EndOfCommit());
  }
  // The transaction that has the turn may be waiting for the locks of this one.
  if (!turn.ok() && txn.locks() == nullptr) co_return turn;
  if (txn.locks() == nullptr && retries.WantsTurn()) co_await retries.TakeTurn();
  const Duration began = services_.clock.Now();
  absl::StatusOr<uint64_t> result = co_await CommitInRunScope(txn, retries.EndOfCommit());
  const bool has_failed_early =
      txn.locks() != nullptr && txn.locks()->is_aborted() && !IsDeadlock(result.status());
  const bool may_starve =
      txn.reads() != nullptr || has_failed_early || IsOvertaken(result.status());
  if (!absl::IsAborted(result.status())) co_return result;
  retries.NoteCommitTime(services_.clock.Now() - began);
  if (RangeReservation* const reservation = retries.reservation()) {
    reservation->NoteFailure(ConflictKeyOf(result.status()));
  }
  if (may_starve) retries.NoteConflict(txn, began);
  co_return result;
}

asio::awaitable<absl::Status> Database::CallBody(Body& body, Transaction& txn) {
  absl::Status result = co_await body(txn);
  if (!result.ok() && txn.locks() != nullptr) {
    TKV_CO_RETURN_IF_ERROR(co_await txn.locks()->RequireOneMoment());
  }
  co_return OwnError(std::move(result), txn);
}

absl::Status Database::OwnError(absl::Status result, const Transaction& txn) {
  // A serializable body that has seen both its snapshot and a newer value may have failed because
  // of data that never existed together. So it runs again.
  if (!result.ok() && txn.locks() != nullptr && txn.reads() != nullptr &&
      !txn.reads()->Ranges().empty()) {
    for (const auto& [key, write] : *txn.writes()) txn.locks()->RequireUnchanged(key);
  }
  // The body may have wrapped or replaced the conflict, so only the transaction can tell.
  if (txn.locks() != nullptr && txn.locks()->is_aborted()) return absl::OkStatus();
  return result;
}

asio::awaitable<absl::StatusOr<uint64_t>> Database::Commit(const Transaction& txn) {
  co_return co_await CommitInRunScope(txn, services_.EndFromNow());
}

asio::awaitable<absl::StatusOr<uint64_t>> Database::CommitInRunScope(const Transaction& txn,
                                                                     Duration end) {
  RunScope* const scope = co_await ScopeAround(services_, txn);
  if (scope != nullptr) TKV_CO_RETURN_IF_ERROR(scope->AdmitCommit(txn));
  if (txn.writes()->empty()) co_return txn.timestamp();
  const bool has_locks = txn.locks() != nullptr;
  // The stores would take these writes for a repetition of the committed ones.
  if (!has_locks && txn.has_late_writes_)
    co_return FailedPrecondition("the transaction has ended before its last writes");
  auto commit = has_locks ? txn.locks()->Commit() : CommitUntil(services_, txn, end);
  absl::StatusOr<uint64_t> result = co_await std::move(commit);
  if (result.ok()) txn.is_committed_ = true;
  if (scope != nullptr) scope->NoteCommit(result.status(), KeysChangedIn(txn));
  co_return result;
}

asio::awaitable<absl::Status> Database::Resolve(const kvrpcpb::LockInfo& lock) {
  return ResolveInTime(services_, lock);
}

}  // namespace tinykv
