#include "database/backup/cluster_history.h"

#include <utility>

#include "clients/ctl/time_text.h"
#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/raw_status.h"
#include "common/client/txn/change_page.h"
#include "database/backup/remote_cluster.h"
#include "database/history/deleted_ranges.h"

namespace tinykv::ctl::backup {
namespace {

template <typename Response, typename Request>
absl::StatusOr<Response> AskAboutHistory(ranges::ClusterCaller& scheduler, const char* name,
                                         Request request) {
  const std::string path = Concat("/rangepb.History/", name);
  Response response;
  TKV_RETURN_IF_ERROR(
      WaitFor(InlineExecutor(), scheduler.AskScheduler(path.c_str(), request, response)));
  return response;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ClusterHistory>> ClusterHistory::Open(
    const ClientOptions& options, const ClusterHistory* earlier) {
  std::unique_ptr<ClusterHistory> history(new ClusterHistory());  // private constructor
  ClientOptions first = earlier == nullptr ? options : ForLongJob(options, earlier->store_);
  first.executor = history->timers_.get();
  TKV_ASSIGN_OR_RETURN(const auto connection, Connection::Open(first));
  const auto store =
      connection->Call(&Connection::Rpcs::StoreStatus, kvrpcpb::StoreStatusRequest());
  if (!absl::IsUnimplemented(store.status())) TKV_RETURN_IF_ERROR(RawStatusOf(store));
  if (!store.ok() || !store->has_transactions()) {
    return FailedPrecondition("raw keys have no past; this needs a cluster with transactions");
  }
  history->store_ = *store;
  history->options_ = ForLongJob(options, *store);
  TKV_RETURN_IF_ERROR(history->Connect());
  return history;
}

absl::StatusOr<uint64_t> ClusterHistory::Now() {
  return WaitFor(InlineExecutor(), cluster_->Timestamp());
}

absl::StatusOr<ClusterHistory::Horizon> ClusterHistory::HorizonOf(const std::string& start,
                                                                  const std::string& end) {
  // The scheduler forgets the breaks below the safe point, so ask for them first.
  TKV_ASSIGN_OR_RETURN(const auto listed,
                       AskAboutHistory<rangepb::DeletionResponse>(*scheduler_, "ListDeletions",
                                                                  rangepb::DeletionRequest()));
  TKV_ASSIGN_OR_RETURN(const uint64_t safe_point,
                       WaitFor(InlineExecutor(), database_->OldestTimestamp()));
  Horizon horizon = {safe_point,
                     "the cluster has deleted its versions before " + DateText(safe_point)};
  const auto add_break = [&](rangepb::DeletedRange::Cause cause, uint64_t timestamp) {
    if (timestamp <= horizon.timestamp) return;
    horizon = {timestamp, Concat("a range of the keys ", ranges::BreakText(cause, timestamp), " (",
                                 DateText(timestamp), ")")};
  };
  add_break(rangepb::DeletedRange::Restore, listed.all().restored_at());
  if (const auto* last = ranges::LastBreak(listed.all(), ranges::RangeOf(start, end))) {
    add_break(last->cause(), last->timestamp());
  }
  return horizon;
}

absl::Status ClusterHistory::ReadPages(const Selection& changes, PageVisitor visit) {
  kvextpb::ChangesRequest request;
  request.set_start_key(changes.start);
  request.set_end_key(changes.end);
  request.set_after(changes.after);
  request.set_until(changes.until);
  while (changes.after < changes.until && changes.HasKey(request.start_key())) {
    TKV_ASSIGN_OR_RETURN(kvextpb::ChangesResponse page,
                         WaitFor(InlineExecutor(), ReadChangePage(*services_, request)));
    request.set_start_key(page.next_key());
    request.set_start_version(page.next_version());
    TKV_RETURN_IF_ERROR(visit(page));
    if (request.start_key().empty()) break;
  }
  return absl::OkStatus();
}

absl::Status ClusterHistory::ReadChanges(const Selection& changes, ChangeVisitor visit) {
  return ReadPages(changes, [&](kvextpb::ChangesResponse& page) {
    for (kvextpb::Change& change : *page.mutable_changes()) TKV_RETURN_IF_ERROR(visit(change));
    return absl::OkStatus();
  });
}

absl::StatusOr<std::map<std::string, uint64_t>> ClusterHistory::Holds() {
  TKV_ASSIGN_OR_RETURN(const auto response,
                       AskAboutHistory<rangepb::GetGCStateResponse>(*scheduler_, "GetGCState",
                                                                    rangepb::GetGCStateRequest()));
  std::map<std::string, uint64_t> holds;
  for (const rangepb::Barrier& hold : response.state().barriers()) {
    holds[hold.name()] = hold.timestamp();
  }
  return holds;
}

absl::Status ClusterHistory::SetHold(const std::string& name, uint64_t timestamp,
                                     std::chrono::seconds ttl) {
  rangepb::BarrierRequest request;
  request.set_name(name);
  request.set_timestamp(timestamp);
  request.set_ttl_seconds(ttl.count());
  return AskAboutHistory<rangepb::BarrierResponse>(*scheduler_, "SetGCBarrier", request).status();
}

absl::Status ClusterHistory::EndHold(const std::string& name) {
  rangepb::BarrierRequest request;
  request.set_name(name);
  return AskAboutHistory<rangepb::BarrierResponse>(*scheduler_, "DeleteGCBarrier", request)
      .status();
}

absl::Status ClusterHistory::Connect() {
  options_.executor = timers_.get();
  TKV_ASSIGN_OR_RETURN(cluster_, GrpcCluster::Open(options_));
  const TransactionOptions limits = {.deadline = options_.deadline, .seed = options_.seed};
  database_ = std::make_unique<Database>(*cluster_, *options_.clock, *timers_, limits);
  services_ = std::make_unique<Services>(*cluster_, *options_.clock, *timers_, limits);
  scheduler_ = std::make_unique<ranges::ClusterCaller>(options_);
  return absl::OkStatus();
}

}  // namespace tinykv::ctl::backup
