#include "database/history/erase_versions.h"

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/storage/txn_records.h"

namespace tinykv::txn {
namespace {

// A step ends when the keys that it has seen have this size.
constexpr Limit<size_t> kStepKeyBytesMax = {"bytes of a step of an erasure", 128 << 10, 256};

}  // namespace

absl::StatusOr<ErasureStep> EraseVersions(StorageReader& reader, const Erasure& erasure) {
  ErasureStep step;
  size_t bytes = 0;
  const auto at = reader.NewIterator(ColumnFamily::kWrite, erasure.bounds);
  for (at->SeekToLast(); at->Valid() && !step.next; at->Prev()) {
    const std::string key(at->key());
    bytes += key.size();
    if (bytes >= kStepKeyBytesMax) step.next = key;
    TKV_ASSIGN_OR_RETURN(const VersionKey version, DecodeVersionKey(key));
    TKV_ASSIGN_OR_RETURN(const WriteRecord write, DecodeWrite(at->value()));
    const bool is_data = write.kind == RecordKind::kPut || write.kind == RecordKind::kDelete;
    if (!is_data || version.timestamp > erasure.until || erasure.running.contains(write.start)) {
      continue;
    }
    if (version.timestamp <= erasure.collected) {
      step.writes.Delete(ColumnFamily::kWrite, key);
    } else {
      step.writes.Put(ColumnFamily::kWrite, key,
                      Encode(WriteRecord{.kind = RecordKind::kLock, .start = write.start}));
    }
    if (write.kind == RecordKind::kPut && !write.short_value) {
      step.writes.Delete(ColumnFamily::kDefault, Encode(VersionKey{version.key, write.start}));
    }
  }
  TKV_RETURN_IF_ERROR(at->status());
  return step;
}

}  // namespace tinykv::txn
