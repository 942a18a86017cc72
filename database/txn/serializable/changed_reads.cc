#include "database/txn/serializable/changed_reads.h"

#include <string>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/mvcc/version_cursor.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {
namespace {

constexpr Limit<int> kCheckedKeysMax = {"keys of a check of reads", 4096, 4};

class ChangeSearch {
 public:
  ChangeSearch(StorageReader& reader, const kvextpb::RangesRequest& request)
      : reader_(reader), request_(request) {}

  absl::StatusOr<kvextpb::RangesResponse> Run() {
    for (const kvrpcpb::Range& range : request_.ranges()) {
      TKV_RETURN_IF_ERROR(IsSingleKey(range) ? SearchKey(range.start_key())
                                             : SearchRange({range.start_key(), range.end_key()}));
      // The search goes on after a lock, because a conflict would save the wait for it.
      if (response_.error().has_conflict() || !response_.resume_key().empty()) break;
    }
    return std::move(response_);
  }

 private:
  absl::Status SearchKey(const std::string& key) {
    VersionCursor at(reader_, key, request_.commit_version());
    for (; at.Valid() && at.timestamp() > request_.start_version(); at.Next()) {
      if (IsChange(at.record())) return SetConflict({key, at.timestamp()});
    }
    TKV_RETURN_IF_ERROR(at.status());
    TKV_ASSIGN_OR_RETURN(const auto lock, MvccReader(reader_).GetLock(key));
    if (lock && MayChange({key, *lock})) *response_.mutable_error() = LockedError({key, *lock});
    return absl::OkStatus();
  }

  absl::Status SearchRange(KeyRange range) {
    const auto at = reader_.NewIterator(ColumnFamily::kWrite, BoundsOf(range));
    std::string previous;
    for (at->SeekToFirst(); at->Valid();) {
      TKV_ASSIGN_OR_RETURN(VersionKey version, DecodeVersionKey(at->key()));
      const bool is_same_key = version.key == previous;
      if (!is_same_key && ++keys_ > kCheckedKeysMax) {
        response_.set_resume_key(version.key);
        range.end = version.key;
        break;
      }
      const bool is_old = version.timestamp <= request_.start_version();
      if (!is_old && version.timestamp <= request_.commit_version()) {
        TKV_ASSIGN_OR_RETURN(const WriteRecord record, DecodeWrite(at->value()));
        if (IsChange(record)) return SetConflict(version);
      }
      // Most keys have one version, but some have thousands.
      (is_old && is_same_key) ? at->Seek(EncodeBytes(version.key + '\0')) : at->Next();
      previous = std::move(version.key);
    }
    TKV_RETURN_IF_ERROR(at->status());
    const auto may_change = [this](const LockedKey& locked) { return MayChange(locked); };
    TKV_ASSIGN_OR_RETURN(const auto locks,
                         MvccReader(reader_).GetLocks(range, {.limit = 1}, may_change));
    if (!locks.empty()) *response_.mutable_error() = LockedError(locks.front());
    return absl::OkStatus();
  }

  bool IsChange(const WriteRecord& record) const {
    const bool is_version = record.kind == RecordKind::kPut || record.kind == RecordKind::kDelete;
    return is_version && record.start != request_.start_version();
  }

  bool MayChange(const LockedKey& locked) const {
    return locked.lock.start != request_.start_version() &&
           BlocksRead(locked, request_.commit_version());
  }

  absl::Status SetConflict(const VersionKey& version) {
    kvrpcpb::PrewriteRequest loser;
    loser.set_start_version(request_.start_version());
    *response_.mutable_error() = ConflictError(version.key, loser, version.timestamp);
    return absl::OkStatus();
  }

  StorageReader& reader_;
  const kvextpb::RangesRequest& request_;
  int keys_ = 0;
  kvextpb::RangesResponse response_;
};

}  // namespace

bool IsSingleKey(const kvrpcpb::Range& range) {
  const std::string& end = range.end_key();
  return end.size() == range.start_key().size() + 1 && end.back() == '\0' &&
         end.starts_with(range.start_key());
}

absl::StatusOr<kvextpb::RangesResponse> FindChangedRead(StorageReader& reader,
                                                        const kvextpb::RangesRequest& request) {
  return ChangeSearch(reader, request).Run();
}

}  // namespace tinykv::txn
