// This file connects holds.h and deleted_ranges.h to the network and to the scheduler's storage.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "common/base/address.h"
#include "common/env/coroutine.h"
#include "common/storage/clock_history.h"
#include "common/storage/timestamp.h"
#include "database/history/deleted_ranges.h"
#include "database/history/holds.h"
#include "database/server/scheduler_services.h"
#include "database/upgrades/format_level.h"
#include "stage3-multiraft/scheduler/service/etcd_calls.h"

namespace tinykv::ranges {
namespace {

using rangepb::DeletionRequest;
using rangepb::DeletionResponse;
using scheduler::Answer;
using scheduler::Leadership;

constexpr Duration kMarkInterval = std::chrono::milliseconds(200);

// client-go waits 5 s for the safe point. An election takes about one.
constexpr Duration kSafePointTimeout = std::chrono::seconds(2);
constexpr Duration kSafePointAttemptTimeout = std::chrono::seconds(1);
constexpr Duration kSafePointRetryInterval = std::chrono::milliseconds(100);

// Makes a change with a function of holds.h.
template <typename Request, typename Response, auto Change>
Answer<Response> ChangeAndSave(Leadership& leadership, const Request& request) {
  scheduler::Records& records = leadership.records();
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t now_ms, leadership.NowMillis());
  TKV_CO_ASSIGN_OR_RETURN(Response response, Change(records, now_ms, request));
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
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t now_ms, leadership.NowMillis());
  co_return GetGCState(saved, now_ms, request);
}

asio::awaitable<absl::Status> SaveBreaks(Leadership& leadership,
                                         const rangepb::DeletedRanges& all) {
  leadership.records().deleted_ranges = all.SerializeAsString();
  WriteSet writes;
  writes.Put(ColumnFamily::kDefault, scheduler::kDeletedRangesKey,
             leadership.records().deleted_ranges);
  return leadership.Save(std::move(writes));
}

Answer<DeletionResponse> NoteDeletion(Leadership& leadership, const DeletionRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto now, co_await leadership.timestamps().Take(1));
  TKV_CO_ASSIGN_OR_RETURN(auto all, ParseDeletions(leadership.records().deleted_ranges));
  rangepb::DeletedRange range = request.range();
  range.set_timestamp(ToNumber(now));
  AddDeletion(all, range, leadership.records().safe_point);
  TKV_CO_RETURN_IF_ERROR(co_await SaveBreaks(leadership, all));
  DeletionResponse response;
  response.set_timestamp(range.timestamp());
  *response.mutable_all() = std::move(all);
  co_return response;
}

Answer<DeletionResponse> NoteRestore(Leadership& leadership, const DeletionRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto now, co_await leadership.timestamps().Take(1));
  TKV_CO_ASSIGN_OR_RETURN(auto all, ParseDeletions(leadership.records().deleted_ranges));
  all.set_restored_at(std::max(all.restored_at(), ToNumber(now)));
  // A backup has no past. So before the cluster's own history, a reader would find no keys.
  const int64_t created_ms = BeginningMs(leadership.records().clock_history);
  rangepb::DeletedRange all_keys;
  all_keys.set_cause(rangepb::DeletedRange::Restore);
  all_keys.set_timestamp(request.has_range() ? ToNumber(now)
                                             : static_cast<uint64_t>(created_ms) << kLogicalBits);
  if (all_keys.timestamp() != 0) AddDeletion(all, all_keys, leadership.records().safe_point);
  TKV_CO_RETURN_IF_ERROR(co_await SaveBreaks(leadership, all));
  DeletionResponse response;
  response.set_timestamp(all.restored_at());
  co_return response;
}

Answer<DeletionResponse> ListDeletions(Leadership& leadership, const DeletionRequest& /*request*/) {
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await ConfirmedReader(leadership));
  DeletionResponse response;
  TKV_CO_ASSIGN_OR_RETURN(*response.mutable_all(),
                          ParseDeletions(leadership.records().deleted_ranges));
  co_return response;
}

Answer<DeletionResponse> FindDeletion(Leadership& leadership, const DeletionRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto listed, co_await ListDeletions(leadership, request));
  const rangepb::DeletedRange* last = LastBreak(listed.all(), request.range());
  const bool is_later = last != nullptr && last->timestamp() > listed.all().restored_at();
  DeletionResponse response;
  response.set_timestamp(is_later ? last->timestamp() : listed.all().restored_at());
  response.set_cause(is_later ? last->cause() : rangepb::DeletedRange::Restore);
  co_return response;
}

// Records that the cluster has started from a copy of the files, unless this is done or not so.
// Errors: kUnavailable if this member does not lead.
asio::awaitable<absl::Status> MarkCopy(SchedulerParts parts) {
  if (parts.copy.cluster_id == 0) co_return absl::OkStatus();
  const std::shared_ptr<Leadership> leadership = parts.scheduler.leadership();
  if (leadership == nullptr) co_return Unavailable("this scheduler is not the leader");
  TKV_CO_ASSIGN_OR_RETURN(auto all, ParseDeletions(leadership->records().deleted_ranges));
  if (all.restored_cluster() == parts.copy.cluster_id) co_return absl::OkStatus();
  all.set_restored_cluster(parts.copy.cluster_id);
  all.set_restored_at(std::max(all.restored_at(), parts.copy.started_at));
  co_return co_await SaveBreaks(*leadership, all);
}

// A later leader may have got its data from this one, so this must not wait for a stream.
asio::awaitable<void> MarkCopySoon(SchedulerParts parts) {
  while (true) {
    // Streams get the same error, because each of their requests tries again.
    const absl::Status marked = co_await MarkCopy(parts);
    if (marked.ok()) co_return;
    co_await SleepFor(parts.actor, kMarkInterval);
  }
}

Answer<DeletionResponse> FindForStream(SchedulerParts parts, const DeletionRequest& request) {
  TKV_CO_RETURN_IF_ERROR(co_await MarkCopy(parts));
  co_return co_await parts.scheduler.Serve(FindDeletion, request);
}

// Older clients of TiKV raise the safe point in etcd. They send this call to any member.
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

// Runs `serve` if the format level allows `feature`.
template <typename Request, typename Response>
Answer<Response> ServeAtLevel(SchedulerParts parts, const char* feature,
                              Answer<Response> (*serve)(Leadership&, const Request&),
                              const Request& request) {
  if (parts.scheduler.leadership() != nullptr) {
    TKV_CO_RETURN_IF_ERROR(parts.hooks.CheckFormatLevel(control::kLevelOfHistory, feature));
  }
  co_return co_await parts.scheduler.Serve(serve, request);
}

template <typename Request, typename Response>
Rpc::Unary AtLevel(const SchedulerParts& parts, const char* feature,
                   Answer<Response> (*serve)(Leadership&, const Request&)) {
  return parts.runner.Unary<Request, Response>(
      [=](const Request& request) { return ServeAtLevel(parts, feature, serve, request); });
}

// Only a deletion needs a format level, because older programs ignore the record of breaks.
Answer<DeletionResponse> NoteBreak(const SchedulerParts& parts, const DeletionRequest& request) {
  if (request.range().cause() != rangepb::DeletedRange::Deletion) {
    return parts.scheduler.Serve(NoteDeletion, request);
  }
  return ServeAtLevel(parts, "deleting a range", NoteDeletion, request);
}

}  // namespace

Answer<uint64_t> AskLeaderForSafePoint(scheduler::Scheduler& scheduler, Executor& actor,
                                       ClusterCaller& caller) {
  const Duration deadline = SystemClock().Now() + kSafePointTimeout;
  const schedulerpb::GetMembersRequest question;
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(const auto members, co_await scheduler.GetMembers(question));
    absl::Status status = Unavailable("no member leads");
    if (members.has_leader()) {
      schedulerpb::GetGCSafePointRequest request;
      request.mutable_header()->set_cluster_id(members.header().cluster_id());
      schedulerpb::GetGCSafePointResponse response;
      const std::string address = AddressInUrl(members.leader().client_urls(0));
      // Followers refuse this call, so it cannot go round in a circle.
      const std::string path = "/schedulerpb.Scheduler/GetGCSafePoint";
      status = co_await caller.Send(address, path, request, response, kSafePointAttemptTimeout);
      if (status.ok()) status = StatusOfHeader(response.header());
      if (status.ok()) co_return response.safe_point();
    }
    if (SystemClock().Now() >= deadline) {
      co_return Unavailable("the leading scheduler does not tell the safe point: ",
                            MessageOf(status));
    }
    co_await SleepFor(actor, kSafePointRetryInterval);
  }
}

void InstallHistory(const SchedulerParts& parts, bool serves_pd) {
  using rangepb::AdvanceRequest, rangepb::AdvanceResponse;
  using rangepb::BarrierRequest, rangepb::BarrierResponse;
  using rangepb::ServiceSafePointRequest, rangepb::ServiceSafePointResponse;
  using enum Role;
  using enum CallKind;
  const auto at_leader = [&](auto serve) { return parts.runner.AtLeader(parts.scheduler, serve); };
  const auto own = [&](const char* name, Role role, CallKind kind, const Rpc::Unary& serve) {
    parts.server.AddRpc({Concat("/rangepb.History/", name), role, kind, serve});
  };
  const auto pd = [&](const char* name, Role role, CallKind kind, const Rpc::Unary& serve) {
    if (serves_pd) parts.server.AddRpc({Concat("/pdpb.PD/", name), role, kind, serve});
  };
  const auto both = [&](const char* name, Role role, CallKind kind, const Rpc::Unary& serve) {
    own(name, role, kind, serve);
    pd(name, role, kind, serve);
  };
  const char* const hold = "a hold with a name";
  const auto with_parts = [&](auto serve) {
    return parts.runner.Unary<DeletionRequest, DeletionResponse>(std::bind_front(serve, parts));
  };
  own("NoteDeletion", kStore, kUrgent, with_parts(NoteBreak));
  own("NoteRestore", kAdmin, kUrgent, at_leader(NoteRestore));
  own("FindDeletion", kRead, kUrgent, with_parts(FindForStream));
  own("ListDeletions", kRead, kUrgent, at_leader(ListDeletions));
  if (parts.copy.cluster_id != 0) {
    StartCoroutine(AsioExecutor(parts.actor), MarkCopySoon(parts));
  }
  both("GetGCState", kRead, kUrgent, at_leader(ReadGCState));
  both("SetGCBarrier", kAdmin, kUrgent,
       AtLevel(parts, hold, &ChangeAndSave<BarrierRequest, BarrierResponse, SetGCBarrier>));
  both("DeleteGCBarrier", kAdmin, kUrgent,
       at_leader(&ChangeAndSave<BarrierRequest, BarrierResponse, DeleteGCBarrier>));
  pd("UpdateServiceGCSafePoint", kAdmin, kUrgent,
     AtLevel(parts, hold,
             &ChangeAndSave<ServiceSafePointRequest, ServiceSafePointResponse,
                            UpdateServiceGCSafePoint>));
  pd("AdvanceTxnSafePoint", kAdmin, kUrgent,
     at_leader(&ChangeAndSave<AdvanceRequest, AdvanceResponse, AdvanceTxnSafePoint>));
  pd("AdvanceGCSafePoint", kAdmin, kUrgent,
     at_leader(&ChangeAndSave<AdvanceRequest, AdvanceResponse, AdvanceGCSafePoint>));
  if (!serves_pd) return;
  parts.server.AddRpc({"/etcdserverpb.KV/Put", kAdmin, kUrgent,
                       parts.runner.Unary<etcdserverpb::PutRequest, etcdserverpb::PutResponse>(
                           std::bind_front(PutSafePoint, std::ref(parts.caller)))});
}

}  // namespace tinykv::ranges
