#include "stage4-txn/mvcc/mvcc_reader.h"

#include <limits>

#include "common/base/key_codec.h"
#include "stage4-txn/mvcc/own/version_trail.h"

namespace tinykv::txn {

absl::StatusOr<std::optional<std::string>> MvccReader::GetValue(const std::string& key,
                                                                uint64_t timestamp) const {
  const auto iterator = VersionsFrom(key, timestamp);
  return VersionTrail(*iterator, key).FirstValue(reader_);
}

absl::StatusOr<History> MvccReader::GetHistory(const std::string& key, uint64_t start) const {
  const auto iterator = VersionsFrom(key, std::numeric_limits<uint64_t>::max());
  VersionTrail trail(*iterator, key);
  History history;
  while (true) {
    TKV_ASSIGN_OR_RETURN(const auto version, trail.Older());
    if (!version || version->timestamp < start) return history;
    if (version->record.start == start) {
      history.own = {.kind = version->record.kind, .timestamp = version->timestamp};
    } else if (version->record.kind != RecordKind::kRollback && history.conflict == 0) {
      history.conflict = version->timestamp;
    }
  }
}

std::unique_ptr<StorageIterator> MvccReader::VersionsFrom(const std::string& key,
                                                          uint64_t timestamp) const {
  auto iterator = reader_.NewIterator(ColumnFamily::kWrite, {.prefix = EncodeBytes(key)});
  iterator->Seek(Encode(VersionKey{key, timestamp}));
  return iterator;
}

}  // namespace tinykv::txn
