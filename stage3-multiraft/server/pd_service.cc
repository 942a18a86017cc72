#include "stage3-multiraft/server/pd_service.h"

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "stage3-multiraft/scheduler/service/cluster_calls.h"
#include "stage3-multiraft/scheduler/service/pd_calls.h"
#include "stage3-multiraft/scheduler/service/region_calls.h"
#include "stage3-multiraft/scheduler/service/store_calls.h"
#include "stage3-multiraft/server/bidi_stream.h"
#include "stage3-multiraft/server/scheduler_service.h"

namespace tinykv {
namespace {

using scheduler::Answer;
using scheduler::Leadership;
using schedulerpb::GetRegionRequest;
using schedulerpb::GetRegionResponse;
using RegionFinder = Answer<GetRegionResponse> (*)(Leadership&, const GetRegionRequest&);

// Together, the attempts take less than the shortest timeout of the clients, which is 2 s.
constexpr int kFindAttempts = 75;
constexpr Duration kFindInterval = std::chrono::milliseconds(20);

// A region is unknown for a moment after a split, and after the scheduler has got a new leader.
// Some clients would pass this on to their users as an error.
Answer<GetRegionResponse> WaitForRegion(scheduler::Scheduler& scheduler, Executor& actor,
                                        RegionFinder find, const GetRegionRequest& request) {
  for (int attempt = 1;; ++attempt) {
    absl::StatusOr<GetRegionResponse> found = co_await scheduler.Serve(find, request);
    if (!found.ok() || found->has_region() || attempt == kFindAttempts) co_return found;
    co_await SleepFor(actor, kFindInterval);
  }
}

// When a stream ends with these words, client-go looks for the new leader at once.
template <typename Response>
Answer<std::optional<Response>> SayingNotLeader(Answer<std::optional<Response>> answer) {
  absl::StatusOr<std::optional<Response>> result = co_await std::move(answer);
  if (absl::IsUnavailable(result.status())) co_return Annotate(result.status(), "not leader");
  co_return result;
}

// client-go repeats a lookup that finds nothing, so this need not wait.
Answer<std::optional<pdpb::QueryRegionResponse>> QueryRegions(
    scheduler::Scheduler& scheduler, const pdpb::QueryRegionRequest& request) {
  co_return co_await scheduler.Serve(scheduler::QueryPdRegions, request);
}

}  // namespace

void InstallPd(Server& server, scheduler::Scheduler& scheduler, CallRunner& runner,
               Executor& actor) {
  const auto add = [&](const char* name, Role role, CallKind kind, auto serve) {
    server.AddRpc({Concat("/pdpb.PD/", name), role, kind, std::move(serve)});
  };
  const auto waiting = [&](RegionFinder find) {
    return runner.Unary<GetRegionRequest, GetRegionResponse>(
        [&, find](const auto& request) { return WaitForRegion(scheduler, actor, find, request); });
  };
  using enum Role;
  using enum CallKind;
  add("GetMembers", kRead, kUrgent, ServeMembers(scheduler, runner));
  server.AddRpc(BidiRpc<schedulerpb::TsoRequest, schedulerpb::TsoResponse>(
      "/pdpb.PD/Tso", kRead, kTimestamp, runner, InlineExecutor(),
      [&](const auto& request) { return SayingNotLeader(scheduler.Tso(request)); }));
  add("IsBootstrapped", kRead, kUrgent, runner.AtLeader(scheduler, scheduler::IsBootstrapped));
  add("GetStore", kRead, kUrgent, runner.AtLeader(scheduler, scheduler::GetPdStore));
  add("GetAllStores", kRead, kUrgent, runner.AtLeader(scheduler, scheduler::GetAllPdStores));
  add("GetRegion", kRead, kUrgent, waiting(scheduler::GetRegion));
  add("GetPrevRegion", kRead, kUrgent, waiting(scheduler::GetPrevRegion));
  add("GetRegionByID", kRead, kUrgent, runner.AtLeader(scheduler, scheduler::GetRegionByID));
  add("ScanRegions", kRead, kUrgent, runner.AtLeader(scheduler, scheduler::ScanPdRegions));
  server.AddRpc(BidiRpc<pdpb::QueryRegionRequest, pdpb::QueryRegionResponse>(
      "/pdpb.PD/QueryRegion", kRead, kUrgent, runner, runner.actor(),
      [&](const auto& request) { return SayingNotLeader(QueryRegions(scheduler, request)); }));
  add("GetGCSafePoint", kRead, kUrgent, runner.AtLeader(scheduler, scheduler::GetGCSafePoint));
  add("UpdateGCSafePoint", kAdmin, kUrgent,
      runner.AtLeader(scheduler, scheduler::UpdateGCSafePoint));
}

}  // namespace tinykv
