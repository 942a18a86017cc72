// GuardRead() wraps a handler that reads at a timestamp, so that it obeys a HistoryGuard.
#pragma once

#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/server/server.h"
#include "database/history/deleted_ranges.h"
#include "database/history/history_guard.h"
#include "proto/lockpb.pb.h"
#include "stage2-raftkv/raftstore/region_view.h"

namespace tinykv::txn {

// Both members must outlive the requests.
struct ReadGuard {
  const HistoryGuard& history;  // is the storage of the handlers
  const raftstore::RegionViews& regions;
};

namespace guarded_reads {

using KeysRead = std::vector<rangepb::DeletedRange>;

uint64_t TimestampOf(const auto& request) { return request.version(); }
inline uint64_t TimestampOf(const coprocessor::Request& request) { return request.start_ts(); }
inline uint64_t TimestampOf(const kvextpb::ChangesRequest& request) { return request.after(); }

// A scan that has reached its limit, or has ended early, has not seen the rest of its range.
template <typename Request, typename Response>
rangepb::DeletedRange ScannedBy(const Request& request, const Response& response) {
  rangepb::DeletedRange range = ranges::RangeOf(request.start_key(), request.end_key());
  if (std::is_same_v<Request, lockpb::ScanRequest> && request.reverse()) {
    range.mutable_start_key()->swap(*range.mutable_end_key());
  }
  std::string resume_key;
  if constexpr (requires { response.resume_key(); }) {
    resume_key = response.resume_key();
  } else if (!response.pairs().empty() && std::cmp_equal(response.pairs_size(), request.limit())) {
    resume_key = response.pairs().rbegin()->key();
    if (!request.reverse()) resume_key += '\0';
  }
  if (resume_key.empty()) return range;
  request.reverse() ? range.set_start_key(resume_key) : range.set_end_key(resume_key);
  return range;
}

// Returns the ranges on which `response` depends. They may reach beyond the region.
template <typename Request, typename Response>
KeysRead KeysReadBy(const Request& request, const Response& response) {
  KeysRead read;
  if constexpr (requires { request.key(); }) {
    read.push_back(ranges::RangeOf(request.key(), request.key() + '\0'));
  } else if constexpr (requires { request.keys(); }) {
    for (const std::string& key : request.keys()) read.push_back(ranges::RangeOf(key, key + '\0'));
  } else if constexpr (requires { request.ranges(); }) {
    for (const auto& one : request.ranges())
      read.push_back(ranges::RangeOf(one.start(), one.end()));
  } else if constexpr (requires { request.limit(); }) {
    read.push_back(ScannedBy(request, response));
  } else {
    read.push_back(ranges::RangeOf(request.start_key(), request.end_key()));
  }
  return read;
}

// Returns the keys of the region that has served `context`, or all keys if it has changed since.
rangepb::DeletedRange KeysOfRegion(const raftstore::RegionViews& regions,
                                   const kvrpcpb::Context& context);

// `view` may be null.
absl::Status CheckKeysRead(const HistoryGuard::View* view, const KeysRead& read,
                           const rangepb::DeletedRange& region, uint64_t timestamp);

template <typename Request, typename Response>
asio::awaitable<absl::StatusOr<Response>> ReadGuarded(const ReadGuard& guard,
                                                      const Handler<Request, Response>& read,
                                                      const Request& request) {
  const uint64_t timestamp = TimestampOf(request);
  // A change that lies wholly between the two views has a later timestamp than this read.
  const auto before = guard.history.ViewFor(timestamp);
  absl::StatusOr<Response> response = co_await read(request);
  const auto after = guard.history.ViewFor(timestamp);
  if ((before == nullptr && after == nullptr) || !response.ok()) co_return response;
  const KeysRead keys = KeysReadBy(request, *response);
  const rangepb::DeletedRange region = KeysOfRegion(guard.regions, request.context());
  TKV_CO_RETURN_IF_ERROR(CheckKeysRead(after.get(), keys, region, timestamp));
  if (before != after) TKV_CO_RETURN_IF_ERROR(CheckKeysRead(before.get(), keys, region, timestamp));
  co_return response;
}

}  // namespace guarded_reads

template <typename Request, typename Response>
Handler<Request, Response> GuardRead(const ReadGuard& guard, Handler<Request, Response> read) {
  return [guard, read = std::move(read)](const Request& request) {
    return guarded_reads::ReadGuarded(guard, read, request);
  };
}

}  // namespace tinykv::txn
