#include "common/storage/txn_records.h"

#include "common/base/coding.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"

namespace tinykv::txn {
namespace {

// The fields after the fixed part of a record are optional. A tag identifies each of them.
constexpr char kShortValueTag = 'v';
constexpr char kMinCommitTag = 'm';
constexpr char kTxnSizeTag = 's';
constexpr char kForUpdateTag = 'f';
constexpr char kAsyncTag = 'a';

void PutNumber(std::string* out, char tag, uint64_t number) {
  if (number == 0) return;
  out->push_back(tag);
  PutOrdered64(out, number);
}

bool GetNumber(std::string_view* input, char tag, uint64_t* number) {
  if (!input->starts_with(tag)) return true;
  input->remove_prefix(1);
  return GetOrdered64(input, number) && *number != 0;
}

void PutAsync(std::string* out, const LockRecord& lock) {
  if (!lock.is_async) return;
  out->push_back(kAsyncTag);
  PutVarint64(out, lock.secondaries.size());
  for (const std::string& key : lock.secondaries) PutLengthPrefixed(out, key);
}

bool GetAsync(std::string_view* input, LockRecord* lock) {
  if (!input->starts_with(kAsyncTag)) return true;
  input->remove_prefix(1);
  lock->is_async = true;
  uint64_t count = 0;
  if (!GetVarint64(input, &count)) return false;
  for (; count > 0; --count) {
    std::string_view key;
    if (!GetLengthPrefixed(input, &key)) return false;
    lock->secondaries.emplace_back(key);
  }
  return lock->min_commit_ts != 0 && !lock->is_pessimistic();
}

void PutShortValue(std::string* out, const std::optional<std::string>& value) {
  if (!value) return;
  out->push_back(kShortValueTag);
  PutLengthPrefixed(out, *value);
}

// Reads the last optional field, which is the rest of a record.
template <typename Bytes>
bool GetShortValue(std::string_view input, std::optional<Bytes>* value) {
  if (input.empty()) return true;
  if (input.front() != kShortValueTag) return false;
  input.remove_prefix(1);
  std::string_view bytes;
  if (!GetLengthPrefixed(&input, &bytes) || !input.empty()) return false;
  value->emplace(bytes);
  return true;
}

bool GetKind(std::string_view* input, RecordKind* kind) {
  if (input->empty()) return false;
  *kind = static_cast<RecordKind>(input->front());
  input->remove_prefix(1);
  return *kind >= RecordKind::kPut && *kind <= RecordKind::kLock;
}

}  // namespace

std::string Encode(const LockRecord& lock) {
  std::string out(1, static_cast<char>(lock.kind));
  PutOrdered64(&out, lock.start);
  PutOrdered64(&out, lock.ttl_ms);
  PutLengthPrefixed(&out, lock.primary);
  PutNumber(&out, kMinCommitTag, lock.min_commit_ts);
  PutNumber(&out, kTxnSizeTag, lock.txn_size);
  PutNumber(&out, kForUpdateTag, lock.for_update_ts);
  PutAsync(&out, lock);
  PutShortValue(&out, lock.short_value);
  return out;
}

std::string Encode(const WriteRecord& write) {
  std::string out(1, static_cast<char>(write.kind));
  PutOrdered64(&out, write.start);
  PutShortValue(&out, write.short_value);
  return out;
}

absl::StatusOr<LockRecord> DecodeLock(std::string_view bytes) {
  LockRecord lock;
  std::string_view primary;
  if (!GetKind(&bytes, &lock.kind) || lock.kind == RecordKind::kRollback ||
      !GetOrdered64(&bytes, &lock.start) || !GetOrdered64(&bytes, &lock.ttl_ms) ||
      !GetLengthPrefixed(&bytes, &primary) ||
      !GetNumber(&bytes, kMinCommitTag, &lock.min_commit_ts) ||
      !GetNumber(&bytes, kTxnSizeTag, &lock.txn_size) ||
      !GetNumber(&bytes, kForUpdateTag, &lock.for_update_ts) || !GetAsync(&bytes, &lock) ||
      !GetShortValue(bytes, &lock.short_value) ||
      (lock.is_pessimistic() && lock.kind != RecordKind::kLock)) {
    return DataLoss("the lock is damaged, or a newer version of TinyKV has written it");
  }
  lock.primary = std::string(primary);
  return lock;
}

absl::StatusOr<WriteRecord> DecodeWrite(std::string_view bytes) {
  TKV_ASSIGN_OR_RETURN(const WriteView write, ViewWrite(bytes));
  return WriteRecord{write.kind, write.start, std::optional<std::string>(write.short_value)};
}

absl::StatusOr<WriteView> ViewWrite(std::string_view bytes) {
  WriteView write;
  if (!GetKind(&bytes, &write.kind) || !GetOrdered64(&bytes, &write.start) ||
      !GetShortValue(bytes, &write.short_value)) {
    return DataLoss("the write record is damaged, or a newer version of TinyKV has written it");
  }
  return write;
}

std::string Encode(const VersionKey& version) {
  std::string out = EncodeBytes(version.key);
  PutDescending64(&out, version.timestamp);
  return out;
}

absl::StatusOr<VersionKey> DecodeVersionKey(std::string_view bytes) {
  VersionKey version;
  std::string_view input = bytes;
  if (!GetEncodedBytes(&input, &version.key) || !GetDescending64(&input, &version.timestamp) ||
      !input.empty()) {
    return DataLoss("storage key ", Quote(bytes), " is not a key with a timestamp");
  }
  return version;
}

}  // namespace tinykv::txn
