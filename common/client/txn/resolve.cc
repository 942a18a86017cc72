#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "common/client/txn/lock_resolver.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {

asio::awaitable<absl::Status> LockResolver::Resolve(kvrpcpb::LockInfo lock) {
  // >>> SOLUTION 4D-locks: only the primary key knows how a transaction ends
  const uint64_t start = lock.lock_version();
  std::optional<uint64_t> commit = Recall(start);
  if (!commit) {
    kvrpcpb::CheckTxnStatusRequest question;
    question.set_primary_key(lock.primary_lock());
    question.set_lock_ts(start);
    question.set_met_lock_ttl(lock.lock_ttl());
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t now, co_await cluster_.Timestamp());
    question.set_current_ts(now);
    TKV_CO_ASSIGN_OR_RETURN(const kvrpcpb::CheckTxnStatusResponse answer,
                            co_await cluster_.Call(KeySpan(lock.primary_lock()), question));
    if (answer.has_error()) co_return StatusOf(answer.error());
    if (answer.lock_ttl() > 0) {
      co_return Unavailable("key ", Quote(lock.key()), " is locked by transaction ", start,
                            ", which is still running");
    }
    commit = answer.commit_version();
    Remember(start, *commit);
  }
  kvrpcpb::ResolveLockRequest request;
  request.set_start_version(start);
  request.set_commit_version(*commit);
  TKV_CO_ASSIGN_OR_RETURN(const kvrpcpb::ResolveLockResponse response,
                          co_await cluster_.Call(KeySpan(lock.key()), std::move(request)));
  co_return response.has_error() ? StatusOf(response.error()) : absl::OkStatus();
  // <<< SOLUTION
}

}  // namespace tinykv
