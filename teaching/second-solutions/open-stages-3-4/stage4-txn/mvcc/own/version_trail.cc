#include "stage4-txn/mvcc/own/version_trail.h"

#include <utility>

#include "common/base/key_codec.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {

VersionTrail::VersionTrail(StorageIterator& iterator, const std::string& key)
    : iterator_(iterator), key_(key), prefix_(EncodeBytes(key)) {}

absl::StatusOr<std::optional<VersionTrail::Version>> VersionTrail::Older() {
  if (std::exchange(has_begun_, true)) iterator_.Next();
  if (!iterator_.Valid()) {
    TKV_RETURN_IF_ERROR(iterator_.status());
    return std::nullopt;
  }
  if (!iterator_.key().starts_with(prefix_)) return std::nullopt;
  TKV_ASSIGN_OR_RETURN(const VersionKey version, DecodeVersionKey(iterator_.key()));
  TKV_ASSIGN_OR_RETURN(WriteRecord record, AtKey(key_, DecodeWrite(iterator_.value())));
  return Version{.timestamp = version.timestamp, .record = std::move(record)};
}

absl::StatusOr<std::optional<std::string>> VersionTrail::FirstValue(StorageReader& reader) {
  while (true) {
    TKV_ASSIGN_OR_RETURN(std::optional<Version> version, Older());
    if (!version || version->record.kind == RecordKind::kDelete) return std::nullopt;
    if (version->record.kind != RecordKind::kPut) continue;
    TKV_ASSIGN_OR_RETURN(std::string value, ValueOf(reader, key_, std::move(version->record)));
    return value;
  }
}

}  // namespace tinykv::txn
