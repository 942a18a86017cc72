#include "graders/txn/read_versions.h"

#include <limits>
#include <utility>

#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::grading {

using txn::RecordKind;

absl::StatusOr<std::vector<check::CommittedVersion>> ReadVersions(StorageReader& reader) {
  using Kind = check::TxnStep::Kind;
  std::vector<check::CommittedVersion> versions;
  const auto iterator = reader.NewIterator(ColumnFamily::kWrite);
  for (iterator->SeekToFirst(); iterator->Valid(); iterator->Next()) {
    TKV_ASSIGN_OR_RETURN(const txn::VersionKey at, txn::DecodeVersionKey(iterator->key()));
    TKV_ASSIGN_OR_RETURN(const txn::WriteRecord write, txn::DecodeWrite(iterator->value()));
    if (write.kind == RecordKind::kRollback) continue;
    check::CommittedVersion version{.key = at.key, .start = write.start, .commit = at.timestamp};
    if (write.kind == RecordKind::kPut) {
      TKV_ASSIGN_OR_RETURN(version.value, txn::ValueOf(reader, at.key, write));
    } else {
      version.kind = write.kind == RecordKind::kDelete ? Kind::kDelete : Kind::kLock;
    }
    versions.push_back(std::move(version));
  }
  TKV_RETURN_IF_ERROR(iterator->status());
  return versions;
}

absl::StatusOr<std::vector<kvrpcpb::LockInfo>> ReadLocks(StorageReader& reader) {
  TKV_ASSIGN_OR_RETURN(const auto locks, txn::MvccReader(reader).GetLocks(
                                             {}, {.limit = std::numeric_limits<size_t>::max()},
                                             [](const txn::LockedKey&) { return true; }));
  std::vector<kvrpcpb::LockInfo> found;
  for (const txn::LockedKey& locked : locks) found.push_back(txn::LockedError(locked).locked());
  return found;
}

absl::StatusOr<size_t> VersionArchive::Add(StorageReader& reader) {
  TKV_ASSIGN_OR_RETURN(const std::vector<check::CommittedVersion> found, ReadVersions(reader));
  for (const auto& version : found) versions_.try_emplace({version.key, version.commit}, version);
  return found.size();
}

std::vector<check::CommittedVersion> VersionArchive::All() const {
  std::vector<check::CommittedVersion> all;
  for (const auto& [at, version] : versions_) all.push_back(version);
  return all;
}

}  // namespace tinykv::grading
