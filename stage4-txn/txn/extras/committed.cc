#include "stage4-txn/txn/extras/committed.h"

#include <algorithm>
#include <initializer_list>

#include "common/base/status.h"
#include "common/storage/txn_records.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {
namespace {

// Returns the first write record of a key, from `newest` on, that has one of these kinds.
absl::StatusOr<Committed> FindCommitted(StorageReader& reader, const VersionKey& newest,
                                        std::initializer_list<RecordKind> kinds) {
  const auto at = reader.NewIterator(ColumnFamily::kWrite,
                                     BoundsOf({.start = newest.key, .end = newest.key + '\0'}));
  for (at->Seek(Encode(newest)); at->Valid(); at->Next()) {
    TKV_ASSIGN_OR_RETURN(const VersionKey version, DecodeVersionKey(at->key()));
    const absl::StatusOr<WriteRecord> found = DecodeWrite(at->value());
    if (!found.ok()) return Annotate(found.status(), Concat("key ", Quote(version.key)));
    if (std::ranges::count(kinds, found->kind) == 0) continue;
    return Committed{found->start, version.timestamp, found->kind == RecordKind::kPut};
  }
  TKV_RETURN_IF_ERROR(at->status());
  return Committed();
}

}  // namespace

absl::StatusOr<Committed> LastChange(StorageReader& reader, const std::string& key,
                                     uint64_t timestamp) {
  return FindCommitted(reader, {key, timestamp}, {RecordKind::kPut, RecordKind::kDelete});
}

absl::StatusOr<Committed> LastCommit(StorageReader& reader, const std::string& key) {
  return FindCommitted(reader, {key, kNewest},
                       {RecordKind::kPut, RecordKind::kDelete, RecordKind::kLock});
}

}  // namespace tinykv::txn
