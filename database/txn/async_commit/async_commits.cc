#include "database/txn/async_commit/async_commits.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/env/run_all.h"
#include "common/storage/region_error.h"
#include "database/txn/async_commit/async_prewrite.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {
namespace {

// Each search for locks decodes the whole list, and one status check may have to visit all keys.
constexpr int kSecondariesMax = 4096;
constexpr size_t kSecondaryBytesMax = 256 << 10;

absl::Status CheckSecondariesSize(const kvrpcpb::PrewriteRequest& request) {
  size_t bytes = 0;
  for (const std::string& key : request.secondaries()) bytes += key.size();
  if (request.secondaries_size() <= kSecondariesMax && bytes <= kSecondaryBytesMax) {
    return absl::OkStatus();
  }
  return InvalidArgument("the async commit has ", request.secondaries_size(),
                         " secondary keys with ", bytes, " bytes; the limits are ", kSecondariesMax,
                         " and ", kSecondaryBytesMax, ", so commit in two phases");
}

// Returns the largest min_commit_ts if all locks are async, and otherwise 0.
uint64_t AsyncCommitOf(const std::vector<LockedKey>& locks) {
  uint64_t commit = 0;
  for (const auto& [key, lock] : locks) {
    if (!lock.is_async) return 0;
    commit = std::max(commit, lock.min_commit_ts);
  }
  return commit;
}

// SecondaryState is what some regions have answered. The first member that is set counts.
struct SecondaryState {
  uint64_t commit = 0;         // of a key that is committed
  bool is_incomplete = false;  // A key will never have an async lock.
  absl::Status failure = {};
  uint64_t minimum = 0;  // the largest min_commit_ts
};

// Asks the regions of `keys`, and rolls the keys back in those that are not completely prewritten.
asio::awaitable<SecondaryState> AskSecondaries(Cluster& cluster, uint64_t start, Keys keys) {
  SecondaryState state;
  std::vector<Keys> groups = cluster.GroupByRegion(keys);
  if (groups.size() == 1) {
    kvrpcpb::BatchRollbackRequest request;
    request.set_start_version(start);
    request.set_only_if_incomplete(true);
    for (const std::string& key : keys) request.add_keys(key);
    const auto answer = co_await cluster.Call(KeySpan(keys), std::move(request));
    if (answer.ok() && !answer->has_error()) {
      state.commit = answer->commit_version();
      state.minimum = answer->min_commit_ts();
      state.is_incomplete = state.minimum == 0;
      co_return state;
    }
    // The call may have shown that the keys are in several regions.
    groups = cluster.GroupByRegion(keys);
    if (groups.size() == 1) {
      state.failure = answer.ok() ? FailedPrecondition(answer->error().abort()) : answer.status();
      co_return state;
    }
  }
  std::vector<asio::awaitable<SecondaryState>> calls;
  calls.reserve(groups.size());
  for (Keys& group : groups) calls.push_back(AskSecondaries(cluster, start, std::move(group)));
  for (const SecondaryState& part : co_await RunAll(std::move(calls))) {
    state.commit = std::max(state.commit, part.commit);
    state.is_incomplete = state.is_incomplete || part.is_incomplete;
    state.failure.Update(part.failure);
    state.minimum = std::max(state.minimum, part.minimum);
  }
  co_return state;
}

// The caller repeats its request after this error, whatever the other region has answered.
absl::Status EndIsUnknown(uint64_t start, const absl::Status& reason) {
  return ServerIsBusy(
      Concat("the end of transaction ", start, " is not known yet: ", MessageOf(reason)));
}

}  // namespace

AsyncCommits::AsyncCommits(Parts parts) : parts_(std::move(parts)) {
  handlers_.set_async_extension(*this);
}

TikvAnswer<kvrpcpb::BatchRollbackResponse> AsyncCommits::KvBatchRollback(
    const kvrpcpb::BatchRollbackRequest& request) {
  if (request.has_failed()) co_return co_await handlers_.KvBatchRollback(request);
  if (!request.only_if_incomplete()) {
    co_return co_await RollBackAfterPrimary(request, /*is_owner=*/false);
  }
  TKV_CO_ASSIGN_OR_RETURN(const Prewritten found, co_await RollBackIfIncomplete(request));
  kvrpcpb::BatchRollbackResponse response;
  response.set_commit_version(found.commit);
  response.set_min_commit_ts(AsyncCommitOf(found.locks));
  co_return response;
}

TikvAnswer<kvrpcpb::BatchRollbackResponse> AsyncCommits::TikvRollBack(
    const kvrpcpb::BatchRollbackRequest& request) {
  return RollBackAfterPrimary(request, /*is_owner=*/true);
}

TikvAnswer<lockpb::CheckSecondaryLocksResponse> AsyncCommits::CheckSecondaryLocks(
    const lockpb::CheckSecondaryLocksRequest& request) {
  kvrpcpb::BatchRollbackRequest rollback;
  *rollback.mutable_context() = request.context();
  rollback.set_start_version(request.start_version());
  *rollback.mutable_keys() = request.keys();
  const absl::StatusOr<Prewritten> found = co_await RollBackIfIncomplete(rollback);
  if (RegionErrorOf(found.status())) co_return found.status();
  // Clients ignore the field `error`, and would take the missing locks for a rollback.
  if (!found.ok()) co_return EndIsUnknown(request.start_version(), found.status());
  lockpb::CheckSecondaryLocksResponse response;
  response.set_commit_ts(found->commit);
  for (const auto& [key, lock] : found->locks) *response.add_locks() = InfoOf(key, lock);
  co_return response;
}

TikvAnswer<std::unique_ptr<AsyncLocks>> AsyncCommits::BeginPrewrite(PrewriteParts parts) {
  // Nothing could be found out about an invalid key, so the locks would stay forever.
  for (const std::string& key : parts.request.secondaries()) {
    TKV_CO_RETURN_IF_ERROR(handlers_.CheckKey(key));
  }
  absl::Status allowed = CheckSecondariesSize(parts.request);
  if (allowed.ok()) allowed = parts_.check_format();
  if (!allowed.ok() && parts.rules.needs_async_commit) co_return allowed;
  // Another leader may have known the level already, and have left async locks for this request.
  co_return NewAsyncLocks(parts, allowed.ok(), prewrites_);
}

asio::awaitable<absl::Status> AsyncCommits::CommitIfComplete(const kvrpcpb::Context& context,
                                                             const LockRecord& primary) {
  kvrpcpb::CommitRequest request;
  *request.mutable_context() = context;
  request.set_start_version(primary.start);
  request.add_keys(primary.primary);
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t commit, co_await FindCommit(primary));
  if (commit == 0) co_return absl::OkStatus();
  request.set_commit_version(commit);
  TKV_CO_ASSIGN_OR_RETURN(const auto response, co_await handlers_.KvCommit(request));
  // Only a faulty client commits a secondary this early. A rollback would tear the transaction.
  if (response.min_commit_ts() != 0) co_return FailedPrecondition(response.error().retryable());
  // After other errors, the client has rolled the primary back meanwhile.
  if (!response.has_error()) ++recoveries_;
  co_return absl::OkStatus();
}

void AsyncCommits::Collect(MetricSink& sink) const {
  sink.Counter("tinykv_txn_async_prewrites_total", "Prewrites that have written async locks.",
               static_cast<double>(prewrites_));
  sink.Counter("tinykv_txn_async_recoveries_total",
               "Async commits that the store has finished instead of their client.",
               static_cast<double>(recoveries_));
}

TikvAnswer<AsyncCommits::Prewritten> AsyncCommits::RollBackIfIncomplete(
    const kvrpcpb::BatchRollbackRequest& request) {
  const uint64_t start = request.start_version();
  Prewritten found;
  const auto is_incomplete = [&](const MvccReader& reader) -> absl::StatusOr<bool> {
    for (const std::string& key : request.keys()) {
      TKV_ASSIGN_OR_RETURN(auto lock, reader.GetLock(key));
      if (lock && lock->start == start && !lock->is_pessimistic()) {
        found.locks.push_back({key, *std::move(lock)});
        continue;
      }
      TKV_ASSIGN_OR_RETURN(const History past, reader.GetHistory(key, start));
      if (past.own && past.own->kind != RecordKind::kRollback) found.commit = past.own->timestamp;
    }
    if (std::cmp_equal(found.locks.size(), request.keys_size())) return false;
    found.locks.clear();
    return found.commit == 0;
  };
  TKV_CO_ASSIGN_OR_RETURN(const auto response,
                          co_await handlers_.KvBatchRollbackIf(request, is_incomplete));
  if (response.has_error()) co_return Internal(response.error().abort());
  co_return found;
}

TikvAnswer<kvrpcpb::BatchRollbackResponse> AsyncCommits::RollBackAfterPrimary(
    const kvrpcpb::BatchRollbackRequest& request, bool is_owner) {
  const uint64_t start = request.start_version();
  std::optional<std::string> primary;
  const auto has_no_async_lock = [&](const MvccReader& reader) -> absl::StatusOr<bool> {
    for (const std::string& key : request.keys()) {
      TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
      if (lock && lock->start == start && lock->is_async) primary = lock->primary;
    }
    return !primary.has_value();
  };
  TKV_CO_ASSIGN_OR_RETURN(auto response,
                          co_await handlers_.KvBatchRollbackIf(request, has_no_async_lock));
  if (!primary) co_return response;
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t commit, co_await EndAtPrimary(*primary, start, is_owner));
  if (commit == 0) co_return co_await handlers_.KvBatchRollback(request);
  *response.mutable_error() =
      AbortError(Concat("transaction ", start, " has committed at ", commit));
  co_return response;
}

TikvAnswer<uint64_t> AsyncCommits::EndAtPrimary(std::string primary, uint64_t start,
                                                bool is_owner) {
  kvrpcpb::CheckTxnStatusRequest question;
  question.set_primary_key(primary);
  question.set_lock_ts(start);
  question.set_current_ts(kAfterAllCommits);  // All locks have expired then.
  question.set_met_lock_ttl(1);
  question.set_force_sync_commit(is_owner);
  const auto answer = co_await parts_.cluster.Call(KeySpan(primary), std::move(question));
  if (!answer.ok()) co_return EndIsUnknown(start, answer.status());
  if (answer->has_error()) co_return FailedPrecondition(answer->error().abort());
  if (answer->lock_ttl() != 0)
    co_return FailedPrecondition("transaction ", start, " never expires");
  co_return answer->commit_version();
}

TikvAnswer<uint64_t> AsyncCommits::FindCommit(const LockRecord& primary) {
  Keys keys = primary.secondaries;
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  if (keys.empty()) co_return primary.min_commit_ts;
  const SecondaryState found =
      co_await AskSecondaries(parts_.cluster, primary.start, std::move(keys));
  if (found.commit != 0) co_return found.commit;
  if (found.is_incomplete) co_return 0;
  if (!found.failure.ok()) co_return EndIsUnknown(primary.start, found.failure);
  co_return std::max(primary.min_commit_ts, found.minimum);
}

}  // namespace tinykv::txn
