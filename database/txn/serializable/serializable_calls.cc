#include "database/txn/serializable/serializable_calls.h"

#include <utility>

#include "common/base/key_codec.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "common/client/key_at_bound.h"
#include "common/storage/region_error.h"
#include "database/history/deleted_ranges.h"
#include "database/txn/serializable/changed_reads.h"
#include "stage4-txn/txn/extras/read_view.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {
namespace {

constexpr int kRangesOfCheckMax = 4096;

// A prewrite cannot move to the pool for long reads. If its check gets long, the client takes over.
class BudgetInCommit final : public ReadBudget {
  absl::Status CheckExtension() override { return Unavailable("the check is too long"); }
  absl::Status Reserve(size_t /*bytes*/) override { return absl::OkStatus(); }
};

absl::Status CheckRangesOf(const kvextpb::RangesRequest& request) {
  if (request.ranges().empty() || request.ranges_size() > kRangesOfCheckMax) {
    return InvalidArgument("there are ", request.ranges_size(), " ranges; there must be 1 to ",
                           kRangesOfCheckMax);
  }
  const kvrpcpb::Range* previous = nullptr;
  for (const kvrpcpb::Range& range : request.ranges()) {
    const bool overlaps =
        previous != nullptr && IsBeforeEnd(range.start_key(), previous->end_key());
    if (overlaps || !IsBeforeEnd(range.start_key(), range.end_key())) {
      return InvalidArgument("the range from ", Quote(range.start_key()),
                             " is empty, or does not follow the one before it");
    }
    previous = &range;
  }
  return absl::OkStatus();
}

// Returns the ranges that were read, without the keys that the prewrite has already checked for
// conflicts. A key with a pessimistic lock may have changed before it was locked, so it stays.
kvextpb::RangesRequest UncheckedReadsOf(const kvrpcpb::PrewriteRequest& request) {
  kvextpb::RangesRequest unchecked;
  auto write = request.mutations().begin();
  const auto end = request.mutations().end();
  for (const kvrpcpb::Range& range : request.reads().ranges()) {
    while (write != end && write->key() < range.start_key()) ++write;
    const bool is_written = write != end && write->key() == range.start_key() && IsSingleKey(range);
    if (!is_written || write->for_update_ts() != 0) *unchecked.add_ranges() = range;
  }
  return unchecked;
}

}  // namespace

SerializableCalls::Answer SerializableCalls::KvCheckReads(const kvextpb::RangesRequest& request) {
  TKV_CO_RETURN_IF_ERROR(
      TxnHandlers::CheckCommit(request.start_version(), request.commit_version()));
  TKV_CO_ASSIGN_OR_RETURN(auto response, co_await Check(request));
  if (response.error().has_conflict())
    parts_.handlers.CountConflictAt(response.error().conflict().key());
  co_return response;
}

SerializableCalls::Answer SerializableCalls::KvReserve(const kvextpb::RangesRequest& request) {
  TKV_CO_RETURN_IF_ERROR(CheckRangesOf(request));
  TKV_CO_ASSIGN_OR_RETURN(const auto reader,
                          co_await parts_.handlers.storage().Reader(request.context()));
  kvextpb::RangesRequest part = request;
  kvextpb::RangesResponse response;
  TKV_CO_ASSIGN_OR_RETURN(*response.mutable_resume_key(),
                          CutAtRegionEnd(*reader, *part.mutable_ranges()));
  // The libraries of version 1.1 send no timeout, and would give up after an error.
  if (!reservations_.Update(part) && request.context().timeout_ms() != 0)
    *response.mutable_error() = RetryableError("too many transactions want reservations");
  co_return response;
}

asio::awaitable<absl::StatusOr<std::optional<kvrpcpb::KeyError>>> SerializableCalls::CheckInCommit(
    const kvrpcpb::Context& context, const kvrpcpb::PrewriteRequest& request, uint64_t commit) {
  TKV_CO_RETURN_IF_ERROR(CheckHistory(request.reads().ranges(), request.start_version()));
  kvextpb::RangesRequest check = UncheckedReadsOf(request);
  if (check.ranges().empty()) co_return std::nullopt;
  *check.mutable_context() = context;
  check.set_start_version(request.start_version());
  check.set_commit_version(commit - 1);  // The check must not wait for this commit itself.
  TKV_CO_ASSIGN_OR_RETURN(const auto found, co_await Check(std::move(check)));
  if (found.error().has_conflict()) co_return found.error();
  if (!found.has_error() && found.resume_key().empty()) co_return std::nullopt;
  co_return Unavailable("the client must finish the check");
}

SerializableCalls::Answer SerializableCalls::Check(kvextpb::RangesRequest request) {
  TKV_CO_RETURN_IF_ERROR(CheckRangesOf(request));
  TxnHandlers& handlers = parts_.handlers;
  const uint64_t until = request.commit_version();
  for (const kvrpcpb::Range& range : request.ranges()) {
    co_await handlers.pending_one_phase_commits().WaitForRange(range.start_key(), range.end_key(),
                                                               until);
  }
  const kvrpcpb::Context context = handlers.ContextForReadAt(request.context(), until);
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await handlers.storage().Reader(context));
  TKV_CO_RETURN_IF_ERROR(handlers.CheckLockAt(request.start_version()));
  TKV_CO_ASSIGN_OR_RETURN(const std::string rest,
                          CutAtRegionEnd(*reader, *request.mutable_ranges()));
  kvextpb::RangesResponse response;
  const absl::Status history = CheckHistory(request.ranges(), request.start_version());
  if (absl::IsFailedPrecondition(history)) {
    *response.mutable_error() = RetryableError(std::string(MessageOf(history)));
    co_return response;
  }
  TKV_CO_RETURN_IF_ERROR(history);
  reader = WithoutPassedLocks(std::move(reader), request.context(), until);
  BudgetInCommit in_commit;
  ReadBudget* const of_call = ReadBudget::Current();
  const ReadBudget::Scope scope(of_call != nullptr ? of_call : &in_commit);
  TKV_CO_ASSIGN_OR_RETURN(response, FindChangedRead(*reader, request));
  if (response.resume_key().empty()) response.set_resume_key(rest);
  co_return response;
}

absl::StatusOr<std::string> SerializableCalls::CutAtRegionEnd(const StorageReader& reader,
                                                              Ranges& ranges) const {
  TKV_RETURN_IF_ERROR(reader.Covers(EncodeBytes(ranges[0].start_key())));
  if (parts_.regions == nullptr) return std::string();
  const kvrpcpb::Context context = reader.context();
  const auto view = parts_.regions->Find(context.region_id());
  if (view == nullptr ||
      view->description.region_epoch().version() != context.region_epoch().version()) {
    return ServerIsBusy("the region is being split or merged");
  }
  TKV_ASSIGN_OR_RETURN(std::string end, KeyAtBound(view->description.end_key()));
  if (end.empty() || !IsBeforeEnd(end, ranges.rbegin()->end_key())) return std::string();
  while (ranges.rbegin()->start_key() >= end) ranges.RemoveLast();
  if (IsBeforeEnd(end, ranges.rbegin()->end_key())) ranges.rbegin()->set_end_key(end);
  return end;
}

absl::Status SerializableCalls::CheckHistory(const Ranges& ranges, uint64_t start) const {
  const auto view = parts_.history != nullptr ? parts_.history->ViewFor(start) : nullptr;
  if (view == nullptr) return absl::OkStatus();
  for (const kvrpcpb::Range& range : ranges) {
    TKV_RETURN_IF_ERROR(
        view->CheckRead(ranges::RangeOf(range.start_key(), range.end_key()), start));
  }
  return absl::OkStatus();
}

}  // namespace tinykv::txn
