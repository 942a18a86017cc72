#include "database/history/holds.h"

#include <limits>
#include <string>

#include "common/base/status.h"
#include "stage3-multiraft/scheduler/service/safe_point.h"

namespace tinykv::ranges {
namespace {

using scheduler::NamedHold;
using scheduler::Records;

constexpr int64_t kEndlessTtl = std::numeric_limits<int64_t>::max();
constexpr uint64_t kNeverMs = std::numeric_limits<uint64_t>::max();
// A longer hold never expires. Go's longest duration has 292 years.
constexpr int64_t kTtlSecondsMax = int64_t{100} * 365 * 24 * 3600;
constexpr uint32_t kKeyspaceIdMax = (1 << 24) - 1;

absl::Status CheckScope(const auto& request) {
  if (!request.has_keyspace_scope() || request.keyspace_scope().keyspace_id() > kKeyspaceIdMax) {
    return absl::OkStatus();
  }
  return InvalidArgument("TinyKV has no keyspaces; use the null keyspace");
}

// REQUIRES: the hold has not expired.
rangepb::Barrier BarrierOf(const std::string& name, const NamedHold& hold, uint64_t now_ms) {
  rangepb::Barrier barrier;
  barrier.set_name(name);
  barrier.set_timestamp(hold.timestamp);
  barrier.set_ttl_seconds(hold.expires_ms == kNeverMs
                              ? kEndlessTtl
                              : static_cast<int64_t>((hold.expires_ms - now_ms) / 1000));
  return barrier;
}

std::string BlockerOf(const Records& records) {
  for (const auto& [name, hold] : records.named_holds) {
    if (hold.timestamp <= records.safe_point) return Concat("the hold ", Quote(name));
  }
  return "a backup or another long reader";
}

}  // namespace

absl::StatusOr<rangepb::GetGCStateResponse> GetGCState(const Records& records, uint64_t now_ms,
                                                       const rangepb::GetGCStateRequest& request) {
  TKV_RETURN_IF_ERROR(CheckScope(request));
  rangepb::GetGCStateResponse response;
  rangepb::GetGCStateResponse::State& state = *response.mutable_state();
  state.set_txn_safe_point(records.safe_point);
  state.set_gc_safe_point(records.safe_point);
  if (request.exclude_gc_barriers()) return response;
  for (const auto& [name, hold] : records.named_holds) {
    if (hold.expires_ms >= now_ms) *state.add_barriers() = BarrierOf(name, hold, now_ms);
  }
  for (const auto& [timestamp, until] : records.holds) response.add_unnamed_holds(timestamp);
  return response;
}

absl::StatusOr<rangepb::BarrierResponse> SetGCBarrier(Records& records, uint64_t now_ms,
                                                      const rangepb::BarrierRequest& request) {
  TKV_RETURN_IF_ERROR(CheckScope(request));
  const std::string& name = request.name();
  if (name.empty() || name.size() > kHoldNameBytesMax || name == kCollectorName) {
    return InvalidArgument("the name of a hold needs 1 to ", kHoldNameBytesMax,
                           " bytes, and must not be ", kCollectorName);
  }
  const int64_t ttl = request.ttl_seconds();
  if (ttl <= 0) return InvalidArgument("a hold needs a time to live of at least one second");
  if (request.timestamp() < records.safe_point) {
    return FailedPrecondition("it is too late to hold ", request.timestamp(),
                              "; the safe point is already ", records.safe_point);
  }
  scheduler::DropExpiredHolds(records, now_ms);
  if (records.named_holds.size() >= kNamedHoldsMax && !records.named_holds.contains(name)) {
    return ResourceExhausted("the cluster already has ", kNamedHoldsMax,
                             " holds; tinykv-ctl gc show lists them");
  }
  const NamedHold& hold = records.named_holds[name] = {
      .timestamp = request.timestamp(),
      .expires_ms = ttl > kTtlSecondsMax ? kNeverMs : now_ms + static_cast<uint64_t>(ttl) * 1000};
  rangepb::BarrierResponse response;
  *response.mutable_barrier() = BarrierOf(name, hold, now_ms);
  return response;
}

absl::StatusOr<rangepb::BarrierResponse> DeleteGCBarrier(Records& records, uint64_t now_ms,
                                                         const rangepb::BarrierRequest& request) {
  TKV_RETURN_IF_ERROR(CheckScope(request));
  scheduler::DropExpiredHolds(records, now_ms);
  rangepb::BarrierResponse response;
  if (const auto hold = records.named_holds.extract(request.name())) {
    *response.mutable_barrier() = BarrierOf(hold.key(), hold.mapped(), now_ms);
  }
  return response;
}

absl::StatusOr<rangepb::ServiceSafePointResponse> UpdateServiceGCSafePoint(
    Records& records, uint64_t now_ms, const rangepb::ServiceSafePointRequest& request) {
  if (request.service_id() == kCollectorName) {
    if (request.ttl_seconds() != kEndlessTtl) {
      return InvalidArgument(kCollectorName, " names the safe point itself, which cannot expire");
    }
    TKV_RETURN_IF_ERROR(scheduler::CheckSafePoint(request.safe_point(), now_ms));
    scheduler::RaiseSafePoint(records, request.safe_point(), now_ms);
  } else if (request.ttl_seconds() <= 0) {
    records.named_holds.erase(request.service_id());
  } else if (request.safe_point() >= records.safe_point) {
    rangepb::BarrierRequest hold;
    hold.set_name(request.service_id());
    hold.set_timestamp(request.safe_point());
    hold.set_ttl_seconds(request.ttl_seconds());
    TKV_RETURN_IF_ERROR(SetGCBarrier(records, now_ms, hold).status());
  }
  rangepb::ServiceSafePointResponse response;
  response.set_service_id(kCollectorName);
  response.set_ttl_seconds(kEndlessTtl);
  response.set_min_safe_point(records.safe_point);
  return response;
}

absl::StatusOr<rangepb::AdvanceResponse> AdvanceTxnSafePoint(
    Records& records, uint64_t now_ms, const rangepb::AdvanceRequest& request) {
  TKV_RETURN_IF_ERROR(CheckScope(request));
  TKV_RETURN_IF_ERROR(scheduler::CheckSafePoint(request.target(), now_ms));
  rangepb::AdvanceResponse response;
  response.set_old_safe_point(records.safe_point);
  scheduler::RaiseSafePoint(records, request.target(), now_ms);
  response.set_new_safe_point(records.safe_point);
  if (records.safe_point < request.target()) response.set_blocker_description(BlockerOf(records));
  return response;
}

absl::StatusOr<rangepb::AdvanceResponse> AdvanceGCSafePoint(
    Records& records, uint64_t now_ms, const rangepb::AdvanceRequest& request) {
  if (request.target() <= records.safe_point) return AdvanceTxnSafePoint(records, now_ms, request);
  return FailedPrecondition("the target ", request.target(), " is above the safe point ",
                            records.safe_point, "; call AdvanceTxnSafePoint first");
}

}  // namespace tinykv::ranges
