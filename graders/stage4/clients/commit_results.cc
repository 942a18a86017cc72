// This file checks that the result of a commit is true, that a failure has a reason, and that no
// lock remains.
#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "common/base/strings.h"
#include "common/client/txn/txn_status.h"
#include "graders/stage4/clients/commit_record.h"

namespace tinykv::grading {
namespace commit_results {

// Reasons says what the client has learned before it has returned.
struct Reasons {
  bool has_conflict = false;      // The transaction has lost, or another one is running.
  bool may_be_conflict = false;   // It is also correct to suspect this.
  bool has_error = false;         // A call has failed.
  bool has_final_error = false;   // A retry would be useless.
  bool has_timeout = false;       // A call has got kDeadlineExceeded.
  bool offers_one_phase = false;  // A prewrite had a key_count.
  bool is_open = false;           // A request without a clear answer may commit the transaction.
};

// Returns whether the request of `call` commits the transaction if a store accepts it.
bool MayCommit(const CommitRecord& record, const ClusterCall& call) {
  if (const auto* prewrite = call.As<kvrpcpb::PrewriteRequest>()) {
    return prewrite->key_count() != 0 && call.NamedKeys().size() == record.writes.size();
  }
  return call.As<kvrpcpb::CommitRequest>() != nullptr;
}

Reasons ReasonsOf(const CommitRecord& record) {
  Reasons reasons;
  bool has_met_lock = false;
  for (const ClusterCall& call : record.cluster.calls()) {
    const bool is_own = call.Start() == record.start;
    const bool is_prewrite = call.As<kvrpcpb::PrewriteRequest>() != nullptr;
    const bool may_commit = is_own && MayCommit(record, call);
    const bool has_key_error = !call.KeyErrors().empty();
    const auto* status = call.Got<kvrpcpb::CheckTxnStatusResponse>();
    const bool is_running = status != nullptr && status->lock_ttl() != 0;
    has_met_lock |= is_prewrite && has_key_error;
    reasons.has_conflict |= is_own ? call.HasConflict() : is_running;
    // A client cannot tell an unavailable primary from a running transaction.
    reasons.may_be_conflict |= has_met_lock && !is_own && !call.status.ok();
    reasons.may_be_conflict |= call.fault == CallFault::kRolledBack;
    reasons.has_error |= !call.status.ok();
    reasons.has_final_error |= call.HasFailedForGood();
    reasons.has_timeout |= absl::IsDeadlineExceeded(call.status);
    reasons.offers_one_phase |= may_commit && is_prewrite;
    if (may_commit) {
      reasons.is_open = !call.response || (has_key_error && (is_prewrite || !call.HasConflict()));
    } else if (is_own && status != nullptr && !is_running && !has_key_error) {
      reasons.is_open = false;
    }
  }
  return reasons;
}

Result CheckSuccess(const CommitRecord& record) {
  FakeStores& stores = record.cluster.stores();
  const uint64_t commit = stores.EndOf(record.start).value_or(0);
  if (commit == 0) return Wrong("the commit returns success, but the primary is not committed");
  if (commit != *record.result) {
    return Wrong(Concat("the commit timestamp is ", commit, ", not ", *record.result));
  }
  for (const auto& [name, write] : record.writes) {
    const FakeStores::Key& key = stores.at(name);
    const bool has_version = key.ends.contains(record.start) && key.ends.at(record.start) == commit;
    if (has_version || key.locked_by == record.start) continue;
    return Wrong(Concat("the commit returns success, but key ", Quote(name),
                        " has neither a lock nor the new version"));
  }
  return std::nullopt;
}

// Returns whether no call fails, and the deadline is long enough to handle all locks one by one.
bool HasEnoughTime(const CommitRecord& record) {
  const FaultyCluster& cluster = record.cluster;
  const TransactionOptions& options = cluster.options();
  const Duration per_lock = 6 * cluster.round_trip() + options.backoff_max;
  const Duration needed =
      per_lock * static_cast<int64_t>(record.other_locks + 2) + options.lock_wait_max;
  return !cluster.has_faults() && needed + cluster.Tolerance() < options.deadline;
}

Result CheckFailure(const CommitRecord& record) {
  const absl::Status& error = record.result.status();
  const Reasons reasons = ReasonsOf(record);
  const Duration took = record.returned - record.called;
  const bool is_late = took >= record.cluster.options().deadline - record.cluster.Tolerance();
  const bool may_be_conflict = reasons.has_conflict || reasons.may_be_conflict;
  const bool may_give_up = (is_late && !HasEnoughTime(record)) || reasons.has_final_error;
  if (MayHaveCommitted(error) && !reasons.is_open) {
    return Wrong("the end of the transaction is certain, but the result is " + error.ToString());
  }
  if (reasons.has_conflict && !may_give_up && !reasons.has_error && !absl::IsAborted(error)) {
    return Wrong("the transaction can be repeated, so the result must be kAborted, not " +
                 error.ToString());
  }
  if (is_late && !may_give_up && !reasons.has_conflict) {
    return Wrong(
        "no call has failed, and no store has reported a conflict or a running transaction, so "
        "the commit must remove the locks that it meets and succeed, but it returns " +
        error.ToString());
  }
  // A suspected conflict justifies only kAborted.
  const bool has_lost = reasons.has_conflict || (may_be_conflict && absl::IsAborted(error));
  if (!may_give_up && (!has_lost || MayHaveCommitted(error))) {
    std::string sentence = Concat("the commit must go on until options.deadline, but after ",
                                  MillisText(took), " it returns ", error.ToString());
    if (!reasons.has_timeout && !may_be_conflict) return Wrong(std::move(sentence));
    if (Result finding = Remark(std::move(sentence))) return finding;
  }
  if (absl::IsAborted(error) && !may_be_conflict && !reasons.offers_one_phase) {
    return Remark("there is no conflict, but the result is " + error.ToString());
  }
  return std::nullopt;
}

Result CheckNoLockRemains(const CommitRecord& record) {
  const FaultyCluster& cluster = record.cluster;
  const Duration deadline = record.called + cluster.options().deadline - cluster.Tolerance();
  // A prewrite with an error has written nothing, and the client cannot know about other copies.
  std::set<std::string_view> refused;
  for (const ClusterCall& call : cluster.calls()) {
    if (call.Start() != record.start) continue;
    if (call.As<kvrpcpb::PrewriteRequest>() != nullptr) {
      if (call.KeyErrors().empty()) continue;
      for (const std::string* key : call.NamedKeys()) refused.insert(*key);
    } else if (call.As<kvrpcpb::TxnHeartBeatRequest>() == nullptr) {
      if (call.HasFailedForGood() || (!call.status.ok() && call.answered >= deadline)) return {};
    }
  }
  for (const auto& [name, key] : record.cluster.stores().keys()) {
    if (key.locked_by != record.start) continue;
    if (!record.result.ok() && cluster.has_faults() && refused.contains(name)) continue;
    return Wrong(Concat("the transaction ", record.result.ok() ? "is committed" : "has failed",
                        ", but the lock of key ", Quote(name), " remains"));
  }
  return std::nullopt;
}

}  // namespace commit_results

Result CheckCommitResult(const CommitRecord& record) {
  return record.result.ok() ? commit_results::CheckSuccess(record)
                            : commit_results::CheckFailure(record);
}

Result CheckCommitEnd(const CommitRecord& record) {
  if (MayHaveCommitted(record.result.status())) return std::nullopt;
  const uint64_t commit = record.cluster.stores().EndOf(record.start).value_or(0);
  if (!record.result.ok() && commit != 0) {
    return Wrong(
        Concat("the transaction is committed at ", commit,
               ", but the client is told that it has failed: ", record.result.status().ToString()));
  }
  return commit_results::CheckNoLockRemains(record);
}

}  // namespace tinykv::grading
