#include "stage4-txn/product/locks/tikv_writes.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "stage4-txn/product/locks/lock_messages.h"

namespace tinykv::txn {
namespace {

// With this ttl, a transaction whose primary is not locked yet counts as running.
constexpr uint64_t kEndlessTtl = UINT64_MAX;

// The pauses before a push double from the first to the last.
constexpr Duration kFirstPushPause = std::chrono::milliseconds(4);
constexpr Duration kLastPushPause = std::chrono::milliseconds(32);
constexpr uint64_t kYoungMillisMax = 1000;

absl::Status CheckPrewriteOptions(const lockpb::PrewriteRequest& request) {
  // Such a client would report the transaction as committed, and never send a commit timestamp.
  if (request.use_async_commit() && request.min_commit_ts() == 0) {
    return InvalidArgument("TinyKV has no async commit; switch it off in the client");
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
    if (request.assertion_level() != tikvpb::Off) rule.assertion = mutation.assertion();
    if (!is_pessimistic) continue;
    rule.needs_lock = request.pessimistic_actions(i) == lockpb::PrewriteRequest::NeedLock;
    if (request.pessimistic_actions(i) == lockpb::PrewriteRequest::SkipCheck) {
      // By the time of a repetition, the lock that has protected this key may be gone.
      rule.conflicts_after = is_retry ? request.for_update_ts() : kNewest;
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
  if (mutation.op() == tikvpb::Lock) return kvrpcpb::Lock;
  return InvalidArgument(
      "key ", Quote(mutation.key()), ": operation ", int{mutation.op()},
      " is not Put, Del, Lock, Insert or CheckNotExists; TinyKV has no shared locks");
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

lockpb::CheckTxnStatusResponse TxnNotFound(const lockpb::CheckTxnStatusRequest& request) {
  lockpb::CheckTxnStatusResponse response;
  tikvpb::TxnNotFound& missing = *response.mutable_error()->mutable_txn_not_found();
  missing.set_start_ts(request.lock_ts());
  missing.set_primary_key(request.primary_key());
  return response;
}

}  // namespace

LockingHandlers::Answer<lockpb::PrewriteResponse> TikvPrewrite(
    LockingHandlers& handlers, const lockpb::PrewriteRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckPrewriteOptions(request));
  TKV_CO_ASSIGN_OR_RETURN(const std::vector<KeyRule> key_rules, KeyRulesOf(request));
  kvrpcpb::PrewriteRequest prewrite;
  *prewrite.mutable_context() = request.context();
  prewrite.set_primary_lock(request.primary_lock());
  prewrite.set_start_version(request.start_version());
  prewrite.set_lock_ttl(request.lock_ttl());
  prewrite.set_min_commit_ts(request.min_commit_ts());
  PrewriteRules rules = {.is_optimistic = request.for_update_ts() == 0,
                         .asserts_always = request.assertion_level() == tikvpb::Strict};
  if (!rules.is_optimistic) {
    rules.reason = lockpb::WriteConflict::LazyUniquenessCheck;
    rules.for_update_ts = request.for_update_ts();
  }
  rules.txn_size = request.txn_size();
  if (request.max_commit_ts() != 0) rules.max_commit_ts = request.max_commit_ts();
  // Only the clients that limit the commit timestamp expect that a one-phase commit may not happen.
  rules.needs_one_phase = request.min_commit_ts() == 0 && request.max_commit_ts() == 0;
  for (int i = 0; i < request.mutations_size(); ++i) {
    const tikvpb::Mutation& mutation = request.mutations(i);
    if (mutation.op() == tikvpb::CheckNotExists) {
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
  TKV_CO_ASSIGN_OR_RETURN(auto response, co_await handlers.PrewriteKeys(prewrite, rules));
  KeepDecisiveError(response);
  // The owner of a lock may be waiting for this transaction, and the deadlock detector knows no
  // prewrites. The ttl 0 tells the client to end the owner instead of waiting.
  for (lockpb::KeyError& error : *response.mutable_errors()) {
    if (error.has_locked() && !rules.is_optimistic) error.mutable_locked()->set_lock_ttl(0);
  }
  co_return response;
}

LockingHandlers::Answer<lockpb::CommitResponse> TikvCommit(LockingHandlers& handlers,
                                                           const kvrpcpb::CommitRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(auto response, co_await handlers.CommitKeys(request));
  // Programs repeat their transaction only if they find TiKV's name for this error.
  if (!response.error().retryable().empty()) {
    response.mutable_error()->mutable_retryable()->append(" (TxnLockNotFound)");
  }
  co_return response;
}

LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> TikvCheckStatus(
    LockingHandlers& handlers, const lockpb::CheckTxnStatusRequest& request) {
  kvrpcpb::CheckTxnStatusRequest question = QuestionOf(request);
  question.set_met_pessimistic_lock(request.resolving_pessimistic_lock());
  const StatusProtocol protocol =
      request.verify_is_primary() ? StatusProtocol::kTikv : StatusProtocol::kOlderTikv;
  TKV_CO_ASSIGN_OR_RETURN(
      auto status, co_await handlers.CheckPrimary(question, /*has_met_lock=*/true, protocol));
  if (status.lock_ttl() != 0 && !status.has_lock_info()) co_return TxnNotFound(request);
  if (status.has_error() && request.verify_is_primary()) status.mutable_error()->clear_abort();
  co_return status;
}

LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> TikvCheckStatusPatiently(
    LockingHandlers& handlers, Executor& timers, const lockpb::CheckTxnStatusRequest& request) {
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

LockingHandlers::Answer<lockpb::CheckTxnStatusResponse> TikvCheckStatusForReader(
    const Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse>& check,
    const lockpb::CheckTxnStatusRequest& request) {
  const kvrpcpb::CheckTxnStatusRequest question = QuestionOf(request);
  TKV_CO_ASSIGN_OR_RETURN(const auto status, co_await check(question));
  if (status.lock_ttl() == kEndlessTtl && !request.rollback_if_not_exist()) {
    co_return TxnNotFound(request);
  }
  lockpb::CheckTxnStatusResponse response;
  response.set_lock_ttl(status.lock_ttl());
  response.set_commit_version(status.commit_version());
  response.set_action(status.is_pushed() ? lockpb::MinCommitTSPushed
                                         : static_cast<lockpb::Action>(status.action()));
  if (status.lock_ttl() != 0) {
    const LockRecord lock = {
        .start = request.lock_ts(), .ttl_ms = status.lock_ttl(), .primary = request.primary_key()};
    *response.mutable_lock_info() = InfoOf(request.primary_key(), lock);
  }
  co_return response;
}

}  // namespace tinykv::txn
