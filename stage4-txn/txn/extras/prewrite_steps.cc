// This file has the way of a prewrite through a store, in the order in which it happens:
//   1. AdmitPrewrite() checks the request, and waits until its keys are not reserved.
//   2. PlanPrewrite() finds out whether it may commit in one phase, or with async locks.
//   3. HandlePrewrite() runs its command, behind the OuterLatches unless the transaction has locks.
//      CommandRunner::Run() latches the keys, and calls:
//      a. DecidePrewrite(), which reads the keys, and returns their locks;
//      b. WritePrewrite(), which makes them versions or async locks if it can, and writes them.
//   4. AnswerPrewrite() confirms the leadership if nothing was written, and makes the answer.
#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage4-txn/txn/extras/prewriter.h"
#include "stage4-txn/txn/extras/step_runner.h"
#include "stage4-txn/txn/extras/write_edits.h"
#include "stage4-txn/txn/key_errors.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {
namespace {

// Returns the rules of TinyKV's protocol for a store with pessimistic locks.
PrewriteRules LockingRulesOf(const kvrpcpb::PrewriteRequest& request) {
  PrewriteRules rules = {.ends_if_lock_is_lost = true};
  if (request.min_commit_ts() != 0) rules.txn_size = request.mutations_size();
  for (int i = 0; i < request.mutations_size(); ++i) {
    const uint64_t locked_at = request.mutations(i).for_update_ts();
    if (locked_at == 0) continue;
    rules.mutations.resize(request.mutations_size());
    rules.mutations[i] = {.needs_lock = true, .for_update_ts = locked_at};
  }
  return rules;
}

std::vector<std::string> KeysWrittenBy(const kvrpcpb::PrewriteRequest& request) {
  std::vector<std::string> keys;
  keys.reserve(request.mutations_size());
  for (const kvrpcpb::Mutation& mutation : request.mutations()) keys.push_back(mutation.key());
  return keys;
}

bool HasMetPessimisticLock(const KeyRefusal& refusal) { return refusal.lock.is_pessimistic(); }

}  // namespace

// PrewriteState is what the steps of one prewrite pass on to each other.
struct TxnHandlers::PrewriteState {
  const kvrpcpb::PrewriteRequest& request;
  const PrewriteRules& rules;
  OnePhaseCommit& one_phase;
  Prewriter& prewriter;
  // PlanPrewrite() sets these two.
  std::unique_ptr<AsyncLocks> async = nullptr;  // null if the locks stay ordinary
  LockTags tags = {};
  // DecidePrewrite() sets these two.
  kvrpcpb::Context leader = {};  // the context of the reader
  bool has_writes = true;
  // WritePrewrite() sets one of these two if it has written versions, or async locks.
  uint64_t commit_ts = 0;
  uint64_t async_ts = 0;
};

asio::awaitable<absl::StatusOr<kvrpcpb::PrewriteResponse>> TxnHandlers::KvPrewrite(
    const kvrpcpb::PrewriteRequest& request) {
  PrewriteRules rules;
  if (locks_ != nullptr) rules = LockingRulesOf(request);
  TKV_CO_ASSIGN_OR_RETURN(DetailedPrewrite result, co_await KvPrewriteInDetail(request, rules));
  if (locks_ != nullptr && std::ranges::any_of(result.refusals, HasMetPessimisticLock)) {
    TKV_CO_RETURN_IF_ERROR(co_await locks_->UnlockDead(request.context(), result.refusals));
    // A live owner will most likely commit the key, so waiting would end in a conflict, too.
    rules.ends_at_pessimistic_lock = true;
    TKV_CO_ASSIGN_OR_RETURN(result, co_await KvPrewriteInDetail(request, rules));
  }
  kvrpcpb::PrewriteResponse response;
  response.set_commit_version(result.commit_timestamp);
  response.set_min_commit_ts(result.min_commit_ts);
  for (KeyRefusal& refusal : result.refusals) {
    // With these rules, all other refusals are conflicts.
    if (!refusal.error) refusal.error = ConflictError(refusal.key, request, refusal.version.commit);
    if (locks_ != nullptr && refusal.version.is_only_lock) {
      refusal.error->mutable_conflict()->set_is_only_locked(true);
    }
    *response.add_errors() = *std::move(refusal.error);
  }
  co_return response;
}

asio::awaitable<absl::StatusOr<DetailedPrewrite>> TxnHandlers::KvPrewriteInDetail(
    const kvrpcpb::PrewriteRequest& request, const PrewriteRules& rules) {
  TKV_CO_RETURN_IF_ERROR(co_await AdmitPrewrite(request, rules));

  OnePhaseCommit one_phase(request, commits_, commit_timestamp_);
  Prewriter prewriter(request, rules, locks_.get(), one_phase.plan());
  PrewriteState state = {request, rules, one_phase, prewriter};
  TKV_CO_RETURN_IF_ERROR(co_await PlanPrewrite(state));

  const auto write = std::bind_front(&TxnHandlers::WritePrewrite, this, std::ref(state));
  StepRunner steps(collected_, latches_, write);
  const auto decide = [&](const MvccReader& reader, CommandRunner::Decide lock_keys) {
    return DecidePrewrite(state, steps.reader(), reader, lock_keys);
  };
  const kvrpcpb::Context tentative = ContextForReadAt(request.context(), kTentativeRead);
  const Command command(steps.runner(), tentative, decide, prewriter.OtherKeys());
  kvrpcpb::PrewriteResponse response;
  if (prewriter.has_optimistic_part()) {
    std::vector<std::string> outer_keys;
    if (locks_ != nullptr && std::ranges::none_of(rules.mutations, &KeyRule::needs_lock)) {
      outer_keys = KeysWrittenBy(request);
    }
    auto prewrite =
        outer_latches_.Run(std::move(outer_keys), HandlePrewrite(prewriter.optimistic(), command));
    TKV_CO_ASSIGN_OR_RETURN(response, co_await std::move(prewrite));
  } else {
    const auto nothing = [](const MvccReader&) -> absl::StatusOr<WriteSet> { return WriteSet(); };
    TKV_CO_RETURN_IF_ERROR(co_await command.Run(std::vector<std::string>(), nothing));
  }

  co_return co_await AnswerPrewrite(state, std::move(response));
}

asio::awaitable<absl::Status> TxnHandlers::AdmitPrewrite(const kvrpcpb::PrewriteRequest& request,
                                                         const PrewriteRules& rules) {
  for (const auto& checked : rules.only_checked) TKV_CO_RETURN_IF_ERROR(CheckKey(checked.first));
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    TKV_CO_RETURN_IF_ERROR(CheckMutation(mutation));
  }
  if (!request.mutations().empty()) {
    // No status check would accept an invalid primary key, so the locks would stay forever.
    TKV_CO_RETURN_IF_ERROR(Annotate(CheckKey(request.primary_lock()), "the primary"));
  }
  if (request.min_commit_ts() == kAfterAllCommits)
    co_return InvalidArgument("min_commit_ts is too large");
  TKV_CO_RETURN_IF_ERROR(co_await CheckTimestamp(request.context(), request.start_version()));
  if (serializable_extension_ == nullptr || !serializable_extension_->HasReservations()) {
    co_return absl::OkStatus();
  }
  // The answer must arrive before the client's attempt times out.
  auto wait = serializable_extension_->AwaitReservations(
      KeysWrittenBy(request), request.start_version(), std::chrono::milliseconds(500));
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t owner, co_await std::move(wait));
  if (owner == 0) co_return absl::OkStatus();
  co_return ServerIsBusy(Concat("transaction ", owner, " has reserved one of the keys"));
}

asio::awaitable<absl::Status> TxnHandlers::PlanPrewrite(PrewriteState& state) {
  const kvrpcpb::PrewriteRequest& request = state.request;
  const PrewriteRules& rules = state.rules;
  const uint64_t minimum = request.min_commit_ts();
  state.one_phase.plan() = {.must_commit = rules.needs_one_phase,
                            .commit_min = minimum,
                            .commit_max = rules.max_commit_ts,
                            .reads = request.has_reads() ? serializable_extension_ : nullptr};
  if (async_extension_ != nullptr && request.use_async_commit() && request.key_count() == 0) {
    // A client without a fallback would never succeed in a store that is far from the scheduler.
    const TimestampSource& source = rules.needs_async_commit ? new_timestamp_ : commit_timestamp_;
    const AsyncExtension::PrewriteParts parts = {request, rules, commits_, source};
    TKV_CO_ASSIGN_OR_RETURN(state.async, co_await async_extension_->BeginPrewrite(parts));
  }
  if (locks_ != nullptr && (minimum != 0 || rules.txn_size != 0)) {
    const absl::Status may_tag = locks_->CheckLockFields();
    // TiKV's Java client sends its start timestamp, but does not repeat a commit.
    const uint64_t pushable = minimum > request.start_version() ? minimum : 0;
    if (may_tag.ok()) state.tags = {.min_commit_ts = pushable, .txn_size = rules.txn_size};
  }
  co_return absl::OkStatus();
}

absl::StatusOr<WriteSet> TxnHandlers::DecidePrewrite(PrewriteState& state, StorageReader& stored,
                                                     const MvccReader& reader,
                                                     CommandRunner::Decide lock_keys) {
  const uint64_t start = state.request.start_version();
  TKV_RETURN_IF_ERROR(CheckLockAt(start));
  state.leader = stored.context();
  std::unique_ptr<StorageReader> recent;
  if (prewrite_view_) recent = prewrite_view_(stored, state.leader, start);
  TKV_ASSIGN_OR_RETURN(WriteSet writes, lock_keys(recent ? MvccReader(*recent) : reader));
  TKV_ASSIGN_OR_RETURN(writes, state.prewriter.Complete(reader, stored, std::move(writes)));
  TKV_RETURN_IF_ERROR(state.one_phase.CheckEarlier(reader, writes));
  if (state.async) TKV_RETURN_IF_ERROR(state.async->CheckEarlier(reader, writes));
  TKV_ASSIGN_OR_RETURN(writes, KeepVersions(reader, std::move(writes)));
  state.has_writes = !writes.empty();
  return writes;
}

// `context` is a copy, because that of the caller is valid only until the first wait.
asio::awaitable<absl::Status> TxnHandlers::WritePrewrite(PrewriteState& state,
                                                         kvrpcpb::Context context,
                                                         WriteSet writes) {
  // Readers wait for these entries. They end after the write, and before the latches are released.
  std::optional<PendingCommits::Entry> pending_versions;
  std::optional<PendingCommits::Entry> pending_locks;
  uint64_t commit_ts = 0;
  if (state.one_phase.IsPossible(writes)) {
    TKV_CO_ASSIGN_OR_RETURN(
        commit_ts, co_await state.one_phase.ReplaceLocks(context, writes, pending_versions));
    if (state.one_phase.read_conflict()) co_return absl::OkStatus();
  }
  if (commit_ts == 0) TKV_CO_RETURN_IF_ERROR(TagLocks(state.tags, writes));
  uint64_t async_ts = 0;
  if (commit_ts == 0 && state.async) {
    TKV_CO_ASSIGN_OR_RETURN(async_ts, co_await state.async->MakeAsync(writes, pending_locks));
  }
  TKV_CO_RETURN_IF_ERROR(co_await command_storage_.Write(context, std::move(writes)));
  if (async_ts != 0) state.async->NoteWritten(async_ts);
  state.commit_ts = commit_ts;
  state.async_ts = async_ts;
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<DetailedPrewrite>> TxnHandlers::AnswerPrewrite(
    PrewriteState& state, kvrpcpb::PrewriteResponse response) {
  // Without a write, nothing shows that the read was current. A conflict needs no confirmation,
  // because a later leader has the same record.
  if (has_timestamp_leases_ && !state.has_writes &&
      std::ranges::none_of(response.errors(), &kvrpcpb::KeyError::has_conflict)) {
    const kvrpcpb::Context after_round = ContextForReadAt(state.leader, 0);
    TKV_CO_RETURN_IF_ERROR((co_await collected_.Reader(after_round)).status());
  }
  DetailedPrewrite result;
  if (const std::optional<kvrpcpb::KeyError>& error = state.one_phase.read_conflict()) {
    result.refusals.push_back({.key = error->conflict().key(), .error = error});
  } else {
    result.refusals = state.prewriter.Refusals(std::move(response));
  }
  if (state.commit_ts != 0) ++committed_transactions_;
  const uint64_t newest = std::max(state.commit_ts, state.async_ts);
  if (newest != 0 && prewrite_view_) leader_writes_.NoteNewTimestamp(state.leader, newest);
  if (!result.refusals.empty()) {
    using enum KeyRefusal::Reason;
    const KeyRefusal& first = result.refusals.front();
    if (first.reason == kLocked || first.reason == kConflict) CountConflictAt(first.key);
    co_return result;
  }
  result.commit_timestamp = std::max(state.commit_ts, state.one_phase.earlier_commit());
  if (state.async) {
    TKV_CO_ASSIGN_OR_RETURN(result.min_commit_ts, state.async->MinCommitTimestamp());
  }
  co_return result;
}

}  // namespace tinykv::txn
