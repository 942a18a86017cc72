#include "stage4-txn/txn/extras/write_edits.h"

#include <algorithm>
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

absl::StatusOr<std::optional<PrimaryEnd>> SpareUnwrittenKeys(const MvccReader& reader,
                                                             WriteSet& writes) {
  std::optional<PrimaryEnd> primary;
  WriteSet kept;
  ModifiesOf(kept).reserve(writes.modifies().size());
  for (Modify& modify : ModifiesOf(writes)) {
    absl::StatusOr<VersionKey> version;
    if (IsPutInto(ColumnFamily::kWrite, modify)) version = DecodeVersionKey(modify.key);
    std::optional<LockRecord> lock;
    if (version.ok()) {
      TKV_ASSIGN_OR_RETURN(lock, reader.GetLock(version->key));
    }
    // A rollback may be at a key that another transaction has locked.
    const bool is_own =
        lock && DecodeWrite(modify.value).value_or(WriteRecord()).start == lock->start;
    if (is_own && lock->primary == version->key && !(primary && primary->is_too_early)) {
      const uint64_t end = version->timestamp;  // A rollback has the start timestamp.
      primary = {{version->key, *lock}, end != lock->start && end < lock->min_commit_ts};
    }
    if (!is_own || !lock->is_pessimistic()) ModifiesOf(kept).push_back(std::move(modify));
  }
  writes = std::move(kept);
  return primary;
}

kvrpcpb::KeyError PassedByReaderError(const LockRecord& lock) {
  return RetryableError(Concat("a reader has passed transaction ", lock.start,
                               ", so it cannot commit before ", lock.min_commit_ts));
}

}  // namespace tinykv::txn
