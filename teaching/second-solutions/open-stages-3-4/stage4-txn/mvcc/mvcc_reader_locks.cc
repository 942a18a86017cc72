// This file reads locks, single write records, and their values.
#include <limits>
#include <utility>

#include "common/base/key_codec.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/mvcc/own/version_trail.h"

namespace tinykv::txn {
namespace {

absl::StatusOr<LockedKey> LockUnder(const StorageIterator& iterator) {
  LockedKey locked;
  std::string_view rest = iterator.key();
  if (!GetEncodedBytes(&rest, &locked.key) || !rest.empty()) {
    return DataLoss("the key ", Quote(iterator.key()), " of a lock is damaged");
  }
  TKV_ASSIGN_OR_RETURN(locked.lock, AtKey(locked.key, DecodeLock(iterator.value())));
  return locked;
}

}  // namespace

absl::StatusOr<std::optional<LockRecord>> MvccReader::GetLock(const std::string& key) const {
  TKV_ASSIGN_OR_RETURN(const auto bytes, reader_.Get(ColumnFamily::kLock, EncodeBytes(key)));
  if (!bytes) return std::nullopt;
  TKV_ASSIGN_OR_RETURN(LockRecord lock, AtKey(key, DecodeLock(*bytes)));
  return lock;
}

absl::StatusOr<std::optional<WriteRecord>> MvccReader::GetRecord(const VersionKey& version) const {
  TKV_ASSIGN_OR_RETURN(const auto bytes, reader_.Get(ColumnFamily::kWrite, Encode(version)));
  if (!bytes) return std::nullopt;
  TKV_ASSIGN_OR_RETURN(WriteRecord record, AtKey(version.key, DecodeWrite(*bytes)));
  return record;
}

absl::StatusOr<std::vector<LockedKey>> MvccReader::GetLocks(
    const KeyRange& range, const LockOptions& options,
    absl::FunctionRef<bool(const LockedKey&)> is_wanted) const {
  std::vector<LockedKey> locks;
  if (options.limit == 0) return locks;
  const auto iterator = reader_.NewIterator(ColumnFamily::kLock, BoundsOf(range));
  options.is_reverse ? iterator->SeekToLast() : iterator->SeekToFirst();
  while (iterator->Valid()) {
    TKV_ASSIGN_OR_RETURN(LockedKey locked, LockUnder(*iterator));
    if (is_wanted(locked)) locks.push_back(std::move(locked));
    if (locks.size() == options.limit) return locks;
    options.is_reverse ? iterator->Prev() : iterator->Next();
  }
  TKV_RETURN_IF_ERROR(iterator->status());
  return locks;
}

bool BlocksRead(const LockedKey& locked, uint64_t timestamp) {
  if (locked.lock.kind == RecordKind::kLock) return false;  // Its commit changes no value.
  const bool wants_newest = timestamp == std::numeric_limits<uint64_t>::max();
  return locked.lock.start <= timestamp && !(wants_newest && locked.key == locked.lock.primary);
}

absl::StatusOr<std::string> ValueOf(StorageReader& reader, const std::string& key,
                                    WriteRecord write) {
  if (write.short_value) return *std::move(write.short_value);
  TKV_ASSIGN_OR_RETURN(auto value,
                       reader.Get(ColumnFamily::kDefault, Encode(VersionKey{key, write.start})));
  if (value) return *std::move(value);
  return DataLoss("key ", Quote(key), " lacks the value of transaction ", write.start);
}

}  // namespace tinykv::txn
