// This file has the one-phase commit of transactions whose keys are all in one region.
#include <algorithm>
#include <limits>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/committer.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<uint64_t>> Committer::CommitAtOnce() {
  is_passable_ = services_.locking != nullptr;
  if (Batches(keys_).size() == 1) {
    phase_ = Phase::kLockingAtOnce;
    absl::Status status = co_await Prewrite();
    if (committed_at_ != 0) co_return committed_at_.load();
    if (!status.ok()) co_return co_await GiveUp(std::move(status));
    // The store has only locked the keys.
    phase_ = Phase::kLocked;
  }
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t commit, co_await Commit());
  co_return std::max(commit, committed_at_.load());
}

asio::awaitable<absl::StatusOr<uint64_t>> Committer::GiveUp(absl::Status reason) {
  // A conflict is final. But after other errors, the store could still commit the transaction when
  // an earlier request arrives late. So leave a rollback record, unless it has done this already.
  kvrpcpb::CheckTxnStatusRequest request;
  request.set_primary_key(primary_);
  request.set_lock_ts(start_);
  request.set_current_ts(std::numeric_limits<uint64_t>::max());  // All locks have expired then.
  RetrySchedule schedule = services_.NewSchedule();
  while (phase_ != Phase::kConflict) {
    const auto answer = co_await services_.cluster.Call(KeySpan(primary_), request);
    if (answer.ok() && answer->has_error()) co_return OutcomeUnknown(StatusOf(answer->error()));
    if (answer.ok() && answer->commit_version() != 0) co_return answer->commit_version();
    if (answer.ok()) break;
    const absl::Status pause = co_await services_.PauseAfter(answer.status(), schedule);
    if (!pause.ok()) co_return OutcomeUnknown(pause);
  }
  StartRollback();
  co_return reason;
}

}  // namespace tinykv
