#include "database/history/range_deleter.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "common/client/key_at_bound.h"
#include "common/client/txn/txn_status.h"
#include "common/config/server_config.h"
#include "database/history/deleted_ranges.h"
#include "database/history/history_calls.h"
#include "database/tikv/store_calls.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {
namespace {

using rangepb::PlainResponse;

// client-go waits this long for UnsafeDestroyRange.
constexpr Duration kDestroyTimeout = std::chrono::minutes(5);

template <typename Result>
Result Await(asio::awaitable<Result> coroutine) {
  return WaitFor(InlineExecutor(), std::move(coroutine));
}

absl::Status CheckDeletedRange(const rangepb::DeleteRangeRequest& request) {
  // The bound after the longest key has one more byte.
  if (std::max(request.start_key().size(), request.end_key().size()) >
      kKeyBytesMaxOfAnyServer + 1) {
    return InvalidArgument("a bound of the range is too long; keys have at most ",
                           kKeyBytesMaxOfAnyServer, " bytes");
  }
  if (request.end_key().empty() || request.start_key() <= request.end_key())
    return absl::OkStatus();
  return InvalidArgument("the range ends at ", Quote(request.end_key()), ", before its start");
}

asio::awaitable<absl::StatusOr<PlainResponse>> CheckAndDelete(
    const std::function<asio::awaitable<absl::Status>(const rangepb::DeleteRangeRequest&)>& run,
    const rangepb::DeleteRangeRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckDeletedRange(request));
  const bool is_empty = !request.end_key().empty() && request.start_key() == request.end_key();
  if (!is_empty) TKV_CO_RETURN_IF_ERROR(co_await run(request));
  co_return PlainResponse();
}

}  // namespace

void RangeDeleter::AddTo(TikvService& service) {
  using Method = asio::awaitable<absl::Status> (RangeDeleter::*)(const Request&);
  const auto serve = [&](const char* name, Method method) {
    const std::function<asio::awaitable<absl::Status>(const Request&)> run =
        std::bind_front(method, this);
    return ranges::ForAdmins(service.Serve<Request, PlainResponse>(
        name, [run](const Request& request) { return CheckAndDelete(run, request); }));
  };
  service.Add("KvDeleteRange", Role::kRead, CallKind::kUrgent,
              serve("KvDeleteRange", &RangeDeleter::Delete));
  service.AddUnlisted("UnsafeDestroyRange", 0, CallKind::kUrgent,
                      serve("UnsafeDestroyRange", &RangeDeleter::Destroy));
}

asio::awaitable<absl::Status> RangeDeleter::Delete(const Request& request) {
  return ranges::RunOn(*deleting_, [this, &request] { return DeleteInRegion(request); });
}

asio::awaitable<absl::Status> RangeDeleter::Destroy(const Request& request) {
  Request forwarded = request;
  if (request.forwarded_by() == 0) {
    forwarded.set_forwarded_by(parts_.store.id());
    ranges::ClusterCaller::Leader first;
    const auto find = [&] {
      return caller_.AtLeaderOf(EncodeBytes(request.start_key()), [&](const auto& leader) {
        first = leader;
        return absl::OkStatus();
      });
    };
    TKV_CO_RETURN_IF_ERROR(co_await ranges::RunOn(*finding_, find));
    if (first.context.peer().store_id() != parts_.store.id()) {
      forwarded.mutable_context()->set_cluster_id(first.context.cluster_id());
      PlainResponse response;
      const std::string path = "/tikvpb.Tikv/UnsafeDestroyRange";
      const absl::Status sent =
          co_await caller_.Send(first.address, path, forwarded, response, kDestroyTimeout);
      if (sent.ok() && !response.error().empty()) co_return FailedPrecondition(response.error());
      if (sent.ok() && !response.has_region_error()) co_return absl::OkStatus();
      // That store is down or busy, so this one makes the pass.
    }
  }
  const auto join = [&](Done done) { JoinPass(forwarded, std::move(done)); };
  co_return co_await AwaitCallback<absl::Status>(join);
}

void RangeDeleter::JoinPass(const Request& request, Done done) {
  const auto range = std::pair(request.start_key(), request.end_key());
  MutexLock lock(mutex_);
  std::shared_ptr<Pass>& pass = passes_[range];
  // A second call to the same store is another deletion, which must also erase the later commits.
  const bool joins = pass != nullptr && !pass->stores.contains(request.forwarded_by());
  if (!joins) pass = std::make_shared<Pass>();
  pass->stores.insert(request.forwarded_by());
  pass->waiting.push_back(std::move(done));
  if (joins) return;
  destroying_->Post([this, request, range, own = pass] {
    const absl::Status status = DeleteEverywhere(request);
    std::vector<Done> waiting;
    {
      MutexLock ending(mutex_);
      const auto last = passes_.find(range);
      if (last != passes_.end() && last->second == own) passes_.erase(last);
      waiting = std::move(own->waiting);
    }
    for (Done& one : waiting) one(status);
  });
}

absl::Status RangeDeleter::DeleteEverywhere(const Request& request) {
  TKV_ASSIGN_OR_RETURN(const uint64_t until, Await(parts_.cluster.Timestamp()));
  Request part;
  part.set_until(until);
  part.set_start_key(request.start_key());
  const auto delete_part = [&](const ranges::ClusterCaller::Leader& leader) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const std::string end, KeyAtBound(leader.region.end_key()));
    const bool is_last = end.empty() || (!request.end_key().empty() && request.end_key() < end);
    part.set_end_key(is_last ? request.end_key() : end);
    *part.mutable_context() = leader.context;
    PlainResponse response;
    TKV_RETURN_IF_ERROR(Await(caller_.Send(leader.address, "/tikvpb.Tikv/KvDeleteRange", part,
                                           response, kDestroyTimeout)));
    // The result must be no region error, which clients ignore in this call.
    if (response.has_region_error()) return Unavailable(response.region_error().message());
    return response.error().empty() ? absl::OkStatus() : FailedPrecondition(response.error());
  };
  do {
    TKV_RETURN_IF_ERROR(caller_.AtLeaderOf(EncodeBytes(part.start_key()), delete_part));
    part.set_start_key(part.end_key());
  } while (part.end_key() != request.end_key());
  return absl::OkStatus();
}

absl::Status RangeDeleter::DeleteInRegion(const Request& request) {
  TKV_RETURN_IF_ERROR(BusyIfUnavailable(parts_.runner.CheckOpen()));
  TKV_ASSIGN_OR_RETURN(const kvrpcpb::Context leader, CheckRegion(request));
  if (request.notify_only()) return absl::OkStatus();
  Erasure erasure = {.bounds = BoundsOf({.start = request.start_key(), .end = request.end_key()}),
                     .collected = parts_.verified.collected()};
  const rangepb::DeletedRange keys = ranges::RangeOf(request.start_key(), request.end_key());
  const HistoryGuard::Change change(parts_.guard, keys);
  TKV_ASSIGN_OR_RETURN(erasure.until, Await(RecordBreak(caller_, parts_.guard, keys)));
  if (request.until() != 0) erasure.until = std::min(erasure.until, request.until());
  TKV_RETURN_IF_ERROR(ResolveLocks(leader, request, erasure));
  return Erase(leader, std::move(erasure));
}

absl::StatusOr<kvrpcpb::Context> RangeDeleter::CheckRegion(const Request& request) {
  // This reader also waits until earlier leaders answer no reads at the timestamp of the break.
  TKV_ASSIGN_OR_RETURN(const auto reader, Await(parts_.guard.Reader(request.context())));
  TKV_RETURN_IF_ERROR(reader->Covers(EncodeBytes(request.start_key())));
  kvrpcpb::Context leader = reader->context();
  const auto view = parts_.store.views().Find(leader.region_id());
  if (view == nullptr) return raftstore::RegionNotFound(leader.region_id(), parts_.store.id());
  const std::string& end = view->description.end_key();
  if (!end.empty() && (request.end_key().empty() || EncodeBytes(request.end_key()) > end)) {
    return raftstore::CheckKey(end, view->description);
  }
  return leader;
}

absl::Status RangeDeleter::ResolveLocks(const kvrpcpb::Context& leader, const Request& request,
                                        Erasure& erasure) {
  // The scan also waits for running commands, such as a one-phase commit with an earlier timestamp.
  kvrpcpb::ScanLockRequest scan;
  *scan.mutable_context() = leader;
  scan.set_max_version(erasure.until);
  scan.set_start_key(request.start_key());
  const auto is_beyond = [&](const std::string& key) {
    return !request.end_key().empty() && key >= request.end_key();
  };
  std::set<uint64_t> seen;
  do {
    TKV_ASSIGN_OR_RETURN(const auto page, Await(parts_.handlers.KvScanLock(scan)));
    for (const kvrpcpb::LockInfo& lock : page.locks()) {
      if (is_beyond(lock.key()) || !seen.insert(lock.lock_version()).second) continue;
      TKV_RETURN_IF_ERROR(Resolve(leader, lock, erasure));
    }
    scan.set_start_key(page.next_key());
  } while (!scan.start_key().empty() && !is_beyond(scan.start_key()));
  return absl::OkStatus();
}

// LockResolver would give the same error for a running transaction as for a silent region.
absl::Status RangeDeleter::Resolve(const kvrpcpb::Context& leader, const kvrpcpb::LockInfo& lock,
                                   Erasure& erasure) {
  kvrpcpb::CheckTxnStatusRequest question;
  question.set_primary_key(lock.primary_lock());
  question.set_lock_ts(lock.lock_version());
  question.set_met_lock_ttl(lock.lock_ttl());
  // An async commit may have been acknowledged although its primary is locked, so it must end now.
  question.set_current_ts(lock.is_async() ? kAfterAllCommits : erasure.until);
  const auto answer = Await(parts_.cluster.Call(KeySpan(lock.primary_lock()), question));
  TKV_RETURN_IF_ERROR(BusyIfUnavailable(answer.status()));
  if (answer->has_error()) return StatusOf(answer->error());
  if (answer->lock_ttl() > 0) {
    erasure.running.insert(lock.lock_version());
    return absl::OkStatus();
  }
  kvrpcpb::ResolveLockRequest resolve;
  *resolve.mutable_context() = leader;
  resolve.set_start_version(lock.lock_version());
  resolve.set_commit_version(answer->commit_version());
  TKV_ASSIGN_OR_RETURN(const auto resolved, Await(parts_.handlers.CheckAndResolveLock(resolve)));
  return resolved.has_error() ? StatusOf(resolved.error()) : absl::OkStatus();
}

absl::Status RangeDeleter::Erase(const kvrpcpb::Context& leader, Erasure erasure) {
  do {
    TKV_RETURN_IF_ERROR(BusyIfUnavailable(parts_.runner.CheckOpen()));
    TKV_ASSIGN_OR_RETURN(auto reader, Await(parts_.storage.Reader(leader)));
    TKV_ASSIGN_OR_RETURN(ErasureStep step, EraseVersions(*reader, erasure));
    reader.reset();
    if (!step.writes.empty()) {
      // The garbage collection must learn of the records that replace the versions.
      LeaderWrites& known = parts_.handlers.leader_writes();
      TKV_RETURN_IF_ERROR(Await(known.WriteTo(parts_.storage, leader, std::move(step.writes))));
    }
    erasure.bounds.upper_bound = std::move(step.next);
  } while (erasure.bounds.upper_bound);
  return absl::OkStatus();
}

}  // namespace tinykv::txn
