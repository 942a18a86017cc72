#include "database/backup/cluster_history.h"

#include <algorithm>
#include <utility>

#include "clients/ctl/time_text.h"
#include "common/base/status.h"
#include "common/client/raw_status.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/change_page.h"
#include "common/storage/raw_records.h"
#include "common/storage/timestamp.h"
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

std::vector<Selection> UnionOf(std::vector<Selection> ranges) {
  std::ranges::sort(ranges, {}, &Selection::start);
  std::vector<Selection> joined;
  for (Selection& range : ranges) {
    if (joined.empty() || (!joined.back().end.empty() && joined.back().end < range.start)) {
      joined.push_back(std::move(range));
    } else if (range.end.empty() || !joined.back().HasKey(range.end)) {
      joined.back().end = std::move(range.end);
    }
  }
  return joined;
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

absl::StatusOr<Timeline> ClusterHistory::TimelineAt(uint64_t now, uint64_t since) {
  Timeline timeline = {.now = now, .date_ms = options_.clock->UnixMillis()};
  schedulerpb::GetGCSafePointRequest request;
  request.set_wants_clock_history(true);
  schedulerpb::GetGCSafePointResponse response;
  const char* const path = "/schedulerpb.Scheduler/GetGCSafePoint";
  TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), scheduler_->AskScheduler(path, request, response)));
  timeline.clocks = response.clock_history();
  timeline.CompareClocks(static_cast<int64_t>(MillisecondsOf(since)));
  return timeline;
}

absl::StatusOr<ClusterHistory::Horizon> ClusterHistory::HorizonOf(const std::string& start,
                                                                  const std::string& end) {
  TKV_ASSIGN_OR_RETURN(const rangepb::DeletedRanges breaks, ListBreaks());
  return HorizonAmong(breaks, ranges::RangeOf(start, end));
}

absl::StatusOr<ClusterHistory::Breaks> ClusterHistory::BreaksAfter(uint64_t timestamp) {
  TKV_ASSIGN_OR_RETURN(const rangepb::DeletedRanges all, ListBreaks());
  rangepb::DeletedRanges others;
  others.set_restored_at(all.restored_at());
  Breaks breaks;
  for (const rangepb::DeletedRange& one : all.ranges()) {
    if (one.cause() != rangepb::DeletedRange::Deletion) {
      *others.add_ranges() = one;
    } else if (one.timestamp() > timestamp) {
      breaks.deleted.push_back({one.start_key(), one.end_key()});
      breaks.last_deletion = std::max(breaks.last_deletion, one.timestamp());
    }
  }
  breaks.deleted = UnionOf(std::move(breaks.deleted));
  TKV_ASSIGN_OR_RETURN(breaks.horizon, HorizonAmong(others, ranges::RangeOf("", "")));
  return breaks;
}

absl::StatusOr<bool> ClusterHistory::HasRawKeys() {
  kvrpcpb::RawScanRequest request;
  request.set_limit(1);
  request.set_cf(kRawRecordsName);
  do {
    const auto response = connection_->Call(&Connection::Rpcs::RawScan, request);
    // A student's store does not know the name. It keeps the format level too low for raw keys.
    if (response.ok() && response->refusal() == kvrpcpb::BadRequest) return false;
    TKV_RETURN_IF_ERROR(RawStatusOf(response));
    if (!response->kvs().empty()) return true;
    request.set_start_key(response->next_key());
  } while (!request.start_key().empty());
  return false;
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

absl::Status ClusterHistory::ReadData(const Selection& range, PageVisitor visit) {
  constexpr size_t kDataPageBytes = 1 << 20;
  kvextpb::ChangesResponse page;
  size_t bytes = 0;
  absl::Status visited;
  const auto add = [&](std::string_view key, std::string_view value) {
    if (!visited.ok()) return;
    kvextpb::Change& change = *page.add_changes();
    change.set_key(std::string(key));
    change.set_value(std::string(value));
    bytes += key.size() + value.size();
    if (bytes < kDataPageBytes) return;
    visited = visit(page);
    page.Clear();
    bytes = 0;
  };
  const blocking::Snapshot snapshot(database_->ReadAt(range.until));
  TKV_RETURN_IF_ERROR(snapshot.ScanEach(range.start, range.end, add));
  return visited.ok() ? visit(page) : visited;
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
  TKV_ASSIGN_OR_RETURN(connection_, Connection::Open(options_));
  TKV_ASSIGN_OR_RETURN(cluster_, GrpcCluster::Open(options_));
  const TransactionOptions limits = {.deadline = options_.deadline, .seed = options_.seed};
  database_ = std::make_unique<Database>(*cluster_, *options_.clock, *timers_, limits);
  services_ = std::make_unique<Services>(*cluster_, *options_.clock, *timers_, limits);
  scheduler_ = std::make_unique<ranges::ClusterCaller>(options_);
  return absl::OkStatus();
}

absl::StatusOr<rangepb::DeletedRanges> ClusterHistory::ListBreaks() {
  TKV_ASSIGN_OR_RETURN(const auto listed,
                       AskAboutHistory<rangepb::DeletionResponse>(*scheduler_, "ListDeletions",
                                                                  rangepb::DeletionRequest()));
  return listed.all();
}

absl::StatusOr<ClusterHistory::Horizon> ClusterHistory::HorizonAmong(
    const rangepb::DeletedRanges& breaks, const rangepb::DeletedRange& keys) {
  TKV_ASSIGN_OR_RETURN(const uint64_t safe_point,
                       WaitFor(InlineExecutor(), database_->OldestTimestamp()));
  Horizon horizon = {safe_point,
                     "the cluster has deleted its versions before " + DateText(safe_point)};
  const auto add_break = [&](rangepb::DeletedRange::Cause cause, uint64_t timestamp) {
    if (timestamp <= horizon.timestamp) return;
    horizon = {timestamp, Concat("a range of the keys ", ranges::BreakText(cause, timestamp), " (",
                                 DateText(timestamp), ")")};
  };
  add_break(rangepb::DeletedRange::Restore, breaks.restored_at());
  if (const auto* last = ranges::LastBreak(breaks, keys)) {
    add_break(last->cause(), last->timestamp());
  }
  return horizon;
}

}  // namespace tinykv::ctl::backup
