#include "stage4-txn/txn/extras/committed.h"

#include <algorithm>
#include <initializer_list>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/txn_records.h"

namespace tinykv::txn {
namespace {

// Returns the first write record of a key, from `newest` on, that has one of these kinds.
absl::StatusOr<CommitSummary> FindCommitted(StorageReader& reader, const VersionKey& newest,
                                            std::initializer_list<RecordKind> kinds) {
  // With a prefix, the Bloom filters spare most tables.
  const auto at = reader.NewIterator(ColumnFamily::kWrite, {.prefix = EncodeBytes(newest.key)});
  for (at->Seek(Encode(newest)); at->Valid(); at->Next()) {
    TKV_ASSIGN_OR_RETURN(const VersionKey version, DecodeVersionKey(at->key()));
    const absl::StatusOr<WriteRecord> found = DecodeWrite(at->value());
    if (!found.ok()) return Annotate(found.status(), Concat("key ", Quote(version.key)));
    if (std::ranges::count(kinds, found->kind) == 0) continue;
    return CommitSummary{found->start, version.timestamp, found->kind == RecordKind::kPut};
  }
  TKV_RETURN_IF_ERROR(at->status());
  return CommitSummary();
}

}  // namespace

absl::StatusOr<CommitSummary> ReadLastChange(StorageReader& reader, const std::string& key,
                                             uint64_t timestamp) {
  return FindCommitted(reader, {key, timestamp}, {RecordKind::kPut, RecordKind::kDelete});
}

absl::StatusOr<CommitSummary> ReadLastCommit(StorageReader& reader, const std::string& key) {
  return FindCommitted(reader, {key, kAfterAllCommits},
                       {RecordKind::kPut, RecordKind::kDelete, RecordKind::kLock});
}

}  // namespace tinykv::txn
