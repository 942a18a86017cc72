#include "stage3-multiraft/server/scheduler_service.h"

#include <utility>

#include "stage3-multiraft/scheduler/service/cluster_calls.h"
#include "stage3-multiraft/scheduler/service/etcd_calls.h"
#include "stage3-multiraft/scheduler/service/region_calls.h"
#include "stage3-multiraft/scheduler/service/store_calls.h"
#include "stage3-multiraft/server/bidi_stream.h"

namespace tinykv {
namespace {

std::string PathOf(const char* method) { return Concat("/schedulerpb.Scheduler/", method); }

// Returns an rpc that only the leading scheduler answers.
template <typename Request, typename Response>
Rpc::Unary AtLeader(scheduler::Scheduler& scheduler, CallRunner& runner,
                    scheduler::Answer<Response> (*call)(scheduler::Leadership&, const Request&)) {
  return runner.Unary<Request, Response>(
      [&scheduler, call](const Request& request) { return scheduler.Serve(call, request); });
}

void AddLeaderCalls(Server& server, scheduler::Scheduler& scheduler, CallRunner& runner) {
  const auto add = [&](const char* name, Role role, auto call) {
    server.AddRpc({PathOf(name), role, AtLeader(scheduler, runner, call)});
  };
  using enum Role;
  add("IsBootstrapped", kRead, scheduler::IsBootstrapped);
  add("GetStore", kRead, scheduler::GetStore);
  add("GetAllStores", kRead, scheduler::GetAllStores);
  add("GetRegion", kRead, scheduler::GetRegion);
  add("GetPrevRegion", kRead, scheduler::GetPrevRegion);
  add("GetRegionByID", kRead, scheduler::GetRegionByID);
  add("ScanRegions", kRead, scheduler::ScanRegions);
  add("GetClusterConfig", kRead, scheduler::GetClusterConfig);
  add("GetGCSafePoint", kRead, scheduler::GetGCSafePoint);
  add("GetOperator", kRead, scheduler::GetOperator);
  add("GetAllOperators", kRead, scheduler::GetAllOperators);
  add("PutClusterConfig", kAdmin, scheduler::PutClusterConfig);
  add("UpdateGCSafePoint", kAdmin, scheduler::UpdateGCSafePoint);
  add("ScatterRegion", kAdmin, scheduler::ScatterRegion);
  add("SetStoreState", kAdmin, scheduler::SetStoreState);
  add("Bootstrap", kStore, scheduler::Bootstrap);
  add("AllocID", kStore, scheduler::AllocID);
  add("PutStore", kStore, scheduler::PutStore);
  add("StoreHeartbeat", kStore, scheduler::StoreHeartbeat);
  add("AskSplit", kStore, scheduler::AskSplit);
}

void AddStreams(Server& server, scheduler::Scheduler& scheduler, CallRunner& runner) {
  // Timestamps do not wait for the scheduler's actor.
  const Rpc::Stream timestamps = [&] {
    return new BidiStream<schedulerpb::TsoRequest, schedulerpb::TsoResponse>(
        runner, InlineExecutor(), [&](const auto& request) { return scheduler.Tso(request); });
  };
  server.AddRpc({PathOf("Tso"), Role::kRead, timestamps});
  const Rpc::Stream reports = [&] {
    return new BidiStream<scheduler::RegionReport, scheduler::Order>(
        runner, runner.actor(),
        [&](const auto& report) { return scheduler.Serve(scheduler::RegionHeartbeat, report); });
  };
  server.AddRpc({PathOf("RegionHeartbeat"), Role::kStore, reports});
}

}  // namespace

void InstallScheduler(Server& server, scheduler::Scheduler& scheduler, Storage& records,
                      CallRunner& runner) {
  AddLeaderCalls(server, scheduler, runner);
  AddStreams(server, scheduler, runner);
  server.AddRpc({PathOf("GetMembers"), Role::kRead,
                 runner.Unary<schedulerpb::GetMembersRequest, schedulerpb::GetMembersResponse>(
                     [&](const auto& request) { return scheduler.GetMembers(request); })});
  server.AddRpc({"/etcdserverpb.KV/Range", Role::kRead,
                 runner.Unary<etcdserverpb::RangeRequest, etcdserverpb::RangeResponse>(
                     [&](const auto& request) { return scheduler::Range(records, request); })});
  server.AddRpc({"/etcdserverpb.Cluster/MemberList", Role::kRead,
                 runner.Unary<etcdserverpb::MemberListRequest, etcdserverpb::MemberListResponse>(
                     [&](const auto&) { return scheduler::MemberList(scheduler); })});
}

}  // namespace tinykv
