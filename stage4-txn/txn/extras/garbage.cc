#include "stage4-txn/txn/extras/garbage.h"

#include <string>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"

namespace tinykv::txn {
namespace {

// A search ends after this many records, or when it has found this much garbage.
constexpr Limit<int> kRecordsMax = {"records of a search for garbage", 20'000, 32};
constexpr Limit<size_t> kDeletionsMax = {"deletions of a search for garbage", 2'000, 6};

bool IsData(const WriteRecord& write) {
  return write.kind == RecordKind::kPut || write.kind == RecordKind::kDelete;
}

}  // namespace

absl::StatusOr<Garbage> FindGarbage(StorageReader& reader, const VersionKey& start,
                                    uint64_t safe_point) {
  Garbage garbage;
  WriteSet& deletions = garbage.deletions;
  std::string key = start.key;
  // A reader at the safe point sees the first version that is not newer. All others are garbage.
  bool has_visible = false;
  // If the visible version is a deletion, it is needed only as long as it hides older versions.
  std::optional<std::string> deletion;
  const auto end_key = [&] {
    if (deletion) deletions.Delete(ColumnFamily::kWrite, *std::exchange(deletion, std::nullopt));
    has_visible = false;
  };
  const auto at = reader.NewIterator(ColumnFamily::kWrite, {.lower_bound = EncodeBytes(key)});
  at->SeekToFirst();
  for (int records = 0; at->Valid(); ++records) {
    TKV_ASSIGN_OR_RETURN(VersionKey version, DecodeVersionKey(at->key()));
    if (version.key != key) {
      end_key();
      key = version.key;
    }
    if (records >= kRecordsMax || deletions.modifies().size() >= kDeletionsMax) {
      if (!has_visible) version.timestamp = 0;
      garbage.next = std::move(version);
      return garbage;
    }
    if (version.timestamp > safe_point) {
      SkipTo(*at, {.key = key, .timestamp = safe_point});
      continue;
    }
    TKV_ASSIGN_OR_RETURN(const WriteRecord write, DecodeWrite(at->value()));
    if (IsData(write) && !std::exchange(has_visible, true)) {
      if (key == start.key && start.timestamp != 0 && start.timestamp < version.timestamp) {
        SkipTo(*at, start);
        continue;
      }
      if (write.kind == RecordKind::kDelete) deletion = std::string(at->key());
    } else {
      deletions.Delete(ColumnFamily::kWrite, std::string(at->key()));
      if (write.kind == RecordKind::kPut && !write.short_value) {
        deletions.Delete(ColumnFamily::kDefault, Encode(VersionKey{key, write.start}));
      }
    }
    at->Next();
  }
  TKV_RETURN_IF_ERROR(at->status());
  end_key();
  return garbage;
}

}  // namespace tinykv::txn
