// This file reads locks, single write records, and their values.
#include <limits>
#include <memory>
#include <string_view>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {
namespace {

absl::StatusOr<LockedKey> ReadLock(const StorageIterator& iterator) {
  LockedKey locked;
  std::string_view input = iterator.key();
  if (!GetEncodedBytes(&input, &locked.key) || !input.empty()) {
    return DataLoss("storage key ", Quote(iterator.key()), " of a lock is not an encoded key");
  }
  auto lock = DecodeLock(iterator.value());
  if (!lock.ok()) return Annotate(lock.status(), Concat("key ", Quote(locked.key)));
  locked.lock = *std::move(lock);
  return locked;
}

}  // namespace

absl::StatusOr<std::optional<LockRecord>> MvccReader::GetLock(const std::string& key) const {
  TKV_ASSIGN_OR_RETURN(const auto bytes, reader_.Get(ColumnFamily::kLock, EncodeBytes(key)));
  if (!bytes) return std::nullopt;
  auto lock = DecodeLock(*bytes);
  if (!lock.ok()) return Annotate(lock.status(), Concat("key ", Quote(key)));
  return *std::move(lock);
}

absl::StatusOr<std::optional<WriteRecord>> MvccReader::GetRecord(const VersionKey& version) const {
  TKV_ASSIGN_OR_RETURN(const auto bytes, reader_.Get(ColumnFamily::kWrite, Encode(version)));
  if (!bytes) return std::nullopt;
  auto record = DecodeWrite(*bytes);
  if (!record.ok()) return Annotate(record.status(), Concat("key ", Quote(version.key)));
  return *std::move(record);
}

absl::StatusOr<std::vector<LockedKey>> MvccReader::GetLocks(
    const KeyRange& range, const LockOptions& options,
    absl::FunctionRef<bool(const LockedKey&)> is_wanted) const {
  std::vector<LockedKey> found;
  const auto iterator = reader_.NewIterator(ColumnFamily::kLock, BoundsOf(range));
  options.is_reverse ? iterator->SeekToLast() : iterator->SeekToFirst();
  while (iterator->Valid() && found.size() < options.limit) {
    TKV_ASSIGN_OR_RETURN(LockedKey locked, ReadLock(*iterator));
    if (is_wanted(locked)) found.push_back(std::move(locked));
    options.is_reverse ? iterator->Prev() : iterator->Next();
  }
  TKV_RETURN_IF_ERROR(iterator->status());
  return found;
}

bool BlocksRead(const LockedKey& locked, uint64_t timestamp) {
  const auto& [key, lock] = locked;
  if (lock.kind == RecordKind::kLock || lock.start > timestamp) return false;
  return timestamp != std::numeric_limits<uint64_t>::max() || lock.primary != key;
}

absl::StatusOr<std::string> ValueOf(StorageReader& reader, const std::string& key,
                                    WriteRecord write) {
  if (write.short_value) return *std::move(write.short_value);
  TKV_ASSIGN_OR_RETURN(auto value,
                       reader.Get(ColumnFamily::kDefault, Encode(VersionKey{key, write.start})));
  if (value) return *std::move(value);
  return DataLoss("key ", Quote(key), ": the value that was written by transaction ", write.start,
                  " is missing");
}

}  // namespace tinykv::txn
