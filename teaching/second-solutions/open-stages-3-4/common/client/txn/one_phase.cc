// This file has the one-phase commit of transactions whose keys are all in one region.
#include <limits>

#include "common/client/txn/committer.h"
#include "common/client/txn/own/courier.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<uint64_t>> Committer::CommitAtOnce() {
  offers_one_phase_ = PackParcels(services_.cluster, open_keys_, writes_.get()).size() == 1;
  co_return co_await Commit();
}

// Even after an answer, another copy of the prewrite may still be on its way.
Committer::Outcome Committer::Fence() {
  kvrpcpb::CheckTxnStatusRequest request;
  request.set_primary_key(primary());
  request.set_lock_ts(start_);
  request.set_current_ts(std::numeric_limits<uint64_t>::max());
  const KeySpan span(primary());
  RetrySchedule schedule = services_.NewSchedule();
  while (true) {
    const auto answer = co_await services_.cluster.Call(span, request);
    if (answer.ok() && answer->has_error()) co_return OutcomeUnknown(StatusOf(answer->error()));
    if (answer.ok() && answer->lock_ttl() == 0) co_return answer->commit_version();
    absl::Status status = answer.ok() ? Unavailable("the primary is locked") : answer.status();
    status = co_await services_.PauseAfter(status, schedule);
    if (!status.ok()) co_return OutcomeUnknown(status);
  }
}

}  // namespace tinykv
