#include "common/client/txn/collect_garbage.h"

#include <chrono>
#include <string>
#include <utility>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/client/txn/txn_status.h"

namespace tinykv {
namespace {

constexpr Limit<uint32_t> kLocksPerRequest = {"locks of a request of the collector", 256};
constexpr Duration kLongSearch = std::chrono::seconds(1);

// Removes the lock. If its transaction has not ended, rolls it back, whatever the ttl is.
asio::awaitable<absl::Status> Remove(Services& services, kvrpcpb::LockInfo lock) {
  const absl::Status resolved = co_await services.resolver.Resolve(lock);
  if (resolved.ok()) co_return resolved;
  kvrpcpb::BatchRollbackRequest end;
  end.set_start_version(lock.lock_version());
  end.add_keys(lock.primary_lock());
  // The store refuses this if the transaction is committed. Resolve() finds out in both cases.
  const auto ended = co_await services.cluster.Call(KeySpan(lock.primary_lock()), end);
  TKV_CO_RETURN_IF_ERROR(ended.status());
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    absl::Status status = co_await services.resolver.Resolve(lock);
    if (status.ok()) co_return status;
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(status), schedule));
  }
}

absl::Status CheckRunning(const std::stop_token& stop) {
  return stop.stop_requested() ? absl::CancelledError("garbage collection was stopped")
                               : absl::OkStatus();
}

// Removes the locks of all transactions that have begun at the safe point or before.
asio::awaitable<absl::Status> RemoveLocks(Services& services, uint64_t safe_point,
                                          const std::stop_token& stop) {
  std::string start;
  do {
    TKV_CO_RETURN_IF_ERROR(CheckRunning(stop));
    kvrpcpb::ScanLockRequest request;
    request.set_max_version(safe_point);
    request.set_start_key(start);
    request.set_limit(kLocksPerRequest);
    TKV_CO_ASSIGN_OR_RETURN(kvrpcpb::ScanLockResponse response,
                            co_await services.cluster.Call(KeySpan(start), std::move(request)));
    if (response.has_error()) co_return StatusOf(response.error());
    for (kvrpcpb::LockInfo& lock : *response.mutable_locks()) {
      TKV_CO_RETURN_IF_ERROR(CheckRunning(stop));
      TKV_CO_RETURN_IF_ERROR(co_await Remove(services, std::move(lock)));
    }
    start = response.next_key();
  } while (!start.empty());
  co_return absl::OkStatus();
}

// Before the first deletion, a store searches all regions for locks. This takes about as long as
// our own search, which is `search_time`. In a large cluster, that exceeds the deadline of a call.
asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> DeleteInRegion(Services& services,
                                                                    kvrpcpb::GCRequest request,
                                                                    Duration search_time,
                                                                    const std::stop_token& stop) {
  const Duration end = services.clock.Now() + 2 * search_time;
  const KeySpan start(request.start_key());
  while (true) {
    TKV_CO_RETURN_IF_ERROR(CheckRunning(stop));
    const bool is_last = services.clock.Now() >= end;
    auto response = co_await services.cluster.Call(start, request);
    if (response.ok() || is_last || search_time < kLongSearch) co_return response;
    RetrySchedule schedule = services.NewSchedule();
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(response.status(), schedule));
  }
}

asio::awaitable<absl::Status> DeleteVersions(Services& services, uint64_t safe_point,
                                             Duration search_time, const std::stop_token& stop) {
  kvrpcpb::GCRequest request;
  request.set_safe_point(safe_point);
  do {
    TKV_CO_ASSIGN_OR_RETURN(const kvrpcpb::GCResponse response,
                            co_await DeleteInRegion(services, request, search_time, stop));
    if (response.has_error()) co_return StatusOf(response.error());
    request.set_start_key(response.next_key());
    request.set_start_version(response.next_version());
  } while (!request.start_key().empty());
  co_return absl::OkStatus();
}

}  // namespace

asio::awaitable<absl::Status> CollectGarbage(Services& services, uint64_t wanted,
                                             std::stop_token stop) {
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t now, co_await services.cluster.Timestamp());
  if (wanted > now) {
    co_return InvalidArgument(
        "safe point ", wanted,
        " is in the future, so no transaction could run; the current timestamp is ", now);
  }
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t before, co_await services.cluster.SafePoint(0));
  // From now on, no transaction that has begun before can lock anything.
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t safe_point, co_await services.cluster.SafePoint(wanted));
  if (safe_point == before && safe_point < wanted) co_return absl::OkStatus();  // It is held.
  // Only the records at the primary key say whether a lock must be committed. So remove all locks
  // of the cluster before the first record.
  const Duration began = services.clock.Now();
  TKV_CO_RETURN_IF_ERROR(co_await RemoveLocks(services, safe_point, stop));
  co_return co_await DeleteVersions(services, safe_point, services.clock.Now() - began, stop);
}

}  // namespace tinykv
