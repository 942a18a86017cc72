// This file removes pessimistic locks, without ending their transactions.
#include <set>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "database/txn/locks/pessimistic_locks.h"

namespace tinykv::txn {
namespace {

// One command removes this many locks of a region at most, so that it holds no latch for long.
constexpr Limit<size_t> kReleasedKeysMax = {"keys of an unlock", 256};
// One prewrite removes the locks of this many dead transactions at most.
constexpr Limit<size_t> kDeadOwnersMax = {"dead owners of a request", 64};

}  // namespace

PessimisticLocks::Answer<lockpb::PrewriteResponse> PessimisticLocks::UnlockKeys(
    const lockpb::PessimisticRollbackRequest& request) {
  const uint64_t start = request.start_version();
  const auto is_meant = [&](const LockRecord& lock) {
    return lock.start == start && lock.for_update_ts <= request.for_update_ts();
  };
  std::vector<std::string> keys(request.keys().begin(), request.keys().end());
  for (const std::string& key : keys) TKV_CO_RETURN_IF_ERROR(handlers_.CheckKey(key));
  if (keys.empty()) {
    TKV_CO_RETURN_IF_ERROR(co_await UnlockRegion(request.context(), start, is_meant));
  } else {
    TKV_CO_RETURN_IF_ERROR(co_await Unlock(request.context(), std::move(keys), is_meant));
  }
  co_return lockpb::PrewriteResponse();
}

asio::awaitable<absl::Status> PessimisticLocks::Unlock(const kvrpcpb::Context& context,
                                                       std::vector<std::string> keys,
                                                       LockFilter is_meant) {
  if (keys.empty()) co_return absl::OkStatus();
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    WriteSet writes;
    for (const std::string& key : keys) {
      TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
      if (!lock || !lock->is_pessimistic() || !is_meant(*lock)) continue;
      writes.Delete(ColumnFamily::kLock, EncodeBytes(key));
    }
    return writes;
  };
  CommandStorage storage(handlers_.storage(), this);
  CommandRunner runner(storage, parts_.latches);
  co_return co_await runner.Run(context, keys, decide);
}

asio::awaitable<absl::Status> PessimisticLocks::UnlockRegion(const kvrpcpb::Context& context,
                                                             uint64_t start, LockFilter is_meant) {
  const auto is_own = [&](const LockedKey& locked) {
    return locked.lock.start == start && locked.lock.is_pessimistic();
  };
  KeyRange rest;
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await handlers_.storage().Reader(context));
    TKV_CO_ASSIGN_OR_RETURN(
        const auto locks, MvccReader(*reader).GetLocks(rest, {.limit = kReleasedKeysMax}, is_own));
    reader.reset();
    std::vector<std::string> keys;
    for (const LockedKey& locked : locks) keys.push_back(locked.key);
    TKV_CO_RETURN_IF_ERROR(co_await Unlock(context, std::move(keys), is_meant));
    if (locks.size() < kReleasedKeysMax) co_return absl::OkStatus();
    rest.start = locks.back().key + '\0';
    co_await SwitchTo(parts_.executor);
  }
}

asio::awaitable<absl::Status> PessimisticLocks::UnlockDead(
    const kvrpcpb::Context& context, const std::vector<KeyRefusal>& refusals) {
  std::set<std::pair<uint64_t, std::string>> asked;
  for (const KeyRefusal& refusal : refusals) {
    const LockRecord& lock = refusal.lock;
    if (!lock.is_pessimistic() || !asked.emplace(lock.start, lock.primary).second) continue;
    // With an advice, the owner needs no check yet.
    if (waits_->Advise({refusal.key}, /*start=*/0, /*time_left=*/{}, /*may_pause=*/false)) break;
    TKV_CO_ASSIGN_OR_RETURN(const bool is_removed, co_await RemoveIfDead(context, lock));
    if (!is_removed || asked.size() == kDeadOwnersMax) break;
  }
  co_return absl::OkStatus();
}

PessimisticLocks::Answer<bool> PessimisticLocks::RemoveIfDead(const kvrpcpb::Context& context,
                                                              const LockRecord& lock) {
  absl::StatusOr<uint64_t> now = static_cast<uint64_t>(environment_.clock.UnixMillis())
                                 << kLogicalBits;
  if (parts_.new_timestamp != nullptr) now = co_await parts_.new_timestamp();
  if (!now.ok()) co_return false;
  kvrpcpb::CheckTxnStatusRequest question;
  question.set_primary_key(lock.primary);
  question.set_lock_ts(lock.start);
  question.set_current_ts(*now);
  question.set_met_lock_ttl(lock.ttl_ms);
  question.set_met_pessimistic_lock(true);
  const auto status = co_await environment_.ask_primary(question);
  if (!status.ok() || status->has_region_error() || status->lock_ttl() != 0) co_return false;
  // Locks with another primary may belong to a later attempt of the same transaction.
  const auto is_dead = [&](const LockRecord& other) {
    return other.start == lock.start && other.primary == lock.primary;
  };
  TKV_CO_RETURN_IF_ERROR(co_await UnlockRegion(context, lock.start, is_dead));
  co_return true;
}

}  // namespace tinykv::txn
