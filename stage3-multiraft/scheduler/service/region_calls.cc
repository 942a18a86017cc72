#include "stage3-multiraft/scheduler/service/region_calls.h"

#include <limits>
#include <string>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"

namespace tinykv::scheduler {
namespace {

constexpr int kPeersMax = 100;

constexpr Monitor::Job kRegionReportJob = {
    .name = "accept_report",
    .trouble = "ignores the reports of a region",
    .remedy = "compare tinykv-ctl region list with tinykv-ctl cluster; a store may be an old copy",
    .tolerance = std::chrono::minutes(1)};

// `region` is null if the region is unknown. The response is then empty, and the client asks again.
schedulerpb::GetRegionResponse Describe(const RegionReport* region) {
  schedulerpb::GetRegionResponse response;
  if (region == nullptr) return response;
  *response.mutable_region() = region->region();
  *response.mutable_leader() = region->leader();
  return response;
}

// Returns a text for people, such as "add a peer on store 4, remove the one on store 1".
std::string GoalOf(const Operator& plan) {
  std::string text;
  const auto add = [&text](const std::string& part) { text += (text.empty() ? "" : ", ") + part; };
  if (plan.add.store_id() != 0) add(Concat("add a peer on store ", plan.add.store_id()));
  if (plan.leader != 0) add(Concat("make store ", plan.leader, " the leader"));
  if (plan.remove.store_id() != 0) add(Concat("remove the peer on store ", plan.remove.store_id()));
  return text;
}

schedulerpb::GetOperatorResponse Describe(RegionId region, const Operator& plan) {
  const bool changes_peers = plan.add.store_id() != 0 || plan.remove.store_id() != 0;
  schedulerpb::GetOperatorResponse response;
  response.set_region_id(region);
  response.set_desc(GoalOf(plan));
  response.set_kind(changes_peers ? "peers" : "leader");
  response.set_status(schedulerpb::RUNNING);
  return response;
}

}  // namespace

Answer<schedulerpb::GetRegionResponse> GetRegion(Leadership& leadership,
                                                 const schedulerpb::GetRegionRequest& request) {
  co_return Describe(leadership.core().regions().FindKey(request.region_key()));
}

Answer<schedulerpb::GetRegionResponse> GetPrevRegion(Leadership& leadership,
                                                     const schedulerpb::GetRegionRequest& request) {
  co_return Describe(leadership.core().regions().FindBefore(request.region_key()));
}

Answer<schedulerpb::GetRegionResponse> GetRegionByID(
    Leadership& leadership, const schedulerpb::GetRegionByIDRequest& request) {
  co_return Describe(leadership.core().regions().Find(request.region_id()));
}

Answer<schedulerpb::ScanRegionsResponse> ScanRegions(
    Leadership& leadership, const schedulerpb::ScanRegionsRequest& request) {
  const size_t limit = request.limit() > 0 ? static_cast<size_t>(request.limit())
                                           : std::numeric_limits<size_t>::max();
  schedulerpb::ScanRegionsResponse response;
  for (const RegionReport* region :
       leadership.core().regions().Scan(request.start_key(), request.end_key(), limit)) {
    *response.add_regions() = region->region();
    *response.add_leaders() = region->leader();
  }
  co_return response;
}

Answer<std::optional<Order>> RegionHeartbeat(Leadership& leadership, const RegionReport& report) {
  absl::StatusOr<std::optional<Order>> order =
      leadership.core().OnRegionReport(report, leadership.now());
  leadership.monitor().Report(kRegionReportJob, order.status(), report.region().id());
  if (!order.ok()) {
    // The other reports of this store still count, so this is no error of the stream.
    log::Debug("ignored the report of a region",
               {{"region", report.region().id()}, {"error", order.status()}});
    co_return std::nullopt;
  }
  co_return *std::move(order);
}

Answer<schedulerpb::AskSplitResponse> AskSplit(Leadership& leadership,
                                               const schedulerpb::AskSplitRequest& request) {
  const metapb::Region& region = request.region();
  if (region.peers_size() > kPeersMax) {
    co_return InvalidArgument("a region has at most ", kPeersMax, " peers, not ",
                              region.peers_size());
  }
  const RegionReport* known = leadership.core().regions().Find(region.id());
  if (known != nullptr &&
      region.region_epoch().version() < known->region().region_epoch().version()) {
    co_return FailedPrecondition("region ", region.id(), " has been split since; its version is ",
                                 known->region().region_epoch().version());
  }
  schedulerpb::AskSplitResponse response;
  for (int i = 0; i <= region.peers_size(); ++i) {
    const absl::StatusOr<uint64_t> id = co_await leadership.NewId();
    TKV_CO_RETURN_IF_ERROR(id.status());
    if (i == 0) {
      response.set_new_region_id(*id);
    } else {
      response.add_new_peer_ids(*id);
    }
  }
  co_return response;
}

Answer<schedulerpb::ScatterRegionResponse> ScatterRegion(
    Leadership& leadership, const schedulerpb::ScatterRegionRequest& request) {
  const absl::Status status = leadership.core().Scatter(request.region_id());
  if (!status.ok()) {
    const auto type =
        absl::IsNotFound(status) ? schedulerpb::REGION_NOT_FOUND : schedulerpb::UNKNOWN;
    co_return Refusal<schedulerpb::ScatterRegionResponse>(type, std::string(MessageOf(status)));
  }
  co_return schedulerpb::ScatterRegionResponse();
}

Answer<schedulerpb::MoveRegionResponse> MoveRegion(Leadership& leadership,
                                                   const schedulerpb::MoveRegionRequest& request) {
  const RequestedMove move{.from = request.from_store_id(), .to = request.to_store_id()};
  TKV_CO_RETURN_IF_ERROR(leadership.core().Move(request.region_id(), move));
  co_return schedulerpb::MoveRegionResponse();
}

Answer<schedulerpb::GetOperatorResponse> GetOperator(
    Leadership& leadership, const schedulerpb::GetOperatorRequest& request) {
  const Operator* plan = leadership.core().FindOperator(request.region_id());
  if (plan != nullptr) co_return Describe(request.region_id(), *plan);
  co_return Refusal<schedulerpb::GetOperatorResponse>(
      schedulerpb::REGION_NOT_FOUND,
      Concat("region ", request.region_id(), " has no operator now"));
}

Answer<schedulerpb::GetAllOperatorsResponse> GetAllOperators(
    Leadership& leadership, const schedulerpb::GetAllOperatorsRequest&) {
  schedulerpb::GetAllOperatorsResponse response;
  for (const auto& [region, running] : leadership.core().operators()) {
    *response.add_operators() = Describe(region, running.plan);
  }
  co_return response;
}

}  // namespace tinykv::scheduler
