// Cluster is what transactions need from a cluster: timestamps, and requests to the region that has
// certain keys.
//
// All code of transactions uses this interface. So simulations run the same code as programs that
// use a real cluster (grpc_cluster.h).
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/base/status.h"
#include "common/client/time_limit.h"
#include "common/env/clock.h"
#include "proto/kvextpb.pb.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

class CallGate;

// Keys are in ascending order and have no duplicates.
using Keys = std::vector<std::string>;

// KeySpan contains all keys from `first` to `last`.
struct KeySpan {
  explicit KeySpan(const std::string& key) : first(key), last(key) {}
  // REQUIRES: `keys` is not empty.
  explicit KeySpan(const Keys& keys) : first(keys.front()), last(keys.back()) {}

  std::string first;
  std::string last;
};

// These are the requests of transactions, and their responses in the same order.
using TxnRequest =
    std::variant<kvrpcpb::GetRequest, kvrpcpb::BatchGetRequest, kvrpcpb::ScanRequest,
                 kvrpcpb::PrewriteRequest, kvrpcpb::CommitRequest, kvrpcpb::BatchRollbackRequest,
                 kvrpcpb::CheckTxnStatusRequest, kvrpcpb::ResolveLockRequest,
                 kvrpcpb::TxnHeartBeatRequest, kvrpcpb::ScanLockRequest, kvrpcpb::GCRequest,
                 kvextpb::ChangesRequest>;
using TxnResponse =
    std::variant<kvrpcpb::GetResponse, kvrpcpb::BatchGetResponse, kvrpcpb::ScanResponse,
                 kvrpcpb::PrewriteResponse, kvrpcpb::CommitResponse, kvrpcpb::BatchRollbackResponse,
                 kvrpcpb::CheckTxnStatusResponse, kvrpcpb::ResolveLockResponse,
                 kvrpcpb::TxnHeartBeatResponse, kvrpcpb::ScanLockResponse, kvrpcpb::GCResponse,
                 kvextpb::ChangesResponse>;

namespace internal {

template <typename Request, typename... Requests, typename... Responses>
constexpr auto FindResponse(std::variant<Requests...>*, std::variant<Responses...>*) {
  constexpr size_t kIndex =
      std::variant<std::type_identity<Requests>...>(std::type_identity<Request>()).index();
  return std::type_identity<std::variant_alternative_t<kIndex, std::variant<Responses...>>>();
}

}  // namespace internal

// ResponseTo is the type of the response to a request.
template <typename Request>
using ResponseTo = typename decltype(internal::FindResponse<Request>(
    static_cast<TxnRequest*>(nullptr), static_cast<TxnResponse*>(nullptr)))::type;

class Cluster {
 public:
  virtual ~Cluster() = default;

  // Returns a new timestamp. It is greater than all timestamps that any client has received before
  // this call.
  virtual asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() = 0;

  // Returns the safe point of the cluster. Old versions may have been deleted that only readers
  // with an earlier timestamp could see. If the safe point is below `minimum`, first raises it,
  // as far as the holds allow.
  virtual asio::awaitable<absl::StatusOr<uint64_t>> SafePoint(uint64_t minimum) {
    co_return minimum;  // Some simulations have no garbage collection.
  }

  // Holds the safe point at `timestamp`, until a collection asks for one that is later than this
  // call. Returns the safe point, which is above `timestamp` if the call is too late.
  virtual asio::awaitable<absl::StatusOr<uint64_t>> Hold([[maybe_unused]] uint64_t timestamp) {
    co_return absl::UnimplementedError("this cluster has no scheduler that could hold versions");
  }

  // Splits keys into groups that belong to one region each, as far as this is known.
  virtual std::vector<Keys> GroupByRegion(Keys keys) = 0;

  // Sends `request` to the region that has all keys of `keys`. Repeats it while the region is not
  // available, so the store may get it more than once, and even after Call() has returned. A scan
  // that finds nothing in its region continues in the next one.
  // Errors: kUnavailable if the keys belong to several regions (call GroupByRegion() again), or if
  // the region is still not available after some time; kDeadlineExceeded if it has not answered;
  // others if a retry would be useless. After all errors, the request may have been handled.
  template <typename Request>
  asio::awaitable<absl::StatusOr<ResponseTo<Request>>> Call(KeySpan keys, Request request) {
    TKV_CO_ASSIGN_OR_RETURN(TxnResponse response,
                            co_await Send(std::move(keys), std::move(request)));
    co_return std::get<ResponseTo<Request>>(std::move(response));
  }

  // Returns whether this class implements Lock(), and sends the passed_locks in the context of a
  // request. The stores may still be too old for both.
  virtual bool has_locking() const { return false; }
  // Does the same as Call() for a request that takes a pessimistic lock.
  virtual asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> Lock(kvextpb::LockRequest) {
    co_return absl::UnimplementedError("this cluster has no pessimistic locks");
  }

  // The next three methods do the same as Timestamp(), Lock() and Send(), but give up at the time
  // `until` at the latest. A cluster that implements them returns the limit of its calls here.
  virtual const TimeLimit* time_limit() const { return nullptr; }
  virtual asio::awaitable<absl::StatusOr<uint64_t>> TimestampUntil(Duration /*until*/) {
    return Timestamp();
  }
  virtual asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> LockUntil(
      kvextpb::LockRequest request, Duration /*until*/) {
    return Lock(std::move(request));
  }
  virtual asio::awaitable<absl::StatusOr<TxnResponse>> SendUntil(KeySpan keys, TxnRequest request,
                                                                 Duration /*until*/) {
    return Send(std::move(keys), std::move(request));
  }

  // Does the same as SendUntil(), and keeps `sent_at` up to date, as Connection::Start() does. By
  // default, the request counts as sent long ago.
  virtual asio::awaitable<absl::StatusOr<TxnResponse>> SendWatched(KeySpan keys, TxnRequest request,
                                                                   Duration until,
                                                                   std::atomic<Duration>& sent_at) {
    sent_at = Duration::min();
    return SendUntil(std::move(keys), std::move(request), until);
  }

  // Returns the gate at which new transactions wait, or null if they never do.
  virtual CallGate* gate() { return nullptr; }

  // Calls KvReserve if the request has a reservation, and otherwise KvCheckReads.
  virtual asio::awaitable<absl::StatusOr<kvextpb::RangesResponse>> SendRanges(
      kvextpb::RangesRequest, Duration /*until*/) {
    co_return absl::UnimplementedError("this cluster has no serializable transactions");
  }

 protected:
  // Implements Call(). The response has the type that belongs to the request.
  virtual asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) = 0;
};

}  // namespace tinykv
