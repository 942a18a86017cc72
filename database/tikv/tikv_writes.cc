#include "database/tikv/tikv_writes.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"

namespace tinykv::txn {
namespace {

// With this ttl, a transaction whose primary is not locked yet counts as running.
constexpr uint64_t kEndlessTtl = UINT64_MAX;

// The pauses before a push double from the first to the last.
constexpr Duration kFirstPushPause = std::chrono::milliseconds(4);
constexpr Duration kLastPushPause = std::chrono::milliseconds(32);
constexpr uint64_t kYoungMillisMax = 1000;

// Returns whether the client would report a commit even if the store declined async commit.
bool NeedsAsyncCommit(const lockpb::PrewriteRequest& request) {
  return request.use_async_commit() && request.min_commit_ts() == 0;
}

absl::Status CheckPrewriteOptions(TxnHandlers& handlers, const lockpb::PrewriteRequest& request) {
  if (request.for_update_ts() != 0 && handlers.locks() == nullptr) {
    return InvalidArgument(kNoPessimisticLocks);
  }
  if (NeedsAsyncCommit(request) && handlers.async_extension() == nullptr) {
    return InvalidArgument(kNoAsyncCommit);
  }
  if (request.skip_constraint_check()) {
    return InvalidArgument("TinyKV always checks for conflicts; switch skip_constraint_check off");
  }
  if (!request.txn_file_chunks().empty()) return InvalidArgument("TinyKV has no transaction files");
  // The Rust client sends the actions of the whole transaction with each part. They are all equal.
  if (request.for_update_ts() != 0 &&
      request.pessimistic_actions_size() < request.mutations_size()) {
    return InvalidArgument("a pessimistic prewrite needs an action for each mutation");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<KeyRule>> KeyRulesOf(const lockpb::PrewriteRequest& request) {
  const bool is_pessimistic = request.for_update_ts() != 0;
  const bool is_retry = is_pessimistic && AdditionsOf(request.context()).is_retry_request();
  std::vector<KeyRule> rules(request.mutations_size());
  for (int i = 0; i < request.mutations_size(); ++i) {
    const tikvpb::Mutation& mutation = request.mutations(i);
    KeyRule& rule = rules[i];
    rule.must_be_new = mutation.op() == tikvpb::Insert || mutation.op() == tikvpb::CheckNotExists;
    if (request.assertion_level() != tikvpb::Off) {
      if (mutation.assertion() == tikvpb::Exist) rule.exists = true;
      if (mutation.assertion() == tikvpb::NotExist) rule.exists = false;
    }
    if (!is_pessimistic) continue;
    rule.needs_lock = request.pessimistic_actions(i) == lockpb::PrewriteRequest::NeedLock;
    if (request.pessimistic_actions(i) == lockpb::PrewriteRequest::SkipCheck) {
      // By the time of a repetition, the lock that has protected this key may be gone.
      rule.conflicts_after = is_retry ? request.for_update_ts() : kAfterAllCommits;
    }
  }
  for (const auto& constraint : request.for_update_ts_constraints()) {
    if (constraint.index() >= rules.size()) {
      return InvalidArgument("a constraint names mutation ", constraint.index(), " of ",
                             rules.size());
    }
    rules[constraint.index()].for_update_ts = constraint.expected_for_update_ts();
  }
  return rules;
}

absl::StatusOr<kvrpcpb::Op> PrewrittenOpOf(const tikvpb::Mutation& mutation) {
  if (mutation.op() == tikvpb::Put || mutation.op() == tikvpb::Insert) return kvrpcpb::Put;
  if (mutation.op() == tikvpb::Del) return kvrpcpb::Del;
  if (mutation.op() == tikvpb::Lock || mutation.op() == tikvpb::CheckNotExists)
    return kvrpcpb::Lock;
  return InvalidArgument(
      "key ", Quote(mutation.key()), ": operation ", int{mutation.op()},
      " is not Put, Del, Lock, Insert or CheckNotExists; TinyKV has no shared locks");
}

lockpb::KeyError PrewriteErrorOf(const KeyRefusal& refusal,
                                 const lockpb::PrewriteRequest& request) {
  using enum KeyRefusal::Reason;
  const std::string& key = refusal.key;
  const uint64_t start = request.start_version();
  const bool is_pessimistic = request.for_update_ts() != 0;
  lockpb::KeyError error;
  switch (refusal.reason) {
    case kLocked:
      error = LockedBy(key, refusal.lock);
      // The owner may be waiting for this transaction, and the deadlock detector knows no
      // prewrites. The ttl 0 tells the client to end the owner instead of waiting.
      if (is_pessimistic) error.mutable_locked()->set_lock_ttl(0);
      break;
    case kConflict: {
      Conflict conflict = {key, request.primary_lock(), start, refusal.version};
      if (is_pessimistic) conflict.reason = lockpb::WriteConflict::LazyUniquenessCheck;
      if (refusal.version.start == start) conflict.reason = lockpb::WriteConflict::SelfRolledBack;
      return ErrorOf(conflict);
    }
    case kLostLock:  // Programs also look for the first words.
      return AbortOf(Concat("pessimistic lock not found: transaction ", start,
                            " has lost its lock of key ", Quote(key)),
                     "PessimisticLockNotFound");
    case kUnexpectedLock:
      return AbortOf(Concat("transaction ", start, " has a pessimistic lock of key ", Quote(key),
                            ", but its prewrite has no for_update_ts"),
                     "LockTypeNotMatch");
    case kExists:
      error.mutable_already_exist()->set_key(key);
      break;
    case kAssertion: {
      tikvpb::AssertionFailed& failed = *error.mutable_assertion_failed();
      failed.set_start_ts(start);
      failed.set_key(key);
      failed.set_assertion(refusal.version.exists ? tikvpb::NotExist : tikvpb::Exist);
      failed.set_existing_start_ts(refusal.version.start);
      failed.set_existing_commit_ts(refusal.version.commit);
    }
  }
  return error;
}

// Keeps only the error that ends the prewrite, if there is one. Otherwise the client could wait for
// the owners of locks in vain, or even roll them back.
void KeepDecisiveError(lockpb::PrewriteResponse& response) {
  const auto rank = [](const lockpb::KeyError& error) {
    if (error.has_locked()) return 2;
    return error.has_assertion_failed() ? 1 : 0;
  };
  auto& errors = *response.mutable_errors();
  const auto first =
      std::min_element(errors.begin(), errors.end(),
                       [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
  if (first == errors.end() || first->has_locked()) return;
  lockpb::KeyError decisive = std::move(*first);
  errors.Clear();
  *errors.Add() = std::move(decisive);
}

kvrpcpb::CheckTxnStatusRequest QuestionOf(const lockpb::CheckTxnStatusRequest& request) {
  kvrpcpb::CheckTxnStatusRequest question;
  *question.mutable_context() = request.context();
  question.set_primary_key(request.primary_key());
  question.set_lock_ts(request.lock_ts());
  question.set_current_ts(request.current_ts());
  question.set_caller_start_ts(request.caller_start_ts());
  question.set_met_lock_ttl(request.rollback_if_not_exist() ? 0 : kEndlessTtl);
  return question;
}

// `lock` is that of the transaction at its primary key.
lockpb::CheckTxnStatusResponse TikvStatusOf(const kvrpcpb::CheckTxnStatusResponse& status,
                                            const std::string& key, const LockRecord& lock) {
  lockpb::CheckTxnStatusResponse response;
  response.set_lock_ttl(status.lock_ttl());
  response.set_commit_version(status.commit_version());
  response.set_action(status.is_pushed() ? lockpb::MinCommitTSPushed
                                         : static_cast<lockpb::Action>(status.action()));
  if (status.lock_ttl() == 0) return response;
  *response.mutable_lock_info() = InfoOf(key, lock);
  for (const std::string& other : lock.secondaries)
    response.mutable_lock_info()->add_secondaries(other);
  return response;
}

lockpb::CheckTxnStatusResponse TxnNotFound(const lockpb::CheckTxnStatusRequest& request) {
  lockpb::CheckTxnStatusResponse response;
  tikvpb::TxnNotFound& missing = *response.mutable_error()->mutable_txn_not_found();
  missing.set_start_ts(request.lock_ts());
  missing.set_primary_key(request.primary_key());
  return response;
}

}  // namespace

TikvAnswer<lockpb::PrewriteResponse> TikvPrewrite(TxnHandlers& handlers,
                                                  const lockpb::PrewriteRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckPrewriteOptions(handlers, request));
  TKV_CO_ASSIGN_OR_RETURN(const std::vector<KeyRule> key_rules, KeyRulesOf(request));
  kvrpcpb::PrewriteRequest prewrite;
  *prewrite.mutable_context() = request.context();
  prewrite.set_primary_lock(request.primary_lock());
  prewrite.set_start_version(request.start_version());
  prewrite.set_lock_ttl(request.lock_ttl());
  prewrite.set_min_commit_ts(request.min_commit_ts());
  PrewriteRules rules = {.is_optimistic = request.for_update_ts() == 0,
                         .asserts_always = request.assertion_level() == tikvpb::Strict};
  if (!rules.is_optimistic) rules.for_update_ts = request.for_update_ts();
  rules.txn_size = request.txn_size();
  if (request.max_commit_ts() != 0) rules.max_commit_ts = request.max_commit_ts();
  // Only the clients that limit the commit timestamp expect that a one-phase commit may not happen.
  rules.needs_one_phase = request.min_commit_ts() == 0 && request.max_commit_ts() == 0;
  // client-go expects two phases after a one-phase commit that has not happened.
  prewrite.set_use_async_commit(request.use_async_commit() && !request.try_one_pc());
  if (prewrite.use_async_commit()) *prewrite.mutable_secondaries() = request.secondaries();
  rules.needs_async_commit = prewrite.use_async_commit() && NeedsAsyncCommit(request);
  for (int i = 0; i < request.mutations_size(); ++i) {
    const tikvpb::Mutation& mutation = request.mutations(i);
    // The Rust client lists such a key among the secondaries, so it needs a lock.
    if (mutation.op() == tikvpb::CheckNotExists && !rules.needs_async_commit) {
      rules.only_checked.emplace_back(mutation.key(), key_rules[i]);
      continue;
    }
    TKV_CO_ASSIGN_OR_RETURN(const kvrpcpb::Op op, PrewrittenOpOf(mutation));
    kvrpcpb::Mutation& added = *prewrite.add_mutations();
    added.set_op(op);
    added.set_key(mutation.key());
    added.set_value(mutation.value());
    rules.mutations.push_back(key_rules[i]);
  }
  if (request.try_one_pc()) prewrite.set_key_count(prewrite.mutations_size());
  TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await handlers.KvPrewriteInDetail(prewrite, rules));
  lockpb::PrewriteResponse response;
  response.set_one_pc_commit_ts(result.commit_timestamp);
  response.set_min_commit_ts(result.min_commit_ts);
  for (const KeyRefusal& one : result.refusals)
    *response.add_errors() = PrewriteErrorOf(one, request);
  KeepDecisiveError(response);
  // client-go does not list the keys that it only checks. So all its locks may be there already,
  // and the failure that it is about to report needs a rollback first. It waits only for the lock
  // of an older transaction.
  const bool gives_up =
      !response.errors().empty() &&
      (!response.errors(0).has_locked() ||
       (request.for_update_ts() == 0 &&
        std::ranges::any_of(response.errors(), [&](const lockpb::KeyError& error) {
          return error.locked().lock_version() > request.start_version();
        })));
  if (prewrite.use_async_commit() && prewrite.mutations().empty() && gives_up &&
      handlers.async_extension() != nullptr) {
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t commit,
                            co_await handlers.async_extension()->GiveUp(request.primary_lock(),
                                                                        request.start_version()));
    if (commit != 0) response.clear_errors();
    response.set_min_commit_ts(commit);
  }
  co_return response;
}

TikvAnswer<lockpb::CommitResponse> TikvCommit(TxnHandlers& handlers,
                                              const kvrpcpb::CommitRequest& request) {
  std::string primary;
  TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await handlers.KvCommitInDetail(request, &primary));
  lockpb::CommitResponse response;
  if (result.min_commit_ts() != 0) {
    lockpb::CommitTsExpired& expired = *response.mutable_error()->mutable_commit_ts_expired();
    expired.set_start_ts(request.start_version());
    expired.set_attempted_commit_ts(request.commit_version());
    expired.set_key(primary);
    expired.set_min_commit_ts(result.min_commit_ts());
  } else if (result.has_error()) {
    // Programs repeat their transaction only if they find TiKV's name for this error.
    response.mutable_error()->set_retryable(result.error().retryable() + " (TxnLockNotFound)");
  }
  co_return response;
}

TikvAnswer<lockpb::CheckTxnStatusResponse> TikvCheckStatus(
    TxnHandlers& handlers, const lockpb::CheckTxnStatusRequest& request) {
  kvrpcpb::CheckTxnStatusRequest question = QuestionOf(request);
  question.set_met_pessimistic_lock(request.resolving_pessimistic_lock());
  question.set_force_sync_commit(request.force_sync_commit());
  const StatusProtocol protocol =
      request.verify_is_primary() ? StatusProtocol::kTikv : StatusProtocol::kOlderTikv;
  TKV_CO_ASSIGN_OR_RETURN(const auto status,
                          co_await handlers.KvCheckTxnStatusInDetail(question, protocol));
  if (status.response.lock_ttl() != 0 && !status.lock) co_return TxnNotFound(request);
  const std::string& key = request.primary_key();
  const LockRecord lock = status.lock.value_or(LockRecord());
  lockpb::CheckTxnStatusResponse response = TikvStatusOf(status.response, key, lock);
  using enum DetailedTxnStatus::Finding;
  if (status.finding == kLockRemoved) response.set_action(lockpb::TTLExpirePessimisticRollback);
  if (status.finding == kNoLock) response.set_action(lockpb::LockNotExistDoNothing);
  if (status.finding == kWrongKey) {
    lockpb::KeyError& error = *response.mutable_error();
    *error.mutable_primary_mismatch()->mutable_lock_info() = InfoOf(key, lock);
    if (!request.verify_is_primary()) error.set_abort(WrongPrimaryText(key, lock));
  }
  co_return response;
}

TikvAnswer<lockpb::CheckTxnStatusResponse> TikvCheckStatusPatiently(
    TxnHandlers& handlers, Executor& timers, const lockpb::CheckTxnStatusRequest& request) {
  const uint64_t caller = request.caller_start_ts();
  if (caller > request.lock_ts() && !request.resolving_pessimistic_lock() &&
      MillisecondsOf(caller - request.lock_ts()) < kYoungMillisMax) {
    lockpb::CheckTxnStatusRequest without_push = request;
    without_push.clear_caller_start_ts();
    for (Duration pause = kFirstPushPause; pause <= kLastPushPause; pause *= 2) {
      auto status = co_await TikvCheckStatus(handlers, without_push);
      if (!status.ok() || !status->has_lock_info()) co_return status;
      const uint64_t minimum = status->lock_info().min_commit_ts();
      if (minimum == 0 || minimum > caller) break;
      co_await SleepFor(timers, pause);
    }
  }
  co_return co_await TikvCheckStatus(handlers, request);
}

TikvAnswer<lockpb::CheckTxnStatusResponse> TikvCheckStatusForReader(
    const StatusHandler& check, const lockpb::CheckTxnStatusRequest& request) {
  const kvrpcpb::CheckTxnStatusRequest question = QuestionOf(request);
  TKV_CO_ASSIGN_OR_RETURN(const auto status, co_await check(question));
  if (status.lock_ttl() == kEndlessTtl && !request.rollback_if_not_exist()) {
    co_return TxnNotFound(request);
  }
  const LockRecord lock = {
      .start = request.lock_ts(), .ttl_ms = status.lock_ttl(), .primary = request.primary_key()};
  co_return TikvStatusOf(status, request.primary_key(), lock);
}

}  // namespace tinykv::txn
