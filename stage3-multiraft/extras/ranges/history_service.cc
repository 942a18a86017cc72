// This file connects holds.h and deleted_ranges.h to the network and to the scheduler's storage.
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "common/storage/timestamp.h"
#include "stage3-multiraft/extras/care/format_level.h"
#include "stage3-multiraft/extras/ranges/deleted_ranges.h"
#include "stage3-multiraft/extras/ranges/holds.h"
#include "stage3-multiraft/extras/ranges/scheduler_services.h"
#include "stage3-multiraft/scheduler/service/etcd_calls.h"

namespace tinykv::ranges {
namespace {

using rangepb::DeletionRequest;
using rangepb::DeletionResponse;
using scheduler::Answer;
using scheduler::Leadership;

// PD's client repeats no call, and waits for 3 s.
constexpr int kLevelAttempts = 100;
constexpr Duration kLevelInterval = std::chrono::milliseconds(25);

// A new timestamp takes less time than this.
constexpr uint64_t kTimestampMillisMax = 10'000;

// Makes a change with a function of holds.h.
template <typename Request, typename Response, auto Change>
Answer<Response> ChangeAndSave(Leadership& leadership, const Request& request) {
  scheduler::Records& records = leadership.records();
  TKV_CO_ASSIGN_OR_RETURN(Response response,
                          Change(records, leadership.timestamps().NowMillis(), request));
  WriteSet writes = scheduler::SafePointWrites(records);
  TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(writes)));
  co_return response;
}

// Returns a reader unless another member may have changed the records.
Answer<std::unique_ptr<StorageReader>> ConfirmedReader(Leadership& leadership) {
  kvrpcpb::Context context;
  context.set_term(leadership.term());
  co_return co_await leadership.storage().Reader(context);
}

Answer<rangepb::GetGCStateResponse> ReadGCState(Leadership& leadership,
                                                const rangepb::GetGCStateRequest& request) {
  // The records in memory may have a safe point that will never be saved.
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await ConfirmedReader(leadership));
  TKV_CO_ASSIGN_OR_RETURN(const scheduler::Records saved, scheduler::LoadRecords(*reader));
  co_return GetGCState(saved, leadership.timestamps().NowMillis(), request);
}

absl::StatusOr<rangepb::DeletedRanges> DeletionsOf(const scheduler::Records& records) {
  rangepb::DeletedRanges all;
  if (all.ParseFromString(records.deleted_ranges)) return all;
  return DataLoss("the scheduler's record of deleted ranges is damaged");
}

absl::Status Remember(scheduler::Records& records, rangepb::DeletedRange range,
                      uint64_t timestamp) {
  TKV_ASSIGN_OR_RETURN(rangepb::DeletedRanges all, DeletionsOf(records));
  range.set_timestamp(timestamp);
  AddDeletion(all, range, records.safe_point);
  records.deleted_ranges = all.SerializeAsString();
  return absl::OkStatus();
}

Answer<DeletionResponse> NoteDeletion(Leadership& leadership, const DeletionRequest& request) {
  scheduler::Records& records = leadership.records();
  // No stream may pass the timestamp before the entry exists. So begin with a later one.
  const uint64_t later_ms = leadership.timestamps().NowMillis() + kTimestampMillisMax;
  TKV_CO_RETURN_IF_ERROR(Remember(records, request.range(), later_ms << kLogicalBits));
  TKV_CO_ASSIGN_OR_RETURN(const auto now, co_await leadership.timestamps().Take(1));
  TKV_CO_RETURN_IF_ERROR(Remember(records, request.range(), ToNumber(now)));
  WriteSet writes;
  writes.Put(ColumnFamily::kDefault, scheduler::kDeletedRangesKey, records.deleted_ranges);
  TKV_CO_RETURN_IF_ERROR(co_await leadership.Save(std::move(writes)));
  DeletionResponse response;
  response.set_timestamp(ToNumber(now));
  co_return response;
}

Answer<DeletionResponse> FindDeletion(Leadership& leadership, const DeletionRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await ConfirmedReader(leadership));
  TKV_CO_ASSIGN_OR_RETURN(const auto all, DeletionsOf(leadership.records()));
  DeletionResponse response;
  response.set_timestamp(LastDeletion(all, request.range()));
  co_return response;
}

// Older clients raise the safe point in etcd. They send this call to any member.
Answer<etcdserverpb::PutResponse> PutSafePoint(ClusterCaller& caller,
                                               const etcdserverpb::PutRequest& request) {
  uint64_t target = 0;
  if (request.key() != scheduler::kEtcdSafePointKey ||
      !absl::SimpleAtoi(request.value(), &target)) {
    co_return InvalidArgument("the scheduler is no etcd; it stores only a timestamp under ",
                              scheduler::kEtcdSafePointKey);
  }
  rangepb::AdvanceRequest advance;
  advance.set_target(target);
  rangepb::AdvanceResponse reached;
  const char* const path = "/pdpb.PD/AdvanceTxnSafePoint";
  TKV_CO_RETURN_IF_ERROR(co_await caller.AskScheduler(path, advance, reached));
  if (reached.new_safe_point() >= target) co_return etcdserverpb::PutResponse();
  co_return FailedPrecondition(reached.blocker_description(), " keeps the safe point at ",
                               reached.new_safe_point());
}

// Runs `serve` as soon as the format level allows `feature`. In a new cluster, this takes a moment.
template <typename Request, typename Response>
Answer<Response> ServeAtLevel(SchedulerParts parts, const char* feature,
                              Answer<Response> (*serve)(Leadership&, const Request&),
                              const Request& request) {
  for (int attempt = 1; parts.scheduler.leadership() != nullptr; ++attempt) {
    const absl::Status allowed = parts.care.CheckFormatLevel(care::kLevelOfHistory, feature);
    if (allowed.ok()) break;
    if (!absl::IsUnavailable(allowed) || attempt == kLevelAttempts) co_return allowed;
    co_await SleepFor(parts.actor, kLevelInterval);
  }
  co_return co_await parts.scheduler.Serve(serve, request);
}

template <typename Request, typename Response>
Rpc::Unary AtLevel(const SchedulerParts& parts, const char* feature,
                   Answer<Response> (*serve)(Leadership&, const Request&)) {
  return parts.runner.Unary<Request, Response>(
      [=](const Request& request) { return ServeAtLevel(parts, feature, serve, request); });
}

}  // namespace

void InstallHistory(const SchedulerParts& parts, bool serves_pd) {
  using rangepb::AdvanceRequest, rangepb::AdvanceResponse;
  using rangepb::BarrierRequest, rangepb::BarrierResponse;
  using rangepb::ServiceSafePointRequest, rangepb::ServiceSafePointResponse;
  using enum Role;
  const auto at_leader = [&](auto serve) { return parts.runner.AtLeader(parts.scheduler, serve); };
  const auto own = [&](const char* name, Role role, const Rpc::Unary& serve) {
    parts.server.AddRpc({Concat("/rangepb.History/", name), role, serve});
  };
  const auto pd = [&](const char* name, Role role, const Rpc::Unary& serve) {
    if (serves_pd) parts.server.AddRpc({Concat("/pdpb.PD/", name), role, serve});
  };
  const auto both = [&](const char* name, Role role, const Rpc::Unary& serve) {
    own(name, role, serve);
    pd(name, role, serve);
  };
  const char* const hold = "a hold with a name";
  own("NoteDeletion", kStore, AtLevel(parts, "deleting a range", NoteDeletion));
  own("FindDeletion", kStore, at_leader(FindDeletion));
  both("GetGCState", kRead, at_leader(ReadGCState));
  both("SetGCBarrier", kAdmin,
       AtLevel(parts, hold, &ChangeAndSave<BarrierRequest, BarrierResponse, SetGCBarrier>));
  both("DeleteGCBarrier", kAdmin,
       at_leader(&ChangeAndSave<BarrierRequest, BarrierResponse, DeleteGCBarrier>));
  pd("UpdateServiceGCSafePoint", kAdmin,
     AtLevel(parts, hold,
             &ChangeAndSave<ServiceSafePointRequest, ServiceSafePointResponse,
                            UpdateServiceGCSafePoint>));
  pd("AdvanceTxnSafePoint", kAdmin,
     at_leader(&ChangeAndSave<AdvanceRequest, AdvanceResponse, AdvanceTxnSafePoint>));
  pd("AdvanceGCSafePoint", kAdmin,
     at_leader(&ChangeAndSave<AdvanceRequest, AdvanceResponse, AdvanceGCSafePoint>));
  if (!serves_pd) return;
  parts.server.AddRpc({"/etcdserverpb.KV/Put", kAdmin,
                       parts.runner.Unary<etcdserverpb::PutRequest, etcdserverpb::PutResponse>(
                           std::bind_front(PutSafePoint, std::ref(parts.caller)))});
}

}  // namespace tinykv::ranges
