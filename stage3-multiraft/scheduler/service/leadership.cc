#include "stage3-multiraft/scheduler/service/leadership.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "stage3-multiraft/scheduler/service/clock_record.h"

namespace tinykv::scheduler {
namespace {

// Clients expect an id as soon as there is a leader. So at first, they wait instead of failing.
constexpr Duration kIdWait = std::chrono::seconds(2);
constexpr Duration kIdRetryInterval = std::chrono::milliseconds(20);
// A usual restart or election takes less time than this.
constexpr int64_t kUsualPauseMaxMs = 30'000;

kvrpcpb::Context ContextOf(raft::Term term) {
  kvrpcpb::Context context;
  context.set_term(term);
  return context;
}

SchedulerOptions OptionsFor(SchedulerOptions options, const Records& records) {
  if (records.replicas > 0) options.replicas = records.replicas;
  return options;
}

}  // namespace

asio::awaitable<absl::StatusOr<std::shared_ptr<Leadership>>> Leadership::Begin(
    const Environment& environment, const SchedulerOptions& options, raft::Term term) {
  Storage& storage = environment.storage;
  const kvrpcpb::Context context = ContextOf(term);
  WriteSet first;
  SaveNumber(kLeaderTermKey, term, first);
  TKV_CO_RETURN_IF_ERROR(co_await storage.Write(context, std::move(first)));

  absl::StatusOr<std::unique_ptr<StorageReader>> reader = co_await storage.Reader(context);
  TKV_CO_RETURN_IF_ERROR(reader.status());
  TKV_CO_ASSIGN_OR_RETURN(Records records, LoadRecords(**reader));
  reader->reset();

  std::shared_ptr<Leadership> leadership(
      new Leadership(environment, options, term, std::move(records)));
  TKV_CO_RETURN_IF_ERROR(co_await leadership->Renew());
  TKV_CO_RETURN_IF_ERROR(co_await leadership->RepairSafePoint());
  co_return leadership;
}

Leadership::Leadership(const Environment& environment, const SchedulerOptions& options,
                       raft::Term term, Records records)
    : environment_(environment),
      term_(term),
      began_(environment.clock.Now()),
      records_(std::move(records)),
      ids_(std::max(records_.id_bound, IdRange::kFirst)),
      core_(OptionsFor(options, records_), ids_) {
  for (const metapb::Store& store : records_.stores) core_.SetStore(store, now());
  environment_.timestamps.Begin(term_, records_.timestamp_bound_ms);
}

void Leadership::End() {
  if (is_over_) return;
  is_over_ = true;
  environment_.timestamps.End();
}

asio::awaitable<absl::Status> Leadership::Save(WriteSet writes) {
  for (Modify& modify : writes.mutable_modifies()) {
    const std::string key = modify.key;
    unsaved_.insert_or_assign(key, std::move(modify));
  }
  // A write that runs already lacks these records.
  const uint64_t needed = writes_done_ + (waiters_.expired() ? 1 : 2);
  while (writes_done_ < needed) {
    if (is_over_) co_return Unavailable("this scheduler is not the leader any more");
    if (waiters_.expired()) co_return co_await WriteUnsaved();
    co_await AwaitCallback<bool>([this](auto go) { waiters_.lock()->push_back(std::move(go)); });
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Leadership::WriteUnsaved() {
  const auto waiters = std::make_shared<Waiters>();
  waiters_ = waiters;
  WriteSet writes;
  for (auto& [key, modify] : unsaved_) writes.mutable_modifies().push_back(std::move(modify));
  unsaved_.clear();
  const kvrpcpb::Context context = ContextOf(term_);
  absl::Status status = co_await environment_.storage.Write(context, std::move(writes));
  if (status.ok()) ++writes_done_;
  if (!status.ok()) End();
  waiters_.reset();
  for (auto& go : *waiters) go(true);
  co_return status;
}

asio::awaitable<absl::Status> Leadership::Renew() {
  core_.AdvanceTo(now());
  const kvrpcpb::Context context = ContextOf(term_);
  absl::Status status = (co_await environment_.storage.Reader(context)).status();
  if (status.ok() && !is_over_ && !CheckRecords(/*for_ids=*/false).ok()) co_return status;
  if (status.ok()) status = co_await ReserveTimestamps();
  if (status.ok() && CheckRecords(/*for_ids=*/true).ok()) status = co_await ReserveIds();
  if (!status.ok()) End();
  co_return status;
}

absl::Status Leadership::CheckRecords(bool for_ids) {
  return environment_.check_records ? environment_.check_records(*this, for_ids) : absl::OkStatus();
}

absl::StatusOr<uint64_t> Leadership::NowMillis() {
  if (is_over_) return Unavailable("this scheduler is not the leader any more");
  const int64_t pause_ms = environment_.clock.UnixMillis() - timestamp_bound_ms_;
  if (timestamp_bound_ms_ > 0 && pause_ms > kUsualPauseMaxMs) {
    TKV_RETURN_IF_ERROR(CheckRecords(/*for_ids=*/false));
  }
  return timestamps().NowMillis();
}

asio::awaitable<absl::Status> Leadership::ReserveTimestamps() {
  if (is_over_) co_return Unavailable("this scheduler is not the leader any more");
  const std::optional<int64_t> bound = environment_.timestamps.NextBound();
  if (!bound) co_return absl::OkStatus();
  WriteSet writes;
  SaveNumber(kTimestampBoundKey, static_cast<uint64_t>(*bound), writes);
  const Reservation reservation = {.date_ms = timestamps().DateMillis(),
                                   .timestamp_ms = static_cast<int64_t>(timestamps().NowMillis()),
                                   .old_bound_ms = timestamp_bound_ms_,
                                   .new_bound_ms = *bound,
                                   .is_first = timestamp_bound_ms_ == records_.timestamp_bound_ms};
  if (NoteReservation(records_.clock_history, reservation)) {
    writes.Put(ColumnFamily::kDefault, kClockHistoryKey,
               records_.clock_history.SerializeAsString());
  }
  absl::Status status = co_await Save(std::move(writes));
  if (status.ok() && !is_over_) environment_.timestamps.Extend(*bound);
  if (status.ok()) timestamp_bound_ms_ = *bound;
  co_return status;
}

asio::awaitable<absl::Status> Leadership::RepairSafePoint() {
  // Usually this needs no date, which may not have been checked yet.
  if (std::cmp_less_equal(MillisecondsOf(records_.safe_point), records_.timestamp_bound_ms))
    co_return absl::OkStatus();
  const uint64_t now_ms = timestamps().NowMillis();
  if (MillisecondsOf(records_.safe_point) <= now_ms) co_return absl::OkStatus();
  log::Warning("the safe point was in the future, and is now the present; restart all stores",
               {{"safe_point", records_.safe_point}});
  // The newest versions are never deleted, so readers from now on miss nothing.
  records_.safe_point = (now_ms << kLogicalBits) - 1;
  WriteSet writes;
  SaveNumber(kSafePointKey, records_.safe_point, writes);
  co_return co_await Save(std::move(writes));
}

asio::awaitable<absl::Status> Leadership::ReserveIds() {
  const std::optional<uint64_t> bound = ids_.NextBound();
  if (!bound) co_return absl::OkStatus();
  WriteSet writes;
  SaveNumber(kIdBoundKey, *bound, writes);
  absl::Status status = co_await Save(std::move(writes));
  if (status.ok()) ids_.Extend(*bound);
  if (status.ok()) id_bound_ = *bound;
  co_return status;
}

asio::awaitable<absl::StatusOr<uint64_t>> Leadership::NewId() {
  std::optional<uint64_t> id = ids_.Take();
  while (!id && environment_.actor != nullptr && now() < began_ + kIdWait && !is_over_ &&
         !CheckRecords(/*for_ids=*/true).ok()) {
    co_await SleepFor(*environment_.actor, kIdRetryInterval);
    id = ids_.Take();
  }
  if (!id) {
    TKV_CO_RETURN_IF_ERROR(CheckRecords(/*for_ids=*/true));
    TKV_CO_RETURN_IF_ERROR(co_await ReserveIds());
    id = ids_.Take();
  }
  if (!id) co_return Unavailable("other requests have taken all reserved ids; try again");
  co_return *id;
}

}  // namespace tinykv::scheduler
