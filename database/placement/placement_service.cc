// This file has PD's calls that split and scatter regions. The scheduler splits like a client,
// because an order would have to wait for the next report of the region.
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/storage/region_keys.h"
#include "database/placement/split_region.h"
#include "database/server/scheduler_services.h"
#include "database/tikv/tikv_service.h"
#include "stage3-multiraft/scheduler/service/region_calls.h"

namespace tinykv::ranges {
namespace {

using rangepb::ScatterRegionRequest;
using rangepb::ScatterRegionResponse;
using rangepb::SplitAndScatterRegionsResponse;
using rangepb::SplitRegionsRequest;
using rangepb::SplitRegionsResponse;
using scheduler::Answer;
using scheduler::Leadership;

constexpr Duration kSplitTimeout = std::chrono::minutes(1);
// A new region reports as soon as it has a leader. PD's client waits for 3 s.
constexpr int kReportAttempts = 100;
constexpr Duration kReportInterval = std::chrono::milliseconds(20);

// Splits the region of `leader` at those `keys` that it has, and removes them.
absl::Status SplitAtLeader(ClusterCaller& caller, const ClusterCaller::Leader& leader,
                           std::set<std::string>& keys, SplitRegionsResponse& response) {
  rangepb::SplitRegionRequest request;
  *request.mutable_context() = leader.context;
  request.set_has_bounds(true);
  auto end = keys.begin();
  while (end != keys.end() && Contains(leader.region, *end)) request.add_split_keys(*end++);
  rangepb::SplitRegionResponse split;
  TKV_RETURN_IF_ERROR(WaitFor(
      InlineExecutor(),
      caller.Send(leader.address, "/tikvpb.Tikv/SplitRegion", request, split, kSplitTimeout)));
  if (IsFinal(split.region_error())) return InvalidArgument(split.region_error().message());
  if (split.has_region_error()) return Unavailable(split.region_error().message());
  for (const metapb::Region& region : split.regions()) {
    if (keys.contains(region.start_key())) response.add_regions_id(region.id());
  }
  keys.erase(keys.begin(), end);
  return absl::OkStatus();
}

// Blocks. All errors are those of the call, because clients ignore the header of this response.
absl::StatusOr<SplitRegionsResponse> SplitEverywhere(ClusterCaller& caller,
                                                     const SplitRegionsRequest& request) {
  TKV_RETURN_IF_ERROR(CheckSplitCount(request.split_keys_size()));
  std::set<std::string> keys(request.split_keys().begin(), request.split_keys().end());
  SplitRegionsResponse response;
  while (!keys.empty()) {
    const std::string first = *keys.begin();
    TKV_RETURN_IF_ERROR(caller.AtLeaderOf(first, [&](const ClusterCaller::Leader& leader) {
      return SplitAtLeader(caller, leader, keys, response);
    }));
  }
  response.mutable_header()->set_cluster_id(request.header().cluster_id());
  response.set_finished_percentage(100);
  return response;
}

Answer<SplitRegionsResponse> SplitRegions(SchedulerParts parts,
                                          const SplitRegionsRequest& request) {
  TKV_CO_RETURN_IF_ERROR(parts.scheduler.CheckCluster(request.header()));
  const auto split = [&] { return SplitEverywhere(parts.caller, request); };
  co_return co_await RunOn(parts.blocking, split);
}

Answer<ScatterRegionResponse> ScatterKnown(Leadership& leadership,
                                           const ScatterRegionRequest& request) {
  ScatterRegionResponse response;
  if (request.regions_id().empty()) {
    TKV_CO_RETURN_IF_ERROR(leadership.core().Scatter(request.region_id()));
    response.set_finished_percentage(100);
    co_return response;
  }
  for (const uint64_t id : request.regions_id()) {
    if (!leadership.core().Scatter(id).ok()) response.add_failed_regions_id(id);
  }
  const int count = request.regions_id_size();
  response.set_finished_percentage(100 * (count - response.failed_regions_id_size()) / count);
  co_return response;
}

bool AwaitsReport(const scheduler::Scheduler& scheduler, const ScatterRegionRequest& request) {
  Leadership* const leadership = scheduler.leadership().get();
  if (leadership == nullptr) return false;
  const auto is_awaited = [&](uint64_t id) {
    return id != 0 && id < leadership->id_bound() &&
           leadership->core().regions().Find(id) == nullptr;
  };
  return is_awaited(request.region_id()) || std::ranges::any_of(request.regions_id(), is_awaited);
}

Answer<ScatterRegionResponse> ScatterRegions(SchedulerParts parts,
                                             const ScatterRegionRequest& request) {
  if (request.regions_id_size() > kSplitKeysMax) {
    co_return InvalidArgument("one request can scatter at most ", kSplitKeysMax, " regions");
  }
  for (int i = 0; i < kReportAttempts && AwaitsReport(parts.scheduler, request); ++i) {
    co_await SleepFor(parts.actor, kReportInterval);
  }
  co_return co_await parts.scheduler.Serve(ScatterKnown, request);
}

Answer<SplitAndScatterRegionsResponse> SplitAndScatter(SchedulerParts parts,
                                                       const SplitRegionsRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto split, co_await SplitRegions(parts, request));
  ScatterRegionRequest scatter;
  *scatter.mutable_header() = request.header();
  *scatter.mutable_regions_id() = split.regions_id();
  TKV_CO_ASSIGN_OR_RETURN(const auto scattered, co_await ScatterRegions(parts, scatter));
  SplitAndScatterRegionsResponse response;
  *response.mutable_header() = split.header();
  response.set_split_finished_percentage(split.finished_percentage());
  response.set_scatter_finished_percentage(scattered.finished_percentage());
  *response.mutable_regions_id() = split.regions_id();
  co_return response;
}

// Scattering takes several of our operators, with pauses. Clients expect one, and know its name.
Answer<schedulerpb::GetOperatorResponse> GetPdOperator(
    Leadership& leadership, const schedulerpb::GetOperatorRequest& request) {
  if (!leadership.core().IsScattering(request.region_id())) {
    co_return co_await scheduler::GetOperator(leadership, request);
  }
  schedulerpb::GetOperatorResponse response;
  response.set_region_id(request.region_id());
  response.set_desc("scatter-region");
  response.set_kind("peers");
  response.set_status(schedulerpb::RUNNING);
  co_return response;
}

template <typename Request, typename Response>
void AddForAdmins(const SchedulerParts& parts, const char* name,
                  Answer<Response> (*serve)(SchedulerParts, const Request&)) {
  parts.server.AddRpc({Concat("/pdpb.PD/", name), Role::kAdmin, CallKind::kUrgent,
                       parts.runner.Unary<Request, Response>(std::bind_front(serve, parts))});
}

}  // namespace

void InstallPlacement(const SchedulerParts& parts) {
  AddForAdmins(parts, "SplitRegions", SplitRegions);
  AddForAdmins(parts, "ScatterRegion", ScatterRegions);
  AddForAdmins(parts, "SplitAndScatterRegions", SplitAndScatter);
  parts.server.AddRpc({"/pdpb.PD/GetOperator", Role::kRead, CallKind::kUrgent,
                       parts.runner.AtLeader(parts.scheduler, GetPdOperator)});
  // A new client asks here whether another service finds regions. After an error, it would try
  // again for 5 s. No call writes to this storage, so the answer is always empty.
  parts.server.AddRpc(
      {"/meta_storagepb.MetaStorage/Get", Role::kRead, CallKind::kUrgent, [](UnaryCall& call) {
         call.SetResponse(rangepb::PlainResponse());
         call.Finish(absl::OkStatus());
       }});
}

}  // namespace tinykv::ranges
