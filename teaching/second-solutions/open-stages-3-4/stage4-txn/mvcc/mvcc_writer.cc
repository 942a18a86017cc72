#include "stage4-txn/mvcc/mvcc_writer.h"

#include "common/base/key_codec.h"

namespace tinykv::txn {

void MvccWriter::Lock(const std::string& key, LockRecord lock, std::string value) {
  if (lock.kind == RecordKind::kPut && value.size() <= kShortValueBytesMax) {
    lock.short_value = std::move(value);
  } else if (lock.kind == RecordKind::kPut) {
    writes_.Put(ColumnFamily::kDefault, Encode(VersionKey{key, lock.start}), std::move(value));
  }
  writes_.Put(ColumnFamily::kLock, EncodeBytes(key), Encode(lock));
}

void MvccWriter::Commit(const std::string& key, const LockRecord& lock, uint64_t commit_timestamp) {
  const WriteRecord record{.kind = lock.kind, .start = lock.start, .short_value = lock.short_value};
  writes_.Put(ColumnFamily::kWrite, Encode(VersionKey{key, commit_timestamp}), Encode(record));
  writes_.Delete(ColumnFamily::kLock, EncodeBytes(key));
}

void MvccWriter::RollBack(const std::string& key, uint64_t start,
                          const std::optional<LockRecord>& lock) {
  const std::string version = Encode(VersionKey{key, start});
  const WriteRecord record{.kind = RecordKind::kRollback, .start = start};
  writes_.Put(ColumnFamily::kWrite, version, Encode(record));
  if (!lock) return;
  writes_.Delete(ColumnFamily::kLock, EncodeBytes(key));
  const bool has_long_value = lock->kind == RecordKind::kPut && !lock->short_value;
  if (has_long_value) writes_.Delete(ColumnFamily::kDefault, version);
}

}  // namespace tinykv::txn
