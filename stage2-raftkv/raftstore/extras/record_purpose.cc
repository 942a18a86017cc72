#include "stage2-raftkv/raftstore/extras/record_purpose.h"

#include <string>
#include <string_view>

#include "common/base/key_codec.h"
#include "common/storage/column_family.h"
#include "common/storage/txn_records.h"

namespace tinykv::raftstore {
namespace {

// Returns whether the transaction `start` has a lock of this kind under the storage key `key`.
bool HasStoredLock(lsm::DB& kv, std::string_view key, uint64_t start, txn::RecordKind kind) {
  const auto bytes = kv.Get({}, static_cast<lsm::ColumnFamilyId>(ColumnFamily::kLock), key);
  if (!bytes.ok() || !bytes->has_value()) return false;
  const absl::StatusOr<txn::LockRecord> lock = txn::DecodeLock(**bytes);
  return lock.ok() && lock->start == start && lock->kind == kind;
}

Purpose PurposeOfNew(txn::RecordKind kind) {
  return kind == txn::RecordKind::kPut ? Purpose::kAddsData : Purpose::kDeletes;
}

Purpose PurposeOfLock(const raft_cmdpb::PutRequest& put, lsm::DB& kv) {
  const absl::StatusOr<txn::LockRecord> lock = txn::DecodeLock(put.value());
  if (!lock.ok()) return Purpose::kAddsData;
  // A heartbeat rewrites a lock, and so does a reader that passes it.
  if (HasStoredLock(kv, put.key(), lock->start, lock->kind)) return Purpose::kCleansUp;
  return PurposeOfNew(lock->kind);
}

Purpose PurposeOfWrite(const raft_cmdpb::PutRequest& put, lsm::DB& kv) {
  const absl::StatusOr<txn::WriteRecord> write = txn::DecodeWrite(put.value());
  const absl::StatusOr<txn::VersionKey> version = txn::DecodeVersionKey(put.key());
  if (!write.ok() || !version.ok()) return Purpose::kAddsData;
  const bool ends_transaction =
      write->kind == txn::RecordKind::kRollback ||
      HasStoredLock(kv, EncodeBytes(version->key), write->start, write->kind);
  return ends_transaction ? Purpose::kCleansUp : PurposeOfNew(write->kind);
}

}  // namespace

Purpose PurposeOfRecord(const raft_cmdpb::PutRequest& put, lsm::DB& kv) {
  if (put.cf() == NameOf(ColumnFamily::kLock)) return PurposeOfLock(put, kv);
  if (put.cf() == NameOf(ColumnFamily::kWrite)) return PurposeOfWrite(put, kv);
  // Values and raw records begin with an encoded key. The other keys are the records of a store
  // that is its own scheduler, without which no client would get a timestamp.
  std::string_view rest = put.key();
  std::string key;
  return GetEncodedBytes(&rest, &key) ? Purpose::kAddsData : Purpose::kCleansUp;
}

}  // namespace tinykv::raftstore
