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

void AddLeaderCalls(Server& server, scheduler::Scheduler& scheduler, CallRunner& runner) {
  const auto add = [&](const char* name, Role role, CallKind kind, auto call) {
    server.AddRpc({PathOf(name), role, kind, runner.AtLeader(scheduler, call)});
  };
  using enum Role;
  using enum CallKind;
  add("IsBootstrapped", kRead, kUrgent, scheduler::IsBootstrapped);
  add("GetStore", kRead, kUrgent, scheduler::GetStore);
  add("GetAllStores", kRead, kUrgent, scheduler::GetAllStores);
  add("GetRegion", kRead, kUrgent, scheduler::GetRegion);
  add("GetPrevRegion", kRead, kUrgent, scheduler::GetPrevRegion);
  add("GetRegionByID", kRead, kUrgent, scheduler::GetRegionByID);
  add("ScanRegions", kRead, kUrgent, scheduler::ScanRegions);
  add("GetClusterConfig", kRead, kUrgent, scheduler::GetClusterConfig);
  add("GetGCSafePoint", kRead, kUrgent, scheduler::GetGCSafePoint);
  add("GetOperator", kRead, kUrgent, scheduler::GetOperator);
  add("GetAllOperators", kRead, kUrgent, scheduler::GetAllOperators);
  add("PutClusterConfig", kAdmin, kUrgent, scheduler::PutClusterConfig);
  add("UpdateGCSafePoint", kAdmin, kUrgent, scheduler::UpdateGCSafePoint);
  add("ScatterRegion", kAdmin, kUrgent, scheduler::ScatterRegion);
  add("MoveRegion", kAdmin, kUrgent, scheduler::MoveRegion);
  add("SetStoreState", kAdmin, kUrgent, scheduler::SetStoreState);
  add("Bootstrap", kStore, kUrgent, scheduler::Bootstrap);
  add("AllocID", kStore, kUrgent, scheduler::AllocID);
  add("PutStore", kStore, kUrgent, scheduler::PutStore);
  add("StoreHeartbeat", kStore, kUrgent, scheduler::StoreHeartbeat);
  add("AskSplit", kStore, kUrgent, scheduler::AskSplit);
}

void AddStreams(Server& server, scheduler::Scheduler& scheduler, CallRunner& runner) {
  // Timestamps do not wait for the scheduler's actor.
  server.AddRpc(BidiRpc<schedulerpb::TsoRequest, schedulerpb::TsoResponse>(
      PathOf("Tso"), Role::kRead, CallKind::kTimestamp, runner, InlineExecutor(),
      [&](const auto& request) { return scheduler.Tso(request); }));
  server.AddRpc(BidiRpc<scheduler::RegionReport, scheduler::Order>(
      PathOf("RegionHeartbeat"), Role::kStore, CallKind::kUrgent, runner, runner.actor(),
      [&](const auto& report) { return scheduler.Serve(scheduler::RegionHeartbeat, report); }));
}

}  // namespace

Rpc::Unary ServeMembers(scheduler::Scheduler& scheduler, CallRunner& runner) {
  return runner.Unary<schedulerpb::GetMembersRequest, schedulerpb::GetMembersResponse>(
      [&](const auto& request) { return scheduler.GetMembers(request); });
}

void InstallScheduler(Server& server, scheduler::Scheduler& scheduler, Storage& records,
                      CallRunner& runner, const scheduler::SafePointOfLeader& ask_leader) {
  AddLeaderCalls(server, scheduler, runner);
  AddStreams(server, scheduler, runner);
  server.AddRpc(
      {PathOf("GetMembers"), Role::kRead, CallKind::kUrgent, ServeMembers(scheduler, runner)});
  server.AddRpc({"/etcdserverpb.KV/Range", Role::kRead, CallKind::kUrgent,
                 runner.Unary<etcdserverpb::RangeRequest, etcdserverpb::RangeResponse>(
                     [&records, ask_leader](const auto& request) {
                       return scheduler::Range(records, request, ask_leader);
                     })});
  server.AddRpc({"/etcdserverpb.Cluster/MemberList", Role::kRead, CallKind::kUrgent,
                 runner.Unary<etcdserverpb::MemberListRequest, etcdserverpb::MemberListResponse>(
                     [&](const auto&) { return scheduler::MemberList(scheduler); })});
}

}  // namespace tinykv
