#include "stage4-txn/server/verified_calls.h"

#include <algorithm>
#include <functional>
#include <string>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/client/txn/txn_status.h"
#include "common/storage/region_error.h"
#include "common/storage/timestamp.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {

asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>>
VerifiedCalls::CheckStatusForReader(const kvrpcpb::CheckTxnStatusRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const Trace trace, co_await FindTrace(request));
  const bool is_known = trace == Trace::kLockOrRecord;
  const absl::StatusOr<uint64_t> now = co_await cluster_.Timestamp();
  if (!now.ok()) co_return ServerIsBusy(MessageOf(now.status()));
  kvrpcpb::CheckTxnStatusRequest question = request;
  question.clear_force_sync_commit();  // It could roll back a committed transaction.
  // A reader must not delay a commit into the future. The largest timestamp delays nothing.
  const uint64_t caller = request.caller_start_ts();
  if (caller > *now && caller != UINT64_MAX) question.clear_caller_start_ts();
  question.set_current_ts(std::min(request.current_ts(), *now));
  if (is_known) co_return co_await handlers_.KvCheckTxnStatus(question);

  // The handler would leave a rollback record, so the lock that the reader has met must be real.
  // Otherwise "running" is the right answer: it decides nothing, and the reader reads again.
  kvrpcpb::CheckTxnStatusResponse running;
  running.set_lock_ttl(std::max<uint64_t>(request.met_lock_ttl(), 1));
  if (trace == Trace::kPessimisticLock && question.caller_start_ts() != 0) {
    kvrpcpb::CheckTxnStatusRequest push = question;  // It can neither expire nor leave a record.
    push.set_current_ts(request.lock_ts());
    push.set_met_pessimistic_lock(true);
    auto pushed = co_await handlers_.KvCheckTxnStatus(push);
    if (!pushed.ok() || pushed->is_pushed()) co_return pushed;
  }
  const uint64_t begin_ms = MillisecondsOf(request.lock_ts());
  const uint64_t age_ms = std::max(begin_ms, MillisecondsOf(question.current_ts())) - begin_ms;
  if (age_ms < request.met_lock_ttl()) co_return running;
  const auto is_met = [&](const kvrpcpb::LockInfo& lock) {
    return lock.lock_version() == request.lock_ts() && lock.primary_lock() == request.primary_key();
  };
  TKV_CO_ASSIGN_OR_RETURN(const auto met, co_await FindLock(request.lock_ts(), is_met));
  if (!met) co_return running;
  question.set_met_lock_ttl(met->lock_ttl());
  co_return co_await handlers_.KvCheckTxnStatus(question);
}

asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> VerifiedCalls::ResolveForReader(
    const kvrpcpb::ResolveLockRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(request.context()));
  const auto is_wanted = [&](const LockedKey& locked) {
    return locked.lock.start == request.start_version() && !locked.lock.is_pessimistic();
  };
  TKV_CO_ASSIGN_OR_RETURN(const auto locks,
                          MvccReader(*reader).GetLocks({}, {.limit = 1}, is_wanted));
  reader.reset();
  if (!locks.empty()) {
    const kvrpcpb::KeyError met = LockedError(locks.front());
    const absl::Status status = co_await resolver_.Resolve(met.locked());
    if (!status.ok()) co_return ServerIsBusy(MessageOf(status));
  }
  co_return kvrpcpb::ResolveLockResponse();
}

asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> VerifiedCalls::CollectGarbage(
    const kvrpcpb::GCRequest& request) {
  const uint64_t wanted = request.safe_point();
  if (wanted > collected_) {
    // One search is enough only below the safe point, where no new locks can appear.
    TKV_CO_RETURN_IF_ERROR(co_await handlers_.CheckSafePoint(wanted));
    auto check = request.start_key().empty() ? CheckNoLocks(wanted) : AskFirstRegion(wanted);
    TKV_CO_RETURN_IF_ERROR(co_await std::move(check));
    uint64_t known = collected_;
    while (known < wanted && !collected_.compare_exchange_weak(known, wanted)) {
    }
  }
  if (request.only_checks()) co_return kvrpcpb::GCResponse();
  co_return co_await delete_versions_(request);
}

asio::awaitable<absl::Status> VerifiedCalls::CheckNoLocks(uint64_t safe_point) {
  // In a large cluster, the caller repeats its request long before the search has ended.
  const std::shared_ptr<const uint64_t> search = BeginSearch(safe_point);
  if (search == nullptr) co_return ServerIsBusy("the store is searching for old locks");
  const auto is_any = [](const kvrpcpb::LockInfo&) { return true; };
  TKV_CO_ASSIGN_OR_RETURN(const auto left, co_await FindLock(safe_point, is_any));
  if (!left) co_return absl::OkStatus();
  co_return FailedPrecondition("transaction ", left->lock_version(), " still locks key ",
                               Quote(left->key()), "; first resolve all locks up to ", safe_point);
}

// A collection begins at the first region, so its leader has usually searched already. A store that
// does not know `only_checks` makes the same check, and then repeats a deletion.
asio::awaitable<absl::Status> VerifiedCalls::AskFirstRegion(uint64_t safe_point) {
  kvrpcpb::GCRequest question;
  question.set_safe_point(safe_point);
  question.set_only_checks(true);
  const KeySpan first(question.start_key());
  const auto answer = co_await cluster_.Call(first, question);
  if (answer.ok() && !answer->has_error()) co_return absl::OkStatus();
  co_return co_await CheckNoLocks(safe_point);
}

std::shared_ptr<const uint64_t> VerifiedCalls::BeginSearch(uint64_t safe_point) {
  MutexLock lock(mutex_);
  if (const auto running = search_.lock(); running && *running >= safe_point) return nullptr;
  auto search = std::make_shared<const uint64_t>(safe_point);
  search_ = search;
  return search;
}

asio::awaitable<absl::StatusOr<std::optional<kvrpcpb::LockInfo>>> VerifiedCalls::FindLock(
    uint64_t start_max, IsWanted is_wanted) {
  kvrpcpb::ScanLockRequest search;
  search.set_max_version(start_max);
  do {
    const KeySpan start(search.start_key());
    const auto page = co_await cluster_.Call(start, search);
    if (!page.ok()) co_return ServerIsBusy(MessageOf(page.status()));
    if (page->has_error()) co_return StatusOf(page->error());
    const auto found = std::find_if(page->locks().begin(), page->locks().end(), is_wanted);
    if (found != page->locks().end()) co_return *found;
    search.set_start_key(page->next_key());
  } while (!search.start_key().empty());
  co_return std::nullopt;
}

asio::awaitable<absl::StatusOr<VerifiedCalls::Trace>> VerifiedCalls::FindTrace(
    const kvrpcpb::CheckTxnStatusRequest& request) {
  const std::string& key = request.primary_key();
  TKV_CO_ASSIGN_OR_RETURN(const auto opened, co_await storage_.Reader(request.context()));
  TKV_CO_RETURN_IF_ERROR(opened->Covers(EncodeBytes(key)));
  const MvccReader reader(*opened);
  TKV_CO_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
  // A pessimistic lock does not prove that its key is still the primary.
  if (lock && lock->start == request.lock_ts()) {
    co_return lock->is_pessimistic() ? Trace::kPessimisticLock : Trace::kLockOrRecord;
  }
  TKV_CO_ASSIGN_OR_RETURN(const History history, reader.GetHistory(key, request.lock_ts()));
  co_return history.own ? Trace::kLockOrRecord : Trace::kNone;
}

}  // namespace tinykv::txn
