#include "database/client/range_calls.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/client/txn/timed_operation.h"
#include "common/client/txn/txn_status.h"
#include "common/env/run_all.h"

namespace tinykv {
namespace {

constexpr Limit<int> kRangesOfRequestMax = {"ranges of a request", 256};
constexpr size_t kOpenRangeCallsMax = 16;

// Removes the obstacle that the check of the reads has met. Two transactions may each meet a lock
// of the other one. The younger one then gives up, and the older one waits for that.
asio::awaitable<absl::Status> SettleForCheck(Services& services, kvrpcpb::KeyError error,
                                             kvextpb::RangesRequest& request,
                                             const RetrySchedule& schedule) {
  const kvrpcpb::LockInfo lock = error.locked();
  absl::Status result = co_await services.SettleOrPass(std::move(error), request.commit_version(),
                                                       schedule, *request.mutable_context());
  if (!absl::IsUnavailable(result)) co_return result;
  const bool is_older = request.start_version() < lock.lock_version();
  const Duration wait_max = std::min(services.options.lock_ttl, services.options.deadline / 4);
  if (is_older && schedule.Elapsed(services.clock.Now()) < wait_max) co_return result;
  co_return Conflict(lock.key(), MessageOf(result));
}

// Repeats the request until a store accepts it. Returns the resume_key of the response.
asio::awaitable<absl::StatusOr<std::string>> CallFirstRegion(Services& shared,
                                                             kvextpb::RangesRequest& request,
                                                             Duration timeout) {
  TimedOperation operation(shared, shared.clock.Now() + timeout);
  Services& services = operation.services();
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    auto response = co_await operation.SendRanges(request, schedule.end());
    absl::Status result = response.status();
    if (absl::IsUnimplemented(result)) {
      co_return Annotate(result,
                         "the store has no serializable transactions, as in a student's cluster; "
                         "choose snapshot isolation with IsolationLevel::kSnapshot in "
                         "TransactionOptions::isolation, or tinykv-ctl txn --isolation snapshot");
    }
    if (response.ok()) {
      if (!response->has_error()) co_return response->resume_key();
      result = co_await SettleForCheck(services, std::move(*response->mutable_error()), request,
                                       schedule);
    }
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(result), schedule));
  }
}

asio::awaitable<absl::Status> CallEachRegion(Services& services, kvextpb::RangesRequest request,
                                             Duration timeout) {
  auto& ranges = *request.mutable_ranges();
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(const std::string next,
                            co_await CallFirstRegion(services, request, timeout));
    const auto is_left = [&](const kvrpcpb::Range& range) {
      return IsBeforeEnd(next, range.end_key());
    };
    ranges.erase(ranges.begin(), std::find_if(ranges.begin(), ranges.end(), is_left));
    if (next.empty() || ranges.empty()) co_return absl::OkStatus();
    if (ranges[0].start_key() < next) ranges[0].set_start_key(next);
  }
}

std::vector<kvextpb::RangesRequest> RangeRequestsFor(Cluster& cluster, const RangeSet& keys,
                                                     const kvextpb::RangesRequest& pattern) {
  Keys starts;
  for (const auto& [start, end] : keys.ranges()) starts.push_back(start);
  std::vector<kvextpb::RangesRequest> requests;
  for (const Keys& group : cluster.GroupByRegion(std::move(starts))) {
    for (const std::string& start : group) {
      if (start == group.front() || requests.back().ranges_size() == kRangesOfRequestMax) {
        requests.push_back(pattern);
      }
      kvrpcpb::Range& range = *requests.back().add_ranges();
      range.set_start_key(start);
      range.set_end_key(keys.ranges().at(start));
    }
  }
  return requests;
}

}  // namespace

asio::awaitable<absl::Status> CallForRanges(Services& services, const RangeSet& keys,
                                            kvextpb::RangesRequest pattern, Duration timeout) {
  auto requests = RangeRequestsFor(services.cluster, keys, pattern);
  for (auto next = requests.begin(); next != requests.end();) {
    std::vector<asio::awaitable<absl::Status>> calls;
    for (; next != requests.end() && calls.size() < kOpenRangeCallsMax; ++next) {
      calls.push_back(CallEachRegion(services, std::move(*next), timeout));
    }
    const std::vector<absl::Status> results = co_await RunAll(std::move(calls));
    for (const absl::Status& result : results) TKV_CO_RETURN_IF_ERROR(result);
  }
  co_return absl::OkStatus();
}

}  // namespace tinykv
