#include "common/client/txn/timed_operation.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "common/client/attempt.h"
#include "common/client/txn/committer.h"
#include "common/client/txn/txn_status.h"
#include "common/storage/unknown_result.h"

namespace tinykv {
namespace {

constexpr Duration kGraceMax = std::chrono::milliseconds(500);
constexpr int kGraceShare = 5;  // The grace period is at most this part of the deadline.

// LockedKeys has the for_update_ts of each key with a pessimistic lock.
using LockedKeys = std::map<std::string, uint64_t>;

LockedKeys LockedKeysOf(const Transaction& txn) {
  LockedKeys locked;
  if (txn.locks() == nullptr) return locked;
  for (const auto& [key, write] : *txn.writes()) {
    kvrpcpb::Mutation mutation;
    mutation.set_key(key);
    txn.locks()->Mark(mutation);
    if (mutation.for_update_ts() != 0) locked.emplace(key, mutation.for_update_ts());
  }
  return locked;
}

bool IsProgress(const TxnResponse& response) {
  if (const auto* prewrite = std::get_if<kvrpcpb::PrewriteResponse>(&response)) {
    return prewrite->errors().empty();
  }
  const auto* commit = std::get_if<kvrpcpb::CommitResponse>(&response);
  return commit != nullptr && !commit->has_error() && commit->min_commit_ts() == 0;
}

// Returns whether a store has refused a prewrite as a whole, and no copy of it is on its way.
bool IsRefusedPrewrite(const TxnResponse& response) {
  const auto* prewrite = std::get_if<kvrpcpb::PrewriteResponse>(&response);
  return prewrite != nullptr && prewrite->is_only_copy() && !prewrite->errors().empty() &&
         HadNoEffect(prewrite->errors(0).refusal());
}

bool LocksPrimary(const kvrpcpb::PrewriteRequest& request) {
  return std::ranges::count(request.mutations(), request.primary_lock(), &kvrpcpb::Mutation::key) >
         0;
}

// Returns a committer that keeps its operation alive, because it continues in the background.
std::shared_ptr<Committer> NewTimedCommitter(const std::shared_ptr<TimedCommit>& operation,
                                             const Transaction& txn) {
  return {std::make_unique<Committer>(operation->services(), txn).release(),
          [operation](Committer* committer) { std::default_delete<Committer>()(committer); }};
}

}  // namespace

TimedOperation::TimedOperation(Services& shared, Duration end, Duration limit)
    : shared_(shared),
      limit_(limit),
      end_(std::min(end, limit)),
      services_(shared, *this, shared.cluster.time_limit() != nullptr ? &end_ : nullptr) {}

TimedOperation::TimedOperation(Services& shared, const Snapshot& reader)
    : TimedOperation(shared, shared.EndFromNow(), reader.time_limit()) {}

Duration TimedOperation::EndOfRequests() const {
  return end_.load() + std::min(shared_.options.deadline / kGraceShare, kGraceMax);
}

asio::awaitable<absl::StatusOr<uint64_t>> TimedOperation::Timestamp() {
  return shared_.cluster.TimestampUntil(EndOfRequests());
}

std::vector<Keys> TimedOperation::GroupByRegion(Keys keys) {
  return shared_.cluster.GroupByRegion(std::move(keys));
}

asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> TimedOperation::Lock(
    kvextpb::LockRequest request) {
  return shared_.cluster.LockUntil(std::move(request), EndOfRequests());
}

asio::awaitable<absl::StatusOr<TxnResponse>> TimedOperation::Send(KeySpan keys,
                                                                  TxnRequest request) {
  // A prewrite leaves the grace period to the rollback that follows its failure.
  const bool is_prewrite = std::holds_alternative<kvrpcpb::PrewriteRequest>(request);
  const Duration end = is_prewrite ? end_.load() : EndOfRequests();
  return shared_.cluster.SendUntil(std::move(keys), std::move(request), end);
}

TimedCommit::TimedCommit(Services& shared, const Transaction& txn, Duration end)
    : TimedOperation(shared, end, txn.time_limit()),
      start_(txn.start_timestamp()),
      locked_(LockedKeysOf(txn)),
      traces_(txn.locks() != nullptr ? 1 : 0),
      primary_sent_at_(txn.locks() != nullptr ? Duration::min() : Duration::max()) {}

asio::awaitable<absl::StatusOr<TxnResponse>> TimedCommit::Forward(KeySpan keys, TxnRequest request,
                                                                  bool* is_refused) {
  if (traces_ == 0) {
    std::optional<TxnResponse> known = AnswerToRollback(request);
    if (known) co_return *std::move(known);
  }
  // A busy client may notice the deadline so late that no time would be left to ask for the
  // outcome.
  const auto* const check = std::get_if<kvrpcpb::CheckTxnStatusRequest>(&request);
  if (check != nullptr && check->lock_ts() == start_ && !has_asked_.exchange(true)) RenewGrace();
  if (IsNeedlessBeat(request)) co_return kvrpcpb::TxnHeartBeatResponse();
  bool is_watched = false;
  if (auto* const prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request)) {
    ++traces_;
    MarkLockedKeys(*prewrite);
    is_watched = primary_sent_at_.load() == Duration::max() && LocksPrimary(*prewrite);
  }
  auto call = is_watched ? WatchPrewrite(std::move(keys), std::move(request), primary_sent_at_)
                         : TimedOperation::Send(std::move(keys), std::move(request));
  absl::StatusOr<TxnResponse> response = co_await std::move(call);
  if (response.ok()) {
    if (IsProgress(*response)) Renew();
    if (IsRefusedPrewrite(*response)) --traces_;
    co_return response;
  }
  absl::Status error = response.status();
  if (TakeRefusedMark(error)) {
    --traces_;
    if (is_refused != nullptr) *is_refused = true;
  }
  co_return error;
}

void TimedCommit::MarkLockedKeys(kvrpcpb::PrewriteRequest& request) const {
  if (locked_.empty() || request.start_version() != start_) return;
  for (kvrpcpb::Mutation& mutation : *request.mutable_mutations()) {
    const auto found = locked_.find(mutation.key());
    if (found != locked_.end()) mutation.set_for_update_ts(found->second);
  }
}

std::optional<TxnResponse> TimedCommit::AnswerToRollback(const TxnRequest& request) const {
  const auto* check = std::get_if<kvrpcpb::CheckTxnStatusRequest>(&request);
  if (check != nullptr && check->lock_ts() == start_) return kvrpcpb::CheckTxnStatusResponse();
  const auto* rollback = std::get_if<kvrpcpb::BatchRollbackRequest>(&request);
  if (rollback == nullptr || rollback->start_version() != start_) return std::nullopt;
  return kvrpcpb::BatchRollbackResponse();
}

// The next heartbeat comes after half of the ttl, which is early enough.
bool TimedCommit::IsNeedlessBeat(const TxnRequest& request) {
  return std::holds_alternative<kvrpcpb::TxnHeartBeatRequest>(request) &&
         primary_sent_at_.load() > services().clock.Now() - services().options.lock_ttl / 10 * 3;
}

asio::awaitable<absl::StatusOr<uint64_t>> CommitUntil(Services& services, const Transaction& txn,
                                                      Duration end) {
  std::shared_ptr<TimedCommit> operation;
  if (services.locking != nullptr) operation = services.locking->NewCommit(txn, end);
  if (operation == nullptr) operation = std::make_shared<TimedCommit>(services, txn, end);
  const std::shared_ptr<Committer> committer = NewTimedCommitter(operation, txn);
  absl::StatusOr<uint64_t> result = co_await committer->CommitAtOnce();
  result = co_await operation->Conclude(std::move(result));
  if (result.ok() || MayHaveCommitted(result.status())) co_return result;
  co_return NothingWritten(result.status());
}

}  // namespace tinykv
