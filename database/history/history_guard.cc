#include "database/history/history_guard.h"

#include <algorithm>
#include <optional>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "common/storage/txn_records.h"
#include "database/history/deleted_ranges.h"

namespace tinykv::txn {
namespace {

using rangepb::DeletedRange;

// A transaction that commits after a deletion keeps its writes, and a new scheduler changes no key.
bool StopsTransactions(const DeletedRange& one) {
  return one.cause() != DeletedRange::Deletion && one.cause() != DeletedRange::SchedulerLoss;
}

bool PutsRecord(const Modify& modify) {
  return modify.type == Modify::Type::kPut && modify.column_family != ColumnFamily::kDefault;
}

// Returns the start of the transaction for which `writes` lock or commit keys.
std::optional<uint64_t> StartOfWriter(const WriteSet& writes) {
  const auto first = std::ranges::find_if(writes.modifies(), PutsRecord);
  if (first == writes.modifies().end()) return std::nullopt;
  if (first->column_family == ColumnFamily::kLock) {
    const absl::StatusOr<LockRecord> lock = DecodeLock(first->value);
    return lock.ok() ? std::optional(lock->start) : std::nullopt;
  }
  const absl::StatusOr<WriteRecord> write = DecodeWrite(first->value);
  if (!write.ok() || write->kind == RecordKind::kRollback) return std::nullopt;
  return write->start;
}

// Refuses the record `modify` if it is the first one of its key since a break after `start`.
absl::Status CheckNewRecord(StorageReader& reader, const rangepb::DeletedRanges& breaks,
                            const Modify& modify, uint64_t start) {
  std::string key;
  std::string_view rest = modify.key;
  if (!GetEncodedBytes(&rest, &key)) return absl::OkStatus();
  const DeletedRange only = ranges::RangeOf(key, key + '\0');
  for (const DeletedRange& one : breaks.ranges()) {
    if (one.timestamp() <= start || !StopsTransactions(one) || !ranges::Overlap(one, only))
      continue;
    // A lock that exists may be committed, and heartbeats and readers may change it.
    TKV_ASSIGN_OR_RETURN(const auto lock, reader.Get(ColumnFamily::kLock, EncodeBytes(key)));
    if (lock) return absl::OkStatus();
    return FailedPrecondition("transaction ", start, " must begin again: a range with the key ",
                              Quote(key), " ", ranges::BreakText(one.cause(), one.timestamp()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status HistoryGuard::View::CheckRead(const DeletedRange& keys, uint64_t timestamp) const {
  TKV_RETURN_IF_ERROR(ranges::CheckUnbroken(breaks, keys, timestamp));
  for (const auto& [number, one] : changing) {
    if (!ranges::Overlap(one, keys)) continue;
    return ServerIsBusy(Concat("a range of the keys is being ",
                               one.cause() == DeletedRange::Deletion ? "deleted" : "restored"));
  }
  return absl::OkStatus();
}

HistoryGuard::Change::Change(HistoryGuard& guard, const DeletedRange& keys) : guard_(guard) {
  MutexLock lock(guard_.mutex_);
  number_ = ++guard_.changes_;
  View next = *guard_.view_;
  next.changing[number_] = keys;
  guard_.Publish(std::move(next));
}

HistoryGuard::Change::~Change() {
  MutexLock lock(guard_.mutex_);
  View next = *guard_.view_;
  next.changing.erase(number_);
  guard_.Publish(std::move(next));
}

asio::awaitable<absl::Status> HistoryGuard::Write(const kvrpcpb::Context& context,
                                                  WriteSet writes) {
  if (const uint64_t from = transactions_from_; from != 0) {
    const std::optional<uint64_t> start = StartOfWriter(writes);
    if (start && *start < from) return CheckAndWrite(context, std::move(writes), *start);
  }
  return storage_.Write(context, std::move(writes));
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> HistoryGuard::Reader(
    const kvrpcpb::Context& context) {
  auto reader = co_await storage_.Reader(context);
  if (!reader.ok()) co_return reader;
  const kvrpcpb::Context leader = (*reader)->context();
  {
    MutexLock lock(terms_mutex_);
    const auto term = terms_.find(leader.region_id());
    if (term != terms_.end() && term->second == leader.term()) co_return reader;
  }
  // Earlier leaders have changed nothing since this one was elected. So ask now, not before.
  const absl::StatusOr<rangepb::DeletedRanges> breaks = co_await ask_();
  if (!breaks.ok()) {
    co_return ServerIsBusy(Concat("the deleted ranges are unknown: ", MessageOf(breaks.status())));
  }
  Learn(*breaks);
  MutexLock lock(terms_mutex_);
  terms_[leader.region_id()] = leader.term();
  co_return reader;
}

void HistoryGuard::Learn(const rangepb::DeletedRanges& breaks) {
  std::string serialized = breaks.SerializeAsString();
  MutexLock lock(mutex_);
  // After a start, all regions get the same answer.
  if (serialized == learned_last_) return;
  learned_last_ = std::move(serialized);
  View next = *view_;
  // Forget nothing, because the store may not know yet that the safe point has passed a break.
  for (const DeletedRange& one : breaks.ranges()) ranges::AddDeletion(next.breaks, one, 0);
  Publish(std::move(next));
}

std::shared_ptr<const HistoryGuard::View> HistoryGuard::ViewFor(uint64_t timestamp) const {
  // A read of the newest data has the largest timestamp, and must wait for a change, too.
  if (std::min(timestamp, UINT64_MAX - 1) >= reads_from_) return nullptr;
  MutexLock lock(mutex_);
  return view_;
}

asio::awaitable<absl::Status> HistoryGuard::CheckAndWrite(kvrpcpb::Context context, WriteSet writes,
                                                          uint64_t start) {
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(context));
  const std::shared_ptr<const View> view = ViewFor(start);
  for (const Modify& modify : writes.modifies()) {
    if (view == nullptr || !PutsRecord(modify)) continue;
    TKV_CO_RETURN_IF_ERROR(CheckNewRecord(*reader, view->breaks, modify, start));
  }
  reader.reset();
  co_return co_await storage_.Write(context, std::move(writes));
}

void HistoryGuard::Publish(View next) {
  uint64_t reads_from = next.changing.empty() ? 0 : UINT64_MAX;
  uint64_t transactions_from = 0;
  for (const DeletedRange& one : next.breaks.ranges()) {
    reads_from = std::max(reads_from, one.timestamp());
    if (StopsTransactions(one)) transactions_from = std::max(transactions_from, one.timestamp());
  }
  view_ = std::make_shared<View>(std::move(next));
  reads_from_ = reads_from;
  transactions_from_ = transactions_from;
}

}  // namespace tinykv::txn
