// This file has the reads, and the calls that hide pessimistic locks from TinyKV's protocol.
#include "stage4-txn/product/locks/locking_handlers.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "stage3-multiraft/product/deadlocks/wait_graph.h"
#include "stage4-txn/product/locks/lock_messages.h"
#include "stage4-txn/product/locks/read_view.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {
namespace {

constexpr Duration kFormatPause = std::chrono::milliseconds(20);
constexpr uint32_t kLocksPerPage = 1024;
// One prewrite removes the locks of this many dead transactions at most.
constexpr size_t kDeadOwnersMax = 64;

LockingHandlers::Answer<lockpb::DetectResponse> DetectHere(std::shared_ptr<care::WaitGraph> graph,
                                                           const Clock* clock,
                                                           const lockpb::DetectRequest& request) {
  co_return graph->Update(request, clock->Now());
}

DetectDeadlocks DetectorOf(const LockEnvironment& environment) {
  if (environment.detect != nullptr) return environment.detect;
  return std::bind_front(DetectHere, std::make_shared<care::WaitGraph>(), &environment.clock);
}

lockpb::PessimisticLockRequest ForceLockOf(const kvextpb::LockRequest& request) {
  lockpb::PessimisticLockRequest forced;
  *forced.mutable_context() = request.context();
  tikvpb::Mutation& mutation = *forced.add_mutations();
  mutation.set_op(tikvpb::PessimisticLock);
  mutation.set_key(request.key());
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

PrewriteRules RulesOf(const kvrpcpb::PrewriteRequest& request) {
  PrewriteRules rules = {.ends_if_lock_is_lost = true};
  if (request.min_commit_ts() != 0) rules.txn_size = request.mutations_size();
  rules.mutations.reserve(request.mutations_size());
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    rules.mutations.push_back(
        {.needs_lock = mutation.for_update_ts() != 0, .for_update_ts = mutation.for_update_ts()});
  }
  return rules;
}

}  // namespace

LockingHandlers::LockingHandlers(Storage& storage, Executor& executor, const TxnLimits& limits,
                                 SchedulerAnswers scheduler, LockEnvironment environment)
    : TxnHandlers(storage, executor, limits, std::move(scheduler)),
      environment_(std::move(environment)),
      waits_(std::make_shared<LockWaits>(executor, environment_.clock, DetectorOf(environment_),
                                         environment_.waiters_max)) {}

LockingHandlers::Answer<kvextpb::LockResponse> LockingHandlers::KvLock(
    const kvextpb::LockRequest& request) {
  lockpb::PessimisticLockRequest forced = ForceLockOf(request);
  TKV_CO_ASSIGN_OR_RETURN(auto result, co_await LockKeys(forced));
  if (!result.errors().empty() && IsPessimisticLock(result.errors(0))) {
    TKV_CO_ASSIGN_OR_RETURN(const bool is_removed,
                            co_await RemoveIfDead(request.context(), result.errors(0).locked()));
    if (is_removed) {
      forced.set_wait_timeout(-1);
      TKV_CO_ASSIGN_OR_RETURN(result, co_await LockKeys(forced));
    }
  }
  kvextpb::LockResponse response;
  if (result.errors().empty()) {
    lockpb::LockResult& locked = *result.mutable_results(0);
    if (locked.existence()) response.set_value(std::move(*locked.mutable_value()));
    response.set_commit_version(locked.locked_with_conflict_ts());
  } else if (const lockpb::KeyError& error = result.errors(0); error.has_deadlock()) {
    *response.mutable_deadlock() = error.deadlock().wait_chain();
  } else if (IsPessimisticLock(error)) {
    response.set_held_by(error.locked().lock_version());
  } else if (!error.abort().empty()) {
    // The transaction has ended at this key. After a conflict, the library begins a new one.
    const uint64_t start = request.start_version();
    *response.mutable_error() =
        TinyKvErrorOf(ErrorOf({request.key(), request.primary_lock(), start, {start, start}}));
  } else {
    *response.mutable_error() = TinyKvErrorOf(error);
  }
  co_return response;
}

LockingHandlers::Answer<kvextpb::LockWaitsResponse> LockingHandlers::KvLockWaits(
    const kvextpb::LockWaitsRequest&) {
  co_return waits_->List();
}

LockingHandlers::Answer<kvrpcpb::PrewriteResponse> LockingHandlers::KvPrewrite(
    const kvrpcpb::PrewriteRequest& request) {
  PrewriteRules rules = RulesOf(request);
  TKV_CO_ASSIGN_OR_RETURN(auto result, co_await PrewriteKeys(request, rules));
  std::set<std::pair<uint64_t, std::string>> asked;
  for (const lockpb::KeyError& error : result.errors()) {
    const lockpb::LockInfo& lock = error.locked();
    if (!IsPessimisticLock(error)) continue;
    if (!asked.emplace(lock.lock_version(), lock.primary_lock()).second) continue;
    TKV_CO_ASSIGN_OR_RETURN(const bool is_removed, co_await RemoveIfDead(request.context(), lock));
    if (!is_removed || asked.size() == kDeadOwnersMax) break;
  }
  if (!asked.empty()) {
    // A live owner will most likely commit the key, so waiting would end in a conflict, too.
    rules.ends_at_pessimistic_lock = true;
    TKV_CO_ASSIGN_OR_RETURN(result, co_await PrewriteKeys(request, rules));
  }
  kvrpcpb::PrewriteResponse response;
  response.set_commit_version(result.one_pc_commit_ts());
  for (const auto& error : result.errors()) *response.add_errors() = TinyKvErrorOf(error);
  co_return response;
}

LockingHandlers::Answer<kvrpcpb::ScanLockResponse> LockingHandlers::KvScanLock(
    const kvrpcpb::ScanLockRequest& request) {
  tikvpb::ScanLockRequest search;
  *search.mutable_context() = request.context();
  search.set_max_version(request.max_version());
  search.set_start_key(request.start_key());
  search.set_limit(request.limit() == 0 ? kLocksPerPage : std::min(request.limit(), kLocksPerPage));
  TKV_CO_ASSIGN_OR_RETURN(const auto locks, co_await FindLocks(search));
  // The prewrite of such a transaction would be refused.
  const auto is_too_old = [&](const LockRecord& lock) {
    return lock.start <= storage_.safe_point();
  };
  kvrpcpb::ScanLockResponse response;
  std::vector<std::string> garbage;
  for (const LockedKey& locked : locks) {
    if (!locked.lock.is_pessimistic()) {
      *response.add_locks() = LockedError(locked).locked();
    } else if (is_too_old(locked.lock)) {
      garbage.push_back(locked.key);
    }
  }
  TKV_CO_RETURN_IF_ERROR(co_await Unlock(request.context(), std::move(garbage), is_too_old));
  if (locks.size() == search.limit()) response.set_next_key(locks.back().key + '\0');
  co_return response;
}

LockingHandlers::Answer<std::vector<LockedKey>> LockingHandlers::FindLocks(
    const tikvpb::ScanLockRequest& request) {
  TKV_CO_RETURN_IF_ERROR(co_await storage_.LearnSafePoint(request.max_version()));
  // Some commands may have checked an earlier safe point, and write their locks only now.
  TKV_CO_RETURN_IF_ERROR(co_await latches_.WaitForAll());
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await storage_.Reader(request.context()));
  TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(request.start_key())));
  const KeyRange range = {.start = request.start_key(), .end = request.end_key()};
  const auto is_old = [&](const LockedKey& met) { return met.lock.start <= request.max_version(); };
  co_return MvccReader(*reader).GetLocks(range, {.limit = request.limit()}, is_old);
}

LockingHandlers::Answer<std::unique_ptr<StorageReader>> LockingHandlers::ReaderOf(
    const kvrpcpb::Context& context, std::vector<const std::string*> keys, uint64_t timestamp) {
  for (const std::string* key : keys) {
    TKV_CO_RETURN_IF_ERROR(CheckKey(*key));
    co_await commits_.WaitFor(*key, timestamp);
  }
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(context));
  TKV_CO_RETURN_IF_ERROR(storage_.CheckReadAt(timestamp));
  for (const std::string* key : keys) TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(*key)));
  co_return ViewAt(std::move(reader), context, timestamp);
}

std::unique_ptr<StorageReader> LockingHandlers::ViewAt(std::unique_ptr<StorageReader> reader,
                                                       const kvrpcpb::Context& context,
                                                       uint64_t timestamp) {
  return WithoutPassedLocks(std::move(reader), context, timestamp);
}

asio::awaitable<absl::Status> LockingHandlers::AwaitFormat(Duration deadline) {
  if (environment_.check_format == nullptr) co_return absl::OkStatus();
  while (true) {
    absl::Status status = environment_.check_format();
    if (!absl::IsUnavailable(status) || environment_.clock.Now() >= deadline) co_return status;
    co_await SleepFor(executor_, kFormatPause);
  }
}

LockingHandlers::Answer<bool> LockingHandlers::RemoveIfDead(const kvrpcpb::Context& context,
                                                            const lockpb::LockInfo& lock) {
  absl::StatusOr<uint64_t> now = static_cast<uint64_t>(environment_.clock.UnixMillis())
                                 << kLogicalBits;
  if (new_timestamp_ != nullptr) now = co_await new_timestamp_();
  if (!now.ok()) co_return false;
  const uint64_t start = lock.lock_version();
  if (environment_.ask_primary != nullptr) {
    kvrpcpb::CheckTxnStatusRequest question;
    question.set_primary_key(lock.primary_lock());
    question.set_lock_ts(start);
    question.set_current_ts(*now);
    question.set_met_lock_ttl(lock.lock_ttl());
    question.set_met_pessimistic_lock(true);
    const auto status = co_await environment_.ask_primary(question);
    if (!status.ok() || status->has_region_error() || status->lock_ttl() != 0) co_return false;
  } else if (MillisecondsOf(std::max(*now, start)) - MillisecondsOf(start) < lock.lock_ttl()) {
    co_return false;
  }
  // Locks with another primary may belong to a later attempt of the same transaction.
  const auto is_dead = [&](const LockRecord& other) {
    return other.start == start && other.primary == lock.primary_lock();
  };
  TKV_CO_RETURN_IF_ERROR(co_await UnlockRegion(context, start, is_dead));
  co_return true;
}

}  // namespace tinykv::txn
