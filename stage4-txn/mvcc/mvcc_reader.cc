#include "stage4-txn/mvcc/mvcc_reader.h"

#include <limits>

#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "stage4-txn/mvcc/version_cursor.h"

namespace tinykv::txn {

absl::StatusOr<std::optional<std::string>> MvccReader::GetValue(const std::string& key,
                                                                uint64_t timestamp) const {
  // >>> SOLUTION 4A-value: the newest version that counts
  VersionCursor at(reader_, key, timestamp);
  for (; at.Valid(); at.Next()) {
    if (at.record().kind == RecordKind::kDelete) return std::nullopt;
    if (at.record().kind == RecordKind::kPut) return ValueOf(reader_, key, at.record());
  }
  TKV_RETURN_IF_ERROR(at.status());
  return std::nullopt;
  // <<< SOLUTION
}

absl::StatusOr<History> MvccReader::GetHistory(const std::string& key, uint64_t start) const {
  // >>> SOLUTION 4A-history: what has happened since the start of the transaction
  History history;
  VersionCursor at(reader_, key, std::numeric_limits<uint64_t>::max());
  for (; at.Valid() && at.timestamp() >= start; at.Next()) {
    const WriteRecord& record = at.record();
    if (record.start == start) {
      history.own = {.kind = record.kind, .timestamp = at.timestamp()};
      return history;
    }
    if (record.kind != RecordKind::kRollback && history.conflict == 0) {
      history.conflict = at.timestamp();
    }
  }
  TKV_RETURN_IF_ERROR(at.status());
  return history;
  // <<< SOLUTION
}

}  // namespace tinykv::txn
