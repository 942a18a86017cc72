#include "stage4-txn/txn/extras/write_edits.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {
namespace {

// The cast is safe, because `writes` is not const.
std::vector<Modify>& ModifiesOf(WriteSet& writes) {
  return const_cast<std::vector<Modify>&>(writes.modifies());
}

bool IsPutInto(ColumnFamily family, const Modify& modify) {
  return modify.column_family == family && modify.type == Modify::Type::kPut;
}

// Returns the lock that `modify` ends with a write record, if any.
absl::StatusOr<std::optional<LockedKey>> LockEndedBy(const MvccReader& reader,
                                                     const Modify& modify) {
  if (!IsPutInto(ColumnFamily::kWrite, modify)) return std::nullopt;
  absl::StatusOr<VersionKey> version = DecodeVersionKey(modify.key);
  if (!version.ok()) return std::nullopt;
  TKV_ASSIGN_OR_RETURN(auto lock, reader.GetLock(version->key));
  // A rollback may be at a key that another transaction has locked.
  if (!lock || DecodeWrite(modify.value).value_or(WriteRecord()).start != lock->start)
    return std::nullopt;
  return LockedKey{std::move(version->key), *std::move(lock)};
}

}  // namespace

int CountLockChanges(const WriteSet& writes) {
  return static_cast<int>(
      std::ranges::count(writes.modifies(), ColumnFamily::kLock, &Modify::column_family));
}

void AppendWrites(WriteSet more, WriteSet& writes) {
  for (Modify& modify : ModifiesOf(more)) ModifiesOf(writes).push_back(std::move(modify));
}

absl::Status TagLocks(const LockTags& tags, WriteSet& writes) {
  if (tags.min_commit_ts == 0 && tags.txn_size == 0) return absl::OkStatus();
  for (Modify& modify : ModifiesOf(writes)) {
    if (!IsPutInto(ColumnFamily::kLock, modify)) continue;
    TKV_ASSIGN_OR_RETURN(LockRecord lock, DecodeLock(modify.value));
    lock.min_commit_ts = std::max(lock.min_commit_ts, tags.min_commit_ts);
    lock.txn_size = tags.txn_size;
    modify.value = Encode(lock);
  }
  return absl::OkStatus();
}

absl::Status SpareUnwrittenKeys(const MvccReader& reader, WriteSet& writes) {
  WriteSet kept;
  ModifiesOf(kept).reserve(writes.modifies().size());
  for (Modify& modify : ModifiesOf(writes)) {
    TKV_ASSIGN_OR_RETURN(const auto ended, LockEndedBy(reader, modify));
    if (!ended || !ended->lock.is_pessimistic()) ModifiesOf(kept).push_back(std::move(modify));
  }
  writes = std::move(kept);
  return absl::OkStatus();
}

absl::Status RefuseEarlyCommits(const MvccReader& reader, const WriteSet& writes) {
  for (const Modify& modify : writes.modifies()) {
    TKV_ASSIGN_OR_RETURN(const auto ended, LockEndedBy(reader, modify));
    if (!ended || ended->lock.is_pessimistic()) continue;
    if (ended->lock.primary != ended->key && !ended->lock.is_async) continue;
    TKV_ASSIGN_OR_RETURN(const VersionKey version, DecodeVersionKey(modify.key));
    // A rollback has the start timestamp.
    if (version.timestamp != ended->lock.start && version.timestamp < ended->lock.min_commit_ts) {
      return absl::AbortedError(PassedByReaderError(ended->lock).retryable());
    }
  }
  return absl::OkStatus();
}

kvrpcpb::KeyError PassedByReaderError(const LockRecord& lock) {
  return RetryableError(Concat("a reader has passed transaction ", lock.start,
                               ", so it cannot commit before ", lock.min_commit_ts));
}

}  // namespace tinykv::txn
