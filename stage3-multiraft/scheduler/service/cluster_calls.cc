#include "stage3-multiraft/scheduler/service/cluster_calls.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "stage3-multiraft/scheduler/service/safe_point.h"

namespace tinykv::scheduler {
namespace {

// With more peers, each write would wait for too many stores.
constexpr uint32_t kReplicasMax = 9;

constexpr size_t kHoldsMax = 1000;

}  // namespace

Answer<schedulerpb::IsBootstrappedResponse> IsBootstrapped(
    Leadership& leadership, const schedulerpb::IsBootstrappedRequest&) {
  schedulerpb::IsBootstrappedResponse response;
  response.set_bootstrapped(leadership.records().first_store != 0);
  co_return response;
}

Answer<schedulerpb::AllocIDResponse> AllocID(Leadership& leadership,
                                             const schedulerpb::AllocIDRequest&) {
  const absl::StatusOr<uint64_t> id = co_await leadership.NewId();
  TKV_CO_RETURN_IF_ERROR(id.status());
  schedulerpb::AllocIDResponse response;
  response.set_id(*id);
  co_return response;
}

Answer<schedulerpb::GetClusterConfigResponse> GetClusterConfig(
    Leadership& leadership, const schedulerpb::GetClusterConfigRequest& request) {
  schedulerpb::GetClusterConfigResponse response;
  response.mutable_cluster()->set_id(request.header().cluster_id());
  response.mutable_cluster()->set_max_peer_count(
      static_cast<uint32_t>(leadership.core().replicas()));
  co_return response;
}

Answer<schedulerpb::PutClusterConfigResponse> PutClusterConfig(
    Leadership& leadership, const schedulerpb::PutClusterConfigRequest& request) {
  const uint32_t replicas = request.cluster().max_peer_count();
  if (replicas == 0 || replicas > kReplicasMax) {
    co_return InvalidArgument("max_peer_count is ", replicas, "; it must be from 1 to ",
                              kReplicasMax);
  }
  leadership.core().SetReplicas(replicas);
  WriteSet writes;
  SaveNumber(kReplicasKey, replicas, writes);
  TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(writes)));
  co_return schedulerpb::PutClusterConfigResponse();
}

Answer<schedulerpb::GetGCSafePointResponse> GetGCSafePoint(
    Leadership& leadership, const schedulerpb::GetGCSafePointRequest& request) {
  const kvrpcpb::Context context;
  const auto reader = co_await leadership.storage().Reader(context);
  TKV_CO_RETURN_IF_ERROR(reader.status());
  const absl::StatusOr<uint64_t> safe_point = LoadNumber(**reader, kSafePointKey);
  TKV_CO_RETURN_IF_ERROR(safe_point.status());
  schedulerpb::GetGCSafePointResponse response;
  response.set_safe_point(*safe_point);
  if (request.wants_clock_history()) {
    *response.mutable_clock_history() = leadership.records().clock_history;
  }
  co_return response;
}

Answer<schedulerpb::UpdateGCSafePointResponse> UpdateGCSafePoint(
    Leadership& leadership, const schedulerpb::UpdateGCSafePointRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t now_ms, leadership.NowMillis());
  TKV_CO_RETURN_IF_ERROR(CheckSafePoint(request.safe_point(), now_ms));
  Records& records = leadership.records();
  Holds& holds = records.holds;
  const schedulerpb::SafePointHold& hold = request.hold();
  if (request.has_hold() && hold.timestamp() >= records.safe_point) {
    if (holds.size() >= kHoldsMax && !holds.contains(hold.timestamp())) {
      co_return ResourceExhausted(kHoldsMax, " readers already hold old versions; try again later");
    }
    holds[hold.timestamp()] = std::max(holds[hold.timestamp()], hold.until());
  }
  RaiseSafePoint(records, request.safe_point(), now_ms);
  const uint64_t safe_point = records.safe_point;
  // Save the safe point even if it stays the same. Another request may still be saving it.
  WriteSet writes = SafePointWrites(records);
  TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(writes)));
  schedulerpb::UpdateGCSafePointResponse response;
  response.set_new_safe_point(safe_point);
  co_return response;
}

}  // namespace tinykv::scheduler
