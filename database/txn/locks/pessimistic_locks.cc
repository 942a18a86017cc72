// This file has the calls of TinyKV's protocol. They never show a pessimistic lock.
#include "database/txn/locks/pessimistic_locks.h"

#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "database/txn/deadlocks/wait_graph.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {
namespace {

// A request removes dead locks for this long, so that its answer arrives before its timeout.
constexpr Duration kRemovalTime = std::chrono::milliseconds(500);
constexpr int kKeysOfLockRequestMax = 1024;

PessimisticLocks::Answer<lockpb::DetectResponse> DetectHere(
    std::shared_ptr<control::WaitGraph> graph, const Clock* clock,
    const lockpb::DetectRequest& request) {
  co_return graph->Update(request, clock->Now());
}

DetectDeadlocks DetectorOf(const LockEnvironment& environment) {
  if (environment.detect != nullptr) return environment.detect;
  return std::bind_front(DetectHere, std::make_shared<control::WaitGraph>(), &environment.clock);
}

absl::Status CheckMoreKeys(const kvextpb::LockRequest& request) {
  if (request.more_keys_size() >= kKeysOfLockRequestMax) {
    return InvalidArgument("a request may lock ", kKeysOfLockRequestMax, " keys");
  }
  const std::string* previous = &request.key();
  for (const std::string& key : request.more_keys()) {
    if (key <= *previous) return InvalidArgument("key ", Quote(key), " is not in ascending order");
    previous = &key;
  }
  return absl::OkStatus();
}

lockpb::PessimisticLockRequest ForceLockOf(const kvextpb::LockRequest& request) {
  lockpb::PessimisticLockRequest forced;
  *forced.mutable_context() = request.context();
  tikvpb::Mutation& mutation = *forced.add_mutations();
  mutation.set_op(tikvpb::PessimisticLock);
  mutation.set_key(request.key());
  for (const std::string& key : request.more_keys()) {
    tikvpb::Mutation& further = *forced.add_mutations();
    further.set_op(tikvpb::PessimisticLock);
    further.set_key(key);
  }
  forced.set_primary_lock(request.primary_lock());
  forced.set_start_version(request.start_version());
  forced.set_lock_ttl(request.lock_ttl());
  forced.set_for_update_ts(request.start_version());
  forced.set_min_commit_ts(request.start_version() + 1);
  forced.set_is_first_lock(request.is_first_lock());
  forced.set_wait_timeout(request.wait_timeout());
  forced.set_return_values(true);
  forced.set_wake_up_mode(lockpb::PessimisticLockRequest::ForceLock);
  return forced;
}

bool IsPessimisticLock(const lockpb::KeyError& error) {
  return error.locked().lock_type() == tikvpb::PessimisticLock;
}

// Returns the members that TinyKV's protocol knows.
LockRecord RecordOf(const lockpb::LockInfo& info) {
  return {.start = info.lock_version(),
          .ttl_ms = info.lock_ttl(),
          .primary = info.primary_lock(),
          .min_commit_ts = info.min_commit_ts()};
}

// Returns the error of a request that has met a prewritten lock, or that comes too late.
kvrpcpb::KeyError LockErrorOf(const lockpb::KeyError& error, const kvextpb::LockRequest& request) {
  if (error.has_locked()) return LockedError({error.locked().key(), RecordOf(error.locked())});
  // If the transaction has ended at this key, a conflict makes the library begin a new one.
  const uint64_t start = request.start_version();
  kvrpcpb::PrewriteRequest loser;
  loser.set_start_version(start);
  loser.set_primary_lock(request.primary_lock());
  return ConflictError(request.key(), loser,
                       error.has_conflict() ? error.conflict().conflict_commit_ts() : start);
}

}  // namespace

TxnHandlers::MakeLocks PessimisticLocks::With(LockEnvironment environment) {
  return [environment = std::move(environment)](const TxnHandlers::LockParts& parts) {
    return std::make_unique<PessimisticLocks>(parts, environment);
  };
}

PessimisticLocks::PessimisticLocks(const TxnHandlers::LockParts& parts, LockEnvironment environment)
    : parts_(parts),
      environment_(std::move(environment)),
      waits_(std::make_shared<LockWaits>(parts.executor, environment_.clock,
                                         DetectorOf(environment_), environment_.waiters_max,
                                         environment_.note_contention)) {
  if (environment_.memory == nullptr) return;
  handovers_.emplace(Handovers::Parts{.memory = *environment_.memory,
                                      .waits = *waits_,
                                      .latches = parts_.latches,
                                      .executor = parts_.executor,
                                      .monitor = environment_.monitor});
}

PessimisticLocks::Answer<kvextpb::LockResponse> PessimisticLocks::KvLock(
    const kvextpb::LockRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckMoreKeys(request));
  lockpb::PessimisticLockRequest forced = ForceLockOf(request);
  kvextpb::LockResponse response;
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t reserver, co_await AwaitReservations(forced));
  response.set_held_by(reserver);
  if (reserver != 0) co_return response;
  TKV_CO_ASSIGN_OR_RETURN(auto result, co_await WaitAndLock(forced, &request, &response));
  if (response.held_by() != 0) co_return response;
  forced.set_wait_timeout(-1);
  // Each key may have another dead owner.
  const Duration until = environment_.clock.Now() + kRemovalTime;
  for (int left = forced.mutations_size(); left > 0 && environment_.clock.Now() < until; --left) {
    if (result.errors().empty() || !IsPessimisticLock(result.errors(0))) break;
    const LockRecord met = RecordOf(result.errors(0).locked());
    TKV_CO_ASSIGN_OR_RETURN(const bool is_removed, co_await RemoveIfDead(request.context(), met));
    if (!is_removed) break;
    TKV_CO_ASSIGN_OR_RETURN(result, co_await WaitAndLock(forced, &request, nullptr));
  }
  if (result.errors().empty()) {
    const auto move_to = [](auto& answer, lockpb::LockResult& locked) {
      if (locked.existence()) answer.set_value(std::move(*locked.mutable_value()));
      answer.set_commit_version(locked.locked_with_conflict_ts());
    };
    move_to(response, *result.mutable_results(0));
    for (int i = 1; i < result.results_size(); ++i) {
      move_to(*response.add_more(), *result.mutable_results(i));
    }
  } else if (const lockpb::KeyError& error = result.errors(0); error.has_deadlock()) {
    *response.mutable_deadlock() = error.deadlock().wait_chain();
  } else if (IsPessimisticLock(error)) {
    response.set_held_by(error.locked().lock_version());
  } else {
    *response.mutable_error() = LockErrorOf(error, request);
  }
  co_return response;
}

PessimisticLocks::Answer<kvextpb::LockWaitsResponse> PessimisticLocks::KvLockWaits(
    const kvextpb::LockWaitsRequest&) {
  co_return waits_->List();
}

absl::Status PessimisticLocks::CheckLockFields() const {
  return environment_.check_format == nullptr ? absl::OkStatus() : environment_.check_format();
}

}  // namespace tinykv::txn
