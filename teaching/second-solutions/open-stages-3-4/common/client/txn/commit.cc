// This file decides how a transaction ends, and has the second phase.
#include <functional>
#include <utility>

#include "common/client/txn/committer.h"
#include "common/client/txn/own/courier.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<uint64_t>> Committer::Commit() {
  const LockResolver::Live live(services_.resolver, start_);
  ScheduleHeartbeat();
  const absl::StatusOr<uint64_t> result = co_await Decide();
  is_over_ = true;
  if (!MayHaveCommitted(result.status())) Conclude(result.value_or(0));
  co_return result;
}

Committer::Outcome Committer::Decide() {
  Courier courier(services_, {.values = writes_.get(), .is_all_or_nothing = true},
                  std::bind_front(&Committer::Prewrite, this));
  const absl::Status locked = co_await courier.Deliver(open_keys_);
  // An invalid request is invalid in all its copies.
  const bool is_final = is_refused_ || absl::IsInvalidArgument(locked);
  if (!locked.ok() && offers_one_phase_ && committed_at_once_ == 0 && !is_final) {
    TKV_CO_ASSIGN_OR_RETURN(committed_at_once_, co_await Fence());
  }
  if (committed_at_once_ != 0) {
    open_keys_.clear();
    co_return committed_at_once_.load();
  }
  TKV_CO_RETURN_IF_ERROR(locked);
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t commit, co_await services_.cluster.Timestamp());
  co_return co_await CommitPrimary(commit);
}

// The first parcel has the primary. Its other keys are committed in the same write.
Committer::Outcome Committer::CommitPrimary(uint64_t commit) {
  RetrySchedule schedule = services_.NewSchedule();
  while (true) {
    const Keys first = PackParcels(services_.cluster, open_keys_, nullptr).front();
    absl::Status status = co_await SendCommit(first, commit);
    if (status.ok()) {
      open_keys_.erase(open_keys_.begin(), open_keys_.begin() + std::ssize(first));
      co_return commit;
    }
    if (absl::IsAborted(status)) co_return status;
    status = co_await services_.PauseAfter(status, schedule);
    if (!status.ok()) co_return OutcomeUnknown(status);
  }
}

void Committer::Conclude(uint64_t commit) {
  services_.resolver.Remember(start_, commit);
  if (!open_keys_.empty()) services_.background.Start(CleanUp(shared_from_this(), commit));
}

Committer::Step Committer::CleanUp(std::shared_ptr<Committer> self, uint64_t commit) {
  Courier courier(self->services_, {}, [&](const Keys& keys, const RetrySchedule&) {
    return commit == 0 ? self->SendRollback(keys) : self->SendCommit(keys, commit);
  });
  co_return co_await courier.Deliver(self->open_keys_);
}

// Returns kAborted only if the store says that the transaction was rolled back.
Committer::Step Committer::SendCommit(const Keys& keys, uint64_t commit) {
  kvrpcpb::CommitRequest request;
  request.set_start_version(start_);
  request.set_commit_version(commit);
  for (const std::string& key : keys) request.add_keys(key);
  const KeySpan span(keys);
  const auto answer = co_await services_.cluster.Call(span, std::move(request));
  if (absl::IsAborted(answer.status())) co_return Unavailable(MessageOf(answer.status()));
  if (!answer.ok()) co_return answer.status();
  co_return answer->has_error() ? StatusOf(answer->error()) : absl::OkStatus();
}

Committer::Step Committer::SendRollback(const Keys& keys) {
  kvrpcpb::BatchRollbackRequest request;
  request.set_start_version(start_);
  for (const std::string& key : keys) request.add_keys(key);
  const KeySpan span(keys);
  TKV_CO_ASSIGN_OR_RETURN(const auto answer,
                          co_await services_.cluster.Call(span, std::move(request)));
  co_return answer.has_error() ? StatusOf(answer.error()) : absl::OkStatus();
}

}  // namespace tinykv
